package io.flotilla.model.image;

import java.util.Map;

/**
 * The settings of a share group. Durations are in milliseconds.
 *
 * @param offsetReset "earliest", "latest" or "by_duration:" and an ISO-8601 duration; empty to let the protocol decide
 * @param backoffMs -1 if it is unset, and so depends on the group's consumers
 * @param delayMs added to a record's timestamp to get its due time; -1 ignores timestamps
 * @param ttlMs -1 for no limit
 * @param filter empty if the group gets every record
 * @param source empty unless the group is that of a bound queue
 * @param deadLetterTopic empty if there is none
 */
public record ShareGroupConfig(
        int lockMs,
        int locksMax,
        int deliveriesMax,
        boolean renewEnabled,
        String offsetReset,
        boolean readCommitted,
        long backoffMs,
        long backoffMaxMs,
        long delayMs,
        long ttlMs,
        boolean orderedByKey,
        String filter,
        String source,
        boolean paused,
        String deadLetterTopic,
        boolean copyRecord,
        int sessionTimeoutMs,
        int heartbeatIntervalMs) {

    /** The longest lock, and the longest delay that an acknowledgement can set. */
    public static final int LOCK_MS_MAX = 12 * 3_600_000;

    public static final long BACKOFF_MS_DEFAULT = 1_000;

    public static final ShareGroupConfig DEFAULT = of(Map.of());

    /** @param overrides valid values by config name */
    public static ShareGroupConfig of(Map<String, String> overrides) {
        int sessionMs = Integer.parseInt(GroupConfigKey.SHARE_SESSION_TIMEOUT_MS.valueIn(overrides));
        int heartbeatMs = Integer.parseInt(GroupConfigKey.SHARE_HEARTBEAT_INTERVAL_MS.valueIn(overrides));
        return new ShareGroupConfig(
                Integer.parseInt(GroupConfigKey.SHARE_RECORD_LOCK_DURATION_MS.valueIn(overrides)),
                Integer.parseInt(GroupConfigKey.SHARE_PARTITION_MAX_RECORD_LOCKS.valueIn(overrides)),
                Integer.parseInt(GroupConfigKey.SHARE_DELIVERY_COUNT_LIMIT.valueIn(overrides)),
                Boolean.parseBoolean(GroupConfigKey.SHARE_RENEW_ACKNOWLEDGE_ENABLE.valueIn(overrides)),
                GroupConfigKey.SHARE_AUTO_OFFSET_RESET.valueIn(overrides),
                GroupConfigKey.SHARE_ISOLATION_LEVEL.valueIn(overrides).equals("read_committed"),
                Long.parseLong(overrides.getOrDefault(GroupConfigKey.SHARE_RETRY_BACKOFF_MS.key(), "-1")),
                Long.parseLong(GroupConfigKey.SHARE_RETRY_BACKOFF_MAX_MS.valueIn(overrides)),
                Long.parseLong(GroupConfigKey.SHARE_DELIVERY_DELAY_MS.valueIn(overrides)),
                Long.parseLong(GroupConfigKey.SHARE_RECORD_TTL_MS.valueIn(overrides)),
                GroupConfigKey.SHARE_ORDERING.valueIn(overrides).equals("key"),
                GroupConfigKey.SHARE_FILTER.valueIn(overrides),
                GroupConfigKey.SHARE_SOURCE_TOPIC.valueIn(overrides),
                Boolean.parseBoolean(GroupConfigKey.SHARE_PAUSED.valueIn(overrides)),
                GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME.valueIn(overrides),
                Boolean.parseBoolean(GroupConfigKey.ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE.valueIn(overrides)),
                sessionMs,
                // A changed default can contradict the other value.
                heartbeatMs < sessionMs ? heartbeatMs : Math.max(1, sessionMs / 2));
    }

    /**
     * The wait after the given number of failed deliveries, at least 1. It doubles with each.
     *
     * @param defaultMs the first wait, unless the group sets it
     */
    public long backoffMsAfter(int deliveries, long defaultMs) {
        long firstMs = backoffMs < 0 ? defaultMs : backoffMs;
        return (long) Math.min((double) Math.max(firstMs, backoffMaxMs), Math.scalb((double) firstMs, deliveries - 1));
    }
}
