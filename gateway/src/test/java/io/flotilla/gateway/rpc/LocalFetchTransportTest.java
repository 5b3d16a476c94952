package io.flotilla.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.replication.isr.CommittedPartition;
import io.flotilla.broker.replication.isr.LastContactTimes;
import io.flotilla.broker.replication.isr.ReplicaView;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.PartitionConfig;
import io.flotilla.broker.replication.partition.context.PartitionServices;
import io.flotilla.broker.replication.partition.context.PartitionSettings;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.context.RejectedProducers;
import io.flotilla.broker.replication.partition.context.SchemaIdChecker;
import io.flotilla.broker.replication.partition.context.Validators;
import io.flotilla.broker.replication.partition.replication.ReplicaSessionIds;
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
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.gateway.consume.ConsumeFixture;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Fetches from a real partition of three batches. The test runs its loop, the readers and the stream's loop. */
class LocalFetchTransportTest implements FetchTransport.StreamListener, LastContactTimes, LogStorage.Checkpoint {
    private static final Endpoint SELF = new Endpoint("self", 1);
    private static final int SLAB_BYTES = 1 << 20;
    private static final int VALUE_BYTES = 1_000;

    private final ConsumeFixture loop = new ConsumeFixture();
    private final ManualLoop disk = new ManualLoop();
    private final PartitionLoop partitionLoop = new PartitionLoop(LoopSettings.defaults(), loop);
    private final MessagePool pool = new MessagePool(SLAB_BYTES, 1);
    private final LogReaders readers = new LogReaders(disk, loop);
    private final List<FetchTransport.FetchResult> responses = new ArrayList<>();
    private boolean throwing;
    private PartitionLog log;
    private FetchTransport.FetchStream stream;

    @TempDir
    Path directory;

    @BeforeEach
    void open() {
        Partition partition = leader();
        var path = new DataPath(
                new MetadataPartitionResolver(
                        1, loop.context.image(), id -> Optional.of(partition), (id, listener) -> ""),
                null,
                loop,
                readers,
                StreamLimits.defaults(),
                "INTERNAL",
                new RequestEvents() {
                    @Override
                    public void onPartitionRead(TopicReference topic, long bytes) {
                        if (throwing) {
                            throw new IllegalStateException("a bug");
                        }
                    }
                },
                Authorizer.DISABLED,
                ReplicaSelector.LEADER_ONLY);
        stream = new LocalFetchTransport(SELF, path, pool, CallContext.internal("test"), loop, true, null)
                .open(SELF, this);
    }

    @AfterEach
    void close() {
        log.close();
    }

    @Test
    void aBacklogIsReadWithoutThePartitionLoopAndHeldUntilItIsReleased() {
        fetch(0, SLAB_BYTES);
        disk.pass(0);
        loop.pass(0);
        stream.close();

        try (LogSlice slice = wholeLog()) {
            assertThat(responses.get(0).batches()).isEqualTo(slice.copy());
            assertThat(readers.isCached(slice)).isTrue();
        }
        assertThat(poolIsFree()).isFalse();
        responses.get(0).release().run();
        assertThat(poolIsFree()).isTrue();
    }

    @Test
    void aFetchThatIsCancelledAfterItsReadReleasesItsMemoryWithoutTheLoop() {
        fetch(0, SLAB_BYTES);
        disk.pass(0);
        assertThat(poolIsFree()).isFalse();

        stream.close();
        assertThat(poolIsFree()).isTrue();
        settle();
        assertThat(responses).isEmpty();
    }

