package io.flotilla.broker.storage;

import io.flotilla.broker.storage.producer.ProducerStateEntry;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Builds transactional batches and markers, and reads a log as a read_committed consumer does. */
public final class TransactionalBatches {
    private TransactionalBatches() {}

    /** One record, given as "key=value". */
    public static ByteBuffer data(long producerId, int epoch, int sequence, String record) {
        String[] parts = record.split("=", 2);
        ByteBuffer batch = new RecordBatchBuilder(Codec.NONE, 64)
                .producer(producerId, epoch, sequence)
                .add(1_000, parts[0].getBytes(StandardCharsets.UTF_8), parts[1].getBytes(StandardCharsets.UTF_8))
                .build();
        BatchPatch.transactional(BatchView.at(batch, 0), true);
        return batch;
    }

    /** The marker of a producer that takes a new epoch for each transaction, so that epoch 0 has number 1. */
    public static TransactionMarker marker(long producerId, int epoch, boolean commit) {
        return new TransactionMarker(producerId, epoch + 1, commit, 0, epoch, epoch + 1L, TransactionMarker.NO_OFFSET);
    }

    /** Appends a marker for the producer's open transaction. */
    public static void end(PartitionLog log, long producerId, boolean commit) {
        ProducerStateEntry entry = log.producers().entry(producerId);
        log.appendAsLeader(
                marker(producerId, entry.epoch(), commit)
                        .withFirstOffset(entry.firstOpenOffset())
                        .encode(1_000),
                Math.max(0, log.lastEpoch()),
                1_000);
    }

    /** The visible records, each as "key=value". */
    public static List<String> readCommitted(PartitionLog log, long highWatermark) {
        List<String> records = new ArrayList<>();
        long stable = log.lastStableOffset(highWatermark);
        for (long offset = log.logStart(); offset < stable; ) {
            try (LogSlice slice = log.view().readCommitted(offset, 1 << 20, stable)) {
                for (BatchView batch : BatchRegion.of(slice.copy())) {
                    RecordReader reader = RecordReader.of(batch);
                    while (!batch.isControl() && !slice.aborted().contains(batch) && reader.next()) {
                        records.add(StandardCharsets.UTF_8.decode(reader.key()) + "="
                                + StandardCharsets.UTF_8.decode(reader.value()));
                    }
                }
                offset = slice.nextOffset();
            }
        }
        return records;
    }
}
