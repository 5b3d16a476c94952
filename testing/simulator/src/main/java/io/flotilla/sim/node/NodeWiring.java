package io.flotilla.sim.node;

import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSettings;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.RetentionSweep;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.Validators;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.replication.replica.LogManager;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.rpc.CatchUpInterceptor;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.cleaner.LogCleaner;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.InvalidLogDirectoryException;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.disk.DiskProbe;
import io.flotilla.broker.storage.producer.ProducerStateBudget;
import io.flotilla.broker.storage.scrub.LogScrubber;
import io.flotilla.broker.storage.scrub.ReplicaComparator;
import io.flotilla.broker.storage.scrub.ScrubScheduler;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.mirror.source.NetworkSources;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.server.broker.Broker;
import io.flotilla.server.broker.BrokerContext;
import io.flotilla.server.broker.BrokerPorts;
import io.flotilla.server.config.Groups;
import io.flotilla.server.config.LogDefaults;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.security.NodeSecurity;
import io.flotilla.sim.rpc.KafkaProduceService;
import io.flotilla.sim.rpc.RejectedProduces;
import io.flotilla.sim.rpc.StreamMemory;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.Racks;
import io.flotilla.sim.world.TaskThread;
import io.flotilla.sim.world.World;
import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** One incarnation of a node's process, from startup to exit: a broker and, on voters, a controller. */
public final class NodeWiring {
    private static final long CHECKPOINT_NANOS = 5 * World.SECOND;
    private static final ScrubScheduler.Settings SCRUB = new ScrubScheduler.Settings(1 << 20, 5 * World.SECOND);
    private static final long SCRUB_TICK_NANOS = World.SECOND;
    private static final long SPACE_CHECK_NANOS = World.SECOND;
    private static final long CLEANING_NANOS = 2 * World.SECOND;
    private static final long KEY_BYTES = 1 << 12;
    private static final long STOP_NANOS_MAX = 10 * World.SECOND;
    private static final int INDEX_INTERVAL_BYTES = 512;
    private static final long DELETE_DELAY_MS = 8_000;
    private static final long RETENTION_CHECK_NANOS = 2 * World.SECOND;

    /** Name of the invariant that a node reports no disk failure or corruption unless one was injected. */
    static final String SOUND_DISK = "SoundDisk";

    /** Name of the invariant that the gateway releases exactly the memory that it takes. */
    public static final String MEMORY_RELEASED = "MemoryReleased";

    private final Node node;
    private final Environment env;
    private final OsProcess process;
    private final List<LogDirectory> directories = new ArrayList<>();
    private final List<LoopDriver> loops = new ArrayList<>();
    private final StreamMemory streamMemory;
    private final ProducerStateBudget producers;
    private @Nullable MemoryBudget budget;
    private @Nullable Broker broker;
    private @Nullable NodeSecurity nodeSecurity;
    private @Nullable Clock brokerClock;
    private @Nullable ControllerWiring controller;
    private boolean stopping;
    private boolean changed;
    private boolean degraded;

    NodeWiring(Node node) {
        this.node = node;
        this.env = node.env();
        this.producers = new ProducerStateBudget(env.settings().producers());
        this.process = new OsProcess(env.world(), node.id(), node.delays(), node::skewMs);
        this.streamMemory = new StreamMemory(problem -> node.reportViolation(MEMORY_RELEASED, problem));
        process.afterwards(this::afterEvent);
        process.faultHandler(this::onUncaught);
    }

    /** Handles an uncaught exception. An injected disk failure halts the process; anything else is a bug. */
    private boolean onUncaught(RuntimeException failure) {
        if (failure instanceof DiskException && node.mayFailOnDisk()) {
            node.exit(this, String.valueOf(failure.getMessage()));
            return true;
        }
        return false;
    }

    public ProducerStateBudget producers() {
        return producers;
    }

    OsProcess process() {
        return process;
    }

