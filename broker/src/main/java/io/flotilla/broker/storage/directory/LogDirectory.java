package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.Flusher;
import io.flotilla.broker.storage.IndexRepair;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogRecovery;
import io.flotilla.broker.storage.LogStorage;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.SegmentsPendingDeletion;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.trash.LogTrash;
import io.flotilla.broker.storage.trash.Trash;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskLock;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.error.Invariant.InvariantBroken;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.LogSettings;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * One entry of {@code log.dirs}: its identity, incarnations, catalogue and logs. Thread-safe, but only one thread at a
 * time may open or delete a given log. Queries do no I/O; changes block and are serialized. The process closes it once
 * no loop uses its logs.
 */
public final class LogDirectory {
    private static final String DAMAGED = ".damaged-";
    private static final String DUPLICATE = ".duplicate-";

    /** The commit journal is trimmed at this size, which spreads the fsyncs of its segments over many commits. */
    private static final long TRIM_BYTES = 64L << 20;

    /** A smaller journal is trimmed after this many checkpoints, so that it does not keep deleted segments open. */
    private static final int TRIM_CHECKPOINTS = 12;

    /** The logs that one call of {@link #releaseUnusedResources} visits, unless space is low. */
    private static final int SWEEP_LOGS_MAX = 10_000;

    private final Disk disk;
    private final LogConfig config;
    private final long journalSeed;
    private final DiskLock lock;
    private final DirectoryMetadata content;
    private final DirectoryHealth health;
    private final Flusher flusher;
    private final DirectorySpace space;
    private final Trash trash;

    private final OpenLogs open;
    final FutureLogs futureLogs;
    private int checkpointsSinceTrim;
    private volatile boolean shuttingDown;
    private volatile boolean cleanerKeepsEncoding;
    private volatile boolean removesTombstonesEarly;

    private LogDirectory(
            Disk disk, DirectorySettings settings, DiskLock lock, DirectoryMetadata content, Flusher flusher) {
        this.disk = disk;
        this.config = settings.log();
        this.journalSeed = settings.journalSeed();
        this.trash = Trash.load(disk, flusher.health(), settings.freeBytesMin());
        this.space = new DirectorySpace(disk, settings.freeBytesMin(), trash::makeRoom);
        space.refresh();
        this.lock = lock;
        this.content = content;
        this.health = flusher.health();
        this.flusher = flusher;
        this.open = new OpenLogs(health);
        this.futureLogs = new FutureLogs(this, content, open);
    }

    /**
     * Locks the directory, formats it if empty, and checks that it belongs to this broker.
     *
     * @param flushing runs flushes serially and never interrupts them
     * @param onFailure called once, on any thread, when the directory goes offline; must not block
     * @throws InvalidLogDirectoryException if it has another owner or unusable metadata
     * @throws DiskException if another process uses it, or the disk fails
     */
    public static LogDirectory open(
            Disk disk, DirectorySettings settings, Executor flushing, Consumer<DiskException> onFailure) {
        return open(disk, settings, flushing, flushing, Runnable::run, () -> 0, onFailure);
    }

    /**
     * @param segmentSyncs fsyncs the segments of flushes in parallel, and never interrupts them
     * @param recovery fsyncs the segments of a journal replay in parallel
     * @param nanos times the journal's fsyncs
     */
    public static LogDirectory open(
            Disk plain,
            DirectorySettings settings,
            Executor flushing,
            Executor segmentSyncs,
            Executor recovery,
            LongSupplier nanos,
            Consumer<DiskException> onFailure) {
        Disk disk = settings.freeBytesMin() > 0 ? new InodeGuard(plain) : plain;
        var lock = disk.lock(DirectoryMetadata.LOCK);
        boolean opened = false;
        try {
            var content = DirectoryMetadata.load(disk, settings, recovery);
            var health = new DirectoryHealth(disk.name(), onFailure);
            var flusher = new Flusher(flushing, segmentSyncs, health, content.offsets()::syncJournal, nanos);
            var directory = new LogDirectory(disk, settings, lock, content, flusher);
            opened = true;
            return directory;
        } finally {
            if (!opened) {
                lock.close();
            }
        }
    }

