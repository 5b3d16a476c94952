package io.flotilla.broker.storage;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.KafkaBatchBuilder;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;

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

    /** A Kafka-encoded batch whose record i has the key "k" + i and the timestamp 1000 + i. Values may be null. */
    public static ByteBuffer kafka(byte[]... values) {
        int bytesMax = Arrays.stream(values)
                .mapToInt(value -> 32 + (value == null ? 0 : value.length))
                .sum();
        var builder = new KafkaBatchBuilder(values.length, bytesMax, 1000);
        for (int i = 0; i < values.length; i++) {
            byte[] key = ("k" + i).getBytes(StandardCharsets.UTF_8);
            int length = values[i] == null ? -1 : values[i].length;
            builder.beginRecord(
                    1000L + i, KafkaBatchBuilder.fieldBytes(key.length) + KafkaBatchBuilder.fieldBytes(length) + 1);
            builder.field(key, 0, key.length);
            builder.field(values[i], 0, length);
            builder.headerCount(0);
        }
        ByteBuffer batch = builder.build();
        KafkaBatch.setMaxTimestamp(view(batch).payload(), view(batch).maxTimestampMs(), false); // sets Kafka's CRC
        return batch;
    }

    /** The batch with a delete horizon, and only the records whose bits are set. */
    public static ByteBuffer compacted(ByteBuffer batch, long kept, boolean keepEncoding) {
        return BatchRewrite.compact(view(batch), BitSet.valueOf(new long[] {kept}), 9_000_000, keepEncoding);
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
