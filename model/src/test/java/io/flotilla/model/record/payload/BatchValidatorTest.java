package io.flotilla.model.record.payload;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.flotilla.model.record.BatchCanonicalizer;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.compress.Compression;
import io.flotilla.model.record.compress.Decompression;
import io.flotilla.proto.v1.RecordBatch;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import net.jpountz.lz4.LZ4FrameInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyOutputStream;

class BatchValidatorTest {
    private static final long NOW_MS = 1_700_000_000_000L;
    private static final int LIMIT = 1 << 20;

    /** About 200 KB. The .lz4 fixtures are these bytes compressed with Python's lz4.frame.compress. */
    private static final byte[] RECORDS = hundredRecords();

    @ParameterizedTest
    @CsvSource({
        "68656c6c6f20776f726c64, 1, serialised RecordSet",
        "0a03220161, 2, the payload has 1 records",
        "0a000a020801, 1, the payload has 2 records",
        "0a000a000a00, 3, record 1: offset_delta is 0",
        "0a06088080808010, 1, offset_delta is 4294967296",
        "0a0000, 1, tag 0",
        "0a001001, 1, serialised RecordSet",
        "0a03220561, 1, does not fit",
        "0a052a030a01ff, 1, UTF-8",
        "0a072a050a03eda080, 1, UTF-8",
        "0a052a030a0561, 1, does not fit",
        "0a022001, 1, wrong wire type",
        "0a023334, 1, wire type 3",
        "0a808080808000, 1, more than 5 bytes",
        "0a0b10ffffffffffffffffff7f, 1, varint of 10 bytes",
        "0a0b10feffffffffffffffff01, 1, overflows"
    })
    void refusesInvalidRecordsInEveryCodec(String hex, int count, String message) {
        byte[] records = HexFormat.of().parseHex(hex);
        for (Codec codec : Codec.values()) {
            assertInvalid(batch(codec, compress(codec, records), count, records.length), LIMIT, "BAD_RECORDS", message);
        }
    }

    /** Text; JSON; text that starts with a newline; a protobuf message whose field 1 is a string. */
    @ParameterizedTest
    @ValueSource(strings = {"paid", "{\"id\":7}", "\npaid", "\n\4paid"})
    void plainPayloadIsReferredToStreamService(String payload) {
        byte[] bytes = payload.getBytes(StandardCharsets.UTF_8);
        assertInvalid(batch(Codec.NONE, bytes, 1, bytes.length), LIMIT, "BAD_RECORDS", "StreamService.Publish");
    }

    /** An empty record; reversed fields; an unknown field; a non-ASCII header key; an empty header; a padded length. */
    @ParameterizedTest
    @ValueSource(strings = {"0a00", "0a062201611a0162", "0a023001", "0a062a040a02c3a9", "0a022a00", "0a8000"})
    void acceptsUnusualButValidRecordsAndRecomputesTheMaxTimestamp(String hex) {
        byte[] records = HexFormat.of().parseHex(hex);
        assertThat(accepted(batch(Codec.NONE, records, 1, records.length)).maxTimestampMs())
                .isEqualTo(NOW_MS);
    }

    @ParameterizedTest
    @EnumSource(Codec.class)
    void leavesBatchesFromRecordBatchBuilderUnchanged(Codec codec) {
        ByteBuffer batch = new RecordBatchBuilder(codec, 0)
                .add(NOW_MS, new byte[1], RECORDS)
                .add(-1, null, null)
                .add(NOW_MS - 70_000, null, RECORDS)
                .build();
        int crc = BatchView.at(batch, 0).crc();
        assertThat(BatchValidator.validate(batch, LIMIT))
                .isEqualTo(new BatchValidator.Valid(batch, NOW_MS - 70_000, NOW_MS, 1, false));
        assertThat(BatchView.at(batch, 0).crc()).isEqualTo(crc);
    }