    @Test
    void aFetchThatIsCancelledBeforeItsReadCopiesNothing() {
        fetch(0, SLAB_BYTES);
        stream.close();
        settle();

        assertThat(poolIsFree()).isTrue();
        assertThat(responses).isEmpty();
        try (LogSlice slice = wholeLog()) {
            assertThat(readers.isCached(slice)).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 500, MESSAGE_TOO_LARGE", "4, 5000, OFFSET_OUT_OF_RANGE"})
    void thePartitionReportsWhatCannotBeRead(long offset, int leasedBytes, ErrorCode error) {
        fetch(offset, leasedBytes);
        settle();

        assertThat(responses).extracting("error.code").containsExactly(error);
        assertThat(poolIsFree()).isTrue();
    }

    @Test
    void aResponseEndsBeforeACorruptBatch() throws IOException {
        List<Long> reported = new ArrayList<>();
        log.onCorruption(found -> reported.add(found.offset()));
        Path segment = directory.resolve("p/00000000000000000000.log");
        byte[] bytes = Files.readAllBytes(segment);
        bytes[bytes.length / 2] ^= 1;
        Files.write(segment, bytes);

        fetch(0, SLAB_BYTES);
        fetch(1, SLAB_BYTES);
        settle();

        assertThat(responses.get(0).batches()).isEqualTo(ByteBuffer.wrap(bytes, 0, bytes.length / 3));
        assertThat(responses.get(1).error().code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(reported).containsOnly(1L);
        responses.get(0).release().run();
        assertThat(poolIsFree()).isTrue();
    }

    @Test
    void unexpectedExceptionFailsTheFetchAndReleasesItsMemory() {
        throwing = true;
        fetch(0, SLAB_BYTES);
        settle();

        assertThat(responses)
                .extracting(response -> response.error().code())
                .containsExactly(ErrorCode.UNKNOWN_SERVER_ERROR);
        assertThat(poolIsFree()).isTrue();
    }

    private void fetch(long offset, int leasedBytes) {
        stream.send(new FetchTransport.FetchCommand(
                offset,
                new Location(ConsumeFixture.TOPIC_ID, 0, null, 0),
                offset,
                leasedBytes,
                new FetchTransport.MaxWait(1, 0),
                leasedBytes,
                "",
                false));
    }

    private void settle() {
        while (disk.hasTimers() || partitionLoop.queued() > 0) {
            disk.pass(0);
            partitionLoop.runOne();
        }
        loop.pass(0);
    }

    private LogSlice wholeLog() {
        return log.view().read(0, SLAB_BYTES, log.logEnd());
    }

    /** Both halves of the only slab are available only if it has no lease. */
    private boolean poolIsFree() {
        try (var first = pool.allocate(SLAB_BYTES / 2);
                var second = pool.allocate(SLAB_BYTES / 2)) {
            return first.bytes().isDirect() && second.bytes().isDirect();
        }
    }

    private Partition leader() {
        Disk files = FileDisk.at(directory);
        files.createDirectory("p");
        var health = new DirectoryHealth(files.name(), failure -> {
            throw failure;
        });
        var config = new LogConfig(100_000, 2_000, new ProducerLimits(50, 0));
        log = LogRecovery.open(
                new LogStorage(files, LogFolder.found(new UnsyncedFolders(files), "p"), config, health, this),
                LogOffsets.NONE);
        for (int i = 0; i < 3; i++) {
            log.appendAsLeader(
                    new RecordBatchBuilder(Codec.NONE, 0)
                            .add(1, null, new byte[VALUE_BYTES])
                            .build(),
                    0,
                    1);
        }
        var services = new PartitionServices(
                1,
                loop,
                null,
                null,
                (broker, epoch) -> true,
                this,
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
        var partition = new Partition(
                new PartitionConfig(
                        new PartitionId(ConsumeFixture.TOPIC_ID, 0),
                        "orders",
                        log,
                        new Flusher(fsync -> {}, health, () -> {}),
                        new DirectorySpace(files, 0),
                        partitionLoop,
                        services,
                        PartitionSettings.defaults()),
                new PartitionTopicConfig(Durability.REPLICATED, SLAB_BYTES));
        partition.becomeLeader(new CommittedPartition(0, 0, List.of(new ReplicaView(1, 1, 1)), List.of(1), 1), 1);
        settle();
        return partition;
    }

    @Override
    public void onResponse(FetchTransport.FetchResult response) {
        responses.add(response);
    }

    @Override
    public void broken(FlotillaError error) {
        throw error.exception();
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
    public long controllerHeardAtNanos() {
        return loop.nanos();
    }

    @Override
    public long replicaHeardAtNanos(int brokerId) {
        return loop.nanos();
    }
}
