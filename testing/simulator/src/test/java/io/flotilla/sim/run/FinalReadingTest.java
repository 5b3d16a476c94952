package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.Durability;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.check.RunHistory;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.Violation;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FinalReadingTest {
    private static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(1, 1)), 0);
    private static final long HEALED_NANOS = 100;

    private final RunHistory histories = new RunHistory();
    private final FinalReading reading = new FinalReading(new RunObserver() {}, histories, List.of(PARTITION));

    private void served(long offset, long value) {
        reading.served(PARTITION, 1, offset, value, 10);
    }

    private void acked(long offset, long value, long atNanos) {
        histories.acked(PARTITION, new AckedRecord(value, offset, 1, Durability.SYNCED, atNanos));
    }

    private void verify(long sinceNanos) {
        reading.verify(PARTITION, histories.of(PARTITION), sinceNanos);
    }

    @Test
    void completeReadInOrderIsValid() {
        acked(1, 8, 1);
        served(0, 7);
        served(1, 8);
        assertThat(reading.missing(PARTITION, 2)).isEmpty();
        assertThatCode(() -> verify(0)).doesNotThrowAnyException();
    }

    @Test
    void deletedRecordsMayBeSkipped() {
        acked(0, 7, 1);
        acked(2, 9, 1);
        histories.deleting(PARTITION, 2);
        served(1, 8);
        served(2, 9);
        assertThatCode(() -> verify(0)).doesNotThrowAnyException();
        assertThatThrownBy(() -> served(4, 9)).isInstanceOf(Violation.class);
    }

    @Test
    void incompleteReadIsReported() {
        served(0, 7);
        assertThat(reading.missing(PARTITION, 2)).isPresent();
    }

    @Test
    void skippedOffsetIsAViolation() {
        served(0, 7);
        assertThatThrownBy(() -> served(2, 9)).isInstanceOf(Violation.class);
    }

    @Test
    void missingFirstRecordIsAViolation() {
        assertThatThrownBy(() -> served(1, 8)).isInstanceOf(Violation.class);
    }

    @Test
    void consumerMayRestartFromTheLogStart() {
        served(0, 7);
        served(0, 7);
        assertThatCode(() -> served(1, 8)).doesNotThrowAnyException();
    }

    @Test
    void valueThatDiffersFromTheAcknowledgedOneIsAViolation() {
        acked(0, 6, 1);
        served(0, 7);
        assertThatThrownBy(() -> verify(0)).isInstanceOf(Violation.class);
    }

    @Test
    void afterPermittedDataLossOnlyRecordsAcknowledgedSinceHealingAreChecked() {
        acked(0, 6, HEALED_NANOS - 1);
        acked(1, 9, HEALED_NANOS + 1);
        served(0, 7);
        served(1, 8);
        assertThatThrownBy(() -> verify(HEALED_NANOS))
                .isInstanceOf(Violation.class)
                .hasMessageContaining("offset=1");
    }
}
