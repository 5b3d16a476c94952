package io.flotilla.broker.replication.replica;

import com.google.common.cache.CacheBuilder;
import io.flotilla.broker.replication.replica.LocalLogs.DirectoryMark;
import io.flotilla.broker.storage.LogOffsets;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.directory.LogMove;
import io.flotilla.broker.storage.directory.LogMoveRecovery;
import io.flotilla.broker.storage.directory.MetadataPosition;
import io.flotilla.broker.storage.directory.OpenLog;
import io.flotilla.broker.storage.directory.StoreVersionFile;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages this broker's logs across its log directories: recovery, lookup, placement, creation and deletion. Methods
 * may block. Any thread may call them, but only one at a time per log. Does not own the directories.
 */
public final class LogManager {
    private static final Logger LOG = LoggerFactory.getLogger(LogManager.class);
    static final int PREFERRED_DIRECTORIES_MAX = 20_000;
    private static final String GONE = "the log is gone";

    private final List<LogDirectory> directories;
    private final BrokerTrash trash;
    private final Map<PartitionId, OpenLog> openLogs = new ConcurrentHashMap<>();
    private final StartupRecovery recovery = new StartupRecovery(openLogs);
    private final Map<PartitionId, LogMove> moves = new ConcurrentHashMap<>();
    /** The requested directory of each log that has not been created yet. Evicts the oldest: some never are. */
    private final Map<PartitionId, LogDirectory> preferredDirectories = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(PREFERRED_DIRECTORIES_MAX)
            .<PartitionId, LogDirectory>build()
            .asMap();

    private volatile Map<PartitionId, LogDirectory> unfinishedMoves = Map.of();

    public LogManager(List<LogDirectory> directories) {
        this.directories = List.copyOf(directories);
        this.trash = new BrokerTrash(this.directories);
    }

    public BrokerTrash trash() {
        return trash;
    }

    /**
     * Opens every log before the broker registers. A directory that fails during recovery goes offline, and its logs
     * count as lost.
     *
     * @param threads the executor that recovers a directory's logs in parallel
     */
    public CompletionStage<Void> recover(Function<LogDirectory, Executor> threads) {
        unfinishedMoves = LogMoveRecovery.recover(directories);
        if (directories.size() > 1) {
            StartupRecovery.quarantineDuplicates(directories);
        }
        return CompletableFuture.allOf(directories.stream()
                .map(directory -> recovery.recover(directory, threads.apply(directory)))
                .toArray(CompletableFuture[]::new));
    }

    /** Aborts {@link #recover}. Logs that are not open yet are left unchanged for the next startup. */
    public void abortRecovery() {
        recovery.abort();
    }

    /** The latest broker epoch stored in any directory, or -1. */
    public long previousBrokerEpoch() {
        return directories.stream().mapToLong(LogDirectory::brokerEpoch).max().orElse(-1);
    }

    /** The oldest broker epoch stored in a non-empty directory, or -1. */
    long oldestBrokerEpoch() {
        return directories.stream()
                .filter(directory -> directory.logCount() > 0)
                .mapToLong(LogDirectory::brokerEpoch)
                .min()
                .orElse(-1);
    }

    /** Records in every directory that another running broker has this node.id. */
    public void markDuplicateNodeId() {
        directories.forEach(LogDirectory::markDuplicateNodeId);
    }

    /** The newest metadata that any directory has recorded. */
    public MetadataPosition metadataPosition() {
        return directories.stream()
                .map(LogDirectory::metadataPosition)
                .reduce(MetadataPosition.NONE, MetadataPosition::max);
    }

    /** Never blocks on disk I/O. */
    void advanceMetadataPosition(MetadataPosition position) {
        directories.forEach(directory -> directory.advanceMetadataPosition(position));
    }

    public Stream<StoreVersionFile> storeVersions() {
        return directories.stream().map(LogDirectory::storeVersion);
    }

    /** Whether every directory was shut down cleanly. One that has just been added had nothing to lose. */
    public boolean hadCleanShutdown() {
        return directories.stream().anyMatch(LogDirectory::hadCleanShutdown)
                && directories.stream().allMatch(directory -> directory.hadCleanShutdown() || directory.isUnused());
    }