    public DirectoryId id() {
        return content.identity().directoryId();
    }

    /** The name used in messages, normally the path. */
    public String name() {
        return disk.name();
    }

    public DirectoryHealth health() {
        return health;
    }

    public Flusher flusher() {
        return flusher;
    }

    /** Whether the incarnation of {@link #brokerEpoch}, and every later one, shut down cleanly. */
    public boolean hadCleanShutdown() {
        return content.cleanShutdown().wasFound();
    }

    /** Whether it has recorded no registration and lists no log, so that nothing in it can be stale. */
    public boolean isUnused() {
        return brokerEpoch() == IncarnationsFile.NO_BROKER_EPOCH && logCount() == 0 && futureLogs.isIdle();
    }

    /** Folders that are not in the catalogue; they were renamed and are otherwise untouched. */
    public List<String> strayFolders() {
        return List.copyOf(content.strayFolders());
    }

    /** The broker epoch of the last registration recorded in this directory; -1 if there is none. */
    public synchronized long brokerEpoch() {
        return content.mark().brokerEpoch();
    }

    /** Records the epoch of this incarnation's registration; durable on return. */
    public synchronized void recordBrokerEpoch(long epoch) {
        run(() -> {
            content.mark().recordBrokerEpoch(epoch);
            content.cleanShutdown().registered();
        });
    }

    /** The incarnations that used the directory, oldest first. */
    public synchronized List<IncarnationId> incarnations() {
        return content.mark().incarnations();
    }

    /** Durably records this incarnation. Must precede registration (R6). */
    public synchronized void recordIncarnation(IncarnationId incarnation) {
        run(() -> content.mark().add(incarnation));
    }

    /** Makes later starts fail until an operator intervenes; see {@link DuplicateNodeIdFile}. Best effort. */
    public void markDuplicateNodeId() {
        health.tryRun(() -> content.ballast().runWithReserve(() -> DuplicateNodeIdFile.write(disk)));
    }

    /** The newest metadata that the broker has applied to this directory's logs. */
    public MetadataPosition metadataPosition() {
        return content.metadataPosition().current();
    }

    /** No I/O; {@link #flushMetadataPosition} and {@link #checkpoint} write it. Metadata loop only. */
    public void advanceMetadataPosition(MetadataPosition position) {
        content.metadataPosition().advance(position);
    }

    /**
     * Also writes the store version. Blocks only after a change. A failure other than a full disk takes the directory
     * offline.
     */
    public void flushMetadataPosition() {
        if (!health.isOffline()) {
            health.tryRun(() -> {
                content.metadataPosition().flush();
                content.storeVersion().flush();
            });
        }
    }

    public StoreVersionFile storeVersion() {
        return content.storeVersion();
    }

    /** Logs that the directory must hold, lost ones included. */
    public List<PartitionId> logs() {
        return content.catalogue().listed();
    }

    public int logCount() {
        return content.catalogue().count();
    }

    /** The free space tracker, which the caller must refresh about once a second. */
    public DirectorySpace space() {
        return space;
    }

    public Trash trash() {
        return trash;
    }

    /** Passes to the trash what the logs have removed. Call it before a purge. Blocks. */
    public void flushTrash() {
        open.all().values().forEach(log -> log.trash().flush());
    }

    /**
     * Durably deletes the other files that have a topic's removed records: the segments below each log's start, without
     * their delay, and the commit journal. Call it after a purge of the trash. Blocks.
     *
     * @param topic empty for all topics
     * @return false if a log has yet to release such a segment, or the broker is stopping; call it again
     * @throws DiskException also if a file that was set aside may have such records
     */
    public boolean eraseRemovedRecords(String topic) {
        var folders = new RecordErasure(this, disk, topic);
        boolean[] erased = {folders.deleteRemovedSegments()};
        health.runOrFailUnlessFull(() -> erased[0] &= content.offsets().eraseJournal(this::abortsTrim));
        folders.refuseCopiesSetAside();
        return erased[0];
    }

    /** The config that a log of this directory has under the topic's settings. */
    public LogConfig configOf(LogSettings topic) {
        return config.with(topic);
    }

