package io.flotilla.kafka.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.collect.Lists;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.SchemaValidation;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.Crc32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;

class RecordConversionTest {
    private static final SimpleRecord[] RECORDS = {
        new SimpleRecord(5_000, bytes("key"), bytes("value ".repeat(100))),
        new SimpleRecord(4_000, (byte[]) null, null),
        new SimpleRecord(-1, new byte[0], new byte[0]),
        new SimpleRecord(9_000, null, bytes("v"), new Header[] {
            new RecordHeader("h", bytes("1")),
            new RecordHeader("", null),
            new RecordHeader("h", new byte[0]),
            new RecordHeader("键", bytes("2"))
        })
    };

    @ParameterizedTest
    @EnumSource
    void aBatchKeepsItsRecordsProducerAndCodecInBothDirections(CompressionType codec) {
        BatchView stored = store(batch(codec, RECORDS));
        BatchPatch.assign(stored, 100, 3, 0);

        RecordBatch fetched = fetch(stored, true, true);

        assertThat(stored.codec().id()).isEqualTo(codec.id);
        assertThat(fetched.compressionType()).isEqualTo(codec);
        assertThat(fetched).extracting(SimpleRecord::new).containsExactly(RECORDS);
        assertThat(fetched).extracting(Record::offset).containsExactly(100L, 101L, 102L, 103L);
        assertThat(List.<Object>of(fetched.producerId(), fetched.producerEpoch(), fetched.baseSequence()))
                .containsExactly(7L, (short) 2, 40);
        assertThat(fetched.partitionLeaderEpoch()).isEqualTo(3);
        assertThat(fetched.maxTimestamp()).isEqualTo(9_000);
    }

    @Test
    void byDefaultConsumersGetUncompressedBatches() {
        RecordBatch fetched = fetch(store(batch(CompressionType.ZSTD, RECORDS)), false, true);

        assertThat(fetched.compressionType()).isEqualTo(CompressionType.NONE);
        assertThat(fetched).extracting(SimpleRecord::new).containsExactly(RECORDS);
    }

    @Test
    void aLargeZstdBatchIsSentAsGzipToAClientWithoutZstd() {
        var large = new SimpleRecord(1, null, new byte[5 << 20]);

        RecordBatch fetched = fetch(store(batch(CompressionType.ZSTD, large)), false, false);

        assertThat(fetched.compressionType()).isEqualTo(CompressionType.GZIP);
        assertThat(fetched).extracting(SimpleRecord::new).containsExactly(large);
    }

    @Test
    void compactedBatchesKeepTheirOffsetsAndTimestamps() {
        BatchView stored = store(batch(CompressionType.NONE, RECORDS));
        BatchView kept =
                BatchView.at(BatchRewrite.retainRecords(stored, BitSet.valueOf(new long[] {0b0010}), 77_000), 0);

        assertThat(fetch(kept, false, true))
                .extracting(Record::offset, Record::timestamp)
                .containsExactly(tuple(1L, 4_000L));
        RecordBatch filler = fetch(BatchView.at(BatchRewrite.filler(stored, 50), 0), false, true);
        assertThat(filler).isEmpty();
        assertThat(filler.nextOffset()).isEqualTo(51);
    }

    @Test
    void everyRecordOfAnAppendTimeBatchHasThatTime() {
        BatchView stored = store(batch(CompressionType.NONE, RECORDS));
        BatchPatch.stampAppendTime(stored, 123_456);

        RecordBatch fetched = fetch(stored, false, true);

        assertThat(fetched.timestampType()).isEqualTo(TimestampType.LOG_APPEND_TIME);
        assertThat(fetched).extracting(Record::timestamp).containsOnly(123_456L);
    }

