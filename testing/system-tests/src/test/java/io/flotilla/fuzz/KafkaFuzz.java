package io.flotilla.fuzz;

import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.bytes.Crc32c;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * Fuzzes batches in Kafka's format. If the broker accepts a batch, Kafka's library, RecordReader and the conversion to
 * protobuf must all yield the same records from it.
 */
public final class KafkaFuzz {
    private static final KafkaBatchValidator VALIDATOR = new KafkaBatchValidator(1 << 20);

    private KafkaFuzz() {}

    private record Content(
            long offset, long timestampMs, ByteBuffer key, ByteBuffer value, List<RecordHeader> headers) {}

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        VALIDATOR.validate(ByteBuffer.wrap(input.clone()));
        if (input.length < KafkaBatch.HEADER_BYTES) {
            return;
        }
        // With a correct length and CRC, mutations reach the records.
        ByteBuffer batch = ByteBuffer.wrap(input.clone());
        batch.putInt(KafkaBatch.LENGTH, input.length - KafkaBatch.LEADER_EPOCH);
        batch.putInt(KafkaBatch.CRC, Crc32c.of(batch, KafkaBatch.ATTRIBUTES, input.length));
        if (VALIDATOR.validate(batch) instanceof KafkaBatchValidator.Valid valid) {
            compareReaders(stored(batch, valid.uncompressedSize()));
        } else {
            readUnvalidated(stored(batch, input.length - KafkaBatch.HEADER_BYTES));
        }
    }

    private static BatchView stored(ByteBuffer batch, int uncompressedSize) {
        BatchView entry = BatchView.at(KafkaBatch.wrap(batch, uncompressedSize), 0);
        BatchPatch.assign(entry, 100, 3, 5_000);
        return entry;
    }

    private static void compareReaders(BatchView batch) {
        List<Content> expected = readWithKafka(batch);
        for (BatchView encoding : List.of(batch, BatchView.at(BatchRewrite.toProtobuf(batch), 0))) {
            BatchDefect defect = BatchCheck.storedRegion(encoding.entry());
            if (defect != null) {
                throw new AssertionError("an accepted batch is corrupt: " + defect);
            }
            if (!read(encoding).equals(expected)) {
                throw new AssertionError("Kafka reads " + expected + ", RecordReader " + read(encoding));
            }
        }
    }

    /** Reads a batch that failed validation, because a client must handle any bytes that a broker sends. */
    private static void readUnvalidated(BatchView batch) {
        if (BatchCheck.storedRegion(batch.entry()) == null) {
            try {
                read(batch);
            } catch (CorruptBatchException expected) {
                // Any other exception is a bug.
            }
        }
    }

    private static List<Content> read(BatchView batch) {
        List<Content> records = new ArrayList<>();
        for (RecordReader record = RecordReader.of(batch); record.next(); ) {
            records.add(
                    new Content(record.offset(), record.timestampMs(), record.key(), record.value(), record.headers()));
        }
        return records;
    }

    private static List<Content> readWithKafka(BatchView batch) {
        MemoryRecords kafka = MemoryRecords.readableRecords(batch.payload());
        kafka.firstBatch().ensureValid();
        List<Content> records = new ArrayList<>();
        for (var record : kafka.records()) {
            List<RecordHeader> headers = Arrays.stream(record.headers())
                    .map(header -> new RecordHeader(header.key(), Utils.wrapNullable(header.value())))
                    .toList();
            records.add(new Content(record.offset(), record.timestamp(), record.key(), record.value(), headers));
        }
        return records;
    }

    /** A valid batch of every codec. */
    static List<byte[]> seeds() {
        Header[] headers =
                new RecordHeaders().add("key", new byte[3]).add("clé", null).toArray();
        SimpleRecord[] records = {
            new SimpleRecord(1_000, new byte[3], new byte[40]),
            new SimpleRecord(1_001, (byte[]) null, null),
            new SimpleRecord(900, null, new byte[200], headers),
            new SimpleRecord(1L << 40, new byte[0], new byte[0])
        };
        return Arrays.stream(CompressionType.values())
                .map(codec -> MemoryRecords.withIdempotentRecords(
                        Compression.of(codec).build(), 7, (short) 1, 0, records))
                .map(batch -> Utils.toArray(batch.buffer()))
                .toList();
    }
}