    /** The partition's id, with the name of its topic if that is known. For log messages. */
    public String describe(PartitionId partition) {
        var folder = content.folders().of(partition);
        return folder == null ? partition.toString() : partition + " of topic " + LogFolder.topicOf(folder.name());
    }

    /** Whether the log has a folder whose name fits the topic's. */
    public boolean mayBeOf(PartitionId partition, String topic) {
        var folder = content.folders().of(partition);
        return folder != null && (topic.isEmpty() || LogFolder.mayBeOf(folder.name(), topic));
    }

    /** Whether {@link #logs} includes the log. */
    public boolean holds(PartitionId partition) {
        return content.catalogue().lists(partition);
    }

    /** Missing logs and corrupt open logs. They stay lost, across restarts, until {@link #replaceLost}. */
    public List<PartitionId> lost() {
        var lost = new TreeSet<>(content.missingLogs());
        lost.addAll(open.lost());
        return List.copyOf(lost);
    }

    public boolean isLost(PartitionId partition) {

        return content.missingLogs().contains(partition) || open.isLost(partition);
    }

    /** Whether a start found the log in the middle of a move, and the broker has not been unfenced since. */
    public boolean wasMoving(PartitionId partition) {
        return content.recoveredMoves().contains(partition)
                || content.catalogue().status(partition) == LogCatalogue.Status.LEFT;
    }

    /** Allows {@link RecoveredMovesFile} to be deleted: the controller now knows of all lost logs. No I/O. */
    public void onBrokerUnfenced() {
        content.recoveredMoves().markObsolete();
    }

    /** Does no I/O. */
    public DirectoryUsage usage() {
        return DirectoryUsage.of(open.all().values());
    }

    public NavigableMap<PartitionId, PartitionLog> openLogs() {
        return open.all();
    }

    /** The open logs that have, or once had, {@code retention.share.groups}. */
    public Map<PartitionId, PartitionLog> logsRetainedByShareGroups() {
        return open.retainedByShareGroups();
    }

    /** Durably adds new logs, given topic names by partition. Each folder is created with its first file. */
    public synchronized void create(Map<PartitionId, String> topics) {
        var missing = new LinkedHashMap<>(topics);
        missing.keySet().removeIf(content.catalogue()::lists);
        if (missing.isEmpty()) {
            return;
        }
        missing.replaceAll(LogFolder::name);
        run(() -> {
            content.offsets().forget(missing.keySet()); // first: a stale recovery point would imply a lost folder
            content.catalogue().plan(missing);
            missing.forEach(content.folders()::plan);
        });
    }

    /** Opens a listed log that is not missing, replaying it from its last checkpoint. A corrupt log is read-only. */
    public PartitionLog openLog(PartitionId partition) {
        var log = recoverLog(partition);
        completeRecovery();
        return log;
    }

    /** Like {@link #openLog}, for many logs: do not use them until {@link #completeRecovery} returns. */
    public PartitionLog recoverLog(PartitionId partition) {
        var storage = storageOf(partition);
        PartitionLog log;
        try {
            log = LogRecovery.open(storage, content.offsets().of(partition));
        } catch (DiskException e) {
            health.fail(e);
            throw e;
        }
        open.add(partition, log);
        return log;
    }

    /** Makes the new recovery points durable with one fsync, so later corruption below them is detected. */
    public void completeRecovery() {
        health.runOrFail(() -> {
            content.offsets().syncJournalWithReserve();
            return 0;
        });
    }

    LogStorage storageOf(PartitionId partition) {
        run(content.offsets()::checkReplayed);
        var folder = content.folders().of(partition);
        if (folder == null) {
            throw new IllegalArgumentException(
                    "log " + partition + " was removed from " + name() + ", or never existed there");
        }
        Invariant.check(!open.all().containsKey(partition), "log %s is already open", partition);
        return new LogStorage(
                disk,
                folder,
                config,
                health,
                content.offsets().checkpointOf(partition),
                new LogTrash.Target(trash, partition));
    }

