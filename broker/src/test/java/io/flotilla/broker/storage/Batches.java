package io.flotilla.broker.storage;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordBatchBuilder;
import java.nio.ByteBuffer;

/** Batches for tests, as a producer would send them. */
public final class Batches {
    private Batches() {}

    /** A batch without a producer id, with one record for each timestamp. */
    public static ByteBuffer at(long... timestampsMs) {
        var builder = new RecordBatchBuilder(Codec.NONE, 0);
        for (long timestampMs : timestampsMs) {
            builder.add(timestampMs, null, new byte[] {1});
        }
        return builder.build();
    }

    /** One record with a value of this size. */
    public static ByteBuffer ofBytes(int valueBytes) {
        return new RecordBatchBuilder(Codec.NONE, valueBytes + 64)
                .add(1000, null, new byte[valueBytes])
                .build();
    }

    /** An idempotent producer's records. */
    public static ByteBuffer from(long producerId, int epoch, int baseSequence, int records) {
        var builder = new RecordBatchBuilder(Codec.NONE, 0).producer(producerId, epoch, baseSequence);
        for (int i = 0; i < records; i++) {
            builder.add(1000 + i, null, new byte[] {(byte) i});
        }
        return builder.build();
    }

    /** Concatenates the batches. */
    public static ByteBuffer together(ByteBuffer... batches) {
        int size = 0;
        for (var batch : batches) {
            size += batch.remaining();
        }
        var region = ByteBuffer.allocate(size);
        for (var batch : batches) {
            region.put(batch.duplicate());
        }
        return region.flip();
    }

    public static BatchView view(ByteBuffer batch) {
        return BatchView.at(batch, batch.position());
    }
}
