package io.flotilla.broker.request.rpc;

import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.loop.ScheduledControlLoop;
import io.flotilla.broker.loop.Workers;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.replication.fetcher.FetcherSettings;
import io.flotilla.broker.replication.fetcher.GrpcReplicaTransport;
import io.flotilla.broker.replication.fetcher.ImagePeers;
import io.flotilla.broker.replication.fetcher.ReplicaFetcher;
import io.flotilla.broker.replication.isr.LastContactTimes;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.PartitionConfig;
import io.flotilla.broker.replication.partition.context.PartitionListener;
import io.flotilla.broker.replication.partition.context.PartitionServices;
import io.flotilla.broker.replication.partition.context.PartitionSettings;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.context.RejectedProducers;
import io.flotilla.broker.replication.partition.context.SchemaIdChecker;
import io.flotilla.broker.replication.partition.context.Validators;
import io.flotilla.broker.replication.partition.replication.ReplicaSessionIds;
import io.flotilla.broker.replication.partition.request.RecordingTransactionClient;
import io.flotilla.broker.replication.verification.ScrubVerifier;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.MetadataPartitionResolver;
import io.flotilla.broker.request.api.data.PartitionLookup;
import io.flotilla.broker.request.api.data.StreamLimits;
import io.flotilla.broker.request.rpc.data.LogService;
import io.flotilla.broker.request.rpc.replication.GrpcFailureProbe;
import io.flotilla.broker.request.rpc.replication.ReplicaAdmission;
import io.flotilla.broker.request.rpc.replication.ReplicaStreams;
import io.flotilla.broker.request.rpc.replication.ReplicationService;
import io.flotilla.broker.storage.Flusher;
import io.flotilla.broker.storage.LogFixture;
import io.flotilla.broker.storage.directory.DirectorySpace;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.internal.v1.GetTrafficResponse;
import io.flotilla.testsupport.Await;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/**
 * A broker incarnation with one real partition, the log and replication services on a socket, and a fetcher.
 * {@link TwoBrokers} plays the controller.
 */
public final class BrokerNode implements AutoCloseable, LastContactTimes, PartitionListener {
    private static final MessagePool POOL = new MessagePool(1 << 20, 4);

    public static final int MESSAGE_BYTES_MAX = 2_000;
    static final long PROBE_MS = 20_000;
    public static final int PENDING_FETCHES_MAX = 32;
    public static final long FIRST_PRODUCER_ID = 4_000;

    final int id;
    public final long epoch;
    public final IncarnationId incarnation;
    public final Partition partition;
    public final PartitionLoop loop;
    final Server server;
    public final Queue<String> events = new ConcurrentLinkedQueue<>();
    public final Queue<Integer> suspected = new ConcurrentLinkedQueue<>();
    public final ScrubVerifier copies;
    public volatile boolean controllerIsAway;

    private final Clock clock = new SystemClock();
    private final ExecutorService readers = Executors.newFixedThreadPool(2);
    private final ExecutorService diskThreads = Executors.newCachedThreadPool();
    private final LogReaders logReaders = new LogReaders(readers, diskThreads, clock, LogReaders.CACHE_BYTES);
    private final ExecutorService workerThreads = Executors.newCachedThreadPool();
    private final Workers workers = new Workers(workerThreads);
    private final Executor flushing = workers.newSerialExecutor();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ScheduledExecutorService control = Executors.newSingleThreadScheduledExecutor();
    private final ScheduledControlLoop controlLoop = new ScheduledControlLoop(control);
    private final GrpcChannels channels = new GrpcChannels(BrokerNode::channel);
    private final GrpcFailureProbe deathProbe;
    private final ReplicaFetcher fetcher;
    private final ReplicaStreams streams;
    private long nextProducerId = FIRST_PRODUCER_ID;

    BrokerNode(
            int id,
            long epoch,
            IncarnationId incarnation,
            LogFixture storage,
            Durability durability,
            TwoBrokers cluster)
            throws IOException {
        this.id = id;
        this.epoch = epoch;
        this.incarnation = incarnation;
        this.loop = new PartitionLoop(LoopSettings.defaults(), clock);
        this.fetcher = new ReplicaFetcher(new ReplicaFetcher.FetcherContext(
                fetcherSettings(),
                new GrpcReplicaTransport(channels, POOL),
                new ImagePeers(cluster::image, id, incarnation),
                requested -> local(requested).map(found -> found),
                controlLoop,
                clock));
        PartitionServices ports = partitionServices(cluster);
        this.partition = new Partition(
                new PartitionConfig(
                        TwoBrokers.PARTITION,
                        "orders",
                        storage.log(),
                        new Flusher(flushing, storage.health(), () -> {}),
                        new DirectorySpace(storage.disk(), 0),
                        loop,
                        ports,
                        partitionSettings()),
                new PartitionTopicConfig(durability, MESSAGE_BYTES_MAX));
        this.copies = scrubVerifier(id, cluster);
        ReplicaAdmission admission = new ReplicaAdmission(cluster::image, () -> epoch);
        this.deathProbe = new GrpcFailureProbe(BrokerNode::channel, cluster::image, controlLoop, PROBE_MS);
        this.streams = new ReplicaStreams(admission, this::probe, controlLoop, clock, StreamLimits.defaults());
        DataPath path = new DataPath(
                new MetadataPartitionResolver(
                        id, cluster::image, this::local, (broker, listener) -> "client" + broker + ":9092"),
                new PartitionLookup.Ports(controlLoop, () -> CompletableFuture.completedFuture(0L)),
                clock,
                logReaders,
                StreamLimits.defaults(),
                "CLIENT");
        this.server = ListenerOptions.configure(
                        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                        List.of(
                                new LogService(path, this::nextProducerId, POOL).definition(),
                                replication(path, admission, cluster).definition()))
                .build()
                .start();
        loop.start(workers, timer);
    }

