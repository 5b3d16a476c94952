package io.flotilla.broker.replication.replica;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS;
import static io.flotilla.broker.membership.metadata.Cluster.ORDERS_0;
import static io.flotilla.broker.membership.metadata.Cluster.broker;
import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.led;
import static io.flotilla.broker.membership.metadata.Cluster.orders;
import static io.flotilla.broker.membership.metadata.Cluster.run;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static io.flotilla.broker.membership.metadata.Cluster.topic;
import static io.flotilla.broker.membership.metadata.Cluster.withoutLogOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.MetadataStage;
import io.flotilla.broker.replication.isr.LastContactTimes;
import io.flotilla.broker.replication.partition.DirectLink;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.PartitionListener;
import io.flotilla.broker.replication.partition.context.PartitionServices;
import io.flotilla.broker.replication.partition.context.PartitionSettings;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.PartitionStatus.Role;
import io.flotilla.broker.replication.partition.context.RejectedProducers;
import io.flotilla.broker.replication.partition.context.SchemaIdChecker;
import io.flotilla.broker.replication.partition.context.Validators;
import io.flotilla.broker.replication.partition.replication.ReplicaSessionIds;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.RecordingTransactionClient;
import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.directory.LogMove;
import io.flotilla.broker.storage.directory.PausedLog;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.trash.Trash;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.delta.MetadataRecord.TopicRestoreSet;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicRestore;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedTopic;
import io.flotilla.sim.disk.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaManagerTest {
    private static final int SELF = 1;

    private final SimulatedLoop loop = new SimulatedLoop();
    private final SimulatedDisk disk = new SimulatedDisk("disk-a");
    private final SimulatedDisk secondDisk = new SimulatedDisk("disk-b");
    private final List<Integer> fetchedLeaders = new ArrayList<>();
    private final List<Long> fetchSessions = new ArrayList<>();
    private final FailingDisk failing = new FailingDisk(disk);
    private LogConfig ofFile = LogConfig.DEFAULT;
    private Node node = new Node(1);

    /** One incarnation of broker 1. */
    private final class Node {
        final Queue<Runnable> diskTasks = new ArrayDeque<>();
        final Queue<Runnable> heldSyncs = new ArrayDeque<>();
        boolean holdsSyncs;
        final List<LogDirectory> directories = List.of(open(failing, 1), open(secondDisk, 2));
        final PartitionLoop partitionLoop = new PartitionLoop(LoopSettings.defaults(), loop);
        final ReplicaRegistry registry = new ReplicaRegistry();
        final LogManager local = new LogManager(directories);
        final ReplicaSessionIds sessions = new ReplicaSessionIds();
        final ReplicaManager replicas;
        final MetadataStage stage;

        Node(long epoch) {
            local.recover(directory -> Runnable::run).toCompletableFuture().join();
            replicas = new ReplicaManager(
                    new ReplicaManager.Context(
                            loop,
                            diskTasks::add,
                            local,
                            registry,
                            List.of(partitionLoop),
                            ports(),
                            PartitionSettings.defaults()),
                    new ReplicaChanges(SELF, run(epoch)));
            stage = new MetadataStage(loop, replicas);
        }

        private LogDirectory open(Disk on, int id) {
            return LogDirectory.open(
                    on,
                    new DirectorySettings("c1", SELF, new DirectoryId(new UUID(3, id)), ofFile),
                    this::sync,
                    failure -> {});
        }

        private void sync(Runnable task) {
            if (holdsSyncs) {
                heldSyncs.add(task);
            } else {
                task.run();
            }
        }

        void releaseSyncs() {
            assertThat(heldSyncs).as("fsyncs in flight").isNotEmpty();
            holdsSyncs = false;
            while (!heldSyncs.isEmpty()) {
                heldSyncs.remove().run();
            }
        }

        private PartitionServices ports() {
            return new PartitionServices(
                    SELF,
                    loop,
                    (id, proposal, outcome) -> {},
                    new DirectLink((leader, id, request) -> {
                        fetchedLeaders.add(leader);
                        fetchSessions.add(request.session());
                    }),
                    (broker, epoch) -> true,
                    new NoContacts(),
                    sessions,
                    new RejectedProducers.Shared(),
                    (broker, listener) -> "client" + broker + ":9092",
                    new NoEvents(),
                    new LogReaders(Runnable::run, loop),
                    diskTasks::add,
                    new Validators(Runnable::run),
                    SchemaIdChecker.ACCEPT_ALL,
                    new RecordingTransactionClient(),
                    leader -> {});
        }

        void settle() {
            boolean ran = true;
            while (ran) {
                loop.run();
                ran = partitionLoop.runOne() > 0;
                while (!diskTasks.isEmpty()) {
                    diskTasks.remove().run();
                    ran = true;
                }
            }
        }
    }

    private static final class NoContacts implements LastContactTimes {
        @Override
        public long controllerHeardAtNanos() {
            return 0;
        }

        @Override
        public long replicaHeardAtNanos(int brokerId) {
            return Long.MIN_VALUE;
        }
    }

    private static final class NoEvents implements PartitionListener {
        @Override
        public void onOffline(PartitionId partition, DiskException cause) {}

        @Override
        public void onCorrupt(PartitionId partition, LogCorruption corruption) {}

        @Override
        public void onDiskFull(PartitionId full, DiskException cause) {}

        @Override
        public void onCommittedTruncated(PartitionId partition, long offset, long highWatermark) {}

        @Override
        public void onResponseDiscarded(PartitionId partition, String reason) {}
    }

    @Test
    void aNewTopicsReplicasGetLogsAndTheirRoles() {
        show(change(threeBrokers(), orders(led(1, 0, 0), led(2, 0, 0))).after());

        assertThat(status(0).role()).isEqualTo(Role.LEADER);
        assertThat(status(0).isr()).containsExactly(1, 2, 3);
        assertThat(status(1).role()).isEqualTo(Role.FOLLOWER);
        assertThat(status(1).leaderId()).isEqualTo(2);
        assertThat(fetchedLeaders).contains(2);
        assertThat(node.directories)
                .allSatisfy(directory -> assertThat(directory.logs()).hasSize(1));
    }

    @Test
    void logCreationDoesNotBlockMetadataAndSharesFsyncs() {
        MetadataImage image = threeBrokers();
        long syncs = disk.syncCount() + secondDisk.syncCount();
        for (int topic = 0; topic < 100; topic++) {
            MetadataChange created =
                    change(image, topic("t" + topic, new TopicId(new UUID(8, topic)), led(1, 0, 0), led(2, 0, 0)));
            node.stage.show(created);
            image = created.after();
        }
        assertThat(node.stage.applied().image()).isEqualTo(image);
        assertThat(held()).as("before the disk executor ran").isEmpty();

        node.settle();

        assertThat(node.registry.all()).hasSize(200);
        assertThat(node.registry.all())
                .extracting(partition -> partition.status().role())
                .containsOnly(Role.LEADER, Role.FOLLOWER);
        assertThat(disk.syncCount() + secondDisk.syncCount() - syncs).isLessThan(20);
    }

    /** Each catalogue update takes time proportional to the number of logs, so deletions must be batched. */
    @Test
    void logsDeletedTogetherShareFsyncs() {
        List<PartitionState> partitions =
                IntStream.range(0, 500).mapToObj(number -> led(1, 0, 0)).toList();
        MetadataImage created = change(threeBrokers(), topic("t", ORDERS, partitions.toArray(PartitionState[]::new)))
                .after();
        node.stage.show(created);
        node.settle();
        assertThat(held()).hasSize(500);

        long syncs = disk.syncCount() + secondDisk.syncCount();
        MetadataChange deleted = change(created, new TopicRemoved(ORDERS));
        node.stage.show(deleted);
        TopicId next = new TopicId(new UUID(8, 1));
        node.stage.show(change(deleted.after(), topic("t", next, led(1, 0, 0))));
        node.settle();

        assertThat(held()).containsExactly(new PartitionId(next, 0));
        assertThat(disk.syncCount() + secondDisk.syncCount() - syncs).isLessThan(30);
    }

    @Test
    void topicDeletedDuringLogCreationLeavesNoLog() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        node.stage.show(created);
        node.stage.show(change(created, new TopicRemoved(ORDERS)));

        node.settle();

        assertThat(held()).isEmpty();
        assertThat(node.registry.all()).isEmpty();
    }

    @Test
    void noReplicaStartsIfAllDirectoriesAreOffline() {
        node.directories.forEach(
                directory -> directory.health().fail(new DiskException(DiskException.Kind.SYNC_FAILED, "injected")));

        show(change(threeBrokers(), orders(led(1, 0, 0))).after());

        assertThat(node.registry.all()).isEmpty();
    }

    @Test
    void leadershipMovesAndIsrChangesReachTheRunningPartition() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        show(created);

        MetadataImage shrunk = apply(created, isr(led(1, 0, 1), 1, 2));
        assertThat(status(0).isr()).containsExactly(1, 2);

        apply(shrunk, led(3, 1, 2));
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
        assertThat(status(0).leaderEpoch()).isEqualTo(1);
    }

    @Test
    void isrChangeTakesOnePlaceInTheQueueThatRequestsShare() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        show(created);

        node.stage.show(change(created, new PartitionSet(ORDERS, 0, isr(led(1, 0, 1), 1, 2))));

        assertThat(node.partitionLoop.queued()).isOne();
    }

    @Test
    void withoutALeaderTheReplicaIdles() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        show(created);

        apply(created, led(PartitionState.NO_LEADER, 1, 1));

        assertThat(status(0).role()).isEqualTo(Role.IDLE);
    }

    @Test
    void aDeletedTopicsLogIsDeletedAfterThePartitionStopped() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        show(created);

        node.stage.show(change(created, new TopicRemoved(ORDERS)));
        assertThat(node.registry.find(ORDERS_0)).isEmpty();
        assertThat(held()).containsExactly(ORDERS_0);

        node.settle();
        assertThat(held()).isEmpty();
    }

    @Test
    void cancelledRestoreHoldsItsSourceUntilItsLogsHaveFreedTheirSpace() {
        var source = new TopicId(new UUID(8, 1));
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        MetadataImage restoring = change(created, new TopicRestoreSet(ORDERS, TopicRestore.begun("trash-1", source)))
                .after();
        show(restoring);
        Trash trash = node.directories.getFirst().trash();
        disk.createDirectory("source");
        disk.create("source/" + LogFileNames.name(0, LogFileNames.SEGMENT)).close();
        trash.keep(
                TrashedTopic.newBuilder()
                        .setId(ByteString.copyFrom(source.bytes()))
                        .putConfigs("trash.retention.ms", "86400000")
                        .build(),
                TrashCause.TRASH_CAUSE_TOPIC_DELETION,
                List.of(new Trash.Source(
                        "source", TrashedLog.newBuilder().setLogEndOffset(1).build(), this)));
        disk.limitFreeInodes(50);

        node.stage.show(change(restoring, new TopicRemoved(ORDERS)));
        trash.makeRoom();
        assertThat(trash.entries().firstEntry().getValue().getEvicted()).isFalse();

        node.settle();
        trash.makeRoom();
        assertThat(trash.entries().firstEntry().getValue().getEvicted()).isTrue();
    }

    @Test
    void aReplicaThatWasRemovedAndAddedAgainStartsWithAnEmptyLog() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 0, 0))).after();
        show(created);
        PartitionState state = led(2, 0, 1);
        PartitionState readded = new PartitionState(
                List.of(new Replica(1, 9), new Replica(2, 4)), List.of(2), List.of(), 2, 0, 1, 2, PartitionPlan.NONE);

        node.stage.show(change(created, new PartitionSet(ORDERS, 0, state), new PartitionSet(ORDERS, 0, readded)));
        assertThat(node.registry.find(ORDERS_0)).isEmpty();
        node.settle();

        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
        assertThat(held()).containsExactly(ORDERS_0);
    }

    @Test
    void replacedLogUsesLaterSessionIds() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 0, 0))).after();
        show(created);
        long last = fetchSessions.get(fetchSessions.size() - 1);

        apply(created, readded());

        assertThat(fetchSessions.get(fetchSessions.size() - 1)).isGreaterThan(last);
    }

    @Test
    void failedDeletionTakesItsDirectoryOfflineAndTheNewLogGoesToAnother() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 0, 0))).after();
        show(created);
        LogDirectory first = node.directories.get(0);
        assertThat(first.holds(ORDERS_0)).isTrue();
        writeTo(ORDERS_0);
        failing.breakNextDeletion(new UncheckedIOException(new IOException("a file system bug")));

        apply(created, readded());

        assertThat(first.health().failure()).hasMessageContaining("a file system bug");
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
        assertThat(node.directories.get(1).holds(ORDERS_0)).isTrue();
    }

    @Test
    void errorDuringADeletionDoesNotBlockShutdown() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 0, 0))).after();
        show(created);
        writeTo(ORDERS_0);
        failing.breakNextDeletion(new AssertionError("a bug"));

        node.stage.show(change(created, new TopicRemoved(ORDERS)));
        assertThatThrownBy(node::settle).hasMessage("a bug");
        CompletableFuture<Void> stopped = node.replicas.stop().toCompletableFuture();
        node.settle();

        assertThat(stopped).isCompleted();
    }

    /** The state after broker 1 was removed from the partition and added again. */
    private static PartitionState readded() {
        return new PartitionState(
                List.of(new Replica(1, 9), new Replica(2, 4)), List.of(2), List.of(), 2, 0, 1, 2, PartitionPlan.NONE);
    }

    @Test
    void topicDeletedWhileItsReplicaIsBeingReplacedLeavesNoLog() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 0, 0))).after();
        show(created);
        PartitionState readded = new PartitionState(
                List.of(new Replica(1, 9), new Replica(2, 4)), List.of(2), List.of(), 2, 0, 1, 2, PartitionPlan.NONE);
        MetadataChange removedAndAdded = change(created, new PartitionSet(ORDERS, 0, readded));

        node.stage.show(removedAndAdded);
        node.stage.show(change(removedAndAdded.after(), new TopicRemoved(ORDERS)));
        node.settle();

        assertThat(held()).isEmpty();
        assertThat(node.registry.all()).isEmpty();
    }

    @Test
    void restartKeepsTheLogsAndStartsTheirReplicasAfterRegistration() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        show(created);

        restart(40);
        assertThat(node.replicas.lostLogs()).isEmpty();
        assertThat(held()).containsExactly(ORDERS_0);

        show(created);
        assertThat(node.registry.all()).as("before registration").isEmpty();
        MetadataChange registered =
                change(created, new BrokerSet(broker(1, 40)), new PartitionSet(ORDERS, 0, isr(led(2, 1, 1), 2, 3)));
        node.stage.show(registered);
        node.settle();
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void unregisteredIncarnationStartsNoReplica() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 1, 1))).after();
        show(created);
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);

        restart(5);
        show(created);
        assertThat(node.registry.all()).isEmpty();

        show(change(created, new BrokerSet(broker(SELF, 5))).after());
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void missingLogIsReportedAndRefetchedOnceItsLogRevisionChanges() {
        MetadataImage registered = comesBackWithoutItsLog();
        assertThat(node.registry.find(ORDERS_0)).isEmpty();

        apply(registered, withoutLogOf(1, 41, led(2, 0, 0)));
        assertThat(node.replicas.lostLogs()).isEmpty();
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void corruptLogIsQuarantinedAndRefetchedOnceItsLogRevisionChanges() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 0, 0))).after();
        show(created);
        markCorrupt(ORDERS_0);
        assertThat(lost()).as("while it is in the ISR").containsExactly(ORDERS_0);

        apply(created, withoutLogOf(1, 9, led(2, 0, 0)));
        assertThat(node.replicas.lostLogs()).isEmpty();
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
        assertThat(List.of(disk, secondDisk))
                .anySatisfy(each -> assertThat(each.list("")).anyMatch(name -> name.endsWith(".damaged-1")));
    }

    /** The leader may just have proposed the replica for the ISR, based on the old log. */
    @Test
    void corruptLogOutsideTheIsrIsKeptUntilItsLogRevisionChanges() {
        PartitionState outside = isr(led(2, 0, 1), 2, 3);
        MetadataImage created = change(threeBrokers(), orders(outside)).after();
        show(created);
        markCorrupt(ORDERS_0);
        MetadataImage later = apply(created, isr(led(2, 0, 2), 2));
        assertThat(node.replicas.lostLogs()).containsExactly(new LostLog(ORDERS_0, 4));

        PartitionState known = withoutLogOf(1, 9, outside);
        MetadataImage decided = apply(later, known);
        assertThat(node.replicas.lostLogs()).isEmpty();
        markCorrupt(ORDERS_0);
        apply(decided, isr(known, 2, 3));
        assertThat(node.replicas.lostLogs()).as("the new log, too").containsExactly(new LostLog(ORDERS_0, 9));
    }

    /** An operator may elect a corrupt replica. Once another replica leads, the log is fetched again. */
    @Test
    void electedCorruptReplicaIsReportedAgainWhenItStopsLeading() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 0, 0))).after();
        show(created);
        markCorrupt(ORDERS_0);
        restart(40);
        MetadataImage registered = change(created, new BrokerSet(broker(1, 40))).after();
        show(registered);
        assertThat(node.replicas.lostLogs()).containsExactly(new LostLog(ORDERS_0, 4));

        MetadataImage elected = apply(registered, isr(withoutLogOf(1, 41, led(1, 1, 2)), 1));
        assertThat(node.replicas.lostLogs()).as("as it leads").containsExactly(new LostLog(ORDERS_0, 4));
        MetadataImage demoted = apply(elected, isr(withoutLogOf(1, 41, led(2, 2, 3)), 1, 2));
        assertThat(node.replicas.lostLogs()).containsExactly(new LostLog(ORDERS_0, 41));

        apply(demoted, withoutLogOf(1, 50, led(2, 2, 4)));
        assertThat(node.replicas.lostLogs()).isEmpty();
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
    }

    private List<PartitionId> lost() {
        return node.replicas.lostLogs().stream().map(LostLog::partition).toList();
    }

    /** Marks a log corrupt, as a reader would. */
    private void markCorrupt(PartitionId id) {
        PartitionLog log = node.local.log(id).orElseThrow().log();
        log.markCorrupt(new LogCorruption(0, "found by a reader"));
        log.writeCorruptionMarker();
        node.settle();
    }

    @Test
    void aReplicaThatMovedAwayWhileTheBrokerWasDownIsDeletedAtItsNextStart() {
        show(change(threeBrokers(), orders(led(2, 0, 0), led(2, 0, 0))).after());
        node.replicas.recordBrokerEpoch(1);
        restart(40);

        show(change(movedAway(), new BrokerSet(broker(1, 40))).after());

        assertThat(node.local.logs()).containsExactly(new PartitionId(ORDERS, 1));
    }

    /** The log may belong to an assignment that comes later in the replayed metadata. */
    @Test
    void replayOfOldMetadataDeletesNoLog() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        PartitionState elsewhere = new PartitionState(
                List.of(new Replica(2, 4), new Replica(3, 4)),
                List.of(2, 3),
                List.of(),
                2,
                1,
                1,
                2,
                PartitionPlan.NONE);
        MetadataChange moved = change(created, new PartitionSet(ORDERS, 0, elsewhere));
        PartitionState back = new PartitionState(
                List.of(new Replica(1, 9), new Replica(2, 4)),
                List.of(1, 2),
                List.of(),
                1,
                2,
                2,
                1,
                PartitionPlan.NONE);
        MetadataChange movedBack = change(moved.after(), new PartitionSet(ORDERS, 0, back));
        show(movedBack.after());
        append(0);
        long end = status(0).logEnd();

        restart(40);
        for (MetadataChange past : List.of(change(threeBrokers(), orders(led(1, 0, 0))), moved, movedBack)) {
            node.stage.show(past);
            node.settle();
        }
        show(change(movedBack.after(), new BrokerSet(broker(SELF, 40))).after());

        assertThat(end).isPositive();
        assertThat(status(0).logEnd()).isEqualTo(end);
    }

    @Test
    void aTopicDeletedWhileTheBrokerWasDownKeepsItsLogsForADay() {
        show(change(threeBrokers(), orders(led(2, 0, 0))).after());
        node.replicas.recordBrokerEpoch(1);
        restart(40);

        show(change(threeBrokers(), new BrokerSet(broker(1, 40))).after());
        loop.pass(Duration.ofHours(23).toMillis());
        node.settle();
        assertThat(node.local.logs()).containsExactly(ORDERS_0);

        loop.pass(Duration.ofHours(2).toMillis());
        node.settle();
        assertThat(node.local.logs()).isEmpty();
    }

    @Test
    void aLogWithoutATopicIsNotCompactedByTheBrokersFile() {
        show(change(threeBrokers(), orders(led(2, 0, 0))).after());
        node.replicas.recordBrokerEpoch(1);
        var compact =
                new CompactionRules(CleanupPolicy.ofConfigValue("compact").orElseThrow(), 0, 0, Long.MAX_VALUE, 0);
        ofFile = new LogConfig(1 << 20, 4096, ofFile.producers(), ofFile.segmentMs(), ofFile.retention(), compact);
        restart(40);

        show(change(threeBrokers(), new BrokerSet(broker(1, 40))).after());

        assertThat(node.local.log(ORDERS_0).orElseThrow().log().compaction().isEnabled())
                .isFalse();
    }

    @Test
    void logsOfUnknownTopicsAreNeverDeletedAfterAMetadataRecovery() {
        show(change(threeBrokers(), orders(led(2, 0, 0))).after());
        node.replicas.recordBrokerEpoch(1);
        restart(40);

        MetadataImage recovered = threeBrokers().withCluster("c1", "h2").withRevision(1L << 32);
        for (long epoch = (1L << 32) + 1; epoch < (1L << 32) + 3; epoch++) { // also after later registrations
            show(change(recovered, new BrokerSet(broker(1, 40))).after());
            node.replicas.recordBrokerEpoch(epoch);
            loop.pass(Duration.ofDays(3).toMillis());
            node.settle();
            assertThat(node.local.logs()).containsExactly(ORDERS_0);
            restart(40);
        }
    }

    @Test
    void strayLogsAreKeptAfterAMetadataRecovery() {
        show(change(threeBrokers(), orders(led(2, 0, 0))).after());
        node.replicas.recordBrokerEpoch(1);
        restart(40);

        MetadataImage recovered = movedAway().withCluster("c1", "h2").withRevision(1L << 32);
        show(change(recovered, new BrokerSet(broker(1, 40))).after());

        assertThat(node.local.logs()).contains(ORDERS_0);
    }

    @Test
    void strayLogsAreKeptIfNoBrokerEpochIsStored() {
        show(change(threeBrokers(), orders(led(2, 0, 0))).after());
        restart(40);

        show(change(movedAway(), new BrokerSet(broker(1, 40))).after());

        assertThat(node.local.logs()).contains(ORDERS_0);
    }

    /** A topic with two partitions, of which partition 0 was reassigned away from broker 1. */
    private static MetadataImage movedAway() {
        PartitionState rest = new PartitionState(
                List.of(new Replica(2, 4), new Replica(3, 4)),
                List.of(2, 3),
                List.of(),
                2,
                0,
                1,
                2,
                PartitionPlan.NONE);
        return change(threeBrokers(), orders(rest, led(2, 0, 0))).after();
    }

    @Test
    void logsOfAFailedDirectoryAreReportedLostAndNewLogsGoToAnother() {
        show(change(threeBrokers(), orders(led(2, 0, 0), led(2, 0, 0))).after());
        LogDirectory failed = node.directories.stream()
                .filter(directory -> directory.holds(ORDERS_0))
                .findFirst()
                .orElseThrow();

        failed.health().fail(new DiskException(DiskException.Kind.SYNC_FAILED, "injected"));
        show(change(node.stage.applied().image(), new PartitionSet(ORDERS, 2, led(2, 0, 0)))
                .after());

        assertThat(lost()).containsExactly(ORDERS_0);
        assertThat(node.replicas.failedDirectories()).containsExactly(failed.id());
        assertThat(failed.holds(new PartitionId(ORDERS, 2))).isFalse();
        assertThat(status(2).role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void replicaWithoutALogIsLostIfADirectoryIsMissing() {
        MetadataImage image = change(threeBrokers(), orders(led(2, 0, 0))).after();
        restart(40);
        MetadataImage registered = change(image, new BrokerSet(withDirectoryMissing(broker(1, 40))))
                .after();

        show(registered);
        assertThat(lost()).containsExactly(ORDERS_0);
        assertThat(held()).isEmpty();

        MetadataImage known = apply(registered, withoutLogOf(1, 41, led(2, 0, 0)));
        assertThat(lost()).isEmpty();
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
        PartitionState given = new PartitionState(
                List.of(new Replica(1, 42), new Replica(2, 42)), List.of(2), List.of(), 2, 0, 0, 2, PartitionPlan.NONE);
        show(change(known, new PartitionSet(ORDERS, 1, given)).after());
        assertThat(held()).as("a replica assigned since registration is new").contains(new PartitionId(ORDERS, 1));
    }

    /** The first disk records a move to the second, but the second's future log is from a later move out of a third. */
    @Test
    void possiblyStaleCopyIsReportedOnEveryStartUntilTheBrokerIsUnfenced() {
        LogDirectory first = node.directories.get(0);
        LogDirectory second = node.directories.get(1);
        LogDirectory third = node.open(new SimulatedDisk("disk-c"), 3);
        first.create(Map.of(ORDERS_0, "orders"));
        first.openLog(ORDERS_0).appendAsLeader(batch(), 0, 1_000);
        move(first, second);
        first.health().fail(new DiskException(DiskException.Kind.IO, "injected"));
        move(second, third);
        beginMove(third, second);
        MetadataImage image = change(threeBrokers(), orders(led(2, 0, 0))).after();

        for (long epoch = 40; epoch <= 42; epoch++) {
            restart(epoch);
            image = change(image, new BrokerSet(withDirectoryMissing(broker(1, epoch))))
                    .after();
            show(image);
            assertThat(lost()).as("in epoch %d", epoch).containsExactly(ORDERS_0);
        }

        image = change(apply(image, withoutLogOf(1, 43, led(2, 0, 0))), new BrokerSet(broker(1, 42)))
                .after();
        show(image);
        restart(50);
        show(change(image, new BrokerSet(withDirectoryMissing(broker(1, 50)))).after());
        assertThat(lost()).isEmpty();
    }

    @Test
    void aCopyListedByARebuiltCatalogueDoesNotDisplaceTheLog() {
        node.replicas.recordIncarnation(run(1));
        node.directories.forEach(directory -> {
            directory.create(Map.of(ORDERS_0, "orders"));
            directory.openLog(ORDERS_0).appendAsLeader(batch(), 0, 1_000);
            directory.close();
        });
        disk.flipBit("catalogue", 9, 0);

        node = new Node(40);

        assertThat(node.local.lostLogs()).isEmpty();
        assertThat(node.local.directoryOf(ORDERS_0)).contains(node.directories.get(1));
        assertThat(disk.list("")).anyMatch(name -> name.contains(".duplicate-"));
    }

    private static LogMove beginMove(LogDirectory from, LogDirectory to) {
        return LogMove.begin(from, to, new LogMove.NamedPartition(ORDERS_0, "orders"), LogSettings.NONE);
    }

    private static void move(LogDirectory from, LogDirectory to) {
        var paused = PausedLog.of(from.openLogs().get(ORDERS_0));
        assertThat(beginMove(from, to).finish(paused, 1 << 20, 0, () -> true)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"absent,4,true", "empty,4,true", "written,4,false", "absent,3,false"})
    void aLostReplicaThatIsStillEmptyIsReportedAgainAfterARestart(String log, int level, boolean reported) {
        if (!log.equals("absent")) {
            node.local.create(List.of(new NewLog(ORDERS_0, "orders")));
        }
        if (log.equals("written")) {
            writeTo(ORDERS_0);
        }
        restart(40);
        MetadataImage image = change(
                        change(threeBrokers(), orders(withoutLogOf(1, 30, led(PartitionState.NO_LEADER, 1, 1))))
                                .after(),
                        new MetadataRecord.FeatureLevelSet(level),
                        new MetadataRecord.TopicConfigSet(
                                ORDERS, "unclean.leader.election.enable", Optional.of("true")),
                        new BrokerSet(broker(1, 40).withFenced(true)))
                .after();

        show(image);

        assertThat(node.replicas.lostLogs()).isEqualTo(reported ? List.of(new LostLog(ORDERS_0, 30, true)) : List.of());
        apply(image, withoutLogOf(1, 40, led(2, 2, 2)));
        assertThat(lost()).isEmpty();
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void lostLogIsNotRecreatedWhileThereIsNoLeader() {
        PartitionState leaderless = withoutLogOf(1, 41, led(PartitionState.NO_LEADER, 1, 1));
        MetadataImage image = change(threeBrokers(), orders(leaderless)).after();
        show(image);
        assertThat(held()).isEmpty();

        apply(image, withoutLogOf(1, 41, led(2, 2, 2)));
        assertThat(held()).containsExactly(ORDERS_0);
    }

    /** An unclean election chose it, because no other replica is left. */
    @Test
    void replicaElectedWithoutALogLeadsWithAnEmptyOne() {
        MetadataImage registered = comesBackWithoutItsLog();
        MetadataImage known = apply(registered, withoutLogOf(1, 41, led(PartitionState.NO_LEADER, 1, 1)));

        PartitionState lost = withoutLogOf(1, 41, led(1, 2, 2));
        apply(known, isr(lost, 1));

        assertThat(status(0).role()).isEqualTo(Role.LEADER);
        assertThat(node.replicas.lostLogs()).isEmpty();
    }

    /** Restarts a follower of broker 2 after deleting its log from the disk. */
    private MetadataImage comesBackWithoutItsLog() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 0, 0))).after();
        show(created);
        writeTo(ORDERS_0);
        node.directories.forEach(LogDirectory::close);
        deleteTheLogFolders();
        node = new Node(40);
        MetadataImage registered = change(created, new BrokerSet(broker(1, 40))).after();
        show(registered);
        assertThat(lost()).containsExactly(ORDERS_0);
        return registered;
    }

    private static BrokerRegistration withDirectoryMissing(BrokerRegistration broker) {
        return new BrokerRegistration(
                broker.brokerId(),
                broker.incarnation(),
                broker.epoch(),
                broker.rack(),
                broker.listeners(),
                broker.features(),
                broker.logDirs(),
                broker.previousIncarnations(),
                true,
                false,
                true);
    }

    @Test
    void aDirectoryThatFailedBeforeTheRegistrationIsLeftOutOfIt() {
        LogDirectory first = node.directories.get(0);
        LogDirectory second = node.directories.get(1);
        first.health().fail(new DiskException(DiskException.Kind.IO, "injected"));

        assertThat(node.replicas.recordIncarnation(run(1)))
                .extracting(LocalLogs.DirectoryMark::directory)
                .containsExactly(second.id());

        second.health().fail(new DiskException(DiskException.Kind.IO, "injected"));
        assertThatThrownBy(() -> node.replicas.recordIncarnation(run(1))).isInstanceOf(DiskException.class);
    }

    @Test
    void directoriesRecordEveryIncarnationAndTheBrokerEpoch() {
        node.replicas.recordIncarnation(run(1));
        node.replicas.recordBrokerEpoch(17);

        restart(40);

        assertThat(node.replicas.recordIncarnation(run(40)))
                .allSatisfy(mark -> assertThat(mark.incarnations()).containsExactly(run(1), run(40)));
        assertThat(node.local.previousBrokerEpoch()).isEqualTo(17);
        assertThat(node.local.hadCleanShutdown()).isTrue();
    }

    @Test
    void drainCompletesWhenNoTransferableLeadershipRemains() {
        PartitionState alone = isr(led(1, 0, 0), 1);
        MetadataImage created =
                change(threeBrokers(), orders(led(1, 0, 0), alone)).after();
        show(created);

        CompletableFuture<Void> drained = node.replicas.drain().toCompletableFuture();
        node.settle();
        assertThat(drained).isNotDone();
        assertThat(refusalOfAnAppend(0)).contains("is being transferred");
        assertThat(refusalOfAnAppend(1)).doesNotContain("is being transferred");

        apply(created, led(2, 1, 1));
        assertThat(drained).isCompleted();
        assertThat(refusalOfAnAppend(1))
                .as("fencing must find no pending append")
                .contains("is being transferred");
    }

    @Test
    void plannedHandoverDrainsOnlyItsPartitionUntilItIsCancelled() {
        MetadataImage created =
                change(threeBrokers(), orders(led(1, 0, 0), led(1, 0, 0))).after();
        show(created);

        MetadataImage planned = change(created, new PartitionSet(ORDERS, 0, planned(led(1, 0, 1), 2)))
                .after();
        node.stage.show(planned);
        node.settle();
        assertThat(refusalOfAnAppend(0)).contains("is being transferred");
        assertThat(refusalOfAnAppend(1)).doesNotContain("is being transferred");

        node.stage.show(
                change(planned, new PartitionSet(ORDERS, 0, led(1, 0, 2))).after());
        node.settle();
        assertThat(refusalOfAnAppend(0)).doesNotContain("is being transferred");
    }

    private static PartitionState planned(PartitionState state, int nextLeader) {
        return new PartitionState(
                state.replicas(),
                state.isr(),
                state.elr(),
                state.leader(),
                state.leaderEpoch(),
                state.partitionEpoch(),
                state.lastKnownLeader(),
                PartitionPlan.NONE.withNextLeader(nextLeader));
    }

    @Test
    void aStopWaitsForALogThatIsBeingDeleted() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        show(created);
        node.stage.show(change(created, new TopicRemoved(ORDERS)));

        CompletableFuture<Void> stopped = node.replicas.stop().toCompletableFuture();
        loop.run();
        node.partitionLoop.runOne();
        assertThat(stopped).isNotDone();

        node.settle();
        assertThat(stopped).isCompleted();
        assertThat(held()).isEmpty();
    }

    @Test
    void stoppedManagerHasNoPartitionsAndIgnoresMetadata() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        show(created);

        CompletableFuture<Void> stopped = node.replicas.stop().toCompletableFuture();
        node.settle();
        assertThat(stopped).isCompleted();
        assertThat(node.registry.all()).isEmpty();

        node.stage.show(change(created, new TopicRemoved(ORDERS)));
        node.settle();
        assertThat(held()).containsExactly(ORDERS_0);
    }

    @Test
    void logThatAFailedDirectoryMayHoldIsLostAndNotCreatedElsewhere() {
        failing.breakNextReplacement(); // of the catalogue

        show(change(threeBrokers(), orders(led(2, 0, 0))).after());

        assertThat(node.directories.get(0).health().isOffline()).isTrue();
        assertThat(lost()).containsExactly(ORDERS_0);
        assertThat(node.directories.get(1).logs()).isEmpty();
        restart(40);
        assertThat(held()).containsExactly(ORDERS_0);
    }

    /** Otherwise a restart would find two logs, and trust neither. */
    @Test
    void logWhoseDeletionWasNotRecordedIsNotCreatedElsewhere() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 0, 0))).after();
        show(created);
        assertThat(node.directories.get(0).logs()).containsExactly(ORDERS_0);
        disk.limitFreeBytes(0);

        MetadataImage gone = change(created, new TopicRemoved(ORDERS)).after();
        show(gone);
        assertThat(node.directories.get(0).health().isOffline()).isTrue();
        show(change(gone, orders(led(2, 0, 0))).after());

        assertThat(lost()).containsExactly(ORDERS_0);
        assertThat(node.directories.get(1).logs()).isEmpty();
    }

    @Test
    void partitionInTwoDirectoriesIsLostAndBothLogsAreQuarantined() {
        MetadataImage created = change(threeBrokers(), orders(led(2, 0, 0))).after();
        node.directories.forEach(directory -> {
            directory.create(Map.of(ORDERS_0, "orders"));
            directory.openLog(ORDERS_0).appendAsLeader(batch(), 0, 1_000);
        });

        restart(40);

        assertThat(node.local.lostLogs()).containsExactly(ORDERS_0);
        assertThat(held()).containsExactly(ORDERS_0);
        assertThat(List.of(disk, secondDisk))
                .allSatisfy(each -> assertThat(each.list("")).anyMatch(name -> name.contains(".duplicate-")));
        restart(41);
        assertThat(node.local.lostLogs()).as("after another start").containsExactly(ORDERS_0);

        MetadataImage registered = change(created, new BrokerSet(broker(1, 41))).after();
        show(registered);
        apply(registered, withoutLogOf(1, 42, led(2, 0, 0)));
        assertThat(node.replicas.lostLogs()).isEmpty();
        assertThat(status(0).role()).isEqualTo(Role.FOLLOWER);
    }

    @Test
    void deletionWaitsForTheFsyncInFlight() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        show(created);
        node.holdsSyncs = true;
        append(0);

        show(change(created, new TopicRemoved(ORDERS)).after());
        assertThat(held()).as("while the fsync is in flight").containsExactly(ORDERS_0);
        node.releaseSyncs();
        node.settle();

        assertThat(node.directories)
                .allSatisfy(
                        directory -> assertThat(directory.health().failure()).isNull());
        assertThat(held()).isEmpty();
    }

    @Test
    void stopWaitsForAnFsyncInFlightEvenInAFailedDirectory() {
        MetadataImage created = change(threeBrokers(), orders(led(1, 0, 0))).after();
        show(created);
        node.holdsSyncs = true;
        append(0);
        node.directories.forEach(
                directory -> directory.health().fail(new DiskException(DiskException.Kind.SYNC_FAILED, "injected")));
        append(0);
        assertThat(status(0).role()).isEqualTo(Role.OFFLINE);

        CompletableFuture<Void> stopped = node.replicas.stop().toCompletableFuture();
        node.settle();
        assertThat(stopped).isNotDone();
        node.releaseSyncs();
        node.settle();

        assertThat(stopped).isCompleted();
    }

    @Test
    void stopWaitsForFsyncsInFlight() {
        show(change(threeBrokers(), orders(led(1, 0, 0))).after());
        node.holdsSyncs = true;
        append(0);

        CompletableFuture<Void> stopped = node.replicas.stop().toCompletableFuture();
        node.settle();
        assertThat(stopped).isNotDone();

        node.releaseSyncs();
        node.settle();
        assertThat(stopped).isCompleted();
        node.directories.forEach(LogDirectory::close);
        assertThat(node.directories)
                .allSatisfy(
                        directory -> assertThat(directory.health().failure()).isNull());
    }

    private void show(MetadataImage image) {
        node.stage.show(image);
        node.settle();
    }

    private MetadataImage apply(MetadataImage before, PartitionState state) {
        MetadataChange change = change(before, new PartitionSet(ORDERS, 0, state));
        node.stage.show(change);
        node.settle();
        return change.after();
    }

    private void restart(long epoch) {
        node.replicas.stop();
        node.settle();
        node.directories.forEach(LogDirectory::close);
        node = new Node(epoch);
    }

    private void deleteTheLogFolders() {
        for (SimulatedDisk each : List.of(disk, secondDisk)) {
            for (String name : each.list("")) {
                if (each.isDirectory(name)) {
                    each.list(name).forEach(file -> each.delete(name + "/" + file));
                    each.delete(name);
                }
            }
            each.syncDirectory("");
        }
    }

    private PartitionStatus status(int partition) {
        return node.registry
                .find(new PartitionId(ORDERS, partition))
                .orElseThrow()
                .status();
    }

    private void append(int partition) {
        append(partition, batch(), refusal -> {});
    }

    /** Appends a batch, which creates the log's directory and first segment. */
    private void writeTo(PartitionId id) {
        node.local.log(id).orElseThrow().log().appendAsLeader(batch(), 0, 1_000);
    }

    private static ByteBuffer batch() {
        return new RecordBatchBuilder(Codec.NONE, 64)
                .add(1_000, null, new byte[] {1})
                .build();
    }

    private String refusalOfAnAppend(int partition) {
        List<FlotillaError> refusals = new ArrayList<>();
        append(partition, ByteBuffer.allocate(0), refusals::add);
        return refusals.get(0).message();
    }

    private void append(int partition, ByteBuffer batches, Consumer<FlotillaError> onRefused) {
        node.registry
                .find(new PartitionId(ORDERS, partition))
                .orElseThrow()
                .append(
                        new AppendRequest(CallContext.internal("test"), Partition.ANY_EPOCH, Acks.ALL, batches),
                        new AppendCallback() {
                            @Override
                            public void onAcknowledged(AppendResult result) {}

                            @Override
                            public void onFailed(FlotillaError error) {
                                onRefused.accept(error);
                            }
                        });
        node.settle();
    }

    private List<PartitionId> held() {
        return node.directories.stream()
                .flatMap(directory -> directory.logs().stream())
                .toList();
    }

    private static PartitionState isr(PartitionState state, Integer... isr) {
        return new PartitionState(
                state.replicas(),
                List.of(isr),
                List.of(),
                state.leader(),
                state.leaderEpoch(),
                state.partitionEpoch(),
                state.lastKnownLeader(),
                PartitionPlan.NONE);
    }
}