    /**
     * Records the incarnation in every online directory. The logs of the other directories count as lost.
     *
     * @throws DiskException if every directory is offline, or one is full
     */
    List<DirectoryMark> recordIncarnation(IncarnationId incarnation) {
        List<DirectoryMark> marks = new ArrayList<>();
        DiskException failure = null;
        for (LogDirectory directory : directories) {
            try {
                directory.recordIncarnation(incarnation);
                marks.add(new DirectoryMark(directory.id(), directory.incarnations(), directory.isUnused()));
            } catch (DiskException e) {
                if (e.isFull()) {
                    throw e; // the disk is healthy, and its logs are not lost
                }
                LOG.error("log directory {} went offline, and this node starts without it", directory.name(), e);
                failure = e;
            }
        }
        if (marks.isEmpty() && failure != null) {
            throw failure;
        }
        if (!marks.stream().allMatch(DirectoryMark::unused)) {
            directories.stream()
                    .filter(LogDirectory::isUnused)
                    .forEach(directory -> LOG.warn(
                            "log directory {} is empty, or its disk is not mounted; its former logs count as lost",
                            directory.name()));
        }
        return marks;
    }

    void recordBrokerEpoch(long brokerEpoch) {
        directories.forEach(directory -> {
            try {
                directory.recordBrokerEpoch(brokerEpoch);
            } catch (DiskException e) {
                LOG.error("log directory {} went offline", directory.name(), e);
            }
        });
    }

    /** Describes the directories in the order of log.dirs. */
    public List<LogDirState> describeLogDirs() {
        return directories.stream().map(this::describe).toList();
    }

    private LogDirState describe(LogDirectory directory) {
        DiskException failure = directory.health().failure();
        Set<PartitionId> lost = new TreeSet<>(directory.lost());
        List<LogDirState.Log> logs = Stream.concat(
                        directory.logs().stream()
                                .map(partition -> describe(partition, failure != null || lost.contains(partition))),
                        describeFutureLogs(directory))
                .toList();
        return new LogDirState(
                directory.id(),
                directory.name(),
                failure == null ? "" : String.valueOf(failure.getMessage()),
                freeBytes(directory),
                totalBytes(directory),
                logs,
                directory.health().scrub(),
                directory.health().corruptLogs());
    }

    private LogDirState.Log describe(PartitionId partition, boolean lost) {
        OpenLog open = openLogs.get(partition);
        if (open == null) {
            return new LogDirState.Log(partition, 0, new LogOffsets(0, 0, 0), 0, lost ? GONE : "");
        }
        LogCorruption corruption = open.log().corruption();
        LogView view = open.log().view();
        return new LogDirState.Log(
                partition,
                view.sizeBytes(),
                open.log().offsets(),
                view.logEnd(),
                corruption == null
                        ? ""
                        : "lost from offset " + corruption.offset() + " on, kept and read-only below: "
                                + corruption.description());
    }

    private static long freeBytes(LogDirectory directory) {
        try {
            return directory.space().freeBytes();
        } catch (DiskException e) {
            return -1;
        }
    }

    private static long totalBytes(LogDirectory directory) {
        try {
            return directory.space().totalBytes();
        } catch (DiskException e) {
            return 0;
        }
    }

    List<PartitionId> lostLogs() {
        TreeSet<PartitionId> lost = new TreeSet<>();
        for (LogDirectory directory : directories) {
            lost.addAll(directory.health().isOffline() ? directory.logs() : directory.lost());
        }
        return List.copyOf(lost);
    }

    List<DirectoryId> offlineDirectories() {
        return directories.stream()
                .filter(directory -> directory.health().isOffline())
                .map(LogDirectory::id)
                .toList();
    }

    /** Whether an online directory rejects leader appends for lack of space. Does not access the disk. */
    public boolean hasFullDirectory() {
        return directories.stream()
                .anyMatch(directory ->
                        !directory.health().isOffline() && !directory.space().acceptsLeaderAppends());
    }

    /** The logs that have, or once had, {@code retention.share.groups}. Never blocks. */
    public Stream<PartitionId> logsRetainedByShareGroups() {
        return directories.stream().flatMap(directory -> directory.logsRetainedByShareGroups().keySet().stream());
    }

    public int openLogCount() {
        return openLogs.size();
    }

    List<PartitionId> logs() {
        return directories.stream()
                .flatMap(directory -> directory.logs().stream())
                .toList();
    }

    /** Whether the log is corrupt or missing in an online directory, so that an empty log can replace it. */
    boolean isReplaceable(PartitionId partition) {
        return directoryOf(partition)
                .filter(directory -> !directory.health().isOffline())
                .filter(directory -> directory.isLost(partition))
                .isPresent();
    }

    /** Whether the log is corrupt, missing, or in an offline directory. */
    boolean isLost(PartitionId partition) {
        return directoryOf(partition)
                .filter(directory -> directory.health().isOffline() || directory.isLost(partition))
                .isPresent();
    }

    Optional<OpenLog> log(PartitionId partition) {
        return Optional.ofNullable(openLogs.get(partition));
    }

