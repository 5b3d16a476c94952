package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.PartitionStatus.Role;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Pausing a partition's log, as the last step of a log move does. */
class LogPauseTest {
    private final PartitionFixture partition = PartitionFixture.synced().leads(1);
    private final List<LogPause> pauses = new ArrayList<>();

    private LogPause pauses() {
        partition.partition.pause(pauses::add);
        partition.settle();
        assertThat(pauses).hasSize(1);
        return pauses.get(0);
    }

    @Test
    void requestsDuringAPauseAreDeferredInOrder() {
        var pause = pauses();
        long end = partition.log().logEnd();
        var first = partition.produce(Acks.LEADER, TestBatches.of(1, 2));
        var second = partition.produce(Acks.LEADER, TestBatches.of(3));
        var reader = partition.consume(0, 0);
        partition.after(500);
        assertThat(partition.log().logEnd()).isEqualTo(end);
        assertThat(first.isPending() && second.isPending() && reader.isPending())
                .isTrue();

        pause.resume();
        partition.settle();
        assertThat(first.get().baseOffset()).isZero();
        assertThat(second.get().baseOffset()).isEqualTo(2);
        assertThat(reader.isPending()).isFalse();
        assertThat(partition.status().role()).isEqualTo(Role.LEADER);
    }

    @Test
    void pauseWaitsForTheFsyncInFlightAndDefersTheNext() {
        partition.holdingSyncs();
        var produced = partition.produce(Acks.LEADER, TestBatches.of(1));
        partition.partition.pause(pauses::add);
        var later = partition.produce(Acks.LEADER, TestBatches.of(2));
        assertThat(pauses).isEmpty();
        assertThat(partition.log().logEnd())
                .as("appends continue until the pause starts")
                .isEqualTo(2);

        partition.syncsFinish();
        assertThat(pauses).hasSize(1);
        assertThat(partition.log().durableEnd()).isEqualTo(1);
        pauses.get(0).resume();
        partition.settle();
        assertThat(produced.get().baseOffset()).isZero();
        assertThat(later.get().baseOffset()).isEqualTo(1);
    }

    @Test
    void fsyncsContinueWhileAPauseWaitsForSegmentDeletion() {
        partition.leadsWith(EPOCH + 1, 1, 1, 1).produce(Acks.LEADER, TestBatches.of(1, 2, 3));
        partition.holdingFiles(true).deletesBelow(2, 60_000);
        assertThat(partition.log().logStart()).isEqualTo(2);
        partition.partition.pause(pauses::add);
        partition.settle();
        for (int i = 0; i < 100; i++) {
            var produced = partition.produce(Acks.LEADER, TestBatches.of(4));
            assertThat(produced.get().baseOffset()).isEqualTo(3 + i);
            partition.controllerHeard().after(50);
        }
        assertThat(pauses).isEmpty();

        partition.holdingFiles(false);
        assertThat(pauses).hasSize(1);
    }

    @Test
    void uncommittedPauseTimesOut() {
        var pause = pauses();
        var produced = partition.produce(Acks.LEADER, TestBatches.of(1));
        partition.after(1_100);
        assertThat(produced.get().baseOffset()).isZero();
        assertThat(pause.commit()).isFalse();
        pause.resume();
        partition.settle();
        assertThat(partition.produce(Acks.LEADER, TestBatches.of(2)).get().baseOffset())
                .isEqualTo(1);
    }

    @Test
    void committedPauseDoesNotTimeOut() {
        var pause = pauses();
        assertThat(pause.commit()).isTrue();
        var produced = partition.produce(Acks.LEADER, TestBatches.of(1));
        partition.after(5_000);
        assertThat(produced.isPending()).isTrue();
        pause.fail(new DiskException(DiskException.Kind.IO, "injected"));
        partition.settle();
        assertThat(partition.status().role()).isEqualTo(Role.OFFLINE);
        assertThat(produced.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.events).containsExactly("offline");
    }

    @Test
    void stopDuringAPauseCompletesAfterTheResume() {
        var pause = pauses();
        List<String> events = new ArrayList<>();
        partition.partition.stop(() -> events.add("stopped"));
        partition.settle();
        assertThat(events).isEmpty();
        pause.resume();
        partition.settle();
        assertThat(events).containsExactly("stopped");
        partition.partition.pause(pauses::add);
        partition.settle();
        assertThat(pauses).as("a stopped partition does not pause").hasSize(1);
    }

    @Test
    void followerDefersResponsesDuringAPause() {
        partition.follows(2, EPOCH + 1);
        var pause = pauses();
        partition.receives(2, 0, TestBatches.stored(0, EPOCH + 1, 1));
        assertThat(partition.log().logEnd()).isZero();
        pause.resume();
        partition.settle();
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }
}