    /** Opens the logs and starts serving after a delay; exits if the disks are unusable. */
    void begin() {
        process.at(node.delays().startNanos(), () -> {
            try {
                open();
            } catch (InvalidLogDirectoryException | DiskException e) {
                if (!node.mayLoseLogs()) {
                    node.reportViolation(SOUND_DISK, "failed to start on healthy disks: " + e);
                }
                node.exit(this, String.valueOf(e.getMessage()));
            }
        });
    }

    private void open() {
        Random random = node.random();
        boolean parks = env.world().random("share memory").nextInt(3) > 0;
        NodeConfig config = env.settings()
                .config(
                        node.id(),
                        node.startup(node.incarnation()).file(),
                        Racks.of(env.world(), node.id()),
                        parks,
                        env.world().seed(),
                        env.bucket().isPresent());
        openDirectories(random, config.storage().logs());
        LogManager logs = new LogManager(directories);
        logs.recover(directory -> Runnable::run).toCompletableFuture().join();
        BrokerPorts ports = ports();
        NodeSecurity security = NodeSecurity.withoutTls(config.security(), ports.clock());
        BrokerContext context = new BrokerContext(config, ports, security);
        nodeSecurity = security;
        budget = context.budget();
        brokerClock = context.clock();
        int sessionMs = env.world().random("sessions of members").nextBoolean() ? 10_000 : 4_000;
        Broker made = new Broker(
                context,
                logs,
                node.drives().stream().map(drive -> probe(drive, config)).toList(),
                new TaskThread(process),
                configured -> groupSettings(configured, sessionMs),
                reason -> node.exit(this, reason),
                reason -> node.exit(this, reason));
        broker = made;
        made.partitionLoops().forEach(loop -> loops.add(new LoopDriver(process, loop, () -> changed = true)));
        made.coordinatorLoops().forEach(loop -> loops.add(new LoopDriver(process, loop, () -> {})));
        List<ServerServiceDefinition> internal = new ArrayList<>(made.internalServices());
        if (env.settings().voters().contains(node.id())) {
            ControllerWiring voter = new ControllerWiring(env, process, random, config);
            controller = voter;
            voter.services().stream().map(BindableService::bindService).forEach(internal::add);
            voter.start();
        }
        internal.replaceAll(service -> RejectedProduces.intercept(env.world(), node.id(), service));
        internal.replaceAll(service -> env.network().wire().lateCalls().intercept(process, service));
        env.network().wire().listen(Node.internalEndpoint(node.id()), process, internal);
        listenForClients(made, security);
        scheduleMaintenance(made, context.clock());
        made.start();
    }

    private void openDirectories(Random random, LogDefaults file) {
        for (Drive drive : node.drives()) {
            directories.add(LogDirectory.open(
                    drive.disk(),
                    new DirectorySettings(
                            NodeSettings.CLUSTER_ID,
                            node.id(),
                            new DirectoryId(new UUID(random.nextLong(), random.nextLong())),
                            new LogConfig(
                                    file.segmentBytes(),
                                    INDEX_INTERVAL_BYTES,
                                    producers.limits(),
                                    file.segmentMs(),
                                    new RetentionPolicy(file.retentionMs(), file.retentionBytes(), DELETE_DELAY_MS),
                                    file.compaction()),
                            env.settings().freeBytesMin()),
                    drive.flushExecutor(new TaskThread(process, node.delays()::syncNanos)),
                    drive.flushExecutor(sync -> process.at(node.delays().syncNanos(), sync)),
                    Runnable::run,
                    process.clock()::nanos,
                    cause -> onFailure(drive, cause)));
        }
    }

    private void listenForClients(Broker made, NodeSecurity security) {
        List<ServerServiceDefinition> client = new ArrayList<>(streamMemory.intercept(made.clientServices()));
        client.add(env.network().wire().apiCalls().serve(made));
        client.add(KafkaProduceService.definition(made.clientPath()));
        if (env.metadata().initialLevel() < FeatureRange.CURRENT.max() || node.hasOwnFile()) {
            // As the real listener does. A restarted broker's first metadata may be from before the upgrade.
            var gate = new CatchUpInterceptor(security::isCaughtUp);
            client.replaceAll(service -> ServerInterceptors.intercept(service, gate));
        }
        env.network().wire().listen(Node.clientEndpoint(node.id()), process, client);
    }

