package io.flotilla.model.image;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * A topic's segment, retention and timestamp overrides; below feature level 17, empty values fall back to each broker's
 * file.
 *
 * @param segmentBytes a segment is rolled before it would exceed this size
 * @param segmentMs a segment is rolled once its records span more than this time
 * @param retentionMs older records are deleted; -1 for no limit
 * @param retentionBytes a larger partition loses its oldest records; -1 for no limit
 * @param fileDeleteDelayMs how long the renamed files of a deleted segment stay on disk
 * @param compaction the cleanup policy and compaction settings
 * @param appendTimes whether timestamps are LogAppendTime instead of CreateTime
 * @param timestampBeforeMaxMs how far a record's timestamp may lie before the leader's clock
 * @param timestampAfterMaxMs how far a record's timestamp may lie after the leader's clock
 * @param timestampDifferenceMaxMs replaces each of those two that is unlimited
 * @param retainingGroups the share groups whose unfinished records are kept
 * @param partitionBytesMax a partition of this size rejects records; Long.MAX_VALUE for no limit
 * @param trashRetentionMs how long removed records stay in the trash
 * @param recordBytesMax the largest decompressed record of a compressed batch
 * @param followsSource a mirror copies the log, so its source applies the retention and the size limit
 */
public record LogSettings(
        OptionalInt segmentBytes,
        OptionalLong segmentMs,
        OptionalLong retentionMs,
        OptionalLong retentionBytes,
        OptionalLong fileDeleteDelayMs,
        CompactionSettings compaction,
        boolean appendTimes,
        OptionalLong timestampBeforeMaxMs,
        OptionalLong timestampAfterMaxMs,
        OptionalLong timestampDifferenceMaxMs,
        List<String> retainingGroups,
        long partitionBytesMax,
        long trashRetentionMs,
        int recordBytesMax,
        boolean followsSource) {
    /** Largest segment: 1 GiB, well below the 2 GiB limit of protobuf parsers. */
    public static final int SEGMENT_BYTES_MAX = 1 << 30;

    /** Kafka's default and greatest value of max.decompressed.message.bytes. */
    public static final int RECORD_BYTES_UNLIMITED = Integer.MAX_VALUE - 8;

    /** Each segment takes heap and files, so internal.segment.bytes is raised to this. */
    private static final int SEGMENT_BYTES_MIN = 1 << 10;

    /** No overrides. */
    public static final LogSettings NONE = of(Map.of());

    /** Reads configs that {@link TopicConfigKey} has checked, and clamps values to the ranges that a log supports. */
    public static LogSettings of(Map<String, String> configs) {
        return of(configs, false);
    }

    static LogSettings of(Map<String, String> configs, boolean followsSource) {
        OptionalLong internal = number(configs, TopicConfigKey.INTERNAL_SEGMENT_BYTES);
        OptionalLong bytes = internal.isPresent()
                ? clamp(internal, SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX)
                : number(configs, TopicConfigKey.SEGMENT_BYTES);
        long bytesMax = number(configs, TopicConfigKey.PARTITION_MAX_BYTES).orElse(-1);
        return new LogSettings(
                bytes.isPresent()
                        ? OptionalInt.of((int) Math.min(bytes.getAsLong(), SEGMENT_BYTES_MAX))
                        : OptionalInt.empty(),
                number(configs, TopicConfigKey.SEGMENT_MS),
                number(configs, TopicConfigKey.RETENTION_MS),
                clamp(number(configs, TopicConfigKey.RETENTION_BYTES), -1, Long.MAX_VALUE),
                clamp(number(configs, TopicConfigKey.FILE_DELETE_DELAY_MS), 0, Integer.MAX_VALUE),
                CompactionSettings.of(configs),
                TopicConfigKey.MESSAGE_TIMESTAMP_TYPE.valueIn(configs).equals("LogAppendTime"),
                number(configs, TopicConfigKey.MESSAGE_TIMESTAMP_BEFORE_MAX_MS),
                number(configs, TopicConfigKey.MESSAGE_TIMESTAMP_AFTER_MAX_MS),
                number(configs, TopicConfigKey.MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS),
                Queues.retainingGroups(configs),
                bytesMax < 0 ? Long.MAX_VALUE : bytesMax,
                number(configs, TopicConfigKey.TRASH_RETENTION_MS).orElse(0),
                Integer.parseInt(TopicConfigKey.MAX_DECOMPRESSED_MESSAGE_BYTES.valueIn(configs)),
                followsSource);
    }

    static OptionalLong number(Map<String, String> configs, TopicConfigKey key) {
        String value = configs.get(key.key());
        return value == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(value));
    }

    private static OptionalLong clamp(OptionalLong value, long min, long max) {
        return value.isEmpty() ? value : OptionalLong.of(Math.max(min, Math.min(max, value.getAsLong())));
    }
}
