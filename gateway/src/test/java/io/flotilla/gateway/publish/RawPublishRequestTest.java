package io.flotilla.gateway.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.client.internal.batch.Murmur2;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the parser and the encoder with generated code, on usual, unusual and malformed encodings. */
class RawPublishRequestTest {
    private static final long SEED = Long.getLong("flotilla.fuzz.seed", 1);
    private static final int INPUTS = Integer.getInteger("flotilla.fuzz.inputs", 10_000);
    private static final long NOW_MS = 1_000_000;
    private static final BatchEncoder.Layout LAYOUT = new BatchEncoder.Layout(3, 1, 400);
    private static final long[] NUMBERS = {0, 1, 2, 0, 1, 2, 300, NOW_MS, 1L << 32, -1, 0xFFFF_FFFFL, Long.MAX_VALUE};
    private static final String[] TEXTS = {
        "a", "17", "17", "clé", "", RecordDelay.HEADER, "x".repeat(64), "y".repeat(130)
    };

    private final Random random = new Random(SEED);
    private int oddityOneIn;
    private int malformed;
    private int encoded;

    @Test
    void agreesWithGeneratedCode() {
        for (int i = 0; i < INPUTS; i++) {
            oddityOneIn = 20 << random.nextInt(8);
            byte[] input = request();
            try {
                compare(input);
            } catch (InvalidProtocolBufferException | RuntimeException | AssertionError e) {
                throw new AssertionError(
                        "seed " + SEED + ", input " + HexFormat.of().formatHex(input), e);
            }
        }
        assertThat(List.of(malformed, encoded)).allMatch(count -> count > INPUTS / 10);
    }

    @Test
    void recordsBeyondTheLimitAreCountedAndChecked() throws Exception {
        String records = "1200".repeat(PublishValidator.RECORDS_MAX + 1);
        assertThat(RawPublishRequest.parse(HexFormat.of().parseHex(records)).recordCount())
                .isEqualTo(10_001);
        compare(HexFormat.of().parseHex(records + "12010a"));
        assertThat(malformed).isOne();
    }