    private PartitionServices partitionServices(TwoBrokers cluster) {
        return new PartitionServices(
                id,
                clock,
                cluster::propose,
                fetcher,
                (broker, brokerEpoch) -> cluster.isCurrent(broker, brokerEpoch),
                this,
                new ReplicaSessionIds(),
                new RejectedProducers.Shared(),
                (broker, listener) -> "client" + broker + ":9092",
                this,
                logReaders,
                flushing,
                new Validators(Runnable::run),
                SchemaIdChecker.ACCEPT_ALL,
                new RecordingTransactionClient(),
                leader -> {});
    }

    private ScrubVerifier scrubVerifier(int id, TwoBrokers cluster) {
        return new ScrubVerifier(id, new GrpcPeerClient(channels, cluster::image, clock), cluster::image, this::local);
    }

    private ReplicationService replication(DataPath path, ReplicaAdmission admission, TwoBrokers cluster) {
        return new ReplicationService(
                path,
                admission,
                streams,
                new ReplicationService.LogDirAccess(List::of, this::hasOneDirectory, cluster::image, readers),
                copies,
                GetTrafficResponse::getDefaultInstance,
                (revision, caller) -> CompletableFuture.completedFuture(cluster.image()));
    }

    private CompletionStage<Optional<FlotillaError>> hasOneDirectory(PartitionId partition, String path) {
        return CompletableFuture.completedFuture(
                Optional.of(FlotillaError.notApplied(ErrorCode.LOG_DIR_NOT_FOUND, path + " is not of broker " + id)));
    }

    /** Occupies the threads that serve consumers. */
    public void blockReadersUntil(CompletableFuture<?> end) {
        readers.execute(end::join);
        readers.execute(end::join);
    }

    public Endpoint endpoint() {
        return new Endpoint("127.0.0.1", server.getPort());
    }

    /** Cuts the connection to a leader, as a network would. Reconnects only after the leader has noticed. */
    public void loseConnectionTo(BrokerNode leader) {
        CompletableFuture.runAsync(
                        () -> {
                            channels.to(leader.endpoint()).shutdownNow();
                            Await.until(
                                    "the leader sees the stream break",
                                    Await.LONG,
                                    () -> leader.suspected.contains(id));
                        },
                        control)
                .join();
    }

    public static ManagedChannel channel(Endpoint endpoint) {
        return PeerChannelOptions.configure(NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port()))
                .usePlaintext()
                .build();
    }

    private Optional<Partition> local(PartitionId requested) {
        return requested.equals(TwoBrokers.PARTITION) ? Optional.of(partition) : Optional.empty();
    }

    private void probe(int brokerId, long brokerEpoch, Runnable proven) {
        suspected.add(brokerId);
        deathProbe.probe(brokerId, brokerEpoch, proven);
    }

    /** With the default idle timeout, a pause of the test's JVM would break the stream. */
    private static FetcherSettings fetcherSettings() {
        FetcherSettings defaults = FetcherSettings.withCredit(16 << 20, 64 << 20);
        return new FetcherSettings(
                defaults.creditBytes(),
                defaults.totalCreditBytes(),
                defaults.heartbeatNanos(),
                defaults.openNanosMax(),
                defaults.openNanosMax(),
                defaults.backoff());
    }

    private static PartitionSettings partitionSettings() {
        PartitionSettings defaults = PartitionSettings.defaults();
        return new PartitionSettings(
                defaults.isr(),
                defaults.pendingAcksMax(),
                PENDING_FETCHES_MAX,
                defaults.replicaFetchBytesMax(),
                defaults.retryBackoffNanos(),
                defaults.diskFullBackoffNanos(),
                defaults.logEndQueryNanosMax());
    }

    private synchronized CompletableFuture<Long> nextProducerId() {
        if (controllerIsAway) {
            return CompletableFuture.failedFuture(
                    FlotillaError.notApplied(ErrorCode.NOT_CONTROLLER, "no controller answers")
                            .exception());
        }
        return CompletableFuture.completedFuture(nextProducerId++);
    }

    @Override
    public long controllerHeardAtNanos() {
        return clock.nanos();
    }

    @Override
    public long replicaHeardAtNanos(int brokerId) {
        return streams.heardAtNanos(brokerId);
    }

    @Override
    public void onOffline(PartitionId offline, DiskException cause) {
        events.add("offline: " + cause);
    }

    @Override
    public void onCorrupt(PartitionId corrupt, LogCorruption corruption) {
        events.add("damaged: " + corruption.description());
    }

    @Override
    public void onDiskFull(PartitionId full, DiskException cause) {}

    @Override
    public void onCommittedTruncated(PartitionId truncated, long offset, long highWatermark) {
        events.add("committed records truncated at " + offset);
    }

    @Override
    public void onResponseDiscarded(PartitionId discarded, String reason) {
        events.add("discarded: " + reason);
    }

    /** Stops abruptly, breaking all connections. */
    @Override
    public void close() {
        server.shutdownNow();
        fetcher.close();
        channels.close();
        streams.close();
        loop.close();
        Await.until("the loop of broker " + id + " ends", Await.LONG, this::loopEnded);
        List.of(workerThreads, timer, readers, diskThreads, control).forEach(ExecutorService::shutdown);
        Await.until(
                "the threads of broker " + id + " end",
                Await.LONG,
                () -> workerThreads.isTerminated() && readers.isTerminated() && server.isTerminated());
        control.shutdownNow();
    }

    private boolean loopEnded() {
        try {
            return loop.awaitTermination(0);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
