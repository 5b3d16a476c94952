package io.flotilla.kafka.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Batches that Kafka's library built, stored in Kafka's encoding, and read by that library and by ours. */
class KafkaEncodingTest {
    private static final long BASE_OFFSET = 1000;
    private static final int LEADER_EPOCH = 7;
    private static final long HORIZON_MS = 1_800_000_000_000L;
    private static final int TOMBSTONE = 2;
    private static final SimpleRecord[] RECORDS = {
        new SimpleRecord(5000, bytes("k"), bytes("v".repeat(70_000))),
        new SimpleRecord(4000, null, bytes("")),
        new SimpleRecord(6000, bytes(""), null),
        new SimpleRecord(-1, bytes("k"), bytes("w"), new Header[] {
            new RecordHeader("größe", bytes("1")), new RecordHeader("", null), new RecordHeader("größe", bytes(""))
        })
    };

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void bothLibrariesReadTheSameRecords(CompressionType codec) {
        BatchView batch = stored(codec);

        assertValid(batch);
        assertThat(readByUs(batch)).hasSize(RECORDS.length).isEqualTo(readByKafka(batch));
        assertThat(readByUs(batch).get(1)).isEqualTo("1001 4000 null  []");
        assertThat(kafka(batch).firstBatch().partitionLeaderEpoch()).isEqualTo(LEADER_EPOCH);
        assertThat(List.of(batch.producerId(), batch.producerEpoch(), batch.baseSequence()))
                .isEqualTo(List.of(42L, 3, 9));
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void conversionKeepsTheRecordsTheCodecAndTheProducer(CompressionType codec) {
        BatchView batch = stored(codec);

        BatchView converted = BatchView.at(BatchRewrite.toProtobuf(batch), 0);

        assertValid(converted);
        assertThat(converted.attributes()).isEqualTo(codec.id);
        assertThat(converted.lastSequence()).isEqualTo(batch.lastSequence());
        assertThat(converted.leaderEpoch()).isEqualTo(LEADER_EPOCH);
        assertThat(readByUs(converted)).isEqualTo(readByKafka(batch));
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void compactionKeepsOffsetsAndTimestamps(CompressionType codec) {
        BatchView batch = stored(codec);

        BatchView cleaned =
                BatchView.at(BatchRewrite.retainRecords(batch, BitSet.valueOf(new long[] {0b1100}), 99_000), 0);

        assertValid(cleaned);
        assertValid(BatchView.at(BatchRewrite.emptied(batch), 0));
        assertThat(cleaned.deleteHorizonMs()).isEqualTo(99_000);
        assertThat(readByUs(cleaned)).isEqualTo(readByKafka(batch).subList(2, 4));
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void compactedBatchReadsLikeThatOfKafkasCleaner(CompressionType codec) {
        for (int subset = 1; subset < 1 << RECORDS.length; subset++) {
            for (boolean logAppendTime : List.of(false, true)) {
                BatchView batch = stored(codec);
                BatchPatch.transactional(batch, subset % 2 == 0);
                if (logAppendTime) {
                    BatchPatch.stampAppendTime(batch, 777_000);
                }
                BitSet kept = BitSet.valueOf(new long[] {subset});

                BatchView cleaned = compact(batch, kept, kept.get(TOMBSTONE) ? HORIZON_MS : BatchRewrite.NO_HORIZON);

                BatchView expected = cleanedByKafka(batch, kept);
                assertThat(header(cleaned)).isEqualTo(header(expected));
                assertThat(readByKafka(cleaned)).hasSize(kept.cardinality()).isEqualTo(readByKafka(expected));
                assertThat(readByUs(cleaned)).isEqualTo(readByKafka(expected));
                BatchView converted = BatchView.at(BatchRewrite.toProtobuf(cleaned), 0);
                assertValid(converted);
                assertThat(readByUs(converted)).isEqualTo(readByKafka(expected));
                assertThat(converted.deleteHorizonMs()).isEqualTo(expected.deleteHorizonMs());
            }
        }
    }

    @Test
    void timestampsSurviveTheLargestDeleteHorizonAndItsRemoval() {
        BatchView batch = stored(CompressionType.NONE);

        BatchView first = compact(batch, BitSet.valueOf(new long[] {0b1111}), Long.MAX_VALUE);
        BatchView second = compact(first, BitSet.valueOf(new long[] {0b0011}), BatchRewrite.NO_HORIZON);

        assertThat(readByKafka(first)).isEqualTo(readByKafka(batch));
        assertThat(readByKafka(second)).isEqualTo(readByKafka(batch).subList(0, 2));
        assertThat(second.deleteHorizonMs()).isEqualTo(BatchRewrite.NO_HORIZON);
        assertThat(second.appendTimeMs()).isEqualTo(batch.appendTimeMs());
    }

    @Test
    void logAppendTimeReachesKafkaAndGrpcConsumers() {
        BatchView batch = stored(CompressionType.ZSTD);

        BatchPatch.stampAppendTime(batch, 777_000);

        assertValid(batch);
        assertThat(readByKafka(batch)).allMatch(line -> line.contains(" 777000 "));
        assertThat(readByUs(batch)).isEqualTo(readByKafka(batch));
        assertThat(readByUs(BatchView.at(BatchRewrite.toProtobuf(batch), 0))).isEqualTo(readByKafka(batch));
    }

    @Test
    void everyFlippedByteIsDetected() {
        ByteBuffer entry = stored(CompressionType.ZSTD).entry();
        for (int i = 0; i < entry.limit(); i++) {
            entry.put(i, (byte) (entry.get(i) ^ 1));
            assertThat(BatchCheck.storedRegion(entry)).as("byte %d", i).isNotNull();
            entry.put(i, (byte) (entry.get(i) ^ 1));
        }
    }

    @Test
    void grpcProducersMayNotSendKafkaEncodedBatches() {
        assertThat(BatchCheck.producedRegion(stored(CompressionType.NONE).entry())
                        .message())
                .contains("bit 7 (Kafka encoding) is reserved");
    }

    private static BatchView compact(BatchView batch, BitSet kept, long deleteHorizonMs) {
        BatchView cleaned = BatchView.at(BatchRewrite.compact(batch, kept, deleteHorizonMs, true), 0);
        assertValid(cleaned);
        return cleaned;
    }

    private static BatchView cleanedByKafka(BatchView batch, BitSet kept) {
        var filter = new MemoryRecords.RecordFilter(HORIZON_MS, 0) {
            @Override
            protected BatchRetentionResult checkBatchRetention(RecordBatch each) {
                return new BatchRetentionResult(BatchRetention.DELETE_EMPTY, false);
            }

            @Override
            protected boolean shouldRetainRecord(RecordBatch each, Record record) {
                return kept.get((int) (record.offset() - BASE_OFFSET));
            }
        };
        var result = kafka(batch)
                .filterTo(filter, ByteBuffer.allocate(100_000), BufferSupplier.NO_CACHING, Integer.MAX_VALUE);
        return BatchView.at(KafkaBatch.wrap(result.outputBuffer().flip(), 0), 0);
    }

    private static List<Object> header(BatchView entry) {
        RecordBatch batch = kafka(entry).firstBatch();
        return List.of(
                entry.attributes(),
                batch.baseOffset(),
                batch.lastOffset(),
                batch.partitionLeaderEpoch(),
                batch.maxTimestamp(),
                batch.deleteHorizonMs(),
                batch.producerId(),
                batch.producerEpoch(),
                batch.baseSequence());
    }

    private static BatchView stored(CompressionType codec) {
        int uncompressedSize = produced(CompressionType.NONE).remaining() - KafkaBatch.HEADER_BYTES;
        BatchView batch = BatchView.at(KafkaBatch.wrap(produced(codec), uncompressedSize), 0);
        BatchPatch.assign(batch, BASE_OFFSET, LEADER_EPOCH, 1);
        return batch;
    }

    private static ByteBuffer produced(CompressionType codec) {
        return MemoryRecords.withIdempotentRecords(Compression.of(codec).build(), 42, (short) 3, 9, RECORDS)
                .buffer();
    }

    private static void assertValid(BatchView batch) {
        assertThat(BatchCheck.storedRegion(batch.entry())).isNull();
    }

    private static MemoryRecords kafka(BatchView batch) {
        return MemoryRecords.readableRecords(batch.payload());
    }

    private static List<String> readByKafka(BatchView batch) {
        kafka(batch).firstBatch().ensureValid();
        List<String> lines = new ArrayList<>();
        for (Record record : kafka(batch).records()) {
            List<String> headers = Arrays.stream(record.headers())
                    .map(header ->
                            header.key() + "=" + (header.value() == null ? null : new String(header.value(), UTF_8)))
                    .toList();
            lines.add(line(record.offset(), record.timestamp(), record.key(), record.value(), headers));
        }
        return lines;
    }

    private static List<String> readByUs(BatchView batch) {
        List<String> lines = new ArrayList<>();
        for (RecordReader record = RecordReader.of(batch); record.next(); ) {
            record.checkHeaders();
            List<String> headers = record.headers().stream()
                    .map(header -> header.key() + "=" + text(header.value()))
                    .toList();
            lines.add(line(record.offset(), record.timestampMs(), record.key(), record.value(), headers));
        }
        return lines;
    }

    private static String line(long offset, long timestampMs, ByteBuffer key, ByteBuffer value, List<String> headers) {
        return offset + " " + timestampMs + " " + text(key) + " " + text(value) + " " + headers;
    }

    private static String text(ByteBuffer bytes) {
        return bytes == null ? null : UTF_8.decode(bytes.duplicate()).toString();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
