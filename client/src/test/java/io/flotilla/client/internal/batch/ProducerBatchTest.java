package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.Codec;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProducerBatchTest {
    private static final PendingRecord.Listener NO_LISTENER = new PendingRecord.Listener() {
        @Override
        public void acknowledged(PendingRecord.Acknowledgement result) {}

        @Override
        public void failed(FlotillaError error) {}
    };

    private final Random random = new Random(1);

    private PendingRecord record(int valueBytes) {
        byte[] value = new byte[valueBytes];
        random.nextBytes(value); // incompressible
        return new PendingRecord(
                new PendingRecord.Target("songs", 0, 1_700_000_000_000L),
                new PendingRecord.Content(null, value, List.of()),
                NO_LISTENER);
    }

    private int fullBatchBytes(int limit, int valueBytes, Codec codec) {
        ProducerBatch batch =
                new ProducerBatch(0, 0, record(valueBytes), codec, new byte[BatchLayout.MAX_PREFIX_BYTES + 100]);
        while (batch.tryAdd(record(valueBytes), limit)) {
            assertThat(batch.isFull()).isFalse();
        }
        return batch.close(new ProduceTransport.Identity(Long.MAX_VALUE, 32_767), Integer.MAX_VALUE)
                .remaining();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 10, 99, 100, 101, 500})
    void aFullBatchIsWithinTheTopicsLimit(int valueBytes) {
        assertThat(fullBatchBytes(2_048, valueBytes, Codec.NONE)).isLessThanOrEqualTo(2_048);
    }

    @ParameterizedTest
    @EnumSource(Codec.class)
    void fullBatchOfIncompressibleRecordsStaysWithinTheLimitWithEveryCodec(Codec codec) {
        assertThat(fullBatchBytes(2_048, 100, codec)).isLessThanOrEqualTo(2_048);
    }
}