    @Test
    void recordThatKafkasEncodingCannotHoldStaysProtobuf() {
        var headers = Collections.nCopies(KafkaBatchValidator.HEADERS_PER_RECORD_MAX + 1, Header.getDefaultInstance());
        var request = PublishRequest.newBuilder()
                .addRecords(PublishRecord.newBuilder().setTimestampMs(Long.MAX_VALUE))
                .addRecords(PublishRecord.newBuilder().addAllHeaders(headers))
                .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFrom(new byte[15 << 20])))
                .addRecords(PublishRecord.getDefaultInstance())
                .build();

        assertThat(BatchEncoder.encode(RawPublishRequest.of(request), LAYOUT, Integer.MAX_VALUE, NOW_MS))
                .map(batch -> validated(batch).isKafkaEncoded())
                .containsExactly(false, false, false, true);
    }

    private void compare(byte[] input) throws InvalidProtocolBufferException {
        PublishRequest expected;
        try {
            expected = PublishRequest.parseFrom(input);
        } catch (InvalidProtocolBufferException e) {
            malformed++;
            assertThatThrownBy(() -> RawPublishRequest.parse(input)).isInstanceOf(e.getClass());
            return;
        }
        RawPublishRequest raw = RawPublishRequest.parse(input);
        assertThat(List.of(
                        raw.topic(),
                        raw.producerToken(),
                        raw.hasSequence(),
                        raw.sequence(),
                        raw.timeoutMs(),
                        raw.recordCount()))
                .isEqualTo(List.of(
                        expected.getTopic(),
                        expected.getProducerToken(),
                        expected.hasSequence(),
                        expected.getSequence(),
                        expected.getTimeoutMs(),
                        expected.getRecordsCount()));
        for (int i = 0; i < raw.recordCount(); i++) {
            PublishRecord record = expected.getRecords(i);
            assertThat(List.of(raw.serializedBytes(i), raw.partition(i), raw.timestampMs(i), raw.delayDefect(i)))
                    .isEqualTo(List.of(
                            record.getSerializedSize(),
                            record.getPartition(),
                            record.getTimestampMs(),
                            delayDefect(record)));
            if (raw.delayDefect(i).isPresent() || raw.partition(i) < 0 || raw.timestampMs(i) < 0) {
                return;
            }
        }
        encoded++;
        var batches = BatchEncoder.encode(raw, LAYOUT, random.nextBoolean() ? 0 : Integer.MAX_VALUE, NOW_MS);
        Map<Integer, List<List<Integer>>> split = new TreeMap<>();
        for (BatchEncoder.Encoded batch : batches) {
            split.computeIfAbsent(batch.partition(), first -> new ArrayList<>())
                    .add(batch.number(), batch.indexes().asList());
            RecordReader stored = RecordReader.of(validated(batch));
            batch.indexes().forEach(index -> assertNext(stored, expected.getRecords(index)));
            assertThat(stored.next()).isFalse();
        }
        assertThat(split).isEqualTo(releasedSplit(expected));
    }

    private static BatchView validated(BatchEncoder.Encoded batch) {
        BatchView view = BatchView.at(batch.entry(), 0);
        SparseSequence.assign(view, 7, SparseSequence.MAX);
        assertThat(BatchValidator.validate(batch.entry(), BatchLayout.MAX_ENTRY_BYTES, true))
                .isInstanceOf(BatchValidator.Valid.class);
        return view;
    }

    private static Optional<String> delayDefect(PublishRecord record) {
        return RecordDelay.validate(record.getDelayMs())
                .or(() -> record.getHeadersList().stream()
                        .filter(header -> header.getKey().equals(RecordDelay.HEADER))
                        .flatMap(
                                header -> RecordDelay.validate(header.getValue().asReadOnlyByteBuffer()).stream())
                        .findFirst());
    }

    private static void assertNext(RecordReader stored, PublishRecord record) {
        List<RecordHeader> headers = new ArrayList<>();
        for (Header header : record.getHeadersList()) {
            headers.add(new RecordHeader(
                    header.getKey(), header.hasValue() ? header.getValue().asReadOnlyByteBuffer() : null));
        }
        if (record.hasDelayMs()) {
            headers.add(RecordDelay.header(record.getDelayMs()));
        }
        assertThat(stored.next()).isTrue();
        assertThat(stored.keyBytes())
                .isEqualTo(record.hasKey() ? record.getKey().toByteArray() : null);
        assertThat(stored.valueBytes())
                .isEqualTo(record.hasValue() ? record.getValue().toByteArray() : null);
        assertThat(stored.timestampMs()).isEqualTo(record.hasTimestampMs() ? record.getTimestampMs() : NOW_MS);
        assertThat(stored.headers()).isEqualTo(headers);
    }

    /** The rule of token version 1: for each partition, the records of each batch. */
    private static Map<Integer, List<List<Integer>>> releasedSplit(PublishRequest request) {
        Map<Integer, List<List<Integer>>> split = new TreeMap<>();
        Map<Integer, Integer> bytes = new TreeMap<>();
        for (int i = 0; i < request.getRecordsCount(); i++) {
            PublishRecord record = request.getRecords(i);
            int byKey = record.hasKey()
                    ? Murmur2.partition(record.getKey().toByteArray(), LAYOUT.partitions())
                    : LAYOUT.keylessPartition();
            int partition = record.hasPartition() ? record.getPartition() : byKey;
            int size = 20 + record.getSerializedSize() + (record.hasDelayMs() ? 40 : 0);
            List<List<Integer>> batches = split.computeIfAbsent(partition, first -> new ArrayList<>());
            if (batches.isEmpty() || bytes.merge(partition, size, Integer::sum) > LAYOUT.batchBytesMax()) {
                batches.add(new ArrayList<>());
                bytes.put(partition, 100 + size);
            }
            batches.get(batches.size() - 1).add(i);
        }
        return split;
    }

    private byte[] request() {
        return message(
                text(1), record(), record(), record(), record(), record(), record(), text(3), number(4), number(5));
    }

    private byte[] record() {
        byte[] delay = random.nextInt(4) == 0 ? number(6) : new byte[0];
        return delimited(2, message(text(1), text(2), header(), header(), number(4), number(5), delay));
    }

    private byte[] header() {
        return delimited(3, message(text(1), text(2)));
    }

    /** About half of the fields, at times with duplicate or unknown ones, shuffled, truncated or with a wrong byte. */
    private byte[] message(byte[]... candidates) {
        List<byte[]> fields = new ArrayList<>(
                Stream.of(candidates).filter(field -> random.nextBoolean()).toList());
        if (odd()) {
            fields.add(candidates[random.nextInt(candidates.length)]);
        }
        if (odd()) {
            fields.add(anyField(1 + random.nextInt(random.nextBoolean() ? 6 : 40)));
        }
        if (odd()) {
            Collections.shuffle(fields, random);
        }
        byte[] bytes = join(fields.toArray(byte[][]::new));
        if (bytes.length > 0 && odd()) {
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
        }
        return odd() ? Arrays.copyOf(bytes, random.nextInt(bytes.length + 2)) : bytes;
    }

    private byte[] anyField(int field) {
        return switch (random.nextInt(5)) {
            case 0 -> number(field);
            case 1 -> join(varint(field * 8L + 1), new byte[8]);
            case 2 -> text(field);
            case 3 -> join(varint(field * 8L + 3), number(1), varint(field * 8L + 4));
            default -> join(varint(field * 8L + 5), new byte[4]);
        };
    }

    private byte[] text(int field) {
        return delimited(
                field,
                odd()
                        ? HexFormat.of().parseHex("eda080") // a surrogate
                        : TEXTS[random.nextInt(TEXTS.length)].getBytes(StandardCharsets.UTF_8));
    }

    private byte[] number(int field) {
        return join(varint(field * 8L), varint(NUMBERS[random.nextInt(NUMBERS.length)]));
    }

    private byte[] delimited(int field, byte[] value) {
        return join(varint(field * 8L + 2), varint(value.length), value);
    }

    private byte[] varint(long value) {
        var out = new ByteArrayOutputStream();
        int width = odd() ? random.nextInt(12) : 1;
        long rest = value;
        for (; rest >>> 7 != 0 || out.size() + 1 < width; rest >>>= 7) {
            out.write((int) rest | 0x80);
        }
        out.write(width == 10 ? random.nextInt(4) : (int) rest);
        return out.toByteArray();
    }

    private boolean odd() {
        return random.nextInt(oddityOneIn) == 0;
    }

    private static byte[] join(byte[]... parts) {
        var out = new ByteArrayOutputStream();
        Stream.of(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}
