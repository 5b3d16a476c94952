package io.flotilla.server.storage;

import io.flotilla.broker.loop.Workers;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.InvalidLogDirectoryException;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.disk.DiskProbe;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.disk.OpenFileCache;
import io.flotilla.broker.storage.disk.SyncWatch;
import io.flotilla.broker.storage.producer.ProducerStateBudget;
import io.flotilla.broker.storage.scrub.LogScrubber;
import io.flotilla.broker.storage.scrub.ReplicaComparator;
import io.flotilla.broker.storage.scrub.ScrubScheduler;
import io.flotilla.broker.storage.segment.IndexBudget;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.time.Clock;
import io.flotilla.server.config.FileDescriptors;
import io.flotilla.server.config.LogDefaults;
import io.flotilla.server.config.LogMemory;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.metrics.DirectoryMetrics;
import io.flotilla.server.metrics.DiskProbeMetrics;
import io.flotilla.server.metrics.LogMemoryMetrics;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.OpenFileMetrics;
import io.flotilla.server.runtime.FatalFaultHandler;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.runtime.StartupException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The node's log.dirs. Opening locks and validates them; closing writes the clean shutdown marker. */
public final class LogDirectories implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogDirectories.class);
    private static final int CHECKPOINT_SECONDS = 5;
    private static final int DELETION_SECONDS = 1;
    private static final int SPACE_CHECK_MS = 1_000;
    private static final int METADATA_POSITION_MS = 200;
    private static final int SCRUB_TICK_MS = 200;
    private static final int SHUTDOWN_SECONDS_MAX = 10;

    /** In the order of log.dirs, each with the executor that recovers and fsyncs its logs. */
    private final Map<LogDirectory, Executor> directories = new LinkedHashMap<>();

    /** Background executors that use the directories; shut down before the directories are closed. */
    private final List<ExecutorService> writers = new ArrayList<>();

    private final DiskProbes probes;
    private final UnaryOperator<Disk> disks;
    private final SyncWatch syncs;
    private final OpenFileCache openFiles;
    private final ProducerStateBudget producers;
    private final IndexBudget indexes;
    private final Workers workers;

    private final ScheduledExecutorService mover;

    private final CleanerThreads cleaners;

    private LogDirectories(
            UnaryOperator<Disk> disks,
            SyncWatch syncs,
            OpenFileCache openFiles,
            LogMemory memory,
            Clock clock,
            NodeThreads threads) {
        this.producers = new ProducerStateBudget(memory.producers());
        producers.setExpirationMs(Long.MAX_VALUE);
        this.indexes = new IndexBudget(memory.indexBytes());
        this.probes = new DiskProbes(threads);
        this.disks = disks;
        this.syncs = syncs;
        this.openFiles = openFiles;
        this.mover = threads.single("log-mover");
        writers.add(mover);
        ExecutorService cleaning = threads.pool("log-cleaner");
        writers.add(cleaning);
        this.cleaners = new CleanerThreads(cleaning, clock);
        ExecutorService pool = threads.logWorkers();
        writers.add(pool);
        this.workers = new Workers(pool);
    }

    /** The pool that runs log flushers and partition loops. The loops must stop before these directories close. */
    public Workers workers() {
        return workers;
    }

    /**
     * Opens every directory. Throws StartupException if one belongs to another node, is locked or is not writable.
     *
     * @param onLogsLost reports a failed directory to the controller
     */
    public static LogDirectories open(
            NodeConfig config,
            Clock clock,
            UnaryOperator<Disk> disks,
            SyncWatch syncs,
            NodeThreads threads,
            FatalFaultHandler faultHandler,
            Runnable onLogsLost)
            throws StartupException {
        int openFilesMax = FileDescriptors.ofProcess()
                .logFiles(config.storage().openFilesMax(), config.threads().network());
        LogDirectories opened = new LogDirectories(
                disks, syncs, new OpenFileCache(openFilesMax), config.storage().memory(), clock, threads);
        try {
            for (Path path : config.storage().logDirs()) {
                opened.add(
                        path, config, clock, threads, cause -> opened.onFailure(path, cause, faultHandler, onLogsLost));
            }
        } catch (InvalidLogDirectoryException | DiskException e) {
            opened.close();
            throw new StartupException(String.valueOf(e.getMessage()), e);
        }
        NativeCodecs.chooseDirectory(config.storage().logDirs());
        ScheduledExecutorService checkpoints = threads.single("log-checkpoint");
        opened.writers.add(checkpoints);
        checkpoints.scheduleWithFixedDelay(
                opened::checkpoint, CHECKPOINT_SECONDS, CHECKPOINT_SECONDS, TimeUnit.SECONDS);
        ScheduledExecutorService deletions = threads.single("log-deletion");
        opened.writers.add(deletions);
        deletions.scheduleWithFixedDelay(
                () -> opened.all().forEach(directory -> directory.releaseUnusedResources(clock.nanos())),
                DELETION_SECONDS,
                DELETION_SECONDS,
                TimeUnit.SECONDS);
        ScheduledExecutorService spaceChecks = threads.single("log-space");
        opened.writers.add(spaceChecks);
        spaceChecks.scheduleWithFixedDelay(
                () -> opened.all().forEach(directory -> directory.space().refresh()),
                SPACE_CHECK_MS,
                SPACE_CHECK_MS,
                TimeUnit.MILLISECONDS);
        opened.all()
                .forEach(directory -> opened.probes.start(
                        directory, clock, config.replication().sessionTimeoutMs()));
        var unused = threads.single("producer-expiry")
                .scheduleWithFixedDelay(() -> opened.producers.removeIdle(clock.expiryMs()), 0, 1, TimeUnit.SECONDS);
        opened.flushMetadataPositions(threads);
        return opened;
    }

    /**
     * Starts the periodic scrubbing of each directory.
     *
     * @param comparator compares a log with its other replicas
     */
    public void scrub(NodeConfig.Scrub scrub, ReplicaComparator comparator, Clock clock, NodeThreads threads) {
        if (scrub.bytesPerSecond() == 0) {
            return;
        }
        ScrubScheduler.Settings settings = new ScrubScheduler.Settings(
                scrub.bytesPerSecond(), TimeUnit.MILLISECONDS.toNanos(scrub.intervalMs()), scrub.scales());
        for (LogDirectory directory : all()) {
            ScrubScheduler scheduler =
                    new ScrubScheduler(new LogScrubber(directory, comparator), settings, clock.nanos());
            ScheduledExecutorService scrubs = threads.single("log-scrub");
            writers.add(scrubs);
            scrubs.scheduleWithFixedDelay(
                    () -> scheduler.tick(clock.nanos(), clock.wallMs()),
                    SCRUB_TICK_MS,
                    SCRUB_TICK_MS,
                    TimeUnit.MILLISECONDS);
        }
    }

    /** Runs more often than checkpoints: after a crash, stale metadata is detected only up to the flushed position. */
    private void flushMetadataPositions(NodeThreads threads) {
        ScheduledExecutorService flushes = threads.single("metadata-position");
        writers.add(flushes);
        var unused = flushes.scheduleWithFixedDelay(
                () -> all().forEach(LogDirectory::flushMetadataPosition),
                METADATA_POSITION_MS,
                METADATA_POSITION_MS,
                TimeUnit.MILLISECONDS);
    }

    /**
     * Applies the dynamic configs. Until the first call no log is compacted and no producer expires, because
     * server.properties may allow a removal that the metadata forbids.
     */
    public void configure(NodeConfig.Storage storage, Function<BrokerConfigKey, Optional<String>> dynamic) {
        producers.setExpirationMs(dynamic.apply(BrokerConfigKey.PRODUCER_ID_EXPIRATION_MS)
                .map(Long::valueOf)
                .orElse(storage.memory().producers().expirationMs()));
        cleaners.configure(storage.cleaner().with(dynamic), all());
    }

    public void stopCleaners() {
        cleaners.stop();
    }

    private void add(
            Path path, NodeConfig config, Clock clock, NodeThreads threads, Consumer<DiskException> onFailure) {
        Executor recovery = threads.fixed("log-recovery", config.storage().recoveryThreads());
        LogDirectory directory = LogDirectory.open(
                disks.apply(FileDisk.at(path, syncs, openFiles)),
                new DirectorySettings(
                        config.clusterId(),
                        config.nodeId(),
                        new DirectoryId(UUID.randomUUID()),
                        logConfig(config),
                        config.storage().freeBytesMin(),
                        new SecureRandom().nextLong()),
                workers.newSerialExecutor(),
                workers,
                recovery,
                clock::nanos,
                onFailure);
        directory.flusher().limitBulkFlushes(Runtime.getRuntime().availableProcessors());
        directories.put(directory, recovery);
        for (String folder : directory.strayFolders()) {
            LOG.warn(
                    "{} in {} does not belong to any log of this broker; it was set aside with its contents"
                            + " unchanged",
                    folder,
                    path);
        }
    }

    private LogConfig logConfig(NodeConfig config) {
        LogDefaults logs = config.storage().logs();
        return new LogConfig(
                logs.segmentBytes(),
                LogConfig.DEFAULT.indexIntervalBytes(),
                producers.limits(),
                logs.segmentMs(),
                new RetentionPolicy(logs.retentionMs(), logs.retentionBytes(), logs.deleteDelayMs()),
                logs.compaction(),
                logs.timestamps(),
                indexes);
    }

    /** A failed directory's replicas fail over. The node halts once every directory has failed. */
    private void onFailure(Path path, DiskException cause, FatalFaultHandler faultHandler, Runnable onLost) {
        LOG.error("log directory {} failed and is offline until this node is restarted; check the disk", path, cause);
        if (all().stream().allMatch(directory -> directory.health().isOffline())) {
            faultHandler.stop("all log directories have failed", cause);
        }
        onLost.run();
    }

    private void checkpoint() {
        for (LogDirectory directory : all()) {
            try {
                directory.checkpoint();
            } catch (DiskException e) {
                LOG.debug("failed to write the checkpoint in {}", directory.name(), e);
            }
        }
    }

    public MetricGroup metrics() {
        List<MetricGroup> groups = List.of(
                new DirectoryMetrics(all()),
                new DiskProbeMetrics(probes()),
                new OpenFileMetrics(openFiles),
                new LogMemoryMetrics(producers, indexes));
        return readings -> groups.forEach(group -> group.read(readings));
    }

    public List<DiskProbe> probes() {
        return probes.all();
    }

    public List<LogDirectory> all() {
        return List.copyOf(directories.keySet());
    }

    /** The executor that moves logs between directories; shut down before they are closed. */
    public ScheduledExecutorService mover() {
        return mover;
    }

    /** The threads that recover the logs of a directory. */
    public Executor threadsOf(LogDirectory directory) {
        return Objects.requireNonNull(directories.get(directory), "a directory that is not in log.dirs");
    }

    /** Call only after every user of the logs has stopped. */
    @Override
    public void close() {
        probes.close();
        all().forEach(LogDirectory::beginShutdown);
        stopCleaners();
        writers.forEach(ExecutorService::shutdown);
        if (awaitWriters()) {
            directories.forEach((directory, threads) -> directory.close(threads));
        }
    }

    /** Waits for any checkpoint or fsync in progress, because closing writes the same files. */
    private boolean awaitWriters() {
        try {
            for (ExecutorService writer : writers) {
                if (!writer.awaitTermination(SHUTDOWN_SECONDS_MAX, TimeUnit.SECONDS)) {
                    LOG.warn(
                            "a log directory did not finish its writes within {} s; check the disks. Its logs will"
                                    + " be recovered at the next startup",
                            SHUTDOWN_SECONDS_MAX);
                    return false;
                }
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
