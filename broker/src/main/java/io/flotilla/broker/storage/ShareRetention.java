package io.flotilla.broker.storage;

import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.SegmentExtent;
import io.flotilla.model.call.CallContext;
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

    /** As {@link #finished}, but null instead of none while the coordinators' response is missing or incomplete. */
    private volatile @Nullable FinishedOffsets lastReported;

    /** Null unless the log is tiered. */
    private volatile @Nullable Remote remote;

    private record Remote(long endOffset, long sizeBytes, long unfinishedBytes) {}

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

    public @Nullable FinishedOffsets lastReported() {
        return lastReported;
    }

    /** The cleaner's notes, by base offset. */
    public Map<Long, Cleaned> cleaned() {
        return cleaned;
    }

    /** After a truncation, other records take the finished offsets. */
    void forget() {
        finished = groups.isEmpty() ? FinishedOffsets.ALL : FinishedOffsets.NONE;
        lastReported = null;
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
        boolean complete = progress.stream().map(Progress::group).toList().equals(groups);
        long end = complete ? highWatermark : 0;
        for (Progress group : progress) {
            long scannedEnd = log.endOffsetForEpoch(group.scannedEpoch()).endOffset();
            end = group.loadedEpoch() > leaderEpoch ? 0 : Math.min(end, scannedEnd);
        }
        finished = (log.isRetentionParked() ? reported.intersect(finished, Integer.MAX_VALUE) : reported).below(end);
        lastReported = complete ? reported.below(end) : null;
    }

    /** Long.MAX_VALUE if there is no limit. */
    public long bytesMax() {
        return bytesMax;
    }

    /** Records how much of the log is in remote storage. */
    public void setRemote(boolean tiered, long endOffset, long sizeBytes, long unfinishedBytes) {
        remote = tiered ? new Remote(endOffset, sizeBytes, Math.min(sizeBytes, unfinishedBytes)) : null;
        if (sizeBytes == 0) { // as when a leadership begins: the last one's report may be long out of date
            lastReported = null;
        }
    }

    /** The size that {@link #bytesMax} limits, which includes remote storage, but see {@link #discountsRemote}. */
    public long sizeBytes() {
        Remote uploaded = remote;
        LogView view = log.view();
        if (uploaded == null || uploaded.sizeBytes() == 0) {
            return view.sizeBytes();
        }
        return discountsRemote(uploaded, view)
                ? Math.max(view.estimateBytes(view.logStart(), view.logEnd()), unfinishedBytes(uploaded, view))
                : uploaded.sizeBytes() + pendingBytes(uploaded, view);
    }

    /**
     * Whether finished records in remote storage are left out of the size. That starts where the cleaner would remove
     * them from a log that is not tiered, so that one delayed job cannot fill a queue.
     */
    public boolean discountsRemote() {
        Remote uploaded = remote;
        return uploaded != null && discountsRemote(uploaded, log.view());
    }

    private boolean discountsRemote(Remote uploaded, LogView view) {
        return deletesFinished()
                && uploaded.sizeBytes() > 0
                && uploaded.sizeBytes() + pendingBytes(uploaded, view) > bytesMax / 2;
    }

    private static long unfinishedBytes(Remote uploaded, LogView view) {
        return uploaded.unfinishedBytes() + pendingBytes(uploaded, view);
    }

    private static long pendingBytes(Remote uploaded, LogView view) {
        return view.estimateBytes(uploaded.endOffset(), view.logEnd());
    }

    /**
     * The local log start offset of a tiered queue whose records below {@code end} are uploaded. Whatever local
     * retention says, the local copies of finished records may take only half of the room that the others leave.
     */
    public long localStartForSpace(LogView view, long end) {
        Remote uploaded = remote;
        return uploaded != null && discountsRemote(uploaded, view)
                ? startForSize(view, end, bytesMax / 2 + unfinishedBytes(uploaded, view) / 2)
                : view.logStart();
    }

    public boolean isFull() {
        return bytesMax != Long.MAX_VALUE && sizeBytes() >= bytesMax;
    }

    /**
     * A redrive may exceed the limit by a quarter, which frees at least a segment of the dead-letter topic. Otherwise a
     * full queue and its full dead-letter topic would wait for each other. A mirror appends whatever its source
     * accepted.
     */
    public boolean isFullFor(CallContext caller) {
        return rejectsProducers() && (!Queues.isRedrive(caller) || sizeBytes() - bytesMax >= bytesMax / 4);
    }

    public boolean rejectsProducers() {
        return isFull() && !log.followsSource();
    }

    /** Whether the cleaner may remove finished records that follow an unfinished one. Objects are never cleaned. */
    public boolean cleansFinished() {
        return deletesFinished() && remote == null;
    }

    private boolean deletesFinished() {
        var policy = log.compaction().config().compaction().policy();
        return !groups.isEmpty() && policy.deletes() && !policy.compacts();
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
        return groups.isEmpty() ? view.logStart() : startForSize(view, finishedEnd, bytesMax / 2);
    }

    private static long startForSize(LogView view, long end, long sizeBytes) {
        long start = view.logStart();
        long excess = view.sizeBytes() - sizeBytes;
        for (SegmentExtent segment : view.extents()) {
            if (excess <= 0 || segment.nextOffset() > end) {
                break;
            }
            excess -= segment.sizeBytes();
            start = Math.max(start, segment.nextOffset());
        }
        return start;
    }
}
