package io.flotilla.server.broker;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.ScheduledControlLoop;
import io.flotilla.broker.loop.WorkerControlLoop;
import io.flotilla.broker.loop.Workers;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.replication.partition.context.Compressors;
import io.flotilla.broker.replication.partition.context.PartitionListener;
import io.flotilla.broker.replication.partition.context.Validators;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestSender;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.gateway.rpc.InProcessChannels;
import io.flotilla.mirror.source.NetworkSources;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.time.Clock;
import io.flotilla.server.config.NetworkConfig;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.server.config.ThreadsConfig;
import io.flotilla.server.remote.ObjectStoreClient;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.security.MirrorCredentials;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * The time, randomness, network and threads of a {@link Broker}, real or simulated. The caller owns the executors.
 *
 * @param loopback opens an in-process channel to this broker's own internal services
 * @param control runs heartbeats, controller requests and replication streams
 * @param lookups runs requests that wait for a partition to be created
 * @param largeResponses builds responses that describe many partitions
 * @param gatewayLoops run the streams of StreamService
 * @param publishLoops send published records to their leaders
 * @param readers read the logs, off the loops
 * @param logFiles creates and deletes log files
 * @param messages holds produced and replicated batches until they are appended
 * @param mirrorLoop runs the fetchers of mirrors
 * @param mirrorTasks runs the steps of mirror requests and of copying metadata, each at once; those of a check block
 * @param schemaWorkers parse and compare schemas, and convert large records
 * @param requestInterceptor wraps the sender of follower requests, to observe them
 * @param eventInterceptor wraps the listener of partition events, to observe them
 * @param remote empty without {@code remote.storage.uri}
 */
public record BrokerPorts(
        Clock clock,
        IncarnationId incarnation,
        Supplier<UUID> uuids,
        Function<Endpoint, ManagedChannel> channels,
        Function<List<ServerServiceDefinition>, ManagedChannel> loopback,
        ControlLoop control,
        ControlLoop metadataLoop,
        ControlLoop lookups,
        ControlLoop largeResponses,
        List<ControlLoop> gatewayLoops,
        List<ControlLoop> publishLoops,
        LogReaders readers,
        Executor logFiles,
        Validators validators,
        MessagePool messages,
        Sources sources,
        ControlLoop mirrorLoop,
        Executor mirrorConverters,
        Executor mirrorTasks,
        Executor schemaWorkers,
        UnaryOperator<ReplicaRequestSender> requestInterceptor,
        UnaryOperator<PartitionListener> eventInterceptor,
        Optional<RemotePorts> remote) {
    private static final int SLAB_BYTES = 4 << 20;
    private static final int SLABS_MIN = 16;
    private static final int REMOTE_IO_THREADS = 8;

    static BrokerPorts real(
            Clock clock, NodeThreads threads, NodeConfig config, Function<Endpoint, ManagedChannel> channels) {
        ThreadsConfig sizes = config.threads();
        return new BrokerPorts(
                clock,
                new IncarnationId(UUID.randomUUID()),
                UUID::randomUUID,
                channels,
                InProcessChannels::open,
                new ScheduledControlLoop(threads.single("broker-control")),
                new ScheduledControlLoop(threads.single("metadata")),
                new ScheduledControlLoop(threads.single("partition-lookup")),
                new ScheduledControlLoop(threads.single("large-responses")),
                IntStream.range(0, sizes.io())
                        .<ControlLoop>mapToObj(i -> new ScheduledControlLoop(threads.single("gateway-" + i)))
                        .toList(),
                publishLoops(threads, sizes),
                new LogReaders(
                        threads.fixed("log-reader", sizes.readers()),
                        threads.pool("log-io"),
                        clock,
                        LogReaders.CACHE_BYTES),
                threads.fixed("log-files", sizes.background()),
                new Validators(
                        threads.fixed("validator", sizes.decompressors()),
                        threads.fixed("large-validator", 1),
                        new Compressors(
                                threads.onDemand("compressor", 2 * sizes.decompressors()),
                                sizes.decompressors(),
                                Runtime.getRuntime().maxMemory() / 16)),
                messagePool(sizes, NetworkConfig.jvmMemoryBytes() / 16),
                new NetworkSources(
                        servers -> MirrorCredentials.find(config.kafka().mirrorCredentialsDir(), servers),
                        threads.pool("mirror-source")),
                new ScheduledControlLoop(threads.single("mirror-fetcher")),
                threads.onDemand("mirror-converter", sizes.decompressors()),
                threads.pool("mirror-admin"),
                threads.onDemand("schema-worker", schemaWorkers(sizes)),
                UnaryOperator.identity(),
                UnaryOperator.identity(),
                config.remote()
                        .map(remote ->
                                remotePorts(remote, threads, config.storage().logDirs())));
    }

    /** One for each 256 MiB of heap, since the densest schema takes 70 MB to parse. Two keep small work moving. */
    private static int schemaWorkers(ThreadsConfig sizes) {
        return (int)
                Math.max(2, Math.min(sizes.decompressors(), Runtime.getRuntime().maxMemory() >> 28));
    }

    private static RemotePorts remotePorts(RemoteConfig config, NodeThreads threads, List<Path> logDirs) {
        var store = ObjectStoreClient.open(config);
        threads.onClose(store::close);
        return new RemotePorts(
                store,
                config.settings(),
                new ScheduledControlLoop(threads.single("remote-control")),
                threads.onDemand("remote-io", REMOTE_IO_THREADS),
                cacheDisks(logDirs));
    }

    /** Each call takes the next directory, because a failed disk can still appear writable. */
    static Supplier<Disk> cacheDisks(List<Path> logDirs) {
        var calls = new AtomicInteger();
        return () -> {
            List<Path> writable = logDirs.stream().filter(Files::isWritable).toList();
            List<Path> usable = writable.isEmpty() ? logDirs : writable;
            Path next = usable.get(Math.floorMod(calls.getAndIncrement(), usable.size()));
            return FileDisk.temporary(next.resolve(RemotePorts.CACHE_FOLDER));
        };
    }

    private static List<ControlLoop> publishLoops(NodeThreads threads, ThreadsConfig sizes) {
        var workers = new Workers(threads.logWorkers());
        var timers = new ScheduledControlLoop(threads.single("publish-timer"));
        return IntStream.range(0, sizes.io())
                .<ControlLoop>mapToObj(i -> new WorkerControlLoop(workers, timers))
                .toList();
    }

    private static MessagePool messagePool(ThreadsConfig sizes, long bytesMax) {
        return new MessagePool(SLAB_BYTES, (int) Math.min(Math.max(SLABS_MIN, 2L * sizes.io()), bytesMax / SLAB_BYTES));
    }
}