    /**
     * Replaces a lost log with an empty one for {@link #openLog}, and returns the new name of the corrupt folder. Call
     * only once the applied metadata no longer relies on this replica.
     */
    public synchronized Optional<String> replaceLost(PartitionId partition, String topic) {
        Invariant.check(content.catalogue().lists(partition), "log %s does not belong to %s", partition, name());
        String[] kept = new String[1];
        run(() -> {
            content.offsets().forget(List.of(partition));
            close(partition);
            kept[0] = content.folders().quarantine(partition, DAMAGED);
            content.folders().create(partition, LogFolder.name(partition, topic));
            content.replaced(partition);
        });
        return Optional.ofNullable(kept[0]);
    }

    /** Renames the folder of an unopened log, which then counts as missing. */
    public synchronized void quarantine(PartitionId partition) {
        Invariant.check(!open.all().containsKey(partition), "log %s is open", partition);
        run(() -> {
            content.catalogue().requireFolders(List.of(partition)); // or an empty log would look intact on restart
            content.folders().quarantine(partition, DUPLICATE);
            disk.syncDirectory("");
            content.missingLogs().add(partition);
        });
    }

    /** Removes a missing log from the catalogue, because another directory holds it. */
    public synchronized void disown(PartitionId partition) {
        Invariant.check(content.missingLogs().contains(partition), "log %s is not missing from %s", partition, name());
        run(() -> {
            content.catalogue().disown(partition);
            content.offsets().forget(List.of(partition));
            content.missingLogs().remove(partition);
        });
    }

    /**
     * Durably deletes logs, open or not. Open slices stay readable. The next {@link #checkpoint} erases their records
     * from the commit journal, once for any number of deletions.
     */
    public void delete(Collection<PartitionId> partitions) {
        List<PartitionId> held;
        synchronized (this) {
            held = partitions.stream().filter(content.catalogue()::lists).toList();
            if (held.isEmpty()) {
                return;
            }
            run(() -> {
                content.catalogue().beginDelete(held);
                held.forEach(this::close);
            });
        }
        run(() -> content.folders().delete(held)); // without the lock, so that new logs do not wait
        synchronized (this) {
            run(() -> {
                content.catalogue().endDelete(held);
                content.offsets().forget(held);
                held.forEach(content.missingLogs()::remove);
            });
        }
    }

    void close(PartitionId partition) {
        open.close(partition);
    }

    /** Checkpoints changed offsets. Call every few seconds, off the loops. Throws FULL if the disk is full. */
    public void checkpoint() {
        if (health.isOffline()) {
            return;
        }
        try {
            content.offsets().update(open.all());
            updateDirectoryFiles();
            DirectoryHealth.runIfSpace(content.metadataPosition()::flush);
            DirectoryHealth.runIfSpace(content.storeVersion()::flush);
            maintainJournal();
            trash.checkpoint();
        } catch (InvariantBroken e) {
            throw e;
        } catch (RuntimeException e) {
            throw e instanceof DiskException known && known.isFull() ? known : failed(e);
        }
    }

    /** Lets the cleaner write Kafka-encoded batches. Older versions assume that those have no offset gaps. */
    public void enableCompactedKafkaBatches() {
        cleanerKeepsEncoding = true;
    }

    public boolean cleanerKeepsEncoding() {
        return cleanerKeepsEncoding;
    }

    /** Lets the cleaner remove coordinators' tombstones early. Older followers do not notice that they missed one. */
    public void enableEarlyTombstoneRemoval() {
        removesTombstonesEarly = true;
    }

    public boolean removesTombstonesEarly() {
        return removesTombstonesEarly;
    }

    /** Switches to the commit journal at the next checkpoint. Older versions cannot open the directory afterwards. */
    public void enableCommitJournal() {
        content.offsets().enableCommitJournal(space);
    }

    /** Like {@link #enableCommitJournal}, for a journal whose files are preallocated and recycled. */
    public void enablePreallocatedJournal() {
        content.offsets().enablePreallocation(journalSeed);
        enableCommitJournal();
    }

