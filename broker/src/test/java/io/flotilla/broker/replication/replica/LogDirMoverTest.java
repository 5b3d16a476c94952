package io.flotilla.broker.replication.replica;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS;
import static io.flotilla.broker.membership.metadata.Cluster.ORDERS_0;
import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.led;
import static io.flotilla.broker.membership.metadata.Cluster.orders;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.PartitionStatus.Role;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves of a log between the two log directories of broker 1. */
class LogDirMoverTest {
    private final MovingReplicas broker = new MovingReplicas(1);

    @Test
    void leaderKeepsItsEpochAndLogAcrossAMove() {
        assertThat(broker.directory()).isEqualTo("/data/1");
        assertThat(broker.produce(10)).containsExactly("appended at 0");
        int epoch = broker.partition().status().leaderEpoch();
        Partition before = broker.partition();

        assertThat(broker.move("/data/2")).isEmpty();
        broker.rounds(5);

        assertThat(broker.directory()).isEqualTo("/data/2");
        assertThat(broker.partition()).isSameAs(before);
        assertThat(broker.partition().status().role()).isEqualTo(Role.LEADER);
        assertThat(broker.partition().status().leaderEpoch()).isEqualTo(epoch);
        assertThat(broker.produce(10)).containsExactly("appended at 1");
        assertThat(broker.partition().log().durableEnd()).isEqualTo(2);
        assertThat(broker.copies()).isEmpty();
        assertThat(broker.disks.get(0).list("")).noneMatch(name -> name.startsWith("orders"));

        assertThat(broker.move("/data/1/")).as("and back").isEmpty();
        broker.rounds(5);
        assertThat(broker.directory()).isEqualTo("/data/1");
        assertThat(broker.produce(10)).containsExactly("appended at 2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void roundsAreScheduledOnlyWhileALogMoves(boolean restart) {
        Queue<Runnable> rounds = new ArrayDeque<>();
        ControlLoop timer = new ControlLoop() {
            @Override
            public void execute(Runnable task) {
                task.run();
            }

            @Override
            public Timer after(long delayNanos, Runnable task) {
                rounds.add(task);
                return Timer.NONE;
            }
        };
        broker.produce(10);
        broker.node.moves.start(timer);
        assertThat(rounds).isEmpty();

        List.of("/data/2", "/data/1", "/data/2").forEach(broker::move);
        if (restart) {
            rounds.clear();
            broker.restart();
            broker.node.moves.start(timer);
        }
        assertThat(rounds).hasSize(1);
        for (int i = 0; i < 10 && !rounds.isEmpty(); i++) {
            broker.loop.pass(100);
            rounds.remove().run();
            broker.node.settle();
        }

        assertThat(broker.directory()).isEqualTo("/data/2");
        assertThat(rounds).isEmpty();
        broker.move("/data/1");
        assertThat(rounds).hasSize(1);
    }

    @Test
    void moveIsListedThrottledAndCancellable() {
        broker.limit(1_000);
        for (int i = 0; i < 20; i++) {
            broker.produce(1_000);
        }
        broker.move("/data/2");
        broker.rounds(50);
        assertThat(broker.copies()).hasSize(1);
        assertThat(broker.copies().get(0).offsetLag()).as("5 of 20 KB in 5 s").isBetween(13L, 16L);
        assertThat(broker.copies().get(0).sizeBytes()).isBetween(4_000L, 8_000L);
        assertThat(broker.directory()).isEqualTo("/data/1");

        assertThat(broker.move("/data/1")).isEmpty();
        broker.rounds(1);
        assertThat(broker.copies()).isEmpty();
        assertThat(broker.disks.get(1).list("")).noneMatch(name -> name.startsWith("orders"));

        broker.move("/data/2");
        broker.limit(1_000_000);
        broker.rounds(10);
        assertThat(broker.directory()).isEqualTo("/data/2");
    }

    @Test
    void moveResumesAfterARestart() {
        broker.limit(1_000);
        for (int i = 0; i < 20; i++) {
            broker.produce(1_000);
        }
        broker.move("/data/2");
        broker.rounds(20);
        broker.restart();
        assertThat(broker.directory()).isEqualTo("/data/1");

        broker.limit(1_000_000);
        broker.rounds(10);
        assertThat(broker.directory()).isEqualTo("/data/2");
        assertThat(broker.produce(10)).containsExactly("appended at 20");
    }

    @Test
    void deletingATopicDeletesItsFutureLog() {
        broker.limit(1_000);
        for (int i = 0; i < 20; i++) {
            broker.produce(1_000);
        }
        broker.move("/data/2");
        broker.rounds(5);
        broker.node.stage.show(change(broker.image, new TopicRemoved(ORDERS)));
        broker.node.settle();
        broker.rounds(3);
        assertThat(broker.disks)
                .allSatisfy(disk -> assertThat(disk.list("")).noneMatch(name -> name.startsWith("orders")));
        assertThat(broker.node.directories)
                .allSatisfy(
                        directory -> assertThat(directory.health().isOffline()).isFalse());
    }

    @Test
    void topicDeletedBeforeItsMoveResumesLeavesNoFutureLog() {
        broker.limit(1_000);
        for (int i = 0; i < 20; i++) {
            broker.produce(1_000);
        }
        broker.move("/data/2");
        broker.rounds(5);
        broker.restart();
        broker.node.stage.show(change(broker.image, new TopicRemoved(ORDERS)));
        broker.node.settle();
        broker.rounds(3);
        assertThat(broker.disks)
                .allSatisfy(disk -> assertThat(disk.list("")).noneMatch(name -> name.startsWith("orders")));
    }

    @Test
    void failureOfTheDestinationDoesNotAffectTheReplica() {
        broker.limit(1_000);
        for (int i = 0; i < 20; i++) {
            broker.produce(1_000);
        }
        broker.move("/data/2");
        broker.rounds(5);
        broker.disks.get(1).failWrites(true);
        broker.rounds(30);
        assertThat(broker.node.directories.get(1).health().isOffline()).isTrue();
        assertThat(broker.produce(10)).containsExactly("appended at 20");
        assertThat(broker.copies()).isEmpty();
        assertThat(broker.move("/data/2").orElseThrow().code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
    }

    @Test
    void newLogIsCreatedInItsPreferredDirectory() {
        PartitionId second = new PartitionId(ORDERS, 1);
        PartitionId third = new PartitionId(ORDERS, 2);
        for (PartitionId wanted : List.of(second, third)) {
            broker.node.moves.move(wanted, "/data/1");
        }
        growToThreePartitions();
        assertThat(broker.node.directories.get(0).logs()).containsExactly(ORDERS_0, second, third);
    }

    @Test
    void oldestPreferredDirectoryIsEvictedAtTheLimit() {
        for (int partition = 1; partition <= LogManager.PREFERRED_DIRECTORIES_MAX + 1; partition++) {
            broker.node.moves.move(new PartitionId(ORDERS, partition), "/data/1");
        }
        growToThreePartitions();
        assertThat(broker.node.directories.get(1).logs()).containsExactly(new PartitionId(ORDERS, 1));
    }

    @Test
    void logIsNotPausedWhileTheSourceHasNoSpaceToCommitTheMove() {
        broker.produce(1_000);
        broker.move("/data/2");
        broker.disks.get(0).limitFreeBytes(10);
        broker.rounds(50);
        assertThat(broker.pauses()).isZero();
        assertThat(broker.directory()).isEqualTo("/data/1");

        broker.disks.get(0).limitFreeBytes(Long.MAX_VALUE);
        broker.rounds(10);
        assertThat(broker.pauses()).isPositive();
        assertThat(broker.directory()).isEqualTo("/data/2");
    }

    @Test
    void unknownDirectoryIsRejectedByName() {
        FlotillaError error = broker.move("/data/3").orElseThrow();
        assertThat(error.code()).isEqualTo(ErrorCode.LOG_DIR_NOT_FOUND);
        assertThat(error.message()).contains("/data/3");
    }

    private void growToThreePartitions() {
        broker.node.settle();
        MetadataImage before = broker.image;
        broker.image = change(threeBrokers(), orders(led(1, 0, 0), led(1, 0, 0), led(1, 0, 0)))
                .after();
        broker.node.stage.show(new MetadataChange(before, broker.image, Optional.empty()));
        broker.node.settle();
    }
}
