package io.flotilla.server.config;

import com.google.common.primitives.Longs;
import java.util.Map;
import java.util.Optional;

/**
 * The keys for which Kafka accepts numbers that a node cannot use as they are: negative ones, intervals of weeks, or
 * sizes that would exhaust its memory. So that Kafka's file still starts, the node uses the nearest supported value.
 */
final class KafkaRanges {
    static final int DAY_MS = 86_400_000;

    private static final long ANY = Long.MIN_VALUE;
    private static final long INT = Integer.MAX_VALUE;
    private static final long LONG = Long.MAX_VALUE;

    /** Kafka accepts numbers from {@code kafkaMin}, and a node supports those from {@code min} to {@code max}. */
    private record Range(long kafkaMin, long min, long max) {}

    private static final Map<ServerKey, Range> RANGES = Map.ofEntries(
            range(ServerKey.BROKER_HEARTBEAT_INTERVAL_MS, ANY, 50, DAY_MS / 2),
            range(ServerKey.BROKER_SESSION_TIMEOUT_MS, ANY, 500, DAY_MS),
            range(ServerKey.CONNECTIONS_MAX_IDLE_MS, ANY, -1, LONG),
            range(ServerKey.CONNECTIONS_MAX_REAUTH_MS, ANY, 0, LONG),
            range(ServerKey.CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS, 0, 100, 60_000),
            range(ServerKey.DEFAULT_REPLICATION_FACTOR, ANY, 0, Short.MAX_VALUE),
            range(ServerKey.GROUP_INITIAL_REBALANCE_DELAY_MS, ANY, 0, INT),
            range(ServerKey.GROUP_MAX_SESSION_TIMEOUT_MS, ANY, 0, INT),
            range(ServerKey.GROUP_MIN_SESSION_TIMEOUT_MS, ANY, 0, INT),
            range(ServerKey.LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS, 1, 1, INT),
            range(ServerKey.LOG_CLEANER_BACKOFF_MS, 0, 1, INT),
            range(ServerKey.LOG_CLEANER_THREADS, 0, 0, 64),
            range(ServerKey.LOG_RETENTION_BYTES, ANY, -1, LONG),
            range(ServerKey.LOG_RETENTION_CHECK_INTERVAL_MS, 1, 1, INT),
            range(ServerKey.LOG_RETENTION_HOURS, ANY, -1, INT),
            range(ServerKey.LOG_RETENTION_MINUTES, ANY, -1, INT),
            range(ServerKey.LOG_RETENTION_MS, ANY, -1, LONG),
            range(ServerKey.LOG_SEGMENT_BYTES, 1 << 20, 1 << 20, 1 << 30),
            range(ServerKey.LOG_SEGMENT_DELETE_DELAY_MS, 0, 0, INT),
            range(ServerKey.MAX_CONNECTIONS, 0, 1, INT),
            range(ServerKey.NUM_RECOVERY_THREADS_PER_DATA_DIR, 1, 1, 1_024),
            range(ServerKey.OFFSET_METADATA_MAX_BYTES, ANY, 0, 65_536),
            range(ServerKey.OFFSETS_RETENTION_CHECK_INTERVAL_MS, 1, 1, INT),
            range(ServerKey.REMOTE_LOG_MANAGER_TASK_INTERVAL_MS, 1, 1, INT),
            range(ServerKey.REPLICA_FETCH_MAX_BYTES, 0, 1, INT),
            range(ServerKey.REPLICA_FETCH_RESPONSE_MAX_BYTES, 0, 1, INT),
            range(ServerKey.REPLICA_LAG_TIME_MAX_MS, ANY, 250, INT),
            range(ServerKey.SASL_OAUTHBEARER_CLOCK_SKEW_SECONDS, ANY, 0, 3_600));

    private KafkaRanges() {}

    private static Map.Entry<ServerKey, Range> range(ServerKey key, long kafkaMin, long min, long max) {
        return Map.entry(key, new Range(kafkaMin, min, max));
    }

    /** The value to use instead; empty if the given one is supported, or invalid in Kafka too. */
    static Optional<String> nearest(ServerKey key, String value) {
        Range range = RANGES.get(key);
        Long number = Longs.tryParse(value);
        if (range == null || number == null || number < range.kafkaMin) {
            return Optional.empty();
        }
        long nearest = Longs.constrainToRange(number, range.min, range.max);
        return nearest == number ? Optional.empty() : Optional.of(Long.toString(nearest));
    }
}
