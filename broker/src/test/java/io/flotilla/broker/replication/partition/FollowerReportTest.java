package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.Workers;
import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.storage.truncation.EpochEnd;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A leader handles a follower's report on the network thread, and leaves blocking work to a worker. */
class FollowerReportTest {
    private final PartitionFixture leader = PartitionFixture.synced().leads(1, 2);
    private final Queue<Runnable> wokenWorkers = new ArrayDeque<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final CompletableFuture<Boolean> testEnded = new CompletableFuture<>();

    @AfterEach
    void stopTimer() {
        timer.shutdownNow();
        testEnded.complete(true);
    }

    @Test
    void reportAcknowledgesWithoutWakingAWorker() {
        leader.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        var ack = leader.produce(Acks.ALL, 1);
        startLoop();

        report(2, 1);

        assertThat(ack.get().baseOffset()).isZero();
        assertThat(leader.status().highWatermark()).isEqualTo(1);
        assertThat(leader.partition.publisher().current().highWatermark()).isEqualTo(1);
        assertThat(wokenWorkers).isEmpty();
    }

    @Test
    void waitingConsumerIsServedByAWorkerBecauseThatReadsTheLog() {
        leader.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        var ack = leader.produce(Acks.ALL, 1);
        var fetch = leader.consume(0, 10_000);
        startLoop();

        report(2, 1);
        assertThat(ack.isPending()).isFalse();
        assertThat(fetch.isPending()).isTrue();

        wokenWorkers.remove().run();
        assertThat(fetch.get().highWatermark()).isEqualTo(1);
    }

    @Test
    void reportWaitsBehindEarlierTasks() {
        leader.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        var ack = leader.produce(Acks.ALL, 1);
        startLoop();
        leader.loop.execute(() -> {});

        report(2, 1);
        assertThat(ack.isPending()).isTrue();

        wokenWorkers.remove().run();
        assertThat(ack.get().baseOffset()).isZero();
    }

    @Test
    void followerThatCatchesUpByAReportIsProposedWithoutWaitingForATick() {
        leader.produce(Acks.ALL, 1);
        leader.fetchedBy(2, 1, EPOCH);
        leader.fetchedBy(3, 0, EpochEnd.NO_EPOCH);
        startLoop();
        assertThat(leader.proposals).isEmpty();

        report(3, 1);
        wokenWorkers.remove().run();

        assertThat(leader.proposals.get(0).brokerIds()).containsExactly(1, 2, 3);
    }

    /** Leaves the loop idle, with a timer that never fires. */
    private void startLoop() {
        timer.execute(testEnded::join);
        leader.loop.start(new Workers(wokenWorkers::add), timer);
        wokenWorkers.remove().run();
    }

    private void report(int follower, long offset) {
        leader.partition.onReplicaRequest(
                new FollowerStream(follower, 100 + follower, 1),
                new ReplicaRequest(EPOCH, 40 + follower, 1, 0, new ReplicaRequestType.Report(offset)),
                new RecordingCallback<>());
    }
}