    @ParameterizedTest
    @EnumSource(names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void refusesAWrongSizeAndATruncatedPayload(Codec codec) {
        byte[] payload = compress(codec, RECORDS);
        for (int size : new int[] {200, RECORDS.length - 1, RECORDS.length + 1}) {
            assertInvalid(batch(codec, payload, 100, size), LIMIT, "BAD_RECORDS", "decompress");
        }
        for (int length : new int[] {0, 5, payload.length / 2, payload.length - 1}) {
            assertInvalid(batch(codec, Arrays.copyOf(payload, length)), LIMIT, "BAD_RECORDS", "decompress");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"python-linked.lz4", "python-linked-checksums.lz4"})
    void reencodesLinkedLz4ForLz4Java(String fixture) throws IOException {
        ByteBuffer linked = batch(Codec.LZ4, fixture(fixture));
        assertThat(Decompression.of(BatchView.at(linked, 0)).records().array()).isEqualTo(RECORDS);
        assertThat(new LZ4FrameInputStream(
                        new ByteArrayInputStream(bytes(accepted(linked).payload()))))
                .hasBinaryContent(RECORDS);
    }

    @Test
    void theSizeLimitAlsoHoldsAfterReencoding() {
        byte[] value =
                Arrays.toString(new Random(1).ints(20_000, 0, 9).toArray()).getBytes(StandardCharsets.UTF_8);
        ByteBuffer plain =
                new RecordBatchBuilder(Codec.NONE, 0).add(NOW_MS, null, value).build();
        byte[] records = bytes(BatchView.at(plain, 0).payload());
        byte[] twoFrames = join(Zstd.compress(records, 19), compress(Codec.ZSTD, new byte[0]));
        ByteBuffer tight = batch(Codec.ZSTD, twoFrames, 1, records.length);
        assertInvalid(tight, tight.remaining(), "TOO_LARGE", "re-encoded");
    }

    @Test
    void convertsXerialSnappyToARawBlockInTheMiddleOfARequest() throws IOException {
        var framed = new ByteArrayOutputStream();
        try (var stream = new SnappyOutputStream(framed)) {
            stream.write(RECORDS);
        }
        byte[] raw = bytes(batch(Codec.SNAPPY, compress(Codec.SNAPPY, RECORDS)));
        byte[] request = join(raw, bytes(batch(Codec.SNAPPY, framed.toByteArray())), raw);
        assertThat(BatchRegion.of(accepted(ByteBuffer.wrap(request)).buffer()))
                .hasSize(3)
                .allSatisfy(batch ->
                        assertThat(Snappy.uncompress(bytes(batch.payload()))).isEqualTo(RECORDS));
    }

    @ParameterizedTest
    @EnumSource(names = {"GZIP", "LZ4", "ZSTD"})
    void joinsAnyNumberOfFramesIntoOne(Codec codec) {
        byte[][] frames = new byte[30_000][];
        Arrays.fill(frames, compress(codec, new byte[0]));
        frames[0] = compress(codec, Arrays.copyOf(RECORDS, 1_000));
        frames[frames.length - 1] = compress(codec, Arrays.copyOfRange(RECORDS, 1_000, RECORDS.length));
        BatchView joined = accepted(batch(codec, join(frames)));
        assertThat(joined.sizeBytes()).isLessThan(frames.length);
        assertThat(Decompression.of(joined)).isEqualTo(new Decompression.Result(ByteBuffer.wrap(RECORDS), true));
    }

    @Test
    void dropsBytesAfterAGzipMember() {
        byte[] member = compress(Codec.GZIP, RECORDS);
        assertThat(bytes(accepted(batch(Codec.GZIP, join(member, new byte[] {1, 2, 3})))
                        .payload()))
                .isEqualTo(member);
    }

    @Test
    void checksSizesBeforeDecompressing() {
        byte[] bomb = bytes(batch(Codec.ZSTD, new byte[2_000], 1, BatchLayout.MAX_UNCOMPRESSED_BYTES));
        assertInvalid(ByteBuffer.wrap(bomb), 1_024, "TOO_LARGE", "max.message.bytes");
        assertInvalid(ByteBuffer.wrap(join(bomb, bomb, bomb, bomb, bomb)), LIMIT, "TOO_LARGE", "one request allows");
    }

    @Test
    void allocatesNothingPerRecord() {
        int count = 20_000;
        var builder = new RecordBatchBuilder(Codec.NONE, 0);
        for (int i = 0; i < count; i++) {
            builder.add(
                    NOW_MS + i, new byte[2], new byte[4], List.of(new RecordHeader(i % 2 == 0 ? "key" : "clé", null)));
        }
        ByteBuffer batch = builder.build();
        assertThat(accepted(batch).maxTimestampMs()).isEqualTo(NOW_MS + count - 1);
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        BatchValidator.validate(batch, LIMIT);
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(count);
    }

    /** Validates the batches on the heap, and checks that a copy in direct memory gets the same result. */
    private static BatchValidator.Result validate(ByteBuffer batches, int limit) {
        ByteBuffer direct = ByteBuffer.allocateDirect(batches.remaining())
                .put(batches.duplicate())
                .flip();
        BatchValidator.Result result = BatchValidator.validate(batches, limit);
        assertThat(BatchValidator.validate(direct, limit)).isEqualTo(result);
        return result;
    }

    private static BatchView accepted(ByteBuffer batches) {
        var result = validate(batches, LIMIT);
        assertThat(result).isInstanceOf(BatchValidator.Valid.class);
        ByteBuffer valid = ((BatchValidator.Valid) result).batches();
        assertThat(BatchCheck.producedRegion(valid)).isNull();
        return BatchView.at(valid, 0);
    }

    private static void assertInvalid(ByteBuffer batches, int limit, String... words) {
        assertThat(validate(batches, limit))
                .isInstanceOf(BatchValidator.Invalid.class)
                .asString()
                .contains(words)
                .doesNotContain("Exception", "null");
    }

    private static ByteBuffer batch(Codec codec, byte[] payload) {
        return batch(codec, payload, 100, RECORDS.length);
    }

    private static ByteBuffer batch(Codec codec, byte[] payload, int count, int uncompressedSize) {
        byte[] body = RecordBatch.newBuilder()
                .setAttributes(codec.id())
                .setRecordCount(count)
                .setLastOffsetDelta(count - 1)
                .setUncompressedSize(uncompressedSize)
                .setBaseTimestampMs(NOW_MS)
                .setMaxTimestampMs(0)
                .setPayload(ByteString.copyFrom(payload))
                .build()
                .toByteArray();
        var canonical = BatchCanonicalizer.canonicalize(ByteBuffer.wrap(body), 0, body.length);
        return ((BatchCanonicalizer.Outcome.Canonical) canonical).entry();
    }

    private static byte[] hundredRecords() {
        var builder = new RecordBatchBuilder(Codec.NONE, 0);
        for (int i = 0; i < 100; i++) {
            builder.add(NOW_MS, null, ("value " + i + ". ").repeat(200).getBytes(StandardCharsets.UTF_8));
        }
        return bytes(BatchView.at(builder.build(), 0).payload());
    }

    private static byte[] compress(Codec codec, byte[] records) {
        byte[] prefixed = join(new byte[BatchLayout.MAX_PREFIX_BYTES], records);
        return bytes(Compression.compress(codec, new Compression.Payload(prefixed, prefixed.length))
                .buffer());
    }

    private static byte[] fixture(String name) throws IOException {
        try (var stream = BatchValidatorTest.class.getResourceAsStream("/batches/" + name)) {
            return stream.readAllBytes();
        }
    }

    private static byte[] join(byte[]... parts) {
        var joined = new ByteArrayOutputStream();
        Arrays.stream(parts).forEach(joined::writeBytes);
        return joined.toByteArray();
    }

    private static byte[] bytes(ByteBuffer buffer) {
        return ByteString.copyFrom(buffer).toByteArray();
    }
}
