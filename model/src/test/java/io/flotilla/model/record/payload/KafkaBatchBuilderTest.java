package io.flotilla.model.record.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KafkaBatchBuilderTest {
    private final Random random = new Random(1);

    @Test
    void extractRestoresEachMergedEntryByteForByte() {
        List<ByteBuffer> entries = Stream.generate(this::entry).limit(50).toList();
        List<BatchView> views =
                entries.stream().map(entry -> BatchView.at(entry, 0)).toList();
        BatchView merged = BatchView.at(KafkaBatchBuilder.merge(views), 0);
        SparseSequence.assign(merged, 7, 11);

        int[] positions = KafkaBatchBuilder.recordPositions(merged);
        int first = 0;
        for (int i = 0; i < entries.size(); i++) {
            BatchView view = views.get(i);
            assertThat(KafkaBatchBuilder.extract(merged, positions, first, view.recordCount(), view.baseTimestampMs()))
                    .isEqualTo(entries.get(i));
            first += view.recordCount();
        }
    }

    private ByteBuffer entry() {
        int records = 1 + random.nextInt(100);
        var value = new byte[random.nextInt(200)];
        int contentBytes = KafkaBatchBuilder.fieldBytes(-1)
                + KafkaBatchBuilder.fieldBytes(value.length)
                + KafkaBatchBuilder.numberBytes(0);
        long baseTimestampMs = random.nextLong(1L << 41);
        var batch = new KafkaBatchBuilder(records, records * contentBytes, baseTimestampMs);
        for (int i = 0; i < records; i++) {
            random.nextBytes(value);
            batch.beginRecord(baseTimestampMs + random.nextInt(200), contentBytes);
            batch.field(value, 0, -1);
            batch.field(value, 0, value.length);
            batch.headerCount(0);
        }
        return batch.build();
    }
}