    private void scheduleMaintenance(Broker made, Clock clock) {
        var retention = new TaskThread(process);
        var sweep = new RetentionSweep(retention);
        retention.every(RETENTION_CHECK_NANOS, () -> {
            if (!stopping) {
                sweep.start(made.registry().all());
                made.pollShareRetention();
                producers.removeIdle(clock.expiryMs());
            }
        });
        new TaskThread(process).every(CHECKPOINT_NANOS, this::checkpoint);
        new TaskThread(process)
                .every(
                        SPACE_CHECK_NANOS,
                        () -> directories.forEach(directory -> directory.space().refresh()));
        if (env.settings().scrub()) {
            directories.forEach(directory -> scrub(directory, made.replicaComparator()));
        }
        if (env.settings().cleans()) {
            clean(clock);
        }
    }

    /** The probe waits as long as an fsync does, but writes nothing, so it uses up no injected disk error. */
    private DiskProbe probe(Drive drive, NodeConfig config) {
        Executor thread = drive.flushExecutor(new TaskThread(process, node.delays()::syncNanos));
        DiskProbe probe = new DiskProbe(
                drive.toString(),
                () -> {},
                thread,
                process.clock(),
                config.replication().sessionTimeoutMs());
        process.every(DiskProbe.POLL_MS * World.MS, probe::poll);
        return probe;
    }

    private Sources sources(Executor thread) {
        var model = env.network().sources().get();
        return model != null
                ? model.apply(process)
                : new NetworkSources(
                        servers -> {
                            throw new IllegalStateException("the simulator has no network");
                        },
                        thread);
    }

    private BrokerPorts ports() {
        Random topicIds =
                env.world().random("topic ids " + node.id() + " " + env.world().nowNanos());
        TaskThread control = new TaskThread(process);
        TaskThread metadata = new TaskThread(process);
        TaskThread gateway = new TaskThread(process);
        return new BrokerPorts(
                process.clock(),
                node.incarnation(),
                () -> new UUID(topicIds.nextLong(), topicIds.nextLong()),
                endpoint -> env.network().wire().channel(process, endpoint),
                services -> env.network().wire().channel(process, Node.internalEndpoint(node.id())),
                control,
                metadata,
                /* lookups= */ control,
                /* largeResponses= */ gateway,
                /* gatewayLoops= */ List.of(gateway),
                /* publishLoops= */ List.of(gateway),
                // A small cache, so that a reader that lags waits for the disk.
                new LogReaders(
                        new TaskThread(process),
                        new TaskThread(process, process.delays()::syncNanos),
                        /* replication= */ new TaskThread(process),
                        process.clock(),
                        64 << 10),
                /* logFiles= */ new TaskThread(process, process.delays()::syncNanos),
                new Validators(new TaskThread(process)),
                // Small, so that slabs are reused at once and a use after release corrupts records.
                new MessagePool(8 << 10, 2),
                sources(gateway),
                /* mirrorLoop= */ gateway,
                /* mirrorConverters= */ task -> process.at(node.delays().syncNanos(), task),
                /* mirrorTasks= */ task -> process.at(node.delays().threadNanos(), task),
                /* schemaWorkers= */ task -> process.at(node.delays().threadNanos(), task),
                sender -> new ObservedRequestSender(sender, this::onFollowerRequest),
                listener -> new ObservedPartitionListener(listener, this::dropped),
                env.bucket().map(bucket -> bucket.portsOf(process)));
    }

