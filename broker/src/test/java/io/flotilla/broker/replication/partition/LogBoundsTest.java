package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.LogBounds;
import io.flotilla.model.error.ErrorCode;
import org.junit.jupiter.api.Test;

/** A leader returns its log start and end offsets, but only for its current epoch. */
class LogBoundsTest {
    private final PartitionFixture fixture = PartitionFixture.synced().leads(1, 2);

    @Test
    void endIsTheLogEndOffsetNotTheHighWatermark() {
        fixture.produce(Acks.ALL, 1, 2, 3);

        assertThat(findBounds(PartitionFixture.EPOCH).get()).isEqualTo(new LogBounds(0, 3));
        assertThat(fixture.status().highWatermark()).isZero();
    }

    @Test
    void otherEpochsAreRejected() {
        assertThat(findBounds(PartitionFixture.EPOCH - 1).error().code()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
        assertThat(findBounds(PartitionFixture.EPOCH + 1).error().code()).isEqualTo(ErrorCode.UNKNOWN_LEADER_EPOCH);
    }

    @Test
    void followerRejectsTheRequest() {
        fixture.follows(2, PartitionFixture.EPOCH + 1);

        assertThat(findBounds(PartitionFixture.EPOCH + 1).error().code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }

    private RecordingCallback<LogBounds> findBounds(int epoch) {
        RecordingCallback<LogBounds> callback = new RecordingCallback<>();
        fixture.partition.findBounds(epoch, callback);
        fixture.settle();
        return callback;
    }
}
