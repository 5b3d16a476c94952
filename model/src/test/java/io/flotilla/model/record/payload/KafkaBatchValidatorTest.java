package io.flotilla.model.record.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.bytes.Crc32c;
import io.flotilla.model.record.payload.KafkaBatchValidator.Rejected;
import io.flotilla.model.record.payload.KafkaBatchValidator.Valid;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xerial.snappy.Snappy;

class KafkaBatchValidatorTest {
    private static final int BYTES_MAX = 1 << 20;

    /** Length 6, no attributes, both deltas 0, null key and value, no headers. */
    private static final String EMPTY_RECORD = "0c 00 00 00 01 01 00";

    private static final SimpleRecord[] RECORDS = {
        new SimpleRecord(5_000, bytes("key"), bytes("value ".repeat(20))),
        new SimpleRecord(4_000, (byte[]) null, null),
        new SimpleRecord(-1, new byte[0], new byte[0]),
        new SimpleRecord(9_000, null, bytes("v"), new Header[] {
            new RecordHeader("h", bytes("1")), new RecordHeader("", null), new RecordHeader("键", new byte[0])
        })
    };

    private final KafkaBatchValidator validator = new KafkaBatchValidator(BYTES_MAX);

    @AfterEach
    void close() {
        validator.close();
    }

