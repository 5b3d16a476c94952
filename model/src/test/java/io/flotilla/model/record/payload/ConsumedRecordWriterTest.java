package io.flotilla.model.record.payload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReadResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the writer's bytes with those of the generated classes, which are given the records as produced. */
class ConsumedRecordWriterTest {
    private static final int[] LENGTHS = {0, 0, 1, 60, 110, 127, 128, 16_350, 16_384};
    private static final long[] NUMBERS = {0, 1, 120, 16_300, 16_380, 1L << 31, 1_800_000_000_000L, 1L << 60};
    private static final List<String> HEADER_KEYS = List.of("", "a", "é", "追踪😀", "k".repeat(128));

    @ParameterizedTest
    @EnumSource(Codec.class)
    void bothEncodingsAreWrittenAsTheGeneratedClassesWriteThem(Codec codec) {
        for (int seed = 0; seed < 150; seed++) {
            var random = new SplittableRandom(seed);
            List<ConsumedRecord> records = records(random);
            BatchView batch = BatchView.at(random.nextBoolean() ? kafka(codec, records) : protobuf(codec, records), 0);
            if (random.nextInt(4) == 0) {
                BatchPatch.stampAppendTime(batch, 42);
                records.replaceAll(
                        record -> record.toBuilder().setTimestampMs(42).build());
            }
            BatchPatch.assign(batch, records.get(0).getOffset(), 3, 1);
            ByteBuffer entry = batch.entry();
            if (random.nextBoolean()) {
                BitSet kept = new BitSet();
                random.ints(records.size(), 0, records.size()).forEach(kept::set);
                entry = BatchRewrite.retainRecords(
                        batch, kept, random.nextBoolean() ? number(random) : BatchRewrite.NO_HORIZON);
                records = kept.stream().mapToObj(records::get).toList();
            }
            if (random.nextBoolean()) {
                entry = ByteBuffer.allocateDirect(entry.remaining()).put(entry).flip();
            }

            assertThat(write(entry, records.get(0).getTopic(), records.get(0).getPartition()))
                    .as("seed %d", seed)
                    .isEqualTo(ReadResponse.newBuilder()
                            .addAllRecords(records)
                            .build()
                            .toByteArray())
                    .isEqualTo(ConsumeResponse.newBuilder()
                            .addAllRecords(records)
                            .build()
                            .toByteArray());
        }
    }

    @Test
    void invalidUtf8InAHeaderKeyIsReplaced() throws Exception {
        ByteBuffer entry = new RecordBatchBuilder(Codec.NONE, 0)
                .add(1, null, null, List.of(new RecordHeader("ab", null)))
                .build();
        entry.put(entry.limit() - 1, (byte) 0xFF);

        assertThat(ReadResponse.parseFrom(write(entry, "orders", 0))
                        .getRecords(0)
                        .getHeaders(0)
                        .getKey())
                .isEqualTo("a\uFFFD");
    }

    private static byte[] write(ByteBuffer entry, String topic, int partition) {
        var writer = new ConsumedRecordWriter(topic, partition);
        RecordReader reader = RecordReader.of(BatchView.at(entry, 0));
        byte[] bytes = new byte[0];
        while (reader.next()) {
            int start = bytes.length;
            int size = writer.messageBytes(reader);
            bytes = Arrays.copyOf(bytes, start + ConsumedRecordWriter.fieldBytes(size));
            assertThat(writer.writeField(reader, size, bytes, start)).isEqualTo(bytes.length);
        }
        return bytes;
    }

    private static List<ConsumedRecord> records(SplittableRandom random) {
        var common = ConsumedRecord.newBuilder()
                .setTopic("t".repeat(random.nextInt(1, 250)))
                .setPartition(random.nextInt(3) * 100);
        long offset = number(random);
        List<ConsumedRecord> records = new ArrayList<>();
        for (int left = random.nextInt(1, 12); left > 0; left--) {
            var record = common.clone().setOffset(offset++).setTimestampMs(number(random) - 1);
            maybeSet(random, record::setKey);
            maybeSet(random, record::setValue);
            while (random.nextBoolean()) {
                maybeSet(
                        random,
                        record.addHeadersBuilder().setKey(HEADER_KEYS.get(random.nextInt(HEADER_KEYS.size())))
                                ::setValue);
            }
            records.add(record.build());
        }
        return records;
    }

    private static long number(SplittableRandom random) {
        return NUMBERS[random.nextInt(NUMBERS.length)];
    }

    private static void maybeSet(SplittableRandom random, Consumer<ByteString> field) {
        if (random.nextInt(4) > 0) {
            int length = LENGTHS[random.nextInt(LENGTHS.length)];
            field.accept(ByteString.copyFromUtf8(
                    Long.toString(random.nextLong()).repeat(length).substring(0, length)));
        }
    }

    private static byte[] orNull(boolean present, ByteString bytes) {
        return present ? bytes.toByteArray() : null;
    }

    private static ByteBuffer protobuf(Codec codec, List<ConsumedRecord> records) {
        var builder = new RecordBatchBuilder(codec, 0);
        for (ConsumedRecord record : records) {
            builder.add(
                    record.getTimestampMs(),
                    orNull(record.hasKey(), record.getKey()),
                    orNull(record.hasValue(), record.getValue()),
                    record.getHeadersList().stream()
                            .map(header -> new RecordHeader(
                                    header.getKey(),
                                    header.hasValue() ? header.getValue().asReadOnlyByteBuffer() : null))
                            .toList());
        }
        return builder.build();
    }

    private static ByteBuffer kafka(Codec codec, List<ConsumedRecord> records) {
        SimpleRecord[] simple =
                records.stream().map(ConsumedRecordWriterTest::simple).toArray(SimpleRecord[]::new);
        return KafkaBatch.wrap(
                MemoryRecords.withRecords(
                                Compression.of(CompressionType.forId(codec.id()))
                                        .build(),
                                simple)
                        .buffer(),
                MemoryRecords.withRecords(Compression.NONE, simple).sizeInBytes() - KafkaBatch.HEADER_BYTES);
    }

    private static SimpleRecord simple(ConsumedRecord record) {
        var headers = new RecordHeaders();
        record.getHeadersList()
                .forEach(header -> headers.add(header.getKey(), orNull(header.hasValue(), header.getValue())));
        return new SimpleRecord(
                record.getTimestampMs(),
                orNull(record.hasKey(), record.getKey()),
                orNull(record.hasValue(), record.getValue()),
                headers.toArray());
    }
}
