package io.flotilla.broker.storage;

import io.flotilla.broker.storage.segment.SegmentExtent;
import io.flotilla.model.image.LogSettings;
import java.util.List;

/**
 * Time and size retention. As in Kafka, it deletes whole segments, oldest first, including the active one. It never
 * deletes a segment that has uncommitted records.
 *
 * @param ms {@code retention.ms}, measured from a segment's newest record, or {@link #UNLIMITED}
 * @param bytes {@code retention.bytes}, which the remaining segments must still hold, or {@link #UNLIMITED}
 * @param deleteDelayMs {@code file.delete.delay.ms}
 */
public record RetentionPolicy(long ms, long bytes, long deleteDelayMs) {
    public static final long UNLIMITED = -1;

    /** Kafka's defaults: one week, no size limit, and a deletion delay of one minute. */
    public static final RetentionPolicy DEFAULT = new RetentionPolicy(7 * 24 * 3_600_000L, UNLIMITED, 60_000);

    public RetentionPolicy {
        if (ms < UNLIMITED || bytes < UNLIMITED || deleteDelayMs < 0) {
            throw new IllegalArgumentException("retention.ms=" + ms + " and retention.bytes=" + bytes
                    + " must be at least -1, file.delete.delay.ms=" + deleteDelayMs + " at least 0");
        }
    }

    /** This policy with the topic's overrides. */
    RetentionPolicy with(LogSettings topic) {
        return new RetentionPolicy(
                topic.retentionMs().orElse(ms),
                topic.retentionBytes().orElse(bytes),
                topic.fileDeleteDelayMs().orElse(deleteDelayMs));
    }

    /** The new log start offset: the first offset of the oldest segment to keep, or the log end if there is none. */
    public long startOf(List<SegmentExtent> segments, long totalBytes, long highWatermark, long nowMs) {
        long excess = bytes == UNLIMITED ? -1 : totalBytes - bytes;
        long start = segments.get(0).baseOffset();
        for (var segment : segments) {
            boolean tooMuch = excess >= segment.sizeBytes();
            boolean empty = segment.sizeBytes() == 0;
            if (empty || segment.nextOffset() > highWatermark || !(tooMuch || isExpired(segment.newestMs(), nowMs))) {
                return start;
            }
            excess -= segment.sizeBytes();
            start = segment.nextOffset();
        }
        return start;
    }

    public boolean isExpired(long newestMs, long nowMs) {
        return ms != UNLIMITED && newestMs >= 0 && nowMs - newestMs > ms;
    }
}
