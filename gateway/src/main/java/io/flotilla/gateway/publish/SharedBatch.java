package io.flotilla.gateway.publish;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.payload.KafkaBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * One stored batch with the records of several {@link PendingBatch}es, under the sequence of the first. Its bytes never
 * change. The members keep their own deadlines and outcomes, and leave it if it was certainly not stored. See
 * docs/design/gateway.md. Confined to the loop.
 */
final class SharedBatch {
    private final ByteBuffer entry;
    private final long sequence;

    /** Empty until a member leaves. */
    private int[] recordPositions = {};

    /** A member was stored alone under {@link #sequence}, so this batch is not in the log and never will be. */
    private boolean fenced;

    /** A member found other records under {@link #sequence}: this batch, or a member whose call has ended. */
    private boolean sequenceTaken;

    private SharedBatch(List<PendingBatch> members, long producerId) {
        List<BatchView> views = new ArrayList<>(members.size());
        members.forEach(member -> views.add(member.view()));
        this.entry = KafkaBatchBuilder.merge(views);
        this.sequence = members.get(0).sequence();
        SparseSequence.assign(BatchView.at(entry, 0), producerId, sequence);
    }

    /** Merges each run of consecutive batches that may share one. */
    static void mergeRuns(List<PendingBatch> batches, long producerId) {
        int start = 0;
        while (start < batches.size()) {
            int end = endOfRun(batches, start);
            if (end - start > 1) {
                List<PendingBatch> members = batches.subList(start, end);
                var shared = new SharedBatch(members, producerId);
                int offsetDelta = 0;
                for (PendingBatch member : members) {
                    member.join(shared, offsetDelta);
                    offsetDelta += member.recordCount();
                }
            }
            start = Math.max(end, start + 1);
        }
    }

    private static int endOfRun(List<PendingBatch> batches, int start) {
        int bytes = 0;
        for (int i = start; i < batches.size(); i++) {
            PendingBatch batch = batches.get(i);
            bytes += KafkaBatchBuilder.mergedBytesMax(batch.sizeBytes(), batch.recordCount());
            if (!batch.mayShare(bytes)) {
                return i;
            }
        }
        return batches.size();
    }

    ByteBuffer entry() {
        return entry;
    }

    /** A member's own entry. */
    ByteBuffer extract(int firstRecord, int records, long baseTimestampMs) {
        BatchView batch = BatchView.at(entry, 0);
        if (recordPositions.length == 0) {
            recordPositions = KafkaBatchBuilder.recordPositions(batch);
        }
        return KafkaBatchBuilder.extract(batch, recordPositions, firstRecord, records, baseTimestampMs);
    }

    long sequence() {
        return sequence;
    }

    void onSequenceTaken() {
        sequenceTaken = true;
    }

    boolean isSequenceTaken() {
        return sequenceTaken;
    }

    void fence() {
        fenced = true;
    }

    boolean isFenced() {
        return fenced;
    }
}
