package io.flotilla.sim.invariant;

import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.sim.check.StoredLog;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/** Builds the bytes of a segment, batch by batch. */
final class WrittenBatches {
    private final ByteArrayOutputStream file = new ByteArrayOutputStream();
    private long next;

    /** A batch of this epoch that carries the values. */
    WrittenBatches batch(int epoch, long... values) {
        return write(epoch, new RecordBatchBuilder(Codec.NONE, 64), values);
    }

    /** A batch of an idempotent producer. */
    WrittenBatches from(long producerId, int sequence, long... values) {
        return write(1, new RecordBatchBuilder(Codec.NONE, 64).producer(producerId, 0, sequence), values);
    }

    /** A batch of one record with a key. */
    WrittenBatches keyed(int epoch, int key, long value) {
        return write(epoch, withRecord(key, value));
    }

    /** A batch of producer 7 in epoch 1, with one record. The cleaner clears {@code transactional} after a commit. */
    WrittenBatches ofTransaction(int key, long value, boolean transactional) {
        ByteBuffer bytes = withRecord(key, value).producer(7, 0, 0).build();
        BatchPatch.transactional(BatchView.at(bytes, bytes.position()), transactional);
        return write(1, bytes);
    }

    /** A marker of producer 7 in epoch 1. */
    WrittenBatches marker(boolean commit) {
        return write(1, new TransactionMarker(7, 1, commit, 0, 0, 1, next - 1).encode(1));
    }

    private static RecordBatchBuilder withRecord(int key, long value) {
        return new RecordBatchBuilder(Codec.NONE, 64)
                .add(
                        1,
                        ByteBuffer.allocate(Integer.BYTES).putInt(0, key).array(),
                        ByteBuffer.allocate(Long.BYTES).putLong(0, value).array());
    }

    /** The filler batch that compaction leaves in place of this many single-record batches. */
    WrittenBatches gap(int epoch, int records) {
        ByteBuffer one = new RecordBatchBuilder(Codec.NONE, 64)
                .add(1, new byte[] {1}, new byte[Long.BYTES])
                .build();
        BatchView view = BatchView.at(one, one.position());
        BatchPatch.assign(view, next, epoch, 1);
        ByteBuffer filler = BatchRewrite.filler(view, next + records - 1);
        byte[] copy = new byte[filler.remaining()];
        filler.duplicate().get(copy);
        file.writeBytes(copy);
        next += records;
        return this;
    }

    private WrittenBatches write(int epoch, RecordBatchBuilder builder, long... values) {
        for (long value : values) {
            builder.add(
                    1, null, ByteBuffer.allocate(Long.BYTES).putLong(0, value).array());
        }
        return write(epoch, builder.build());
    }

    private WrittenBatches write(int epoch, ByteBuffer bytes) {
        BatchView view = BatchView.at(bytes, bytes.position());
        BatchPatch.assign(view, next, epoch, 1);
        next = view.nextOffset();
        byte[] copy = new byte[bytes.remaining()];
        bytes.duplicate().get(copy);
        file.writeBytes(copy);
        return this;
    }

    byte[] bytes() {
        return file.toByteArray();
    }

    /** The log from an offset at which a batch starts. */
    StoredLog logFrom(long start) {
        int position = 0;
        while (BatchView.at(ByteBuffer.wrap(bytes()), position).baseOffset() < start) {
            position = BatchView.at(ByteBuffer.wrap(bytes()), position).end();
        }
        return StoredLog.of(List.of(start), List.of(Arrays.copyOfRange(bytes(), position, bytes().length)));
    }

    StoredLog log() {
        return StoredLog.of(List.of(0L), List.of(bytes()));
    }
}