    /** Whether the log may be in a missing directory: no directory lists it, or it was switching directories. */
    boolean mayBeInMissingDirectory(PartitionId partition) {
        return isMissing(partition) || directories.stream().anyMatch(directory -> directory.wasMoving(partition));
    }

    void enableFormats(int featureLevel) {
        if (featureLevel >= FeatureRange.EARLY_TOMBSTONE_REMOVAL) {
            directories.forEach(LogDirectory::enableEarlyTombstoneRemoval);
        }
        if (featureLevel >= FeatureRange.COMPACTED_KAFKA_BATCHES) {
            directories.forEach(LogDirectory::enableCompactedKafkaBatches);
        }
        if (featureLevel >= FeatureRange.KAFKA_BATCHES) {
            directories.forEach(LogDirectory::enablePreallocatedJournal);
        } else if (featureLevel >= FeatureRange.COMMIT_JOURNAL) {
            directories.forEach(LogDirectory::enableCommitJournal);
        }
    }

    void onBrokerUnfenced() {
        directories.forEach(LogDirectory::onBrokerUnfenced);
    }

    /** Whether no directory lists a log of the partition, healthy or lost. Never blocks on disk I/O. */
    boolean isMissing(PartitionId partition) {
        return directoryOf(partition).isEmpty();
    }

    /**
     * Creates and opens logs for partitions that have none. As in Kafka, each goes to the directory with the fewest
     * logs; directories low on space are avoided. If every directory is offline, no log is created. A log that a
     * directory may have recorded before failing counts as lost and is not created elsewhere, since the next startup
     * would find a duplicate.
     */
    void create(List<NewLog> logs) {
        Map<PartitionId, String> missing = new LinkedHashMap<>();
        logs.stream().filter(log -> isMissing(log.id())).forEach(log -> missing.put(log.id(), log.topic()));
        while (!missing.isEmpty()) {
            Map<LogDirectory, Map<PartitionId, String>> placement = placement(missing);
            if (placement.isEmpty()) {
                LOG.error(
                        "Cannot create logs for {} new partitions because every log directory is"
                                + " offline: check the disks and restart this node",
                        missing.size());
                return;
            }
            placement.forEach((directory, batch) -> {
                create(directory, batch);
                missing.keySet().removeIf(partition -> directoryOf(partition).isPresent());
            });
        }
    }

    /** Groups the partitions by the directory chosen for them. */
    private Map<LogDirectory, Map<PartitionId, String>> placement(Map<PartitionId, String> missing) {
        Map<LogDirectory, Integer> counts = new LinkedHashMap<>();
        candidates().forEach(directory -> counts.put(directory, directory.logCount()));
        Map<LogDirectory, Map<PartitionId, String>> placement = new LinkedHashMap<>();
        if (counts.isEmpty()) {
            return placement;
        }
        missing.forEach((partition, topic) -> {
            LogDirectory target = preferredDirectories.get(partition);
            if (target == null || !counts.containsKey(target)) {
                target = Collections.min(counts.entrySet(), Map.Entry.comparingByValue())
                        .getKey();
            }
            counts.merge(target, 1, Integer::sum);
            placement
                    .computeIfAbsent(target, directory -> new LinkedHashMap<>())
                    .put(partition, topic);
        });
        return placement;
    }

    /** The online directories with space for new records, or all online directories if none has any. */
    private List<LogDirectory> candidates() {
        List<LogDirectory> online = directories.stream()
                .filter(directory -> !directory.health().isOffline())
                .toList();
        List<LogDirectory> withSpace = online.stream()
                .filter(directory -> directory.space().acceptsLeaderAppends())
                .toList();
        return withSpace.isEmpty() ? online : withSpace;
    }

    private void create(LogDirectory directory, Map<PartitionId, String> batch) {
        try {
            directory.create(batch);
            batch.keySet().forEach(preferredDirectories::remove);
            openIn(directory, batch.keySet());
        } catch (DiskException e) {
            LOG.error("log directory {} went offline", directory.name(), e);
        }
    }

    /** Replaces a lost log with an empty one. The log must no longer be in use. */
    void replace(PartitionId partition, String topic) {
        openLogs.remove(partition);
        directoryOf(partition).ifPresent(directory -> {
            try {
                directory
                        .replaceLost(partition, topic)
                        .ifPresent(kept -> LOG.warn(
                                "The corrupt log of partition {} in {} is kept as {}; delete that"
                                        + " directory when it is no longer needed",
                                partition,
                                directory.name(),
                                kept));
                openIn(directory, List.of(partition));
            } catch (DiskException e) {
                LOG.error(
                        "Failed to replace the lost log of partition {} in {}, and the directory is"
                                + " offline: check the disk and restart this node to retry",
                        partition,
                        directory.name(),
                        e);
            }
        });
    }