    private void maintainJournal() {
        var offsets = content.offsets();
        DirectoryHealth.runIfSpace(() -> offsets.upgradeJournal(this::abortsTrim));
        checkpointsSinceTrim++;
        if (offsets.isErasureDue()) {
            if (DirectoryHealth.runIfSpace(() -> offsets.eraseJournal(this::abortsTrim))) {
                checkpointsSinceTrim = 0;
            }
        } else if (checkpointsSinceTrim >= TRIM_CHECKPOINTS
                || offsets.commitJournalBytes() >= TRIM_BYTES
                || !space.acceptsLeaderAppends()) {
            trimJournal();
        }
    }

    /** Aborts a running trim of the journal; {@link #close} fsyncs the remaining logs in parallel. */
    public void beginShutdown() {
        shuttingDown = true;
    }

    /** Trims the commit journal now, which {@link #checkpoint} does when it is due. Checkpoint thread only. */
    public void trimJournal() {
        if (DirectoryHealth.runIfSpace(
                () -> content.offsets().trimJournal(this::abortsTrim, space.acceptsLeaderAppends()))) {
            checkpointsSinceTrim = 0;
        }
    }

    private boolean abortsTrim() {
        return shuttingDown || health.isOffline();
    }

    private synchronized void updateDirectoryFiles() {
        content.markCreatedFoldersPresent(disk);
        content.recoveredMoves().deleteIfObsolete();
    }

    /**
     * Frees unused segments and indexes, and rewrites corrupt indexes. Call every few seconds, off the loops. Blocks.
     */
    public void releaseUnusedResources(long nowNanos) {
        var logs = open.nextInSweep(space.acceptsLeaderAppends() ? SWEEP_LOGS_MAX : Integer.MAX_VALUE);
        var deletions = logs.stream()
                .map(PartitionLog::pendingDeletion)
                .filter(SegmentsPendingDeletion::needsMarking)
                .toList();
        deletions.forEach(SegmentsPendingDeletion::stage); // or each would rewrite the checkpoint
        deletions.forEach(deletion -> deletion.markDeleted(nowNanos));
        for (var log : logs) {
            log.pendingDeletion().deleteMarked(nowNanos, !space.acceptsLeaderAppends());
            log.compaction().release(nowNanos);
            log.dropIdleIndexes(nowNanos);
            IndexRepair.repairKnown(log);
        }
        trash.expire();
    }

    /** Like {@link #close(Executor)}, but flushes the logs one at a time. */
    public void close() {
        close(Runnable::run);
    }

    /**
     * Flushes and closes all logs and, unless offline, records a clean shutdown. No loop or flush may still use a log.
     *
     * @param flushing flushes the logs in parallel
     */
    public synchronized void close(Executor flushing) {
        try {
            if (!health.isOffline()) {
                closeCleanly(flushing);
            }
        } catch (DiskException e) {
            health.fail(e);
        } finally {
            open.all().keySet().forEach(open::close);
            futureLogs.close();
            content.offsets().close();
            lock.close();
        }
    }

    private void closeCleanly(Executor flushing) {
        flushTrash();
        try {
            CompletableFuture.allOf(open.all().values().stream()
                            .map(log -> CompletableFuture.runAsync(log::flushForShutdown, flushing))
                            .toArray(CompletableFuture[]::new))
                    .join();
        } catch (CompletionException e) {
            throw new DiskException(DiskException.Kind.IO, "failed to close a log in " + name() + ": " + e, e);
        }
        checkpoint();
        if (!health.isOffline()) {
            DirectoryHealth.runIfSpace(() -> content.offsets().trimJournal(() -> false, false));
            content.ballast().runWithReserve(content.cleanShutdown()::write);
        }
    }

    /** Runs a metadata change. Any failure leaves memory and disk inconsistent, so the directory goes offline. */
    void run(Runnable step) {
        health.checkOnline();
        try {
            step.run();
        } catch (InvariantBroken e) {
            throw e;
        } catch (RuntimeException e) {
            throw failed(e);
        }
    }

    private DiskException failed(RuntimeException e) {
        var cause = e instanceof DiskException known
                ? known
                : new DiskException(DiskException.Kind.IO, "an update of log directory " + name() + " failed: " + e, e);
        health.fail(cause);
        return cause;
    }
}
