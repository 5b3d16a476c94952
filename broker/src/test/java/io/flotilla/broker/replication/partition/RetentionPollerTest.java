package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.share.RetentionPoller;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import io.flotilla.proto.internal.v1.FinishedShareOffsets;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A full partition with three records, retained for two groups. The test plays their coordinators. */
class RetentionPollerTest implements ControlLoop {
    private final PartitionFixture replica = PartitionFixture.synced();
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final Queue<CompletableFuture<ShareResponse>> requests = new ArrayDeque<>();
    private final RetentionPoller poller = new RetentionPoller(
            request -> {
                var response = new CompletableFuture<ShareResponse>();
                requests.add(response);
                return response;
            },
            this,
            1 << 20);

    RetentionPollerTest() {
        var configs = Map.of("retention.share.groups", "a,b", "partition.max.bytes", "10");
        replica.partition.configure(new PartitionTopicConfig(Durability.SYNCED, 1_000, LogSettings.of(configs)));
    }

    @Test
    void leaderDeletesOnlyOnceEveryGroupHasConfirmedAndThenAcceptsRecords() {
        replica.leadsWith(EPOCH, 0, 1, 1).produce(Acks.ALL, 1, 2, 3).get();
        poll(3, 2);
        poll(2, 3);
        assertThat(replica.status().logStart()).isZero();
        poll(3);
        requests.remove().completeExceptionally(new IllegalStateException("timed out"));
        settle();
        assertThat(replica.status().logStart()).isZero();

        poll(3, 3);

        assertThat(replica.status().logStart()).isEqualTo(3);
        assertThat(replica.produce(Acks.ALL, 4).get().baseOffset()).isEqualTo(3);
    }

    @Test
    void followerLeavesTheLogStartToItsLeader() {
        replica.follows(2, EPOCH).receives(2, 3, TestBatches.stored(0, EPOCH, 1, 2, 3));

        poll(9, 9);

        assertThat(replica.log().shareRetention().finished().end()).isEqualTo(3);
        assertThat(replica.status().logStart()).isZero();
    }

    @Test
    void replicaHasOneRequestInFlight() {
        replica.leadsWith(EPOCH, 0, 1, 1).produce(Acks.ALL, 1, 2, 3).get();

        poll();
        poll();

        assertThat(requests).hasSize(1);
    }

    private void poll(long... finishedEnds) {
        poller.poll(List.of(replica.partition));
        settle();
        for (long end : finishedEnds) {
            var finished = FinishedShareOffsets.newBuilder()
                    .setEndOffset(end)
                    .setScannedEpoch(EPOCH)
                    .setLeaderEpoch(EPOCH);
            requests.remove()
                    .complete(ShareResponse.newBuilder().setFinished(finished).build());
            settle();
        }
    }

    private void settle() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        replica.settle();
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public Timer after(long delayNanos, Runnable task) {
        tasks.add(task);
        return Timer.NONE;
    }
}
