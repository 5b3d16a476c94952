package io.flotilla.broker.storage;

import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.SegmentExtent;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.Queues;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A log's {@code retention.share.groups} and {@code partition.max.bytes}, and what those groups are known to have
 * finished. Nothing is stored, so a log keeps every record until their coordinators have responded. Written by the
 * partition loop, read by any thread.
 */
public final class ShareRetention {
    private final PartitionLog log;
    private final Map<Long, Cleaned> cleaned = new ConcurrentHashMap<>();

    private volatile List<String> groups = List.of();
    private volatile long bytesMax = Long.MAX_VALUE;
    private volatile Runnable onRetained = () -> {};

    /** All offsets if there are no groups. Otherwise only committed ones. */
    private volatile FinishedOffsets finished = FinishedOffsets.ALL;

    /** Null unless the log is tiered. */
    private volatile @Nullable Remote remote;

    private record Remote(long endOffset, long sizeBytes) {}

    /**
     * The committed state of one group.
     *
     * @param scannedEpoch it has scanned no batch of a later leader epoch
     * @param loadedEpoch the last leader epoch in which its state was loaded
     */
    public record Progress(String group, int scannedEpoch, int loadedEpoch) {}

    /** A segment held at most this many records at that time. */
    public record Cleaned(long nextOffset, long records, long atNanos) {}

    ShareRetention(PartitionLog log) {
        this.log = log;
    }

    void configure(LogSettings topic) {
        bytesMax = topic.partitionBytesMax();
        if (!groups.equals(topic.retainingGroups())) {
            finished = FinishedOffsets.NONE;
            groups = topic.retainingGroups();
            forget();
        }
        if (!groups.isEmpty()) {
            onRetained.run();
        }
    }

    /** @param listener called whenever the log is configured with groups */
    public void onRetained(Runnable listener) {
        onRetained = listener;
    }

    public List<String> groups() {
        return groups;
    }

    public FinishedOffsets finished() {
        return finished;
    }

    /** The cleaner's notes, by base offset. */
    public Map<Long, Cleaned> cleaned() {
        return cleaned;
    }

    /** After a truncation, other records take the finished offsets. */
    void forget() {
        finished = groups.isEmpty() ? FinishedOffsets.ALL : FinishedOffsets.NONE;
        cleaned.clear();
    }

    /**
     * Replaces the finished offsets. After an unclean election a group can be ahead of the log, or new records can have
     * offsets that it has passed. Their leader epoch shows it.
     *
     * @param progress of every group, in order; otherwise nothing counts as finished
     */
    public void update(FinishedOffsets reported, List<Progress> progress, int leaderEpoch, long highWatermark) {
        if (groups.isEmpty()) {
            return;
        }
        long end = progress.stream().map(Progress::group).toList().equals(groups) ? highWatermark : 0;
        for (Progress group : progress) {
            long scannedEnd = log.endOffsetForEpoch(group.scannedEpoch()).endOffset();
            end = group.loadedEpoch() > leaderEpoch ? 0 : Math.min(end, scannedEnd);
        }
        finished = (log.isRetentionParked() ? reported.intersect(finished, Integer.MAX_VALUE) : reported).below(end);
    }

    /** Long.MAX_VALUE if there is no limit. */
    public long bytesMax() {
        return bytesMax;
    }

    /** Records how much of the log is in remote storage. */
    public void setRemote(boolean tiered, long endOffset, long sizeBytes) {
        remote = tiered ? new Remote(endOffset, sizeBytes) : null;
    }

    /** The size that {@link #bytesMax} limits, which includes remote storage. */
    public long sizeBytes() {
        Remote uploaded = remote;
        LogView view = log.view();
        return uploaded == null || uploaded.sizeBytes() == 0
                ? view.sizeBytes()
                : uploaded.sizeBytes() + view.estimateBytes(uploaded.endOffset(), view.logEnd());
    }

    public boolean isFull() {
        return bytesMax != Long.MAX_VALUE && sizeBytes() >= bytesMax;
    }

    /**
     * A redrive may exceed the limit by a quarter, which frees at least a segment of the dead-letter topic. Otherwise a
     * full queue and its full dead-letter topic would wait for each other.
     */
    public boolean isFullFor(CallContext caller) {
        return isFull() && (!isRedrive(caller) || sizeBytes() - bytesMax >= bytesMax / 4);
    }

    private static boolean isRedrive(CallContext caller) {
        return caller.listener().equals(BrokerRegistration.INTERNAL_LISTENER)
                && caller.clientId().equals(Queues.REDRIVE_CLIENT_ID);
    }

    /** Whether the cleaner may remove finished records that follow an unfinished one. Objects are never cleaned. */
    public boolean cleansFinished() {
        var policy = log.compaction().config().compaction().policy();
        return !groups.isEmpty() && policy.deletes() && !policy.compacts() && remote == null;
    }

    /** If positive, how many bytes of finished records the cleaner should remove. Depends on no clock. */
    public long excessBytes() {
        if (!cleansFinished()) {
            return 0;
        }
        LogConfig config = log.compaction().config();
        long size = log.view().sizeBytes();
        long retained = config.retention().bytes();
        return Math.max(
                size - bytesMax / 2,
                retained == RetentionPolicy.UNLIMITED ? 0 : Math.max(0, size - config.segmentBytes()) - retained);
    }

    /** The log start offset that brings the log down to half of its limit, so that finished records never fill it. */
    long startForSpace(LogView view, long finishedEnd) {
        long start = view.logStart();
        if (!groups.isEmpty()) {
            long excess = view.sizeBytes() - bytesMax / 2;
            for (SegmentExtent segment : view.extents()) {
                if (excess <= 0 || segment.nextOffset() > finishedEnd) {
                    break;
                }
                excess -= segment.sizeBytes();
                start = Math.max(start, segment.nextOffset());
            }
        }
        return start;
    }
}