    /** Deletes logs together with their future logs. They must no longer be in use. */
    void delete(Collection<PartitionId> partitions) {
        openLogs.keySet().removeAll(partitions);
        partitions.forEach(preferredDirectories::remove);
        for (LogDirectory directory : directories) {
            List<PartitionId> held =
                    partitions.stream().filter(directory::holds).toList();
            if (held.isEmpty()) {
                continue; // do not block on an unrelated disk, which may hang
            }
            try {
                List<String> names = held.stream().map(directory::describe).toList();
                trash.keep(directory, held);
                directory.delete(held);
                names.forEach(name -> LOG.info(
                        "Deleted the log of partition {} in {}: its topic was deleted or its replica was reassigned",
                        name,
                        directory.name()));
            } catch (DiskException e) {
                LOG.error(
                        "Failed to delete {} logs in {}, including partition {}, and the directory is"
                                + " offline: check the disk and restart this node to finish the deletion",
                        held.size(),
                        directory.name(),
                        held.get(0),
                        e);
            }
        }
        trash.onLogsDeleted(partitions);
        partitions.forEach(this::abortMove); // last, since no move can start once the log is gone
    }

    // ---- moves between directories ---------------------------------------------------------------------------------

    /** The destination of each move that the previous incarnation did not finish. */
    Map<PartitionId, LogDirectory> unfinishedMoves() {
        return unfinishedMoves;
    }

    /** Finds a directory by its path in log.dirs, ignoring a trailing slash. */
    Optional<LogDirectory> directory(String path) {
        return directories.stream()
                .filter(directory -> withoutSlash(directory.name()).equals(withoutSlash(path)))
                .findFirst();
    }

    private static String withoutSlash(String path) {
        return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    }

    /**
     * Starts a move unless the supplier returns null. Synchronized so that a concurrent deletion of the log waits and
     * then aborts the move.
     */
    synchronized Optional<LogMove> startMove(PartitionId partition, Supplier<@Nullable LogMove> starter) {
        LogMove move = starter.get();
        if (move != null) {
            moves.put(partition, move);
        }
        return Optional.ofNullable(move);
    }

    /** Stops tracking a move without deleting its future log. */
    void removeMove(PartitionId partition) {
        moves.remove(partition);
    }

    /** Deletes the partition's future log, including one left by a previous incarnation. */
    synchronized void abortMove(PartitionId partition) {
        LogMove move = moves.remove(partition);
        try {
            if (move != null) {
                move.abort();
            }
            LogMoveRecovery.drop(directories, partition);
        } catch (DiskException e) {
            LOG.error("Failed to delete the future log of partition {}, and its directory is offline", partition, e);
        }
    }

    /** Describes the future logs in a directory, with their lag behind the current logs. */
    private Stream<LogDirState.Log> describeFutureLogs(LogDirectory directory) {
        return moves.entrySet().stream()
                .filter(move -> move.getValue().to() == directory)
                .map(move -> describeFutureLog(move.getKey(), move.getValue().copy(), openLogs.get(move.getKey())));
    }

    private static LogDirState.Log describeFutureLog(PartitionId partition, PartitionLog copy, @Nullable OpenLog log) {
        long end = copy.view().logEnd();
        long lag = log == null ? 0 : Math.max(0, log.log().view().logEnd() - end);
        return new LogDirState.Log(partition, copy.view().sizeBytes(), copy.offsets(), end, "", lag);
    }

    /** Requests a directory for a log that does not exist yet. Ignored if the directory is unusable at creation. */
    void setPreferredDirectory(PartitionId partition, LogDirectory directory) {
        preferredDirectories.put(partition, directory);
    }

    void replaceCurrentWithFutureLog(PartitionId partition, OpenLog log) {
        openLogs.put(partition, log);
    }

    Optional<LogDirectory> directoryOf(PartitionId partition) {
        for (LogDirectory directory : directories) {
            if (directory.holds(partition)) {
                return Optional.of(directory);
            }
        }
        return Optional.empty();
    }

    private void openIn(LogDirectory directory, Collection<PartitionId> partitions) {
        Map<PartitionId, OpenLog> opened = new LinkedHashMap<>();
        partitions.forEach(partition -> opened.put(partition, OpenLog.of(directory.recoverLog(partition), directory)));
        directory.completeRecovery(); // once, since it waits for the commits of other logs
        openLogs.putAll(opened);
    }
}
