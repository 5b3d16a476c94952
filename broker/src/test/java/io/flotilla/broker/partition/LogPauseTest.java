package io.flotilla.broker.partition;

import static io.flotilla.broker.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.partition.context.PartitionStatus.Role;
import io.flotilla.broker.partition.request.Acks;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Pausing a partition's log, as the last step of a log move does. */
class LogPauseTest {
    private final PartitionFixture partition = PartitionFixture.synced().leads(1);
    private final List<LogPause> rests = new ArrayList<>();

    private LogPause rests() {
        partition.partition.pause(rests::add);
        partition.settle();
        assertThat(rests).hasSize(1);
        return rests.get(0);
    }

    @Test
    void requestsDuringAPauseAreDeferredInOrder() {
        var rest = rests();
        long end = partition.log().logEnd();
        var first = partition.produce(Acks.LEADER, TestBatches.of(1, 2));
        var second = partition.produce(Acks.LEADER, TestBatches.of(3));
        var reader = partition.consume(0, 0);
        partition.after(500);
        assertThat(partition.log().logEnd()).isEqualTo(end);
        assertThat(first.isSilent() && second.isSilent() && reader.isSilent()).isTrue();

        rest.resume();
        partition.settle();
        assertThat(first.get().baseOffset()).isZero();
        assertThat(second.get().baseOffset()).isEqualTo(2);
        assertThat(reader.isSilent()).isFalse();
        assertThat(partition.status().role()).isEqualTo(Role.LEADER);
    }

    @Test
    void pauseWaitsForTheFsyncInFlightAndDefersTheNext() {
        partition.holdingSyncs();
        var produced = partition.produce(Acks.LEADER, TestBatches.of(1));
        partition.partition.pause(rests::add);
        var later = partition.produce(Acks.LEADER, TestBatches.of(2));
        assertThat(rests).isEmpty();
        assertThat(partition.log().logEnd())
                .as("appends continue until the pause starts")
                .isEqualTo(2);

        partition.syncsFinish();
        assertThat(rests).hasSize(1);
        assertThat(partition.log().durableEnd()).isEqualTo(1);
        rests.get(0).resume();
        partition.settle();
        assertThat(produced.get().baseOffset()).isZero();
        assertThat(later.get().baseOffset()).isEqualTo(1);
    }

    @Test
    void fsyncsContinueWhileAPauseWaitsForSegmentDeletion() {
        partition.leadsWith(EPOCH + 1, 1, 1, 1).produce(Acks.LEADER, TestBatches.of(1, 2, 3));
        partition.holdingFiles(true).deletesBelow(2, 60_000);
        assertThat(partition.log().logStart()).isEqualTo(2);
        partition.partition.pause(rests::add);
        partition.settle();
        for (int i = 0; i < 100; i++) {
            var produced = partition.produce(Acks.LEADER, TestBatches.of(4));
            assertThat(produced.get().baseOffset()).isEqualTo(3 + i);
            partition.controllerHeard().after(50);
        }
        assertThat(rests).isEmpty();

        partition.holdingFiles(false);
        assertThat(rests).hasSize(1);
    }

    @Test
    void uncommittedPauseTimesOut() {
        var rest = rests();
        var produced = partition.produce(Acks.LEADER, TestBatches.of(1));
        partition.after(1_100);
        assertThat(produced.get().baseOffset()).isZero();
        assertThat(rest.commit()).isFalse();
        rest.resume();
        partition.settle();
        assertThat(partition.produce(Acks.LEADER, TestBatches.of(2)).get().baseOffset())
                .isEqualTo(1);
    }

    @Test
    void committedPauseDoesNotTimeOut() {
        var rest = rests();
        assertThat(rest.commit()).isTrue();
        var produced = partition.produce(Acks.LEADER, TestBatches.of(1));
        partition.after(5_000);
        assertThat(produced.isSilent()).isTrue();
        rest.fail(new DiskException(DiskException.Kind.IO, "injected"));
        partition.settle();
        assertThat(partition.status().role()).isEqualTo(Role.OFFLINE);
        assertThat(produced.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.events).containsExactly("offline");
    }

    @Test
    void stopDuringAPauseCompletesAfterTheResume() {
        var rest = rests();
        List<String> told = new ArrayList<>();
        partition.partition.stop(() -> told.add("stopped"));
        partition.settle();
        assertThat(told).isEmpty();
        rest.resume();
        partition.settle();
        assertThat(told).containsExactly("stopped");
        partition.partition.pause(rests::add);
        partition.settle();
        assertThat(rests).as("a stopped partition does not pause").hasSize(1);
    }

    @Test
    void followerDefersResponsesDuringAPause() {
        partition.follows(2, EPOCH + 1);
        var rest = rests();
        partition.answered(2, 0, TestBatches.stored(0, EPOCH + 1, 1));
        assertThat(partition.log().logEnd()).isZero();
        rest.resume();
        partition.settle();
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }
}