    @Test
    void librdkafkasUnframedSnappyIsAccepted() throws IOException {
        ByteBuffer plain = batch(CompressionType.NONE, RECORDS);
        byte[] records = new byte[plain.limit() - DefaultRecordBatch.RECORD_BATCH_OVERHEAD];
        plain.get(DefaultRecordBatch.RECORD_BATCH_OVERHEAD, records);

        BatchView stored = store(withPayload(CompressionType.SNAPPY, Snappy.compress(records)));

        assertThat(fetch(stored, false, true)).extracting(SimpleRecord::new).containsExactly(RECORDS);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void conversionRejectsABatchThatDecompressesBeyondTheLimit(CompressionType codec) {
        var bomb = new SimpleRecord(1, null, new byte[ProduceConverter.UNCOMPRESSED_BYTES_MAX]);

        assertRefused(batch(codec, bomb), ErrorCode.MESSAGE_TOO_LARGE);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void validationRejectsABatchThatDecompressesBeyondTheLimit(CompressionType codec) {
        ByteBuffer bomb = batch(codec, new SimpleRecord(1, null, new byte[ProduceConverter.UNCOMPRESSED_BYTES_MAX]));

        assertThatThrownBy(() -> new ProduceConverter(true).validate(bomb, FeatureRange.KAFKA_BATCHES))
                .hasMessageContaining("decompresses to more than 16777216 bytes");
    }

    @Test
    void validatedBatchesCountAgainstTheLimitOfTheirRequest() {
        ByteBuffer batch = batch(CompressionType.ZSTD, new SimpleRecord(1, null, new byte[2 << 20]));
        var converter = new ProduceConverter(true);
        for (int i = 0; i < 128; i++) {
            assertThat(converter.validate(batch, FeatureRange.KAFKA_BATCHES)).isNotNull();
        }

        assertThat(converter.validate(batch, FeatureRange.KAFKA_BATCHES)).isNull();
        assertThatThrownBy(() -> converter.convert(batch)).hasMessageContaining("the request decompresses to more");
    }

    @ParameterizedTest
    @EnumSource
    void belowItsFeatureLevelNoBatchIsStoredKafkaEncoded(CompressionType codec) {
        ByteBuffer batch = batch(codec, RECORDS);

        assertThat(new ProduceConverter(true).validate(batch, FeatureRange.KAFKA_BATCHES - 1))
                .isNull();
        assertThat(new ProduceConverter(true)
                        .validateIfSmall(batch, FeatureRange.KAFKA_BATCHES - 1, SchemaValidation.NONE))
                .isNull();
        assertThat(store(batch).isKafkaEncoded()).isFalse();
        assertThat(new ProduceConverter(true).validate(batch, FeatureRange.KAFKA_BATCHES))
                .isNotNull();
    }

    @ParameterizedTest
    @EnumSource(names = {"GZIP", "LZ4", "ZSTD"})
    void validateIfSmallDeclinesASmallBatchThatDecompressesToALargeOne(CompressionType codec) {
        var converter = new ProduceConverter(true);
        ByteBuffer expands = batch(codec, new SimpleRecord(1, null, new byte[300_000]));

        assertThat(converter.validateIfSmall(batch(codec, RECORDS), FeatureRange.KAFKA_BATCHES, SchemaValidation.NONE))
                .isNotNull();
        assertThat(converter.validateIfSmall(expands, FeatureRange.KAFKA_BATCHES, SchemaValidation.NONE))
                .isNull();
        assertThat(converter.validate(expands, FeatureRange.KAFKA_BATCHES)).isNotNull();
    }

    @Test
    void zstdNeedsARequestVersionThatAllowsIt() {
        ByteBuffer batch = batch(CompressionType.ZSTD, RECORDS);

        assertThat(new ProduceConverter(false).validate(batch, FeatureRange.KAFKA_BATCHES))
                .isNull();
        assertThatThrownBy(() -> new ProduceConverter(false).convert(batch)).hasMessageContaining("below version 7");
    }

    @Test
    void aSnappyBlockThatClaimsAGigabyteIsInvalid() {
        assertRefused(withPayload(CompressionType.SNAPPY, new byte[] {-1, -1, -1, -1, 3, 0}), ErrorCode.INVALID_RECORD);
    }

    @Test
    void aFlippedBitIsACorruptMessage() {
        ByteBuffer batch = batch(CompressionType.NONE, RECORDS);

        assertRefused(batch.put(100, (byte) (batch.get(100) ^ 1)), ErrorCode.CORRUPT_MESSAGE);
    }

    @Test
    void anythingButOneWholeBatchIsInvalid() {
        ByteBuffer batch = batch(CompressionType.NONE, RECORDS);
        ByteBuffer two = ByteBuffer.allocate(2 * batch.limit())
                .put(batch.duplicate())
                .put(batch.duplicate())
                .flip();

        assertRefused(two, ErrorCode.INVALID_RECORD);
        assertRefused(batch.slice(0, batch.limit() - 1), ErrorCode.INVALID_RECORD);
        assertRefused(ByteBuffer.allocate(0), ErrorCode.INVALID_RECORD);
    }

    @Test
    void aRecordWithTooManyHeadersIsInvalid() {
        Header[] headers = new Header[KafkaBatchValidator.HEADERS_PER_RECORD_MAX + 1];
        Arrays.fill(headers, new RecordHeader("", null));

        assertRefused(
                batch(CompressionType.NONE, new SimpleRecord(1, null, bytes("v"), headers)), ErrorCode.INVALID_RECORD);
    }

    @ParameterizedTest
    @EnumSource
    void aMutatedBatchWithAValidCrcIsRefusedOrReadsBackAsKafkaReadsIt(CompressionType codec) {
        Random random = new Random(codec.id);
        int accepted = 0;
        for (int round = 0; round < 2_000; round++) {
            ByteBuffer batch = batch(codec, RECORDS);
            int from = DefaultRecordBatch.CRC_OFFSET + Integer.BYTES;
            batch.put(from + random.nextInt(batch.limit() - from), (byte) random.nextInt());
            batch.putInt(DefaultRecordBatch.CRC_OFFSET, (int) Crc32C.compute(batch, from, batch.limit() - from));
            ByteBuffer converted;
            try {
                converted = new ProduceConverter(true).convert(batch);
            } catch (FlotillaException refused) {
                continue;
            }
            if (BatchValidator.validate(converted, 1 << 20) instanceof BatchValidator.Valid) {
                accepted++;
                assertThat(fetch(BatchView.at(converted, 0), false, true))
                        .as("round %d", round)
                        .extracting(Record::key, Record::value)
                        .containsExactlyElementsOf(Lists.transform(
                                Lists.newArrayList(
                                        MemoryRecords.readableRecords(batch).records()),
                                sent -> tuple(sent.key(), sent.value())));
            }
        }
        assertThat(accepted).isBetween(1, 1_999);
    }

    private static void assertRefused(ByteBuffer batch, ErrorCode code) {
        assertThatThrownBy(() -> new ProduceConverter(true).convert(batch))
                .isInstanceOfSatisfying(
                        FlotillaException.class,
                        e -> assertThat(e.error().code()).isEqualTo(code));
    }

    private static ByteBuffer batch(CompressionType codec, SimpleRecord... records) {
        return MemoryRecords.withIdempotentRecords(Compression.of(codec).build(), 7, (short) 2, 40, records)
                .buffer();
    }

    private static ByteBuffer withPayload(CompressionType codec, byte[] payload) {
        ByteBuffer batch = ByteBuffer.allocate(DefaultRecordBatch.RECORD_BATCH_OVERHEAD + payload.length)
                .put(0, batch(codec, RECORDS), 0, DefaultRecordBatch.RECORD_BATCH_OVERHEAD)
                .put(DefaultRecordBatch.RECORD_BATCH_OVERHEAD, payload);
        int from = DefaultRecordBatch.CRC_OFFSET + Integer.BYTES;
        return batch.putInt(Records.SIZE_OFFSET, batch.limit() - Records.LOG_OVERHEAD)
                .putInt(DefaultRecordBatch.CRC_OFFSET, (int) Crc32C.compute(batch, from, batch.limit() - from));
    }

    private static BatchView store(ByteBuffer batch) {
        ByteBuffer converted = new ProduceConverter(true).convert(batch);
        assertThat(BatchValidator.validate(converted, 1 << 20)).isInstanceOf(BatchValidator.Valid.class);
        return BatchView.at(converted, 0);
    }

    private static RecordBatch fetch(BatchView stored, boolean recompress, boolean zstdAllowed) {
        var converter = new FetchConverter(recompress, zstdAllowed, 0);
        converter.add(stored);
        RecordBatch fetched = converter.records().firstBatch();
        fetched.ensureValid();
        return fetched;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
