package io.flotilla.broker.storage.segment;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import org.jspecify.annotations.Nullable;

/**
 * Finds a producer's batch by its sparse sequence. Sequences ascend with offsets, so the search steps back
 * exponentially and then bisects. Each probe reads batch headers up to the producer's next batch. Blocks: not on a
 * loop.
 */
public final class SequenceSearch {
    /** The most bytes that a search reads and verifies to prove that a batch is absent. */
    public static final long VERIFIED_BYTES_MAX = 256L << 20;

    private final LogView view;
    private final long producerId;
    private final long sequence;
    private final int headersMax;
    private int headersLeft;
    /** Whether probes read and checksum whole batches. */
    private boolean verifying;

    private long verifiedBytes;
    /** Whether the last probe skipped offsets whose batches retention or compaction had removed. */
    private boolean passedRemoved;

    private boolean endedAtStart;

    /** Why a search found no batch. */
    public enum Missing implements Result {
        NEVER_STORED,
        /** Retention or compaction removed batches where it would be. */
        POSSIBLY_REMOVED,
        LIMIT_REACHED
    }

    /** The whole batch, with verified checksums. */
    public record Found(BatchView batch) implements Result {}

    public sealed interface Result {}

    /** @param headersMax the search gives up after this many batches of other producers */
    public SequenceSearch(LogView view, long producerId, long sequence, int headersMax) {
        this.view = view;
        this.producerId = producerId;
        this.sequence = sequence;
        this.headersMax = headersMax;
    }

    /**
     * Searches the batches that start at or below the offset.
     *
     * @throws LogTruncatedException if the view is outdated
     * @throws CorruptLogException if a segment is corrupt
     */
    public Result run(long baseOffsetMax) {
        Result result = search(baseOffsetMax);
        return result == Missing.NEVER_STORED ? runVerified(baseOffsetMax) : result;
    }

    /** Needed before reporting absence, as the client will resend: only the full CRC covers the producer fields. */
    public Result runVerified(long baseOffsetMax) {
        verifying = true;
        return search(baseOffsetMax);
    }

    /** Whether the last run found that the batch can only be below the view's start. */
    public boolean endedAtStart() {
        return endedAtStart;
    }

    private boolean isWithinLimits() {
        return headersLeft >= 0 && verifiedBytes <= VERIFIED_BYTES_MAX;
    }

    private Result search(long baseOffsetMax) {
        headersLeft = headersMax;
        endedAtStart = false;
        long low = view.logStart();
        long high = baseOffsetMax + 1;
        boolean removedBelow = low > 0;
        boolean removedAbove = false; // between high and the producer's next batch
        for (long step = 1; low < high; step = Math.min(step * 4, high - low)) {
            long from = Math.max(high - step, low + (high - low) / 2);
            BatchView batch = probe(from, high);
            if (!isWithinLimits()) {
                return Missing.LIMIT_REACHED;
            } else if (batch == null || SparseSequence.of(batch) > sequence) {
                removedAbove = passedRemoved || (batch == null && removedAbove);
                high = from;
            } else if (SparseSequence.of(batch) < sequence) {
                removedBelow = false;
                low = batch.baseOffset() + 1;
            } else {
                return new Found(batch);
            }
        }
        if (!view.isCurrent()) {
            throw new LogTruncatedException();
        }
        endedAtStart = removedBelow && !removedAbove;
        return removedBelow || removedAbove ? Missing.POSSIBLY_REMOVED : Missing.NEVER_STORED;
    }

    /** The producer's first batch that starts in [from, to): whole if it has the sequence, else its header. */
    private @Nullable BatchView probe(long from, long to) {
        passedRemoved = false;
        BatchView found = null;
        int last = view.segmentAt(to - 1);
        for (int i = view.segmentAt(from); i <= last && found == null && isWithinLimits(); i++) {
            LogSegment segment = view.segment(i);
            if (!LogView.tryRetain(segment)) {
                passedRemoved = true;
                continue;
            }
            try {
                int position = segment.index().positionAtOrBelow(Math.max(0, from - segment.baseOffset()));
                found = scan(view.reader(i, position), from, to);
            } finally {
                segment.release();
            }
        }
        return found;
    }

    private @Nullable BatchView scan(SegmentReader reader, long from, long to) {
        while (isWithinLimits() && reader.advance() && reader.batch().baseOffset() < to) {
            BatchView batch = reader.batch();
            if (batch.baseOffset() < from) {
                continue;
            }
            if (verifying) {
                verifiedBytes += reader.wholeBatch().sizeBytes();
            }
            if (batch.producerId() == producerId) {
                return SparseSequence.of(batch) == sequence ? reader.wholeBatch() : batch;
            }
            passedRemoved |= batch.isFiller();
            headersLeft--;
        }
        return null;
    }
}