    /**
     * Offsets of empty groups expire after 8 s, which is below the configurable minimum. Half of the seeds use 4 s
     * sessions, so that members time out. The others use the default 10 s, so that an isolated coordinator expires no
     * member for a while, and so has no pending append that would block its stale responses.
     *
     * <p>If the files differ, offsets expire after a second for each minute of offsets.retention.minutes.
     */
    private GroupSettings groupSettings(Groups configured, int sessionMs) {
        return new GroupSettings(
                sessionMs,
                sessionMs,
                1_000,
                60_000,
                1_000,
                200,
                100,
                4_096,
                node.hasOwnFile() ? configured.offsets().retentionMinutes() * 1_000L : 8_000,
                2_000,
                new ClassicSettings(1_000, 60_000, 100));
    }

    private void onFollowerRequest(PartitionId partition, ReplicaRequest request) {
        ReplicaRequestType type = request.type();
        long reported = -1;
        if (type instanceof ReplicaRequestType.Fetch fetch) {
            reported = fetch.reportedOffset();
        } else if (type instanceof ReplicaRequestType.Report report) {
            reported = report.reportedOffset();
        } else if (type instanceof ReplicaRequestType.CorruptionReport corruption) {
            reported = corruption.reportedOffset();
        }
        if (reported >= 0) {
            env.watch().observer().reported(node, partition, request.leaderEpoch(), reported);
        }
    }

    /** The logs of one directory: those on its disk, and those that are created but have no files yet. */
    private List<PartitionId> logsOn(Drive drive) {
        Set<PartitionId> logs = new TreeSet<>(drive.partitions());
        int number = node.drives().indexOf(drive);
        if (number < directories.size()) { // otherwise it is still being opened
            logs.addAll(directories.get(number).logs());
        }
        return List.copyOf(logs);
    }

    private void dropped(PartitionId partition, long from, long watermark) {
        env.watch().observer().droppedCommitted(node, partition, from, watermark);
    }

    /**
     * As in the server, a failed directory's replicas fail over, and the node halts once every directory has failed.
     */
    private void onFailure(Drive drive, DiskException cause) {
        if (!process.isAlive()) {
            return;
        }
        degraded = true;
        if (!drive.mayFail()) {
            node.reportViolation(SOUND_DISK, "took healthy " + drive + " offline: " + cause);
        }
        env.watch().observer().directoryFailed(node, logsOn(drive));
        if (directories.stream().allMatch(directory -> directory.health().isOffline())) {
            node.exit(this, "no log directory is left: " + cause.getMessage());
        }
        Broker present = broker;
        if (present != null) {
            present.lifecycle().onLogsLost();
        }
    }

    private void scrub(LogDirectory directory, ReplicaComparator comparator) {
        ScrubScheduler scheduler = new ScrubScheduler(
                new LogScrubber(directory, comparator), SCRUB, process.clock().nanos());
        new TaskThread(process).every(SCRUB_TICK_NANOS, () -> {
            if (!stopping) {
                scheduler.tick(process.clock().nanos(), process.clock().wallMs());
            }
        });
    }

    /** The broker's estimate of the time; that of the machine until the broker exists. */
    long brokerWallMs() {
        return (brokerClock == null ? process.clock() : brokerClock).wallMs();
    }

    /** Compacts every few seconds, so that a run has many compactions, and crashes interrupt some of them. */
    private void clean(Clock clock) {
        LogCleaner cleaner = new LogCleaner(directories, KEY_BYTES, bytes -> !stopping, clock);
        new TaskThread(process).every(CLEANING_NANOS, () -> {
            // As in the server, it waits for the cluster's policy if the node's file may have another.
            if (!stopping
                    && (!node.hasOwnFile()
                            || security().filter(NodeSecurity::isCaughtUp).isPresent())) {
                node.cleaned(cleaner.cleanDirtyLogs() + cleaner.removeFinished());
            }
        });
    }

    private void checkpoint() {
        if (stopping) {
            return;
        }
        boolean trims = node.random().nextInt(4) == 0; // otherwise few runs would recycle a journal file
        for (LogDirectory directory : directories) {
            try {
                directory.checkpoint();
                if (trims) {
                    directory.trimJournal();
                }
                directory.releaseUnusedResources(process.clock().nanos());
            } catch (DiskException e) {
                env.world().trace().say("node " + node.id(), "no checkpoint in " + directory.name());
            }
        }
    }

