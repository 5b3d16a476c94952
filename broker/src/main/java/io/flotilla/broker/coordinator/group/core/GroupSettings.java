package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.classic.ClassicSettings;

/**
 * The limits and timeouts of consumer groups. Config keys are in parentheses.
 *
 * @param sessionTimeoutMs for native members that request none (group.consumer.session.timeout.ms)
 * @param kafkaSessionTimeoutMs for KIP-848 members, which cannot request one (the same key, with another default)
 * @param sessionTimeoutMsMin the minimum that a member may request (group.consumer.min.session.timeout.ms)
 * @param sessionTimeoutMsMax the maximum that a member may request (group.consumer.max.session.timeout.ms)
 * @param heartbeatIntervalMs sent to members (group.consumer.heartbeat.interval.ms)
 * @param initialRebalanceDelayMs how long a previously empty group waits for more members before its first assignment;
 *     may be 0 (group.initial.rebalance.delay.ms)
 * @param membersMax per group; at least 1 (group.consumer.max.size)
 * @param offsetMetadataBytesMax per committed offset, counted in characters (offset.metadata.max.bytes)
 * @param offsetsRetentionMs how long the offsets of an empty group are kept (offsets.retention.minutes)
 * @param offsetsRetentionCheckIntervalMs how often expired offsets are deleted (offsets.retention.check.interval.ms)
 */
public record GroupSettings(
        int sessionTimeoutMs,
        int kafkaSessionTimeoutMs,
        int sessionTimeoutMsMin,
        int sessionTimeoutMsMax,
        int heartbeatIntervalMs,
        int initialRebalanceDelayMs,
        int membersMax,
        int offsetMetadataBytesMax,
        long offsetsRetentionMs,
        long offsetsRetentionCheckIntervalMs,
        ClassicSettings classic) {
    /** Kafka's default session timeout for KIP-848 members. */
    public static final int KAFKA_SESSION_TIMEOUT_MS = 45_000;

    /** How long a dynamic member may take to reconnect after its stream breaks. */
    public static final int RECONNECT_GRACE_MS = 2_000;
    /** Added to a member's lease, for clocks that run at different rates and a delivery that is being sent. */
    static final int LEASE_MARGIN_MS = 100;

    /** The default for how long a member may take to revoke partitions. */
    public static final int REBALANCE_TIMEOUT_MS = 300_000;
    /** A tick defers its remaining work after this many records. It always finishes the group that it has started. */
    static final int RECORDS_PER_TICK_MAX = 10_000;
    /** The most offsets in one commit or reset. */
    public static final int OFFSETS_PER_CALL_MAX = 10_000;

    public GroupSettings {
        require(sessionTimeoutMsMin > 0 && sessionTimeoutMsMin <= sessionTimeoutMsMax, "session timeout range");
        require(
                sessionTimeoutMs >= sessionTimeoutMsMin && sessionTimeoutMs <= sessionTimeoutMsMax,
                "session timeout outside its range");
        require(heartbeatIntervalMs > 0 && heartbeatIntervalMs < sessionTimeoutMs, "heartbeat interval");
        require(initialRebalanceDelayMs >= 0, "initial rebalance delay");
        require(membersMax > 0, "members");
        require(offsetMetadataBytesMax >= 0, "offset metadata");
        require(offsetsRetentionMs > 0 && offsetsRetentionCheckIntervalMs > 0, "offsets retention");
    }

    /**
     * Kafka's defaults, except for the session timeout of native members (10 s instead of 45 s, since a broken stream
     * reveals a failure) and its range (6 to 60 s instead of 45 to 60 s), the heartbeat interval (3 s instead of 5 s),
     * the initial rebalance delay (0.2 s instead of 3 s) and the group size (1,000 instead of unlimited).
     */
    public static GroupSettings defaults() {
        return new GroupSettings(
                10_000,
                KAFKA_SESSION_TIMEOUT_MS,
                6_000,
                60_000,
                3_000,
                200,
                1_000,
                4_096,
                7L * 24 * 3_600_000,
                600_000,
                ClassicSettings.DEFAULTS);
    }

    private static void require(boolean condition, String what) {
        if (!condition) {
            throw new IllegalArgumentException("invalid group settings: " + what);
        }
    }
}
