package io.flotilla.broker.storage;

import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.segment.IndexBudget;
import io.flotilla.model.image.LogSettings;
import org.jspecify.annotations.Nullable;

/**
 * The effective configuration of a log.
 *
 * @param segmentBytes a segment rolls before exceeding this size; a single larger append is still accepted
 * @param indexIntervalBytes minimum distance between index entries
 * @param segmentMs a segment rolls before its timestamps would span more than this
 * @param indexes shared by the logs of a broker; null for a log outside one
 */
public record LogConfig(
        int segmentBytes,
        int indexIntervalBytes,
        ProducerLimits producers,
        long segmentMs,
        RetentionPolicy retention,
        CompactionRules compaction,
        TimestampBounds timestamps,
        @Nullable IndexBudget indexes) {
    public static final int SEGMENT_BYTES_MAX = LogSettings.SEGMENT_BYTES_MAX;

    private static final int BYTES_WORTH_COMPANIONS_MAX = 64 << 10;
    private static final long SEGMENT_MS = 7 * 24 * 3_600_000L;

    /** Space is freed by the segment, so partition.max.bytes spans at least this many. */
    private static final int LIMITED_SEGMENTS = 8;

    private static final int LIMITED_SEGMENT_BYTES_MIN = 4 << 10;

    /** 128 MiB segments, an index entry per 4 KiB, and one week for rolling and retention. */
    public static final LogConfig DEFAULT = new LogConfig(128 << 20, 4096, ProducerLimits.DEFAULT);

    public LogConfig {
        require(segmentBytes > 0 && segmentBytes <= SEGMENT_BYTES_MAX, "segment.bytes", segmentBytes);
        require(indexIntervalBytes > 0, "index interval", indexIntervalBytes);
        require(segmentMs > 0, "segment.ms", segmentMs);
    }

    /** Default roll time and retention, no compaction. */
    public LogConfig(int segmentBytes, int indexIntervalBytes, ProducerLimits producers) {
        this(segmentBytes, indexIntervalBytes, producers, SEGMENT_MS, RetentionPolicy.DEFAULT);
    }

    /** No limit on timestamps. */
    public LogConfig(
            int segmentBytes,
            int indexIntervalBytes,
            ProducerLimits producers,
            long segmentMs,
            RetentionPolicy retention,
            CompactionRules compaction) {
        this(
                segmentBytes,
                indexIntervalBytes,
                producers,
                segmentMs,
                retention,
                compaction,
                TimestampBounds.UNLIMITED,
                null);
    }

    /** No compaction. */
    public LogConfig(
            int segmentBytes,
            int indexIntervalBytes,
            ProducerLimits producers,
            long segmentMs,
            RetentionPolicy retention) {
        this(segmentBytes, indexIntervalBytes, producers, segmentMs, retention, CompactionRules.DEFAULT);
    }

    private static void require(boolean holds, String name, long value) {
        if (!holds) {
            throw new IllegalArgumentException(name + " is " + value + ", it must be positive and segments at most "
                    + SEGMENT_BYTES_MAX + " bytes");
        }
    }

    /** The largest segment or remote object under this partition.max.bytes. */
    public static long segmentBytesMax(long partitionBytesMax) {
        return Math.max(LIMITED_SEGMENT_BYTES_MIN, partitionBytesMax / LIMITED_SEGMENTS);
    }

    /** This configuration with the topic's overrides. */
    public LogConfig with(LogSettings topic) {
        var rules = compaction.with(topic.compaction());
        long spanMs = topic.segmentMs().orElse(segmentMs);
        long bytesMax = segmentBytesMax(topic.partitionBytesMax());
        var merged = new LogConfig(
                (int) Math.min(topic.segmentBytes().orElse(segmentBytes), bytesMax),
                indexIntervalBytes,
                producers,
                rules.policy().compacts() ? Math.min(spanMs, rules.lagMsMax()) : spanMs, // roll within the maximum lag
                retention.with(topic),
                topic.followsSource() ? rules.forCopy() : rules,
                timestamps.with(topic),
                indexes);
        return merged.equals(this) ? this : merged; // most logs share one
    }

    LogConfig withSegmentBytes(int bytes) {
        return new LogConfig(
                bytes, indexIntervalBytes, producers, segmentMs, retention, compaction, timestamps, indexes);
    }

    /** Shutdown writes no index files if recovery would replay fewer bytes than this, which saves their fsyncs. */
    int indexFilesThresholdBytes() {
        return Math.min(BYTES_WORTH_COMPANIONS_MAX, segmentBytes / 4);
    }
}
