package io.flotilla.broker.remote.backup;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.mirror.MirrorBatchWriter;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Appends the intact batches of a corrupt range, and fillers for the offsets of the others. Every batch has its own
 * checksums, so one wrong byte loses one batch. The result depends only on the bytes, so all replicas agree.
 *
 * @param append returns whether the log has accepted the batch
 * @param onLoss gets the description of each gap
 */
record RangeSalvage(PartitionLog log, SavedLog saved, Predicate<ByteBuffer> append, Consumer<String> onLoss) {
    void run(SavedBatches range, ByteBuffer bytes) {
        for (int at = 0; at < bytes.limit(); ) {
            if (bytes.get(at) != BatchLayout.ENTRY_TAG || BatchCheck.stored(bytes, at, bytes.limit()) != null) {
                at++;
                continue;
            }
            BatchView batch = BatchView.at(bytes, at);
            if (batch.nextOffset() <= range.getNextOffset() && batch.nextOffset() > log.logEnd()) {
                fillTo(batch.baseOffset(), log.lastEpoch());
                var unused = append.test(bytes.slice(at, batch.sizeBytes())); // or it joins the next gap
            }
            at = batch.end();
        }
        // Consumers compare the last epoch with the one that they have seen.
        fillTo(
                range.getNextOffset(),
                range.getNextOffset() == saved.getEndOffset() ? saved.getLastEpoch() : log.lastEpoch());
    }

    private void fillTo(long offset, int epoch) {
        if (log.logEnd() < offset) {
            onLoss.accept("offsets " + log.logEnd() + " to " + (offset - 1));
        }
        while (log.logEnd() < offset) {
            var filler = new MirrorBatchWriter(log.logEnd(), 0);
            filler.skipTo(offset, BatchRewrite.NO_TIMESTAMP);
            log.appendAsLeader(filler.finish(), Math.max(0, epoch), 0);
        }
    }
}
