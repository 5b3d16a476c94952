package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.ShareRetention;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.SegmentExtent;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * The retention of a tiered partition at one moment. Local retention deletes uploaded segments. Total retention
 * advances the manifest's start offset, which the local log then follows. Any thread; never blocks.
 *
 * @param tiered an open manifest, at least as recent as the view
 * @param nowMs the clock's expiry time
 */
public record TieredRetention(PartitionLog log, LogView view, TieredLog tiered, TieringConfig config, long nowMs) {
    public long logStart() {
        return tiered.logStart(view.logStart());
    }

    /** The local log start offset, if all records below {@code end} were uploaded. */
    public long localStartIfUploaded(long end) {
        return config.copyDisabled() // only total retention applies (KIP-950)
                ? view.logStart()
                : Math.max(
                        log.shareRetention().localStartForSpace(view, end),
                        config.localRetention(log.defaultRetention())
                                .startOf(view.extents(), view.sizeBytes(), end, nowMs));
    }

    /** The local log start offset, if the objects of all records below {@code end} are in the store. */
    public long localStart(long end) {
        return localStartIfUploaded(Math.min(end, tiered.endOffset()));
    }

    /** Whether {@link #totalStart} needs the leading objects. */
    public boolean mayDeleteObjects(long end) {
        ManifestSummary summary = tiered.manifest();
        return tiered.hasObjects()
                && end > logStart()
                && isDeletable(summary.getFirstSizeBytes(), summary.getFirstNewestMs(), totalBytes());
    }

    /**
     * The log start offset that total retention calls for.
     *
     * @param objects the first ones of the manifest
     * @param end the first record that is uncommitted, or that a share group needs
     */
    public long totalStart(List<RemoteObject> objects, long end) {
        long start = logStart();
        long totalBytes = totalBytes();
        for (RemoteObject object : objects) {
            if (object.getBaseOffset() > start
                    || object.getNextOffset() > Math.min(end, tiered.endOffset())
                    || !isDeletable(object.getSizeBytes(), object.getNewestMs(), totalBytes)) {
                break;
            }
            totalBytes -= object.getSizeBytes();
            start = Math.max(start, object.getNextOffset());
        }
        return start < view.logStart() ? start : Math.max(start, log.retentionStartIfFinished(view, end, nowMs));
    }

    /** As {@link #totalStart}, with as many objects as that needs. It requests them from the manifest's coordinator. */
    public CompletableFuture<Long> findTotalStart(long end) {
        return findTotalStart(new ArrayList<>(), logStart(), end);
    }

    private CompletableFuture<Long> findTotalStart(List<RemoteObject> known, long knownEnd, long end) {
        long start = totalStart(known, end);
        if (!mayDeleteObjects(end) || start < knownEnd || knownEnd >= tiered.endOffset()) {
            return CompletableFuture.completedFuture(start);
        }
        return Objects.requireNonNull(tiered.reader())
                .objects(Objects.requireNonNull(tiered.id()), knownEnd)
                .thenCompose(more -> known.addAll(more)
                        ? findTotalStart(known, more.get(more.size() - 1).getNextOffset(), end)
                        : CompletableFuture.completedFuture(start));
    }

    private boolean isDeletable(int sizeBytes, long newestMs, long totalBytes) {
        RetentionPolicy policy = log.retention();
        ShareRetention shares = log.shareRetention();
        return log.config().compaction().policy().deletes()
                && (policy.isExpired(newestMs, nowMs)
                        || (policy.bytes() != RetentionPolicy.UNLIMITED && totalBytes - sizeBytes >= policy.bytes())
                        || (!shares.groups().isEmpty() && totalBytes > shares.bytesMax() / 2));
    }

    /** Leaves out the rest of a partly uploaded segment, so that no byte counts twice. */
    private long totalBytes() {
        long bytes = tiered.manifest().getSizeBytes();
        for (SegmentExtent segment : view.extents()) {
            bytes += segment.baseOffset() >= tiered.endOffset() ? segment.sizeBytes() : 0;
        }
        return bytes;
    }
}
