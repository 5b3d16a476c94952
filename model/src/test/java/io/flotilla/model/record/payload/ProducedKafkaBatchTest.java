package io.flotilla.model.record.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compressed batches in Kafka's encoding, as a gRPC producer builds them and a leader validates them. */
class ProducedKafkaBatchTest {
    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void bothEncodingsHoldTheSameBatchAfterResequencing(Codec codec) {
        BatchView kafka = batch(codec);
        BatchPatch.producer(kafka, 8, 2, 5);

        assertThat(kafka.isKafkaEncoded()).isTrue();
        assertThat(validate(kafka)).isEqualTo(new BatchValidator.Valid(kafka.entry(), 900, 1L << 40, 1, false));
        BatchView protobuf = BatchView.at(records(codec).producer(8, 2, 5).build(), 0);
        BatchPatch.assign(protobuf, 0, 0, 0);
        assertThat(BatchRewrite.toProtobuf(kafka)).isEqualTo(protobuf.entry());
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void nothingPassesThatAKafkaProducerCouldNotStoreUnchanged(Codec codec) {
        try (var validator = new KafkaBatchValidator(1 << 16)) {
            for (int bit = 0; bit < 8 * batch(codec).payload().limit(); bit++) {
                BatchView batch = batch(codec);
                ByteBuffer payload = batch.payload();
                payload.put(bit / 8, (byte) (payload.get(bit / 8) ^ (1 << (bit % 8))));
                if (bit / 8 >= KafkaBatch.ATTRIBUTES) {
                    KafkaBatch.updateCrc(payload);
                }
                BatchPatch.updateCrc(batch);
                if (validate(batch) instanceof BatchValidator.Valid) {
                    assertThat(validator.validate(payload))
                            .as("bit %d", bit)
                            .isInstanceOf(KafkaBatchValidator.Valid.class);
                    assertThat(KafkaBatch.matchesProducer(batch))
                            .as("bit %d", bit)
                            .isTrue();
                    BatchPatch.assign(batch, 0, 0, 0);
                    assertThat(BatchCheck.storedRegion(batch.entry()))
                            .as("bit %d", bit)
                            .isNull();
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {-100, -1, 1, 20 << 20})
    void wrongUncompressedSizeIsRejected(int error) {
        BatchView batch = batch(Codec.ZSTD);
        BatchView wrong = BatchView.at(KafkaBatch.wrap(batch.payload(), batch.uncompressedSize() + error), 0);
        BatchPatch.updateCrc(wrong);

        assertThat(validate(wrong)).asString().contains("BAD_RECORDS");
    }

    @Test
    void sizeLimitAppliesToThePayloadAsForAKafkaProducer() {
        BatchView batch = batch(Codec.LZ4);
        int limit = batch.payload().limit();

        assertThat(BatchValidator.validate(batch.entry(), limit)).isInstanceOf(BatchValidator.Valid.class);
        assertThat(BatchValidator.cost(batch.entry(), limit).decompresses()).isTrue();
        assertThat(BatchValidator.validate(batch.entry(), limit - 1)).asString().contains("max.message.bytes");
    }

    @ParameterizedTest
    @EnumSource
    void recordsOfAnySizeAreValid(Codec codec) {
        for (int bytes : List.of(0, 65_525, 131_061, 3 << 20, (15 << 20) - 21, 15 << 20)) {
            var value = new byte[Math.min(bytes, 70_000)];
            new Random(bytes).nextBytes(value);
            ByteBuffer entry = new RecordBatchBuilder(codec, bytes)
                    .add(-1, null, Arrays.copyOf(value, bytes))
                    .buildForKafka();

            assertThat(validate(BatchView.at(entry, 0))).as("%d bytes", bytes).isInstanceOf(BatchValidator.Valid.class);
        }
    }

    private static BatchValidator.Result validate(BatchView batch) {
        return BatchValidator.validate(batch.entry(), BatchLayout.BASE_ENTRY_BYTES);
    }

    private static BatchView batch(Codec codec) {
        return BatchView.at(records(codec).buildForKafka(), 0);
    }

    private static RecordBatchBuilder records(Codec codec) {
        return new RecordBatchBuilder(codec, 0)
                .producer(7, 1, 0)
                .add(1_000, new byte[3], new byte[500])
                .add(-1, null, null)
                .add(900, new byte[0], new byte[0], List.of(new RecordHeader("", ByteBuffer.allocate(0))))
                .add(1L << 40, null, null, List.of(new RecordHeader("clé", null)));
    }
}
