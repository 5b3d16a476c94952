package io.flotilla.model.image;

import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * What a topic says about how its logs are cut into files and how long its records are kept. What it leaves open, the
 * file of each broker decides.
 *
 * @param segmentBytes a file is closed before it would grow past this
 * @param segmentMs a file is closed once its records span more time than this
 * @param retentionMs records older than this go, -1 for none
 * @param retentionBytes a partition that is larger than this loses its oldest records, -1 for any size
 * @param fileDeleteDelayMs what a log gave up stays on the disk for this long, under another name
 * @param compaction whether and when of each key only the last record is kept
 * @param appendTimes records get the time at which their leader appended them, instead of their producer's
 * @param timestampBeforeMaxMs how far a record's timestamp may lie before the leader's clock
 * @param timestampAfterMaxMs how far it may lie after it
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
        OptionalLong timestampAfterMaxMs) {
    /** Largest segment: 1 GiB, well below what protobuf parsers read. */
    public static final int SEGMENT_BYTES_MAX = 1 << 30;

    /** All is left to the brokers. */
    public static final LogSettings NONE = of(Map.of());

    /** Reads configs that {@link TopicConfigKey} has checked. Kafka's ranges are wider than what a log supports. */
    public static LogSettings of(Map<String, String> configs) {
        OptionalLong bytes = number(configs, TopicConfigKey.SEGMENT_BYTES);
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
                number(configs, TopicConfigKey.MESSAGE_TIMESTAMP_AFTER_MAX_MS));
    }

    static OptionalLong number(Map<String, String> configs, TopicConfigKey key) {
        String value = configs.get(key.key());
        return value == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(value));
    }

    private static OptionalLong clamp(OptionalLong value, long min, long max) {
        return value.isEmpty() ? value : OptionalLong.of(Math.max(min, Math.min(max, value.getAsLong())));
    }
}
