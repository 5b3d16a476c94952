package io.flotilla.model.image;

import java.util.Map;

/**
 * The settings of a share group. Durations are in milliseconds.
 *
 * @param offsetReset "earliest", "latest" or "by_duration:" and an ISO-8601 duration; empty to let the protocol decide
 * @param delayMs added to a record's timestamp to get its due time; -1 ignores timestamps
 * @param ttlMs -1 for no limit
 * @param deadLetterTopic empty if failed records are dropped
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
        String deadLetterTopic,
        boolean copyRecord) {

    /** The longest lock, and the longest delay that an acknowledgement can set. */
    public static final int LOCK_MS_MAX = 12 * 3_600_000;

    public static final ShareGroupConfig DEFAULT = of(Map.of());

    /** @param overrides valid values by config name */
    public static ShareGroupConfig of(Map<String, String> overrides) {
        return new ShareGroupConfig(
                Integer.parseInt(overrides.getOrDefault("share.record.lock.duration.ms", "30000")),
                Integer.parseInt(overrides.getOrDefault("share.partition.max.record.locks", "2000")),
                Integer.parseInt(overrides.getOrDefault("share.delivery.count.limit", "5")),
                Boolean.parseBoolean(overrides.getOrDefault("share.renew.acknowledge.enable", "true")),
                overrides.getOrDefault("share.auto.offset.reset", ""),
                overrides
                        .getOrDefault("share.isolation.level", "read_committed")
                        .equals("read_committed"),
                Long.parseLong(overrides.getOrDefault("share.retry.backoff.ms", "0")),
                Long.parseLong(overrides.getOrDefault("share.retry.backoff.max.ms", "900000")),
                Long.parseLong(overrides.getOrDefault("share.delivery.delay.ms", "-1")),
                Long.parseLong(overrides.getOrDefault("share.record.ttl.ms", "-1")),
                overrides.getOrDefault("share.ordering", "none").equals("key"),
                overrides.getOrDefault("errors.deadletterqueue.topic.name", ""),
                Boolean.parseBoolean(overrides.getOrDefault("errors.deadletterqueue.copy.record.enable", "true")));
    }

    /** The wait after the given number of failed deliveries, at least 1. It doubles with each. */
    public long backoffMsAfter(int deliveries) {
        return (long)
                Math.min((double) Math.max(backoffMs, backoffMaxMs), Math.scalb((double) backoffMs, deliveries - 1));
    }
}