    @ParameterizedTest
    @EnumSource
    void batchFromKafkasProducerIsValidAndLeftUnchanged(CompressionType codec) {
        ByteBuffer batch = batch(codec, RECORDS);
        var expected = new Valid(payload(batch(CompressionType.NONE, RECORDS)).length, 4_000, 9_000, 1, false);

        assertThat(validator.validate(batch)).isEqualTo(expected);
        assertThat(batch).isEqualTo(batch(codec, RECORDS));
        assertThat(validator.validate(
                        ByteBuffer.allocateDirect(batch.limit()).put(batch).flip()))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void decompressionStopsAtTheLimit(CompressionType codec) {
        int overhead = 11;

        assertThat(validator.validate(batch(codec, new SimpleRecord(1, null, new byte[BYTES_MAX - overhead + 1]))))
                .isEqualTo(Rejected.TOO_LARGE);
        assertThat(validator.validate(batch(codec, new SimpleRecord(1, null, new byte[BYTES_MAX - overhead]))))
                .isEqualTo(new Valid(BYTES_MAX, 1, 1, 0, false));
    }

    @Test
    void gatewayMayMixEncodingsAndTheRecordsOfAllEntriesAreSummarized() {
        var protobuf = new RecordBatchBuilder(Codec.NONE, 0);
        protobuf.add(9_500, bytes("key"), null);
        Header[] delay = {new RecordHeader(RecordDelay.HEADER, new byte[] {'5'})};
        ByteBuffer request = ByteBuffer.allocate(1_000)
                .put(gatewayEntry(batch(CompressionType.NONE, new SimpleRecord(6_000, bytes("key"), null, delay))))
                .put(protobuf.build())
                .put(gatewayEntry(batch(CompressionType.NONE, RECORDS)))
                .flip();

        assertThat(BatchValidator.validate(request, BYTES_MAX, true))
                .isEqualTo(new BatchValidator.Valid(request, 4_000, 9_500, 1, true));
        assertThat(BatchValidator.validate(request, 200, true)).asString().contains("max.message.bytes");
        BatchPatch.assign(BatchRegion.of(request), 0, 0, 0);
        assertThat(BatchValidator.validate(request, BYTES_MAX)).asString().contains("reserved for the broker");
    }

    @Test
    void flippedBitOfAGatewaysEntryIsRejectedOrOverwrittenByTheLeader() {
        Supplier<ByteBuffer> entries = () -> gatewayEntry(signed(batch(CompressionType.NONE, RECORDS)
                .putLong(KafkaBatch.PRODUCER_ID, 7)
                .putShort(KafkaBatch.PRODUCER_EPOCH, (short) 1)
                .putInt(KafkaBatch.BASE_SEQUENCE, 2)));
        ByteBuffer stored = entries.get();
        assertThat(BatchValidator.validate(stored, BYTES_MAX, true)).isInstanceOf(BatchValidator.Valid.class);
        BatchPatch.assign(BatchRegion.of(stored), 3, 4, 5);

        for (int bit = 0; bit < stored.limit() * 8; bit++) {
            ByteBuffer entry = entries.get();
            entry.put(bit / 8, (byte) (entry.get(bit / 8) ^ (1 << (bit % 8))));
            if (BatchValidator.validate(entry, BYTES_MAX, true) instanceof BatchValidator.Valid) {
                BatchPatch.assign(BatchRegion.of(entry), 3, 4, 5);
                assertThat(entry).as("bit %d", bit).isEqualTo(stored);
            }
        }
    }

    @Test
    void gatewaysEntryWithoutACrcMustBeUncompressedAndRegular() {
        Header[] delay = {new RecordHeader(RecordDelay.HEADER, bytes("soon"))};
        Map.of(
                        batch(CompressionType.LZ4, RECORDS), "BAD_CRC",
                        batch(CompressionType.NONE, new SimpleRecord(1, null, new byte[1], delay)), "irregular",
                        signed(batch(CompressionType.NONE, RECORDS).putLong(KafkaBatch.MAX_TIMESTAMP_MS, 1)),
                                "do not match",
                        signed(batch(CompressionType.NONE, RECORDS)
                                        .putShort(KafkaBatch.ATTRIBUTES, (short) BatchLayout.CONTROL)),
                                "may not set")
                .forEach((batch, message) -> assertThat(BatchValidator.validate(gatewayEntry(batch), BYTES_MAX, true))
                        .asString()
                        .contains(message));
    }

    private static ByteBuffer gatewayEntry(ByteBuffer batch) {
        return KafkaBatch.wrap(batch, batch.remaining() - KafkaBatch.HEADER_BYTES);
    }

    @Test
    void delayIsReported() {
        Header[] delay = {new RecordHeader(RecordDelay.HEADER, new byte[] {'5'})};

        assertThat(validator.validate(batch(CompressionType.NONE, new SimpleRecord(1, null, new byte[1], delay))))
                .isInstanceOfSatisfying(
                        Valid.class, valid -> assertThat(valid.delayed()).isTrue());
    }

    @Test
    void aWrongMaxTimestampIsCorrected() {
        ByteBuffer batch = signed(batch(CompressionType.ZSTD, RECORDS).putLong(KafkaBatch.MAX_TIMESTAMP_MS, -1));

        assertThat(validator.validate(batch)).isInstanceOf(Valid.class);
        assertThat(batch).isEqualTo(batch(CompressionType.ZSTD, RECORDS));
    }

    @ParameterizedTest
    @ValueSource(ints = {BatchLayout.APPEND_TIMESTAMPS, BatchLayout.DELETE_HORIZON, 1 << 7, 1 << 15})
    void attributesThatTheBrokerOwnsAreCleared(int attribute) {
        ByteBuffer batch = signed(plain().putShort(KafkaBatch.ATTRIBUTES, (short) attribute));

        assertThat(validator.validate(batch)).isInstanceOf(Valid.class);
        assertThat(batch).isEqualTo(plain());
    }

    @Test
    void zeroEpochAndSequenceAreAcceptedWithoutAProducerId() {
        ByteBuffer batch = signed(plain().putLong(KafkaBatch.PRODUCER_ID, -1)
                .putShort(KafkaBatch.PRODUCER_EPOCH, (short) 0)
                .putInt(KafkaBatch.BASE_SEQUENCE, 0));

        assertThat(store(batch, (Valid) validator.validate(batch)).isIdempotent())
                .isFalse();
    }

    @Test
    void transactionalBitIsKept() {
        ByteBuffer batch = signed(plain().putShort(KafkaBatch.ATTRIBUTES, (short) 0x18));

        assertThat(validator.validate(batch)).isInstanceOf(Valid.class);
        assertThat(batch.getShort(KafkaBatch.ATTRIBUTES)).isEqualTo((short) 0x10);
        assertThat(KafkaBatch.crcMatches(batch)).isTrue();
    }

    @Test
    void librdkafkasUnframedSnappyAndSizedZstdAreValid() throws IOException {
        byte[] records = hex(EMPTY_RECORD);

        assertThat(validator.validate(oneRecord(Codec.SNAPPY, Snappy.compress(records))))
                .isInstanceOf(Valid.class);
        assertThat(validator.validate(oneRecord(Codec.ZSTD, Zstd.compress(records))))
                .isInstanceOf(Valid.class);
    }

    @Test
    void zstdFrameWithContentLargerThanItsWindowIsValid() throws IOException {
        byte[] records = payload(batch(CompressionType.NONE, new SimpleRecord(1, null, bytes("text ".repeat(9_000)))));
        var frame = new ByteArrayOutputStream();
        try (OutputStream stream = new ZstdOutputStreamNoFinalizer(frame).setWindowLog(10)) {
            stream.write(records);
        }

        assertThat(validator.validate(oneRecord(Codec.ZSTD, frame.toByteArray())))
                .isInstanceOf(Valid.class);
    }

    @ParameterizedTest
    @MethodSource({"irregularHeaders", "irregularRecords", "irregularFramings"})
    void anIrregularBatchIsLeftUnchangedForConversion(ByteBuffer batch) {
        ByteBuffer before =
                ByteBuffer.allocate(batch.limit()).put(batch.duplicate()).flip();

        assertThat(validator.validate(batch)).isEqualTo(Rejected.IRREGULAR);
        assertThat(batch).isEqualTo(before);
        assertThat(validator.validate(batch(CompressionType.ZSTD, RECORDS))).isInstanceOf(Valid.class);
    }

    static Stream<Named<ByteBuffer>> irregularHeaders() {
        return Stream.of(
                named("no bytes", ByteBuffer.allocate(0)),
                named("truncated", plain().limit(100)),
                named("magic 1", plain().put(KafkaBatch.MAGIC, (byte) 1)),
                named("wrong CRC", plain().putInt(KafkaBatch.CRC, 0)),
                named("unknown codec", signed(plain().putShort(KafkaBatch.ATTRIBUTES, (short) 5))),
                named(
                        "transactional without a producer id",
                        signed(plain().putShort(KafkaBatch.ATTRIBUTES, (short) 0x10)
                                .putLong(KafkaBatch.PRODUCER_ID, -1))),
                named("control", signed(plain().putShort(KafkaBatch.ATTRIBUTES, (short) 0x20))),
                named("offset gap", signed(plain().putInt(KafkaBatch.LAST_OFFSET_DELTA, 4))),
                named("producer id -2", signed(plain().putLong(KafkaBatch.PRODUCER_ID, -2))),
                named("negative epoch", signed(plain().putShort(KafkaBatch.PRODUCER_EPOCH, (short) -1))),
                named("negative sequence", signed(plain().putInt(KafkaBatch.BASE_SEQUENCE, -1))),
                named("timestamp below -1", signed(plain().putLong(KafkaBatch.BASE_TIMESTAMP_MS, 0))),
                named("timestamp overflow", signed(plain().putLong(KafkaBatch.BASE_TIMESTAMP_MS, Long.MAX_VALUE))));
    }

    static Stream<Named<ByteBuffer>> irregularRecords() {
        return Stream.of(
                record("wrong offset delta", "0c 00 00 02 01 01 00"),
                record("record attributes", "0c 80 00 00 01 01 00"),
                record("varint not minimal", "0e 00 80 00 00 01 01 00"),
                record("key length -2", "0c 00 00 00 03 01 00"),
                record("value beyond the batch", "0c 00 00 00 01 7e 00"),
                record("wrong record length", "0a 00 00 00 01 01 00"),
                record("negative header count", "0c 00 00 00 01 01 01"),
                record("null header key", "10 00 00 00 01 01 02 01 01"),
                record("header key not UTF-8", "12 00 00 00 01 01 02 02 ff 01"),
                record("a second record", EMPTY_RECORD + EMPTY_RECORD));
    }

    static Stream<Named<ByteBuffer>> irregularFramings() {
        List<Named<ByteBuffer>> batches = new ArrayList<>();
        for (Codec codec : List.of(Codec.GZIP, Codec.SNAPPY, Codec.LZ4, Codec.ZSTD)) {
            byte[] payload = payload(batch(CompressionType.forId(codec.id()), RECORDS[0]));
            batches.add(named(codec + " truncated", oneRecord(codec, Arrays.copyOf(payload, payload.length - 1))));
            batches.add(named(codec + " padded", oneRecord(codec, Arrays.copyOf(payload, payload.length + 4))));
        }
        String lz4Blocks = "07 00 00 80" + EMPTY_RECORD + "00 00 00 00";
        String xerial = "82 53 4e 41 50 50 59 00";
        String block = "00 00 00 09 07 18" + EMPTY_RECORD;
        batches.add(framing("linked LZ4 blocks", Codec.LZ4, "04 22 4d 18 40 40 c0" + lz4Blocks));
        batches.add(framing("little-endian xerial", Codec.SNAPPY, xerial + "01 00 00 00 01 00 00 00" + block));
        batches.add(framing(
                "empty compressed zstd block", Codec.ZSTD, "28 b5 2f fd 00 00 38 00 00" + EMPTY_RECORD + " 05 00 00"));
        batches.add(framing("zstd window of 1 GiB", Codec.ZSTD, "28 b5 2f fd 00 a0 39 00 00" + EMPTY_RECORD));
        batches.add(framing(
                "two zstd frames", Codec.ZSTD, "28 b5 2f fd 20 00 01 00 00 28 b5 2f fd 20 07 39 00 00" + EMPTY_RECORD));
        return batches.stream();
    }

    @Test
    void aBatchThatConversionCouldMakeTooLargeIsIrregular() {
        var headers = new Header[60_000];
        Arrays.fill(headers, new RecordHeader("", null));
        var records = new SimpleRecord[30];
        Arrays.fill(records, new SimpleRecord(1, null, new byte[0], headers));

        assertThat(validator.validate(batch(CompressionType.NONE, records))).isEqualTo(Rejected.IRREGULAR);
    }

    @ParameterizedTest
    @EnumSource
    void aMutatedBatchThatIsValidReadsTheSameInEveryEncoding(CompressionType codec) {
        var random = new Random(codec.id);
        int accepted = 0;
        for (int round = 0; round < 2_000; round++) {
            ByteBuffer batch = batch(codec, RECORDS);
            int at = KafkaBatch.ATTRIBUTES + random.nextInt(batch.limit() - KafkaBatch.ATTRIBUTES);
            if (validator.validate(signed(batch.put(at, (byte) random.nextInt()))) instanceof Valid valid) {
                accepted++;
                BatchView stored = store(batch, valid);
                ByteBuffer converted = BatchRewrite.toProtobuf(stored);
                List<SimpleRecord> sent = new ArrayList<>();
                MemoryRecords.readableRecords(batch).records().forEach(record -> sent.add(new SimpleRecord(record)));

                assertThat(read(stored)).as("round %d", round).isEqualTo(sent);
                assertThat(read(BatchView.at(converted, 0)))
                        .as("round %d", round)
                        .isEqualTo(sent);
                assertThat(BatchValidator.validate(converted, BYTES_MAX)).isInstanceOf(BatchValidator.Valid.class);
            }
        }
        assertThat(accepted).isBetween(1, 1_999);
    }

    private static BatchView store(ByteBuffer batch, Valid valid) {
        ByteBuffer entry = KafkaBatch.wrap(batch, valid.uncompressedSize());
        BatchPatch.assign(BatchView.at(entry, 0), 100, 3, 0);
        assertThat(BatchCheck.storedRegion(entry)).isNull();
        return BatchView.at(entry, 0);
    }

    private static List<SimpleRecord> read(BatchView batch) {
        List<SimpleRecord> records = new ArrayList<>();
        for (RecordReader record = RecordReader.of(batch); record.next(); ) {
            Header[] headers = record.headers().stream()
                    .map(header -> new RecordHeader(StandardCharsets.UTF_8.encode(header.key()), header.value()))
                    .toArray(Header[]::new);
            records.add(new SimpleRecord(record.timestampMs(), record.key(), record.value(), headers));
        }
        return records;
    }

    private static Named<ByteBuffer> record(String name, String hex) {
        return framing(name, Codec.NONE, hex);
    }

    private static Named<ByteBuffer> framing(String name, Codec codec, String hex) {
        return named(name, oneRecord(codec, hex(hex)));
    }

    private static ByteBuffer oneRecord(Codec codec, byte[] payload) {
        ByteBuffer batch = ByteBuffer.allocate(KafkaBatch.HEADER_BYTES + payload.length)
                .put(0, batch(CompressionType.forId(codec.id()), RECORDS[0]), 0, KafkaBatch.HEADER_BYTES)
                .put(KafkaBatch.HEADER_BYTES, payload);
        return signed(batch.putInt(KafkaBatch.LENGTH, batch.limit() - KafkaBatch.LEADER_EPOCH));
    }

    private static ByteBuffer plain() {
        return batch(CompressionType.NONE, RECORDS);
    }

    private static ByteBuffer batch(CompressionType codec, SimpleRecord... records) {
        return MemoryRecords.withIdempotentRecords(Compression.of(codec).build(), 7, (short) 2, 40, records)
                .buffer();
    }

    private static ByteBuffer signed(ByteBuffer batch) {
        return batch.putInt(KafkaBatch.CRC, Crc32c.of(batch, KafkaBatch.ATTRIBUTES, batch.limit()));
    }

    private static byte[] payload(ByteBuffer batch) {
        var payload = new byte[batch.limit() - KafkaBatch.HEADER_BYTES];
        batch.get(KafkaBatch.HEADER_BYTES, payload);
        return payload;
    }

    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text.replace(" ", ""));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
