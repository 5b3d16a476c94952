package io.flotilla.broker.replication.replica;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS;
import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.led;
import static io.flotilla.broker.membership.metadata.Cluster.orders;
import static io.flotilla.broker.membership.metadata.Cluster.run;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static org.assertj.core.api.Assertions.assertThat;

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
import io.flotilla.broker.replication.partition.context.RejectedProducers;
import io.flotilla.broker.replication.partition.context.SchemaIdChecker;
import io.flotilla.broker.replication.partition.context.Validators;
import io.flotilla.broker.replication.partition.replication.ReplicaSessionIds;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.RecordingTransactionClient;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.WatchedDisk;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord.BrokerConfigSet;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;

/** A fixture for log moves: broker 1 with two log directories. The test drives its threads and clock. */
final class MovingReplicas {
    private static final int SELF = 1;
    private static final String RATE = "replica.alter.log.dirs.io.max.bytes.per.second";

    final SimulatedLoop loop = new SimulatedLoop();
    final List<SimulatedDisk> disks = List.of(new SimulatedDisk("/data/1"), new SimulatedDisk("/data/2"));
    MetadataImage image;
    Node node;
    /** Bytes written to the second directory while a paused log waits for the mover. */
    private long writtenDuringPause;

    private long writtenDuringPauseMax;
    private int concurrentPausesMax;
    private int pauses;
    private boolean inRound;

    /** Runs after each write of the mover to the second directory. */
    Runnable afterWrites = () -> {};

    /** Creates partitions that this broker leads, with their logs in the first directory. */
    MovingReplicas(int partitions) {
        image = change(
                        threeBrokers(),
                        orders(Collections.nCopies(partitions, led(SELF, 0, 0)).toArray(PartitionState[]::new)))
                .after();
        node = new Node(partitions);
    }

    /** One incarnation of the broker. */
    final class Node {
        final Queue<Runnable> tasks = new ArrayDeque<>();
        final Queue<Runnable> moverTasks = new ArrayDeque<>();
        final List<LogDirectory> directories;
        final PartitionLoop partitionLoop = new PartitionLoop(LoopSettings.defaults(), loop);
        final ReplicaRegistry registry = new ReplicaRegistry();
        final LogManager local;
        final LogDirMover moves;
        final MetadataStage stage;

        /** @param partitions how many new logs to place in the first directory */
        Node(int partitions) {
            directories = List.of(open(0), open(1));
            local = new LogManager(directories);
            local.recover(directory -> Runnable::run).toCompletableFuture().join();
            moves = new LogDirMover(new LogDirMover.Context(SELF, local, registry, () -> image, moverTasks::add, loop));
            for (int number = 0; number < partitions; number++) {
                local.setPreferredDirectory(id(number), directories.get(0));
            }
            ReplicaManager replicas = new ReplicaManager(
                    new ReplicaManager.Context(
                            loop,
                            tasks::add,
                            local,
                            registry,
                            List.of(partitionLoop),
                            ports(),
                            PartitionSettings.defaults()),
                    new ReplicaChanges(SELF, run(1)));
            stage = new MetadataStage(loop, replicas);
            stage.show(image);
            settle();
        }

        private LogDirectory open(int number) {
            return LogDirectory.open(
                    number == 0 ? disks.get(0) : new WatchedDisk(disks.get(number), MovingReplicas.this::onWritten),
                    new DirectorySettings("c1", SELF, new DirectoryId(new UUID(3, number)), LogConfig.DEFAULT),
                    Runnable::run,
                    failure -> {});
        }

        private PartitionServices ports() {
            return new PartitionServices(
                    SELF,
                    loop,
                    (id, proposal, outcome) -> {},
                    new DirectLink((leader, id, request) -> {}),
                    (broker, epoch) -> true,
                    new NoEvents(),
                    new ReplicaSessionIds(),
                    new RejectedProducers.Shared(),
                    (broker, listener) -> "client" + broker + ":9092",
                    new NoEvents(),
                    new LogReaders(Runnable::run, loop),
                    tasks::add,
                    new Validators(Runnable::run),
                    SchemaIdChecker.ACCEPT_ALL,
                    new RecordingTransactionClient(),
                    leader -> {});
        }

