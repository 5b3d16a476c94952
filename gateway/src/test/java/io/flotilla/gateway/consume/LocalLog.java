package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.PartitionConfig;
import io.flotilla.broker.replication.partition.context.PartitionServices;
import io.flotilla.broker.replication.partition.context.PartitionSettings;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.context.RejectedProducers;
import io.flotilla.broker.replication.partition.context.SchemaIdChecker;
import io.flotilla.broker.replication.partition.context.Validators;
import io.flotilla.broker.replication.partition.replication.ReplicaSessionIds;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.MetadataPartitionResolver;
import io.flotilla.broker.request.api.data.ReplicaSelector;
import io.flotilla.broker.request.api.data.RequestEvents;
import io.flotilla.broker.request.api.data.StreamLimits;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.storage.Flusher;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOffsets;
import io.flotilla.broker.storage.LogRecovery;
import io.flotilla.broker.storage.LogStorage;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySpace;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.file.UnsyncedFolders;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.BatchPatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A real log for partition 0 of the fixture's topic. The test publishes it in place of a partition loop, and the
 * {@link FakeLeader} that serves the fetcher gets the same batches.
 */
final class LocalLog implements LogStorage.Checkpoint, AutoCloseable {
    final ManualLoop disk = new ManualLoop();
    final PartitionLog log;
    final List<Long> corruptOffsets = new ArrayList<>();
    long readBytes;
    boolean follower;
    boolean inSync = true;

    /** Whether appended batches count as being in the page cache. */
    boolean cached = true;

    private final ConsumeFixture gateway;
    private final LogReaders readers;
    private final Partition partition;
    private boolean closed;

    LocalLog(ConsumeFixture gateway, Path directory, Authorizer authorizer) {
        this.gateway = gateway;
        this.readers = new LogReaders(disk, gateway);
        var loop = new PartitionLoop(LoopSettings.defaults(), gateway);
        Disk files = FileDisk.at(directory);
        files.createDirectory("p");
        var health = new DirectoryHealth(files.name(), failure -> {
            throw failure;
        });
        var config = new LogConfig(1 << 20, 2_000, new ProducerLimits(50, 0));
        this.log = LogRecovery.open(
                new LogStorage(files, LogFolder.found(new UnsyncedFolders(files), "p"), config, health, this),
                LogOffsets.NONE);
        this.partition = new Partition(
                new PartitionConfig(
                        new PartitionId(ConsumeFixture.TOPIC_ID, 0),
                        ConsumeFixture.TOPIC,
                        log,
                        new Flusher(fsync -> {}, health, () -> {}),
                        new DirectorySpace(files, 0),
                        loop,
                        services(),
                        PartitionSettings.defaults()),
                new PartitionTopicConfig(Durability.REPLICATED, 1 << 20));
        log.onCorruption(found -> corruptOffsets.add(found.offset()));
        gateway.local = path(authorizer);
        // The partition has no role, so it refuses lookups and withdraws its log.
        gateway.afterTask = () -> {
            while (loop.queued() > 0) {
                loop.runOne();
                publish();
            }
        };
        publish();
    }

    private PartitionServices services() {
        return new PartitionServices(
                1,
                gateway,
                null,
                null,
                (broker, epoch) -> true,
                null,
                new ReplicaSessionIds(),
                new RejectedProducers.Shared(),
                (broker, listener) -> "",
                null,
                readers,
                disk,
                new Validators(disk),
                SchemaIdChecker.ACCEPT_ALL,
                null,
                leader -> {});
    }

    private DataPath path(Authorizer authorizer) {
        return new DataPath(
                new MetadataPartitionResolver(
                        1,
                        gateway.context.image(),
                        id -> Optional.of(partition).filter(local -> local.id().equals(id)),
                        (id, listener) -> ""),
                null,
                gateway,
                readers,
                StreamLimits.defaults(),
                "INTERNAL",
                new RequestEvents() {
                    @Override
                    public void onPartitionRead(TopicReference topic, long bytes) {
                        readBytes += bytes;
                    }
                },
                authorizer,
                new ReplicaSelector() {
                    @Override
                    public int select(MetadataImage image, PartitionId id, String rack, ClientListener listener) {
                        return FetchParams.LEADER;
                    }

                    @Override
                    public OptionalInt ownFollower(MetadataImage image, PartitionId id) {
                        return follower && inSync ? OptionalInt.of(1) : OptionalInt.empty();
                    }
                });
    }

    void append(ByteBuffer batch) {
        gateway.leader.append(0, batch);
        appendHere(batch);
    }

    /** The leader of the fetcher does not get the batch. */
    void appendHere(ByteBuffer batch) {
        long offset = log.logEnd();
        BatchPatch.assign(FakeLeader.view(batch), offset, gateway.leader.epoch, 1);
        log.appendAsFollower(batch.duplicate(), gateway.leader.epoch);
        assertThat(log.logEnd()).isEqualTo(FakeLeader.view(batch).nextOffset());
        if (cached) {
            readers.onAppended(log.view(), offset, batch.remaining());
        }
        publish();
    }

    void publish() {
        if (follower) {
            partition.publisher().publishAsFollower(log, log.logEnd(), gateway.leader.epoch);
        } else {
            partition.publisher().publish(log, log.logEnd(), gateway.leader.epoch);
        }
    }

    /** Runs the streams and the disk until both are idle. */
    void settle() {
        do {
            disk.pass(0);
            gateway.pass(0);
        } while (disk.hasTimers());
    }

    @Override
    public boolean recordSync(LongSupplier end) {
        return true;
    }

    @Override
    public void lower(LogOffsets offsets) {}

    @Override
    public void replace(Supplier<LogOffsets> offsets) {}

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            log.close();
        }
    }
}
