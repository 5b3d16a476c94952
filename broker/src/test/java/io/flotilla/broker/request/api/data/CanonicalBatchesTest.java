package io.flotilla.broker.request.api.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.rpc.StubBatches;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.RecordBatches;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class CanonicalBatchesTest {
    private static final RecordBatch COMPLETE = StubBatches.complete("first", "second");
    private static final RecordBatch SPARSE = StubBatches.of("third");

    @Test
    void canonicalBatchesAreNotCopied() {
        ByteBuffer region = region(COMPLETE, COMPLETE);
        assertThat(CanonicalBatches.of(region)).isSameAs(region);
    }

    @Test
    void missingBrokerFieldsAreAdded() {
        ByteBuffer canonical = CanonicalBatches.of(region(COMPLETE, SPARSE, COMPLETE));
        assertThat(BatchCheck.producedRegion(canonical)).isNull();
        assertThat(StubBatches.payloads(canonical)).containsExactly("first", "second", "third", "first", "second");
    }

    @Test
    void malformedBatchIsRejectedWithItsIndex() {
        assertRefused(region(COMPLETE, RecordBatch.getDefaultInstance()), "batch 1");
        assertRefused(ByteBuffer.wrap(HexFormat.of().parseHex("0a03ffffff")), "batch 0");
        assertRefused(region(COMPLETE.toBuilder().clearPayload().build()), "payload");
    }

    @Test
    void batchOfOnlyAPayloadIsReferredToStreamService() {
        RecordBatch plain = RecordBatch.newBuilder()
                .setPayload(ByteString.copyFromUtf8("paid"))
                .build();
        assertRefused(region(plain), "last_offset_delta is missing");
        assertRefused(region(plain), "StreamService.Publish");
    }

    @Test
    void emptyInputIsPassedThrough() {
        assertThat(CanonicalBatches.of(ByteBuffer.allocate(0)).hasRemaining()).isFalse();
    }

    private static void assertRefused(ByteBuffer region, String words) {
        assertThatThrownBy(() -> CanonicalBatches.of(region))
                .hasMessageContaining("CORRUPT_MESSAGE (NOT_APPLIED)")
                .hasMessageContaining(words);
    }

    private static ByteBuffer region(RecordBatch... batches) {
        RecordBatches.Builder region = RecordBatches.newBuilder();
        for (RecordBatch batch : batches) {
            region.addBatches(batch);
        }
        return ByteBuffer.wrap(region.build().toByteArray());
    }
}