        /** Runs all queued tasks, but no round of the mover. */
        void settle() {
            boolean ran = true;
            while (ran) {
                loop.run();
                ran = partitionLoop.runOne() > 0;
                concurrentPausesMax = Math.max(concurrentPausesMax, moverTasks.size());
                for (Queue<Runnable> queue : List.of(tasks, moverTasks)) {
                    while (!queue.isEmpty()) {
                        queue.remove().run();
                        ran = true;
                    }
                }
            }
        }
    }

    private final class NoEvents implements LastContactTimes, PartitionListener {
        @Override
        public long controllerHeardAtNanos() {
            return loop.nanos();
        }

        @Override
        public long replicaHeardAtNanos(int brokerId) {
            return Long.MIN_VALUE;
        }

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

    /** Runs the partition loop between the mover's writes. */
    private void onWritten(long bytes) {
        if (!inRound) {
            return;
        }
        writtenDuringPause = node.moverTasks.isEmpty() ? 0 : writtenDuringPause + bytes;
        writtenDuringPauseMax = Math.max(writtenDuringPauseMax, writtenDuringPause);
        inRound = false;
        node.partitionLoop.runOne();
        afterWrites.run();
        inRound = true;
        concurrentPausesMax = Math.max(concurrentPausesMax, node.moverTasks.size());
    }

    void rounds(int count) {
        for (int i = 0; i < count; i++) {
            loop.pass(100);
            inRound = true;
            node.moves.doWork();
            inRound = false;
            node.partitionLoop.runOne();
            pauses += node.moverTasks.size();
            node.settle();
        }
    }

    int pauses() {
        return pauses;
    }

    /** The maximum number of logs that were paused at the same time. */
    int concurrentPausesMax() {
        return concurrentPausesMax;
    }

    /** The most bytes that the mover wrote while a paused log was waiting for it. */
    long writtenDuringPauseMax() {
        return writtenDuringPauseMax;
    }

    void restart() {
        disks.forEach(SimulatedDisk::kill);
        node = new Node(0);
    }

    Optional<FlotillaError> move(String path) {
        return move(0, path);
    }

    Optional<FlotillaError> move(int partition, String path) {
        var result = node.moves.move(id(partition), path).toCompletableFuture();
        node.settle();
        return result.join();
    }

    private static PartitionId id(int partition) {
        return new PartitionId(ORDERS, partition);
    }

    Partition partition() {
        return partition(0);
    }

    Partition partition(int number) {
        return node.registry.find(id(number)).orElseThrow();
    }

    String directory() {
        return directory(0);
    }

    String directory(int partition) {
        var holders = node.directories.stream()
                .filter(directory -> directory.holds(id(partition)))
                .toList();
        assertThat(holders).hasSize(1);
        return holders.get(0).name();
    }

    List<String> produce(int bytes) {
        return produce(0, bytes);
    }

    List<String> produce(int partition, int bytes) {
        List<String> results = new ArrayList<>();
        partition(partition)
                .append(
                        new AppendRequest(
                                CallContext.internal("test"),
                                Partition.ANY_EPOCH,
                                Acks.LEADER,
                                new RecordBatchBuilder(Codec.NONE, bytes + 64)
                                        .add(1_000, null, new byte[bytes])
                                        .build()),
                        new AppendCallback() {
                            @Override
                            public void onAcknowledged(AppendResult result) {
                                results.add("appended at " + result.baseOffset());
                            }

                            @Override
                            public void onFailed(FlotillaError error) {
                                results.add(error.toString());
                            }
                        });
        node.settle();
        return results;
    }

    List<LogDirState.Log> copies() {
        return node.local.describeLogDirs().stream()
                .flatMap(state -> state.logs().stream())
                .filter(LogDirState.Log::isFuture)
                .toList();
    }

    void limit(long bytesPerSecond) {
        image = change(image, new BrokerConfigSet(SELF, RATE, Optional.of(Long.toString(bytesPerSecond))))
                .after();
    }
}
