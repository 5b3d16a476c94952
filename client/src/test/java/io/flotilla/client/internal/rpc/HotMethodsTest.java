package io.flotilla.client.internal.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.rpc.HotMethods.FetchFrame;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.v1.FetchResponse;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class HotMethodsTest {
    private static final FetchResponse FIELDS =
            FetchResponse.newBuilder().setCorrelationId(7).setHighWatermark(3).build();

    /** A bit flipped on the broker's disk must not break the stream: the consumer reports the corrupt batch. */
    @Test
    void fetchResponseIsParsedDespiteCorruptBatches() {
        byte[] batches = twoBatches();
        for (int at = 1; at < batches.length; at++) {
            byte[] damaged = batches.clone();
            damaged[at] ^= (byte) 0x81;
            FetchFrame frame = HotMethods.FETCH.parseResponse(new ByteArrayInputStream(message(damaged)));
            assertThat(frame.fields()).isEqualTo(FIELDS);
            assertThat(frame.batches()).isEqualTo(ByteBuffer.wrap(damaged));
        }
    }

    private static byte[] twoBatches() {
        RecordBatchBuilder builder = new RecordBatchBuilder(Codec.NONE, 100);
        builder.add(1, null, new byte[] {1});
        ByteBuffer batch = builder.build();
        return ByteBuffer.allocate(2 * batch.remaining())
                .put(batch.duplicate())
                .put(batch)
                .array();
    }

    /** Encodes a response as brokers do, with the batches after all other fields. */
    private static byte[] message(byte[] batches) {
        byte[] fields = FIELDS.toByteArray();
        return ByteBuffer.allocate(fields.length + batches.length)
                .put(fields)
                .put(batches)
                .array();
    }
}
