package io.flotilla.server.retention;

import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The configs of a topic that delete records.
 *
 * @param ms retention.ms; -1 if it is unlimited, or the cleanup policy does not delete
 * @param bytes retention.bytes; -1 in the same cases
 * @param retainingGroups the share groups whose unfinished records retention keeps
 */
public record RetentionRules(boolean compacts, long ms, long bytes, List<String> retainingGroups) {
    public static final RetentionRules KEEP_ALL = new RetentionRules(false, -1, -1, List.of());

    /** @param configs valid topic configs; a missing key has its built-in default */
    public static RetentionRules of(Map<String, String> configs) {
        String policy = TopicConfigKey.CLEANUP_POLICY.valueIn(configs);
        boolean deletes = policy.contains("delete");
        return new RetentionRules(
                policy.contains("compact"),
                deletes ? limit(TopicConfigKey.RETENTION_MS, configs) : -1,
                deletes ? limit(TopicConfigKey.RETENTION_BYTES, configs) : -1,
                Queues.retainingGroups(configs));
    }

    private static long limit(TopicConfigKey key, Map<String, String> configs) {
        return Math.max(-1, Long.parseLong(key.valueIn(configs)));
    }

    public boolean keepsAll() {
        return !compacts && ms < 0 && bytes < 0;
    }

    /** Also keeps what this group has not finished. */
    RetentionRules retainingFor(String group) {
        return new RetentionRules(
                compacts,
                ms,
                bytes,
                Stream.concat(retainingGroups.stream(), Stream.of(group))
                        .distinct()
                        .toList());
    }

    /** Only those of these rules that delete records which the earlier ones keep. */
    public RetentionRules beyond(RetentionRules earlier) {
        boolean released = !retainingGroups.containsAll(earlier.retainingGroups);
        return new RetentionRules(
                compacts && (released || !earlier.compacts),
                released || isBelow(ms, earlier.ms) ? ms : -1,
                released || isBelow(bytes, earlier.bytes) ? bytes : -1,
                retainingGroups);
    }

    /** Deletes what either deletes. */
    public RetentionRules strictest(RetentionRules other) {
        return new RetentionRules(
                compacts || other.compacts,
                isBelow(ms, other.ms) ? ms : other.ms,
                isBelow(bytes, other.bytes) ? bytes : other.bytes,
                retainingGroups);
    }

    /** Has the higher of each limit. */
    public RetentionRules loosest(RetentionRules other) {
        return new RetentionRules(
                compacts && other.compacts,
                isBelow(ms, other.ms) ? other.ms : ms,
                isBelow(bytes, other.bytes) ? other.bytes : bytes,
                retainingGroups);
    }

    /** Unsigned, -1 is above every limit. */
    private static boolean isBelow(long limit, long other) {
        return Long.compareUnsigned(limit, other) < 0;
    }
}
