package io.flotilla.broker.coordinator.group.core.classic;

/**
 * The limits of classic groups.
 *
 * @param sessionTimeoutMsMin group.min.session.timeout.ms
 * @param sessionTimeoutMsMax group.max.session.timeout.ms
 * @param membersMax group.max.size
 */
public record ClassicSettings(int sessionTimeoutMsMin, int sessionTimeoutMsMax, int membersMax) {
    /** Kafka's defaults. */
    public static final ClassicSettings DEFAULTS = new ClassicSettings(6_000, 1_800_000, Integer.MAX_VALUE);

    /** Limits a group's members and assignments together. They are one record, which must fit in a batch. */
    public static final int GROUP_BYTES_MAX = 8 << 20;
}