    // ---- shutdown ---------------------------------------------------------------------------------------------------

    /** Runs a controlled shutdown, then stops. */
    void leave() {
        Broker present = broker;
        if (present == null) {
            node.exit(this, "asked to stop while it starts");
            return;
        }
        CompletionStage<Boolean> shutdown = present.lifecycle().shutDown();
        shutdown.whenComplete((agreed, failure) -> process.at(0, () -> stop(present)));
    }

    private void stop(Broker present) {
        ControllerWiring voter = controller;
        if (voter != null) {
            voter.endStreams();
            if (env.metadata().log().leader() == node.id()) {
                env.metadata().log().electRandomLeader();
            }
        }
        present.lifecycle().stop();
        present.stop().thenRun(() -> process.at(0, () -> close(present)));
        process.at(STOP_NANOS_MAX, () -> node.exit(this, "not every partition stopped cleanly"));
    }

    private void close(Broker present) {
        stopping = true;
        present.close();
        process.at(node.delays().syncNanos(), () -> {
            directories.forEach(LogDirectory::close);
            node.stopped(this);
        });
    }

    // ---- state ------------------------------------------------------------------------------------------------------

    boolean hasOpened() {
        return broker != null;
    }

    /** Empty until the process has opened its logs. */
    public Optional<NodeSecurity> security() {
        return Optional.ofNullable(nodeSecurity);
    }

    public long usedBudgetBytes() {
        return budget == null ? 0 : budget.usedBytes();
    }

    /** Describes the memory that the gateway holds, if any. */
    public Optional<String> heldMemory() {
        long bytes = usedBudgetBytes();
        int requests = streamMemory.retainedRequests();
        return bytes == 0 && requests == 0
                ? Optional.empty()
                : Optional.of(node + " holds " + requests + " requests and " + bytes + " bytes of its memory budget");
    }

    void blockPartitionLoops(boolean block) {
        loops.stream().limit(env.settings().loops()).forEach(loop -> loop.block(block));
    }

    private void afterEvent() {
        loops.forEach(LoopDriver::schedule);
        if (changed) {
            changed = false;
            node.reportChanges(this);
        }
    }

    /** Whether a log or directory has failed in this incarnation; it stays offline until a restart. */
    boolean isDegraded() {
        Broker present = broker;
        return degraded
                || (present != null
                        && present.registry().all().stream()
                                .anyMatch(partition -> partition.status().role() == PartitionStatus.Role.OFFLINE));
    }

    /** Submits a command; fails unless this node is the active controller. */
    public CompletableFuture<CommandResult> submit(Command command) {
        ControllerWiring voter = controller;
        return voter == null
                ? CompletableFuture.failedFuture(new IllegalStateException("no voter"))
                : voter.submit(command);
    }

    /**
     * Deletes records of a local partition. The callback succeeds only if this replica leads and the process survives.
     */
    void deleteRecords(PartitionId id, DeleteRecordsParams request, ResultCallback<Long> reply) {
        partition(id).ifPresent(found -> process.at(0, () -> found.deleteRecords(request, reply)));
    }

    /** Runs a task in the process after a delay. */
    public void at(long nanos, Runnable task) {
        process.at(nanos, task);
    }

    Optional<Partition> partition(PartitionId id) {
        Broker present = broker;
        return present == null ? Optional.empty() : present.registry().find(id);
    }

    TreeSet<PartitionId> partitions() {
        TreeSet<PartitionId> ids = new TreeSet<>();
        Broker present = broker;
        if (present != null) {
            present.registry().all().forEach(partition -> ids.add(partition.id()));
        }
        return ids;
    }

    MetadataImage applied() {
        Broker present = broker;
        return present == null ? MetadataImage.EMPTY : present.image();
    }

    long brokerEpoch() {
        Broker present = broker;
        return present == null ? -1 : present.lifecycle().brokerEpoch();
    }
}
