package io.flotilla.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.partition.request.Acks;
import io.flotilla.broker.partition.request.LogBounds;
import io.flotilla.model.error.ErrorCode;
import org.junit.jupiter.api.Test;

/** A leader returns its log start and end offsets, but only for its current epoch. */
class LogBoundsTest {
    private final PartitionFixture story = PartitionFixture.synced().leads(1, 2);

    @Test
    void endIsTheLogEndOffsetNotTheHighWatermark() {
        story.produce(Acks.ALL, 1, 2, 3);

        assertThat(asks(PartitionFixture.EPOCH).get()).isEqualTo(new LogBounds(0, 3));
        assertThat(story.status().highWatermark()).isZero();
    }

    @Test
    void otherEpochsAreRejected() {
        assertThat(asks(PartitionFixture.EPOCH - 1).error().code()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
        assertThat(asks(PartitionFixture.EPOCH + 1).error().code()).isEqualTo(ErrorCode.UNKNOWN_LEADER_EPOCH);
    }

    @Test
    void followerRejectsTheRequest() {
        story.follows(2, PartitionFixture.EPOCH + 1);

        assertThat(asks(PartitionFixture.EPOCH + 1).error().code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }

    private RecordingCallback<LogBounds> asks(int epoch) {
        RecordingCallback<LogBounds> heard = new RecordingCallback<>();
        story.partition.findBounds(epoch, heard);
        story.settle();
        return heard;
    }
}
