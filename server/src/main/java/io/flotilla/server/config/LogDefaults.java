package io.flotilla.server.config;

import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.TimestampBounds;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.server.config.NodeConfig.Setting;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * This node's segment, retention and compaction settings, for topics that do not override them.
 *
 * @param segmentBytes size at which a segment is rolled
 * @param segmentMs longest time span of the records in a segment
 * @param retentionMs age at which records are deleted; -1 for no limit
 * @param retentionBytes partition size above which the oldest records are deleted; -1 for no limit
 * @param deleteDelayMs how long the files of a deleted segment stay on disk
 * @param checkIntervalMs how often a leader checks retention
 * @param timestamps which record timestamps a leader accepts
 * @param ofTopics the same settings under their topic config names
 */
public record LogDefaults(
        int segmentBytes,
        long segmentMs,
        long retentionMs,
        long retentionBytes,
        long deleteDelayMs,
        long checkIntervalMs,
        CompactionRules compaction,
        TimestampBounds timestamps,
        List<Setting> ofTopics) {
    public static LogDefaults of(ServerProperties properties) {
        int segmentBytes = properties.number(ServerKey.LOG_SEGMENT_BYTES);
        long segmentMs = properties.text(ServerKey.LOG_ROLL_MS).isEmpty()
                ? TimeUnit.HOURS.toMillis(properties.longNumber(ServerKey.LOG_ROLL_HOURS))
                : properties.longNumber(ServerKey.LOG_ROLL_MS);
        long retentionMs = retentionMs(properties);
        long retentionBytes = properties.longNumber(ServerKey.LOG_RETENTION_BYTES);
        long deleteDelayMs = properties.longNumber(ServerKey.LOG_SEGMENT_DELETE_DELAY_MS);
        List<Setting> derived = List.of(
                setting(TopicConfigKey.SEGMENT_BYTES, segmentBytes, isGiven(properties, ServerKey.LOG_SEGMENT_BYTES)),
                setting(
                        TopicConfigKey.SEGMENT_MS,
                        segmentMs,
                        isGiven(properties, ServerKey.LOG_ROLL_MS, ServerKey.LOG_ROLL_HOURS)),
                setting(
                        TopicConfigKey.RETENTION_MS,
                        retentionMs,
                        isGiven(
                                properties,
                                ServerKey.LOG_RETENTION_MS,
                                ServerKey.LOG_RETENTION_MINUTES,
                                ServerKey.LOG_RETENTION_HOURS)),
                setting(
                        TopicConfigKey.RETENTION_BYTES,
                        retentionBytes,
                        isGiven(properties, ServerKey.LOG_RETENTION_BYTES)),
                setting(
                        TopicConfigKey.FILE_DELETE_DELAY_MS,
                        deleteDelayMs,
                        isGiven(properties, ServerKey.LOG_SEGMENT_DELETE_DELAY_MS)));
        return new LogDefaults(
                segmentBytes,
                segmentMs,
                retentionMs,
                retentionBytes,
                deleteDelayMs,
                properties.longNumber(ServerKey.LOG_RETENTION_CHECK_INTERVAL_MS),
                compaction(properties),
                new TimestampBounds(
                        properties.longNumber(ServerKey.LOG_MESSAGE_TIMESTAMP_BEFORE_MAX_MS),
                        properties.longNumber(ServerKey.LOG_MESSAGE_TIMESTAMP_AFTER_MAX_MS),
                        properties.longNumber(ServerKey.LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS)),
                Stream.concat(derived.stream(), copied(properties)).toList());
    }

    /** The topic configs that take the value of one server key as it is. */
    private static Stream<Setting> copied(ServerProperties properties) {
        return Stream.of(
                setting(properties, TopicConfigKey.CLEANUP_POLICY, ServerKey.LOG_CLEANUP_POLICY),
                setting(properties, TopicConfigKey.LOCAL_RETENTION_MS, ServerKey.LOG_LOCAL_RETENTION_MS),
                setting(properties, TopicConfigKey.LOCAL_RETENTION_BYTES, ServerKey.LOG_LOCAL_RETENTION_BYTES),
                setting(
                        properties,
                        TopicConfigKey.MIN_CLEANABLE_DIRTY_RATIO,
                        ServerKey.LOG_CLEANER_MIN_CLEANABLE_RATIO),
                setting(properties, TopicConfigKey.MIN_COMPACTION_LAG_MS, ServerKey.LOG_CLEANER_MIN_COMPACTION_LAG_MS),
                setting(properties, TopicConfigKey.MAX_COMPACTION_LAG_MS, ServerKey.LOG_CLEANER_MAX_COMPACTION_LAG_MS),
                setting(properties, TopicConfigKey.DELETE_RETENTION_MS, ServerKey.LOG_CLEANER_DELETE_RETENTION_MS),
                setting(
                        properties,
                        TopicConfigKey.MESSAGE_TIMESTAMP_BEFORE_MAX_MS,
                        ServerKey.LOG_MESSAGE_TIMESTAMP_BEFORE_MAX_MS),
                setting(
                        properties,
                        TopicConfigKey.MESSAGE_TIMESTAMP_AFTER_MAX_MS,
                        ServerKey.LOG_MESSAGE_TIMESTAMP_AFTER_MAX_MS),
                setting(
                        properties,
                        TopicConfigKey.MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS,
                        ServerKey.LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS));
    }

    private static CompactionRules compaction(ServerProperties properties) {
        return new CompactionRules(
                CleanupPolicy.ofConfigValue(properties.text(ServerKey.LOG_CLEANUP_POLICY))
                        .orElseThrow(),
                properties.realNumber(ServerKey.LOG_CLEANER_MIN_CLEANABLE_RATIO),
                properties.longNumber(ServerKey.LOG_CLEANER_MIN_COMPACTION_LAG_MS),
                properties.longNumber(ServerKey.LOG_CLEANER_MAX_COMPACTION_LAG_MS),
                properties.longNumber(ServerKey.LOG_CLEANER_DELETE_RETENTION_MS));
    }

    /** The key with the finest unit takes precedence, as in Kafka. */
    private static long retentionMs(ServerProperties properties) {
        if (!properties.text(ServerKey.LOG_RETENTION_MS).isEmpty()) {
            return properties.longNumber(ServerKey.LOG_RETENTION_MS);
        }
        boolean minutes = !properties.text(ServerKey.LOG_RETENTION_MINUTES).isEmpty();
        long count = properties.longNumber(minutes ? ServerKey.LOG_RETENTION_MINUTES : ServerKey.LOG_RETENTION_HOURS);
        TimeUnit unit = minutes ? TimeUnit.MINUTES : TimeUnit.HOURS;
        return count < 0 ? count : unit.toMillis(count);
    }

    private static boolean isGiven(ServerProperties properties, ServerKey... keys) {
        return Arrays.stream(keys).anyMatch(properties::isGiven);
    }

    private static Setting setting(ServerProperties properties, TopicConfigKey key, ServerKey from) {
        return new Setting(key.key(), properties.text(from), properties.isGiven(from));
    }

    private static Setting setting(TopicConfigKey key, long value, boolean given) {
        return new Setting(key.key(), Long.toString(value), given);
    }
}
