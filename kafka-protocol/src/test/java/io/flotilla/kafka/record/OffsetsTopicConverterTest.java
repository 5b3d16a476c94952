package io.flotilla.kafka.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.GroupOffsetKey;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;

class OffsetsTopicConverterTest {
    @Test
    void aBatchThatExpandsIsSentInBoundedPartsWithEveryOffsetOnce() {
        BatchView batch = tombstones(10_000);
        List<Long> offsets = new ArrayList<>();
        OffsetsTopicConverter.Converted part;
        do {
            part = new OffsetsTopicConverter(id -> Optional.of("t".repeat(249)), offsets.size()).convert(batch);
            assertThat(part.batch().remaining()).isLessThan(OffsetsTopicConverter.BATCH_BYTES + 300);
            var records = MemoryRecords.readableRecords(part.batch());
            records.records().forEach(record -> offsets.add(record.offset()));
            assertThat(records.firstBatch().nextOffset()).isEqualTo(offsets.size());
        } while (!part.complete());

        assertThat(offsets).isEqualTo(LongStream.range(0, 10_000).boxed().toList());
    }

    @Test
    void offsetsOfAnUnknownTopicLeaveOnlyAPlaceholderAtTheLastOffset() {
        var converted = new OffsetsTopicConverter(id -> Optional.empty(), 0).convert(tombstones(3));

        assertThat(MemoryRecords.readableRecords(converted.batch()).records())
                .singleElement()
                .satisfies(record -> {
                    assertThat(record.offset()).isEqualTo(2);
                    assertThat(record.key().getShort()).isEqualTo(Short.MAX_VALUE);
                    assertThat(record.hasValue()).isFalse();
                });
    }

    private static BatchView tombstones(int count) {
        var batch = new RecordBatchBuilder(Codec.NONE, 1_024);
        var key = GroupOffsetKey.newBuilder().setGroup("billing").setTopicId(ByteString.copyFrom(new byte[16]));
        for (int i = 0; i < count; i++) {
            batch.add(
                    1,
                    GroupRecordKey.newBuilder()
                            .setOffset(key.setPartition(i))
                            .build()
                            .toByteArray(),
                    null);
        }
        return BatchView.at(batch.build(), 0);
    }
}
