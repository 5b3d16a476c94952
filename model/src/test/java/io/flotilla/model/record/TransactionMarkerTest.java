package io.flotilla.model.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionMarkerTest {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void storedMarkerIsValidAndKafkaReadsItAsItsOwn(boolean commit) {
        var marker = new TransactionMarker(1L << 50, 32_767, commit, 9, 32_766, 1L << 40, 1L << 35);
        ByteBuffer entry = marker.encode(5_000);
        BatchView batch = BatchView.at(entry, 0);
        BatchPatch.assign(batch, 77, 3, 5_000);

        assertThat(BatchCheck.storedRegion(entry)).isNull();
        assertThat(TransactionMarker.isMarker(batch)).isTrue();
        assertThat(TransactionMarker.of(batch)).isEqualTo(marker);

        var kafka = MemoryRecords.readableRecords(batch.payload()).firstBatch();
        kafka.ensureValid();
        assertThat(kafka.isControlBatch()).isTrue();
        assertThat(kafka.baseOffset()).isEqualTo(77);
        assertThat(kafka.producerId()).isEqualTo(1L << 50);
        assertThat(EndTransactionMarker.deserialize(kafka.iterator().next()))
                .isEqualTo(new EndTransactionMarker(commit ? ControlRecordType.COMMIT : ControlRecordType.ABORT, 9));
    }
}
