package io.flotilla.kafka.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.mirror.MirrorBatchWriter;
import io.flotilla.model.record.mirror.MirrorTail;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class MirrorConverterTest {
    private static final int BYTES_MAX = 16 << 20;
    private static final long PRODUCER = 7;

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void compactedBatchKeepsItsOffsetsAndCompressedBytesButNotItsProducer(CompressionType codec) {
        ByteBuffer source = batch(codec, PRODUCER, 10, "v", 11, 14);

        ByteBuffer stored = convert(5, source);

        assertThat(ranges(stored)).containsExactly("5-9 []", "10-14 [11, 14]");
        BatchView copy = BatchView.at(stored, BatchView.at(stored, 0).end());
        assertThat(copy.payload().position(KafkaBatch.HEADER_BYTES))
                .isEqualTo(source.position(KafkaBatch.HEADER_BYTES));
        var forKafka = MemoryRecords.readableRecords(copy.payload()).firstBatch();
        assertThat(forKafka.isValid()).isTrue();
        assertThat(forKafka.hasProducerId() || forKafka.isTransactional()).isFalse();
        assertThat(copy.isIdempotent() || copy.isTransactional()).isFalse();
    }

    @Test
    void abortedBatchesAndMarkersBecomeOneFillerPerGap() {
        ByteBuffer source = join(
                batch(0),
                marker(1, ControlRecordType.COMMIT),
                batch(2),
                batch(CompressionType.NONE, 8, 3, "v", 3),
                batch(4),
                marker(5, ControlRecordType.ABORT),
                batch(6),
                marker(7, ControlRecordType.COMMIT));

        var converted = MirrorConverter.convert(source, abortedFrom(2), 0, BYTES_MAX);

        assertThat(ranges(converted.batches()))
                .containsExactly("0-0 [0]", "1-2 []", "3-3 [3]", "4-5 []", "6-6 [6]", "7-7 []");
        assertThat(converted.nextOffset()).isEqualTo(8);
        assertThat(converted.records()).isEqualTo(3);
    }

    @Test
    void fetchMayStartWithinAnAbortedTransaction() {
        var converted = MirrorConverter.convert(batch(4, 5), abortedFrom(2), 5, BYTES_MAX);

        assertThat(ranges(converted.batches())).containsExactly("5-5 []");
    }

    @Test
    void partialLastBatchIsLeftForTheNextFetch() {
        for (int bytes = 0; bytes < batch(1).limit(); bytes++) {
            assertThat(ranges(convert(0, batch(0), batch(1).limit(bytes)))).containsExactly("0-0 [0]");
            assertThat(ranges(convert(1, batch(1).limit(bytes)))).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void recordsBelowTheFetchOffsetAreDropped(CompressionType codec) {
        ByteBuffer source = batch(codec, PRODUCER, 10, "v".repeat(500), 10, 12, 13);

        ByteBuffer stored = convert(11, source, batch(14));

        assertThat(ranges(stored)).containsExactly("11-13 [12, 13]", "14-14 [14]");
        assertThat(tail(convert(10, source), 14).firstDifference(stored, false)).isEmpty();
    }

    @Test
    void batchWithoutRecordsToCopyBecomesAFiller() {
        ByteBuffer compacted = withCrc(batch(0).putInt(KafkaBatch.LAST_OFFSET_DELTA, 2));
        ByteBuffer empty = withCrc(batch(3, 4)
                .limit(KafkaBatch.HEADER_BYTES)
                .putInt(KafkaBatch.LENGTH, KafkaBatch.HEADER_BYTES - KafkaBatch.LEADER_EPOCH)
                .putInt(KafkaBatch.RECORD_COUNT, 0));

        assertThat(ranges(convert(1, compacted, empty))).containsExactly("1-4 []");
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void logAppendTimeAndDeleteHorizonAreKept(long fetchOffset) {
        ByteBuffer source = withCrc(batch(0, 1)
                .putShort(KafkaBatch.ATTRIBUTES, (short) (BatchLayout.APPEND_TIMESTAMPS | BatchLayout.DELETE_HORIZON))
                .putLong(KafkaBatch.BASE_TIMESTAMP_MS, 9_000)
                .putLong(KafkaBatch.MAX_TIMESTAMP_MS, 5_000));

        BatchView copy = BatchView.at(convert(fetchOffset, source), 0);

        assertThat(copy.hasAppendTimestamps()).isTrue();
        assertThat(copy.maxTimestampMs()).isEqualTo(5_000);
        assertThat(copy.deleteHorizonMs()).isEqualTo(9_000);
    }

    @Test
    void irregularBatchIsReencoded() {
        BatchView copy = BatchView.at(convert(0, withCrc(batch(0, 1).putLong(KafkaBatch.BASE_TIMESTAMP_MS, -50))), 0);

        assertThat(copy.isKafkaEncoded()).isFalse();
        assertThat(copy.maxTimestampMs()).isEqualTo(-49);
    }

    @Test
    void appendSpansAtMostTheOffsetsOfOneSegment() {
        long span = MirrorBatchWriter.OFFSETS_MAX;
        ByteBuffer source = batch(2 * span - 1, 2 * span);

        assertThat(ranges(convert(0, source))).containsExactly("0-2147483647 []");
        assertThat(ranges(convert(span, source))).containsExactly("2147483648-4294967294 []");
        assertThat(BatchView.at(convert(2 * span - 1, source), 0).recordCount()).isEqualTo(2);
        assertThatThrownBy(() -> convert(0, batch(1L << 60))).hasMessageContaining("skips at most");
    }

    @Test
    void badBatchFailsOnlyOnceTheBatchesBeforeItAreCopied() {
        ByteBuffer corrupt = batch(1).put(KafkaBatch.HEADER_BYTES, (byte) 99);

        assertThat(ranges(convert(0, batch(0), corrupt, batch(2)))).containsExactly("0-0 [0]");
        assertThatThrownBy(() -> convert(1, corrupt, batch(2))).hasMessageContainingAll("offset 1", "CRC");
    }

    @ParameterizedTest
    @ValueSource(bytes = {0, 1})
    void oldFormatIsRejectedByName(byte magic) {
        ByteBuffer old = MemoryRecords.withRecords(magic, Compression.NONE, new SimpleRecord(1, new byte[1]))
                .buffer();

        assertThatThrownBy(() -> convert(0, old)).hasMessageContainingAll("format v" + magic, "MirrorMaker");
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void largeBatchIsCopiedUpToTheLimit(CompressionType codec) {
        String value = "v".repeat(1 << 20);
        ByteBuffer large =
                batch(codec, PRODUCER, 0, value, LongStream.range(0, 5).toArray());
        ByteBuffer tooLarge =
                batch(codec, PRODUCER, 0, value, LongStream.range(0, 16).toArray());

        assertThat(BatchView.at(convert(0, large), 0).isKafkaEncoded()).isTrue();
        assertThatThrownBy(() -> convert(0, tooLarge)).hasMessageContaining("more than " + BYTES_MAX);
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void anyFlippedBitUnderAValidCrcIsRejectedOrStaysReadable(CompressionType codec) {
        ByteBuffer original = batch(codec, PRODUCER, 0, "v", 0, 2);
        int rejected = 0;
        for (int bit = 0; bit < original.limit() * Byte.SIZE; bit++) {
            ByteBuffer changed = join(original).put(bit / 8, (byte) (original.get(bit / 8) ^ (1 << (bit % 8))));
            try {
                assertThat(ranges(convert(0, withCrc(changed)))).hasSizeLessThanOrEqualTo(2);
            } catch (FlotillaException expected) {
                rejected++;
            }
        }
        assertThat(rejected).isPositive();
    }

    @Test
    void kafkaConsumerReceivesAMarkerForALoneFiller() {
        var converter = new FetchConverter(true, true, 0);

        converter.addPlaceholder(BatchView.at(convert(3, marker(5, ControlRecordType.COMMIT)), 0), false);

        assertThat(converter.records().firstBatch().isControlBatch()).isTrue();
        assertThat(converter.records().firstBatch().nextOffset()).isEqualTo(6);
    }

    @Test
    void tailMatchesTheSameRecordsInOtherBatches() {
        ByteBuffer source = convert(0, batch(0, 1), batch(CompressionType.GZIP, 9, 2, "v", 2, 4));

        assertThat(tail(convert(1, batch(1, 2)), 4).firstDifference(source, false))
                .isEmpty();
    }

    @Test
    void tailDiffersAtAChangedRecordEvenIfCompacted() {
        MirrorTail tail = tail(convert(1, batch(1, 2)), 3);
        ByteBuffer otherTime = withCrc(batch(2).putLong(KafkaBatch.BASE_TIMESTAMP_MS, 5));

        assertThat(tail.firstDifference(convert(1, batch(CompressionType.NONE, 9, 2, "w", 2)), true))
                .hasValue(2);
        assertThat(tail.firstDifference(convert(1, otherTime), true)).hasValue(2);
    }

    @Test
    void onlyCompactionExplainsARecordThatOneSideLacks() {
        MirrorTail tail = tail(convert(1, batch(1, 2)), 4);

        assertThat(tail.firstDifference(convert(1, batch(2)), false)).hasValue(1);
        assertThat(tail.firstDifference(convert(1, batch(1, 2, 3)), false)).hasValue(3);
        assertThat(tail.firstDifference(convert(1, batch(2, 3)), true)).isEmpty();
    }

    private static MirrorTail tail(ByteBuffer stored, long logEnd) {
        return new MirrorTail(BatchView.at(stored, 0), logEnd);
    }

    /** Also checks that a follower would accept the batches. */
    private static ByteBuffer convert(long fetchOffset, ByteBuffer... source) {
        ByteBuffer stored = MirrorConverter.convert(join(source), null, fetchOffset, BYTES_MAX)
                .batches();
        BatchPatch.assign(BatchRegion.of(stored), fetchOffset, 3, 1);
        assertThat(BatchCheck.storedRegion(stored)).isNull();
        return stored;
    }

    private static List<String> ranges(ByteBuffer stored) {
        List<String> ranges = new ArrayList<>();
        for (BatchView batch : BatchRegion.of(stored)) {
            List<Long> offsets = new ArrayList<>();
            for (var records = RecordReader.of(batch); records.next(); ) {
                records.checkHeaders();
                offsets.add(records.offset());
            }
            ranges.add(batch.baseOffset() + "-" + batch.lastOffset() + " " + offsets);
        }
        return ranges;
    }

    private static List<AbortedTransaction> abortedFrom(long offset) {
        return List.of(new AbortedTransaction().setProducerId(PRODUCER).setFirstOffset(offset));
    }

    private static ByteBuffer batch(long... offsets) {
        return batch(CompressionType.NONE, PRODUCER, offsets[0], "v", offsets);
    }

    private static ByteBuffer batch(
            CompressionType codec, long producer, long baseOffset, String value, long... offsets) {
        var builder = MemoryRecords.builder(
                ByteBuffer.allocate(256), Compression.of(codec).build(), baseOffset, producer, (short) 1, 0, true);
        Header[] headers = {new RecordHeader("h", new byte[1])};
        for (long offset : offsets) {
            builder.appendWithOffset(offset, 1_000 + offset, new byte[1], value.getBytes(UTF_8), headers);
        }
        return builder.build().buffer();
    }

    private static ByteBuffer marker(long offset, ControlRecordType type) {
        return MemoryRecords.withEndTransactionMarker(
                        offset, 1_000, 0, PRODUCER, (short) 1, new EndTransactionMarker(type, 0))
                .buffer();
    }

    private static ByteBuffer withCrc(ByteBuffer batch) {
        var crc = new CRC32C();
        crc.update(batch.duplicate().position(KafkaBatch.ATTRIBUTES));
        return batch.putInt(KafkaBatch.CRC, (int) crc.getValue());
    }

    private static ByteBuffer join(ByteBuffer... batches) {
        var all = ByteBuffer.allocate(
                Stream.of(batches).mapToInt(ByteBuffer::remaining).sum());
        Stream.of(batches).forEach(batch -> all.put(batch.duplicate()));
        return all.flip();
    }
}
