package io.flotilla.fuzz;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import io.flotilla.model.record.BatchCanonicalizer;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.v1.RecordBatches;
import io.flotilla.proto.v1.RecordSet;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import net.jpountz.lz4.LZ4FrameInputStream;
import org.xerial.snappy.Snappy;

/** Fuzzes the parsing, canonicalization and validation of produced batches. */
public final class BatchFuzz {
    private static final int BODY_MIN = 2;

    private BatchFuzz() {}

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        read(input);
        canonicalize(input);
        validate(ByteBuffer.wrap(input.clone()));
    }

    /** If the leader accepts a batch, the codec libraries, protobuf and RecordReader must all read the same records. */
    private static void validate(ByteBuffer request) {
        if (BatchCheck.prefix(request, 0, request.limit(), request.limit()) != null) {
            return;
        }
        BatchView first = BatchView.at(request, 0);
        if (first.isKafkaEncoded() && first.payload().remaining() < KafkaBatch.HEADER_BYTES) {
            return;
        }
        BatchPatch.producer(first, 7, 1, 0); // repairs the crc, so that mutations reach the payload
        if (BatchValidator.validate(request, BatchLayout.MAX_ENTRY_BYTES) instanceof BatchValidator.Valid valid) {
            for (BatchView stored : BatchRegion.of(valid.batches())) {
                readAll(stored);
                BatchView batch = stored.isKafkaEncoded() ? BatchView.at(BatchRewrite.toProtobuf(stored), 0) : stored;
                try {
                    compare(batch, RecordSet.parseFrom(decompress(batch)));
                } catch (IOException e) {
                    throw new AssertionError("an accepted batch is unreadable", e);
                }
            }
        }
    }

    private static byte[] decompress(BatchView batch) throws IOException {
        ByteString payload = ByteString.copyFrom(batch.payload());
        return switch (Objects.requireNonNull(batch.codec())) {
            case NONE -> payload.toByteArray();
            case GZIP -> new GZIPInputStream(payload.newInput()).readAllBytes();
            case LZ4 -> new LZ4FrameInputStream(payload.newInput()).readAllBytes();
            case SNAPPY -> Snappy.uncompress(payload.toByteArray());
            case ZSTD -> Zstd.decompress(payload.toByteArray(), batch.uncompressedSize());
        };
    }

    private static void compare(BatchView batch, RecordSet parsed) {
        RecordReader reader = RecordReader.of(batch);
        long maxTimestampMs = Long.MIN_VALUE;
        boolean same = batch.crcMatches();
        for (var record : parsed.getRecordsList()) {
            same &= reader.next()
                    && reader.offset() == batch.baseOffset() + record.getOffsetDelta()
                    && Arrays.equals(
                            reader.valueBytes(),
                            record.hasValue() ? record.getValue().toByteArray() : null);
            maxTimestampMs = Math.max(maxTimestampMs, batch.baseTimestampMs() + record.getTimestampDeltaMs());
        }
        if (!same || reader.next() || maxTimestampMs != batch.maxTimestampMs()) {
            throw new AssertionError("readers disagree on " + batch + ": " + parsed);
        }
    }

    private static void read(byte[] input) {
        if (BatchCheck.producedRegion(ByteBuffer.wrap(input)) != null) {
            return;
        }
        for (BatchView batch : BatchRegion.of(ByteBuffer.wrap(input))) {
            try {
                readAll(batch);
            } catch (CorruptBatchException expected) {
                // Expected: the header check does not cover the payload.
            }
        }
    }

    private static void readAll(BatchView batch) {
        RecordReader reader = RecordReader.of(batch);
        long bytes = 0;
        while (reader.next()) {
            ByteBuffer key = reader.key();
            ByteBuffer value = reader.value();
            bytes += (key == null ? 0 : key.remaining()) + (value == null ? 0 : value.remaining());
            for (RecordHeader header : reader.headers()) {
                bytes += header.key().length();
            }
        }
        if (bytes > Integer.MAX_VALUE) {
            throw new AssertionError("more bytes than a batch can hold: " + bytes);
        }
    }

    /** Canonicalization must be idempotent. */
    private static void canonicalize(byte[] input) {
        var outcome = BatchCanonicalizer.canonicalize(ByteBuffer.wrap(input), 0, input.length);
        if (outcome instanceof BatchCanonicalizer.Outcome.Canonical canonical
                && BatchCheck.produced(canonical.entry(), 0, canonical.entry().limit()) == null) {
            ByteBuffer entry = canonical.entry();
            int body = bodyOf(entry);
            var again = BatchCanonicalizer.canonicalize(entry, body, entry.limit());
            if (!(again instanceof BatchCanonicalizer.Outcome.Canonical second)
                    || !second.entry().equals(entry)) {
                throw new AssertionError("canonicalization is not idempotent: " + again);
            }
        }
    }

    /** The position after the tag and the varint length. */
    private static int bodyOf(ByteBuffer entry) {
        int at = 1;
        while (entry.get(at) < 0) {
            at++;
        }
        return at + 1;
    }

    /** A valid batch of every codec, with and without its tag and length, and {@link ForeignBatches}. */
    static List<byte[]> seeds() {
        List<byte[]> seeds = new ArrayList<>();
        for (Codec codec : Codec.values()) {
            ByteBuffer batch = new RecordBatchBuilder(codec, 0)
                    .producer(7, 1, 0)
                    .add(1_000, "key".getBytes(StandardCharsets.UTF_8), new byte[40])
                    .add(1_001, null, null)
                    .add(900, null, new byte[200], List.of(new RecordHeader("key", ByteBuffer.allocate(3))))
                    .add(1L << 40, null, null, List.of(new RecordHeader("clé", null)))
                    .build();
            byte[] entry = new byte[batch.remaining()];
            batch.get(entry);
            seeds.add(entry);
            int body = Math.max(BODY_MIN, bodyOf(ByteBuffer.wrap(entry)));
            byte[] alone = new byte[entry.length - body];
            System.arraycopy(entry, body, alone, 0, alone.length);
            seeds.add(alone);
            seeds.add(ByteString.copyFrom(new RecordBatchBuilder(codec, 0)
                            .add(1_000, null, new byte[400])
                            .buildForKafka())
                    .toByteArray());
        }
        for (var batch : List.of(ForeignBatches.linkedLz4(), ForeignBatches.xerialSnappy())) {
            batch.setBaseOffset(0)
                    .setLeaderEpoch(0)
                    .setAppendTimeMs(0)
                    .setHeaderCrc(0)
                    .setCrc(0);
            seeds.add(RecordBatches.newBuilder().addBatches(batch).build().toByteArray());
        }
        return seeds;
    }
}
