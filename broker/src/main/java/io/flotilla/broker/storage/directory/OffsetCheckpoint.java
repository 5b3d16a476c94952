package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.LogOffsets;
import io.flotilla.broker.storage.LogStorage;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.SegmentRange;
import io.flotilla.broker.storage.directory.CheckpointContents.JournalState;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The durable offsets of a directory's logs: a periodic checkpoint file, plus a {@link FlushJournal} for flushes since.
 * Recovery thus knows every acknowledged flush and can tell corruption from a torn write. Shared by the loops, the
 * flusher and the checkpoint thread. {@code fileLock} is held from reading offsets until they are written, so an older
 * value never overwrites a newer one.
 */
public final class OffsetCheckpoint {
    public static final String FILE = "offsets";

    private final DirectoryFile file;
    private final @Nullable DiskException replayFailure;

    /** Held while the file is replaced. Taken before this object's monitor, which every commit needs. */
    private final Object fileLock = new Object();

    /** Held while the journal is trimmed or replaced. Taken before {@code fileLock}. */
    private final Object trimLock = new Object();

    /** Guarded by {@code trimLock}. */
    private boolean closed;

    /** The journal's files may have records of a deleted log. */
    private volatile boolean erasureDue;

    /** Guarded by this: the handles of open logs. Any other handle writes nothing. */
    private final Map<PartitionId, LogCheckpoint> openCheckpoints = new HashMap<>();

    /** Guarded by this: announced changes, at most one of each kind per log. The next one to be written takes all. */
    private final Map<LogCheckpoint, LogOffsets> stagedLimits = new LinkedHashMap<>();

    private final Map<LogCheckpoint, Supplier<LogOffsets>> stagedOffsets = new LinkedHashMap<>();

    /** Guarded by this: the last checkpoint, with the recovery points journaled since. */
    private final CheckpointTable contents;

    /** Written under this. */
    private volatile FlushJournal journal;

    /** Null until the cluster's feature level allows the commit journal. */
    private volatile @Nullable DirectorySpace journalSpace;

    /** The number of the first file, if the commit journal has to be created. */
    private volatile long firstJournalFile = 1;

    private OffsetCheckpoint(DirectoryFile file, DirectoryRepair.Result recovered, FlushJournal journal) {
        this.file = file;
        this.contents = new CheckpointTable(recovered.checkpoint());
        this.replayFailure = recovered.replayFailure();
        this.journal = journal;
    }

    /** Durably writes the first checkpoint, then an empty journal. A crash in between makes the next start repair. */
    static void create(DirectoryFile file, Map<PartitionId, LogOffsets> offsets) {
        var disk = file.disk();
        if (disk.deleteIfExists(RecoveryPointJournal.FILE)) {
            disk.syncDirectory(""); // its entries could match a new generation
        }
        file.replace(new CheckpointContents(1, new TreeMap<>(offsets), null).encode());
        disk.create(RecoveryPointJournal.FILE).close();
        disk.syncDirectory("");
    }

    /**
     * Opens the journal and, if space allows, folds it into the checkpoint. A commit journal must be replayed first.
     */
    static OffsetCheckpoint open(DirectoryFile file, DirectoryRepair.Result recovered) {
        var disk = file.disk();
        var state = recovered.checkpoint().journal();
        var checkpoint = new OffsetCheckpoint(
                file,
                recovered,
                state == null
                        ? RecoveryPointJournal.replay(disk, recovered.checkpoint())
                        : new CommitJournal(disk, file.ballast(), state));
        checkpoint.erasureDue = CommitJournal.hasContent(disk); // a crash may have interrupted an erasure
        if (recovered.replayFailure() == null) {
            DirectoryHealth.runIfSpace(() -> checkpoint.update(Map.of()));
            if (state != null) {
                disk.deleteIfExists(RecoveryPointJournal.FILE); // left by an interrupted upgrade
            }
        }
        return checkpoint;
    }

    /** Throws if the replay failed, so that neither a log nor the checkpoint changes before the next attempt. */
    void checkReplayed() {
        if (replayFailure != null) {
            throw replayFailure;
        }
    }

    synchronized LogOffsets of(PartitionId partition) {
        return contents.of(partition);
    }

    /** Creates a log's handle, valid until the log is removed or reopened. */
    synchronized LogCheckpoint checkpointOf(PartitionId partition) {
        var handle = new LogCheckpoint(partition);
        openCheckpoints.put(partition, handle);
        return handle;
    }

    /** Makes the recorded recovery points durable. Any thread. */
    void syncJournal() {
        checkReplayed();
        journal.sync();
    }

    /** Like {@link #syncJournal}, but uses the ballast if a copy-on-write file system is too full for the write. */
    void syncJournalWithReserve() {
        file.ballast().runWithReserve(this::syncJournal);
    }

    final class LogCheckpoint implements LogStorage.Checkpoint {
        private final PartitionId partition;

        private LogCheckpoint(PartitionId partition) {
            this.partition = partition;
        }

        @Override
        public boolean recordSync(LongSupplier end) {
            synchronized (OffsetCheckpoint.this) {
                long now = end.getAsLong();
                if (!isCurrent()) {
                    return false;
                }
                boolean needsEntry = now > of(partition).recoveryPoint() || dirtySegment() != null;
                if (!needsEntry || journal.add(contents.generation(), partition, now)) {
                    contents.raise(partition, now);
                    return true;
                }
            }
            return getExclusively(() -> isCurrent() && checkpointForDeletion(end.getAsLong()));
        }

        /** Segments are deleted only once flushed, so on a full disk that flush is recorded with the ballast. */
        private boolean checkpointForDeletion(long end) {
            var old = of(partition);
            var next = new LogOffsets(old.logStart(), Math.max(old.recoveryPoint(), end), old.highWatermark());
            return old.logStart() > old.recoveryPoint()
                    && DirectoryHealth.runIfSpace(
                            () -> write(Map.of(partition, next), journalStateWithout(Set.of(partition))));
        }

        @Override
        public boolean recordData(long end, Supplier<@Nullable SegmentRange> data) {
            synchronized (OffsetCheckpoint.this) {
                var range = data.get();
                var space = journalSpace;
                if (range == null
                        || space == null
                        || !isCurrent()
                        || !space.hasRoomFor(range.length())
                        || !(journal instanceof CommitJournal commits
                                && commits.addData(contents.generation(), partition, end, range))) {
                    return false;
                }
                space.onAppended(range.length());
                contents.raise(partition, end);
                return true;
            }
        }

        @Override
        public void syncJournaledSegment(List<LogSegment> except) {
            LogSegment dirty;
            synchronized (OffsetCheckpoint.this) {
                dirty = dirtySegment();
                if (dirty == null || except.contains(dirty)) {
                    return;
                }
                Invariant.check(dirty.retain(), "the journaled segment of %s is closed", partition);
            }
            try {
                dirty.sync(); // without the lock, which every commit needs
            } finally {
                dirty.release();
            }
        }

        @Override
        public boolean mayRepeatReplay() {
            return journal instanceof CommitJournal commits && commits.awaitsCheckpointAfterReplay();
        }

        @Override
        public void stageLower(LogOffsets limit) {
            syncJournaledSegment(List.of());
            synchronized (OffsetCheckpoint.this) {
                stagedLimits.put(this, limit);
            }
        }

        @Override
        public void lower(LogOffsets limit) {
            runExclusively(() -> {
                boolean synced = stagedLimits.remove(this) != null;
                if (isCurrent() && (!lowered(of(partition), limit).equals(of(partition)) || dirtySegment() != null)) {
                    if (!synced) {
                        syncJournaledSegment(List.of());
                    }
                    stagedLimits.put(this, limit);
                    writeStaged();
                }
            });
        }

        @Override
        public void stageReplace(Supplier<LogOffsets> now) {
            synchronized (OffsetCheckpoint.this) {
                if (isCurrent() && now.get().logStart() != of(partition).logStart()) {
                    stagedOffsets.put(this, now);
                }
            }
        }

        @Override
        public void replace(Supplier<LogOffsets> now) {
            runExclusively(() -> {
                if (stageIf(now, next -> !next.equals(of(partition)))) {
                    writeStaged();
                }
            });
        }

        @Override
        public void replaceStart(Supplier<LogOffsets> now) {
            Predicate<LogOffsets> needed =
                    next -> next.logStart() != of(partition).logStart();
            if (stageIf(now, needed)) {
                synchronized (fileLock) {
                    if (stageIf(now, needed)) { // unless the previous write included it
                        amendWithStaged();
                    }
                }
            }
        }

        private boolean stageIf(Supplier<LogOffsets> now, Predicate<LogOffsets> needed) {
            synchronized (OffsetCheckpoint.this) {
                stagedOffsets.remove(this);
                if (isCurrent() && needed.test(merged(partition, now.get()))) {
                    stagedOffsets.put(this, now);
                }
                return stagedOffsets.containsKey(this);
            }
        }

        private @Nullable LogSegment dirtySegment() {
            return journal instanceof CommitJournal commits ? commits.dirtySegment(partition) : null;
        }

        private boolean isCurrent() {
            return openCheckpoints.get(partition) == this;
        }
    }

    /** Excludes both commits and other writes of the file. */
    private <T> T getExclusively(Supplier<T> step) {
        synchronized (fileLock) {
            synchronized (this) {
                return step.get();
            }
        }
    }

    private void runExclusively(Runnable step) {
        synchronized (fileLock) {
            synchronized (this) {
                step.run();
            }
        }
    }

    /**
     * Writes the staged offsets while commits continue. They lower no recovery point, so the file keeps its generation,
     * and new journal entries apply to both its old and its new content. The caller holds {@code fileLock}.
     */
    private void amendWithStaged() {
        Map<PartitionId, LogOffsets> updates;
        ByteBuffer amended;
        synchronized (this) {
            if (!contents.isAmendable()) {
                writeStaged();
                return;
            }
            updates = takeStagedOffsets();
            amended = contents.amended(updates);
        }
        syncJournalWithReserve(); // the rows cover journaled data
        file.replace(amended);
        synchronized (this) {
            updates.forEach((partition, written) -> contents.set(partition, merged(partition, written)));
        }
    }

    /** If their write fails, each log repeats its own change. */
    private Map<PartitionId, LogOffsets> takeStagedOffsets() {
        var updates = new LinkedHashMap<PartitionId, LogOffsets>();
        stagedOffsets.forEach((log, now) -> {
            if (log.isCurrent()) {
                updates.put(log.partition, merged(log.partition, now.get()));
            }
        });
        stagedOffsets.clear();
        return updates;
    }

    private void writeStaged() {
        var updates = takeStagedOffsets();
        var truncated = new TreeSet<PartitionId>();
        stagedLimits.forEach((log, limit) -> {
            if (log.isCurrent()) {
                updates.put(log.partition, lowered(updates.getOrDefault(log.partition, of(log.partition)), limit));
                truncated.add(log.partition);
            }
        });

        stagedLimits.clear();
        write(updates, journalStateWithout(truncated));
    }

    private static LogOffsets lowered(LogOffsets offsets, LogOffsets limit) {
        return new LogOffsets(
                offsets.logStart(),
                Math.min(offsets.recoveryPoint(), limit.recoveryPoint()),
                Math.min(offsets.highWatermark(), limit.highWatermark()));
    }

    /** Writes the logs' current offsets if any changed. */
    void update(Map<PartitionId, PartitionLog> logs) {
        var changed = new ArrayList<PartitionId>();
        logs.forEach((partition, log) -> { // without the lock, so that commits do not wait for the idle logs
            if (!log.offsets().equals(of(partition))) {
                changed.add(partition);
            }
        });
        runExclusively(() -> updateChanged(changed, logs));
    }

    private void updateChanged(List<PartitionId> changed, Map<PartitionId, PartitionLog> logs) {
        var updates = new TreeMap<PartitionId, LogOffsets>();
        changed.forEach(partition -> {
            var log = logs.get(partition); // it may have been removed or replaced since
            if (log != null && openCheckpoints.containsKey(partition) && log.corruption() == null) {
                var next = merged(partition, log.offsets());
                if (!next.equals(of(partition))) {
                    updates.put(partition, next);
                }
            }
        });
        if (!updates.isEmpty() || journal.hasNewEntries()) {
            write(updates, journalStateWithout(Set.of()));
        }
    }

    /** Keeps the higher recovery point: a flush is recorded here before its log learns that it has completed. */
    private LogOffsets merged(PartitionId partition, LogOffsets now) {
        return new LogOffsets(
                now.logStart(), Math.max(of(partition).recoveryPoint(), now.recoveryPoint()), now.highWatermark());
    }

    void forget(Collection<PartitionId> partitions) {
        var segments = retainDirtySegments();
        try {
            runExclusively(() -> remove(partitions));
        } finally {
            segments.forEach(LogSegment::release); // without the lock, since freeing a deleted file is slow
        }
    }

    private synchronized List<LogSegment> retainDirtySegments() {
        return journal instanceof CommitJournal commits ? commits.retainDirtySegments() : List.of();
    }

    private void remove(Collection<PartitionId> partitions) {
        var removed = new TreeMap<PartitionId, LogOffsets>();
        for (var partition : partitions) {
            openCheckpoints.remove(partition);
            if (!of(partition).equals(LogOffsets.NONE)) {
                removed.put(partition, LogOffsets.NONE);
            }
        }
        if (!removed.isEmpty()) {
            write(removed, journalStateWithout(new TreeSet<>(partitions)));
            erasureDue = true;
        }
    }

    /** Allows the commit journal, for as long as the directory has space. No I/O. */
    void enableCommitJournal(DirectorySpace space) {
        journalSpace = space;
    }

    /** Allows the commit journal to be preallocated. No I/O. */
    void enablePreallocation(long seed) {
        firstJournalFile = CommitJournal.firstPreallocatedNumber(seed);
    }

    /** Replaces the journal with the newest kind that is enabled. */
    void upgradeJournal(BooleanSupplier aborted) {
        synchronized (trimLock) {
            upgrade(aborted);
        }
    }

    private void upgrade(BooleanSupplier aborted) {
        long number = firstJournalFile;
        if (journalSpace == null) {
            return;
        }
        if (journal instanceof CommitJournal old) {
            synchronized (this) {
                if (old.isPreallocated() || !CommitJournal.isPreallocated(number)) {
                    return;
                }
                old.rejectData();
            }
            trimJournal(aborted, false);
        }
        runExclusively(() -> replaceJournal(number));
    }

    private void replaceJournal(long number) {
        var old = journal;
        if (old instanceof CommitJournal commits && commits.hasDirtyLogs()) {
            return; // the trim was aborted
        }
        var disk = file.disk();
        var state = JournalState.empty(number);
        disk.deleteIfExists(CommitJournal.SPARE); // left over from a journal that DirectoryRepair renamed
        CommitJournal.createFile(disk, number);
        writeFile(Map.of(), state);
        journal = new CommitJournal(disk, file.ballast(), state);
        old.close();
        disk.deleteIfExists(RecoveryPointJournal.FILE);
        CommitJournal.deleteUnlistedFiles(disk, state);
    }

    synchronized long commitJournalBytes() {
        return journal instanceof CommitJournal commits ? commits.sizeBytes() : 0;
    }

    boolean isErasureDue() {
        return erasureDue;
    }

    /**
     * Durably deletes every file of the journal that has records from before this call, while commits continue.
     *
     * @return false if it was aborted
     */
    boolean eraseJournal(BooleanSupplier aborted) {
        synchronized (trimLock) {
            erasureDue = false; // first: a log that is deleted meanwhile may have records in the next file
            boolean erased = false;
            try {
                if (!closed && trim(aborted, false)) {
                    deleteLeftovers();
                    erased = true;
                }
                return erased;
            } finally {
                if (!erased) {
                    erasureDue = true;
                }
            }
        }
    }

    private void deleteLeftovers() {
        JournalState state = getExclusively(() -> journalStateWithout(Set.of()));
        if (state != null) {
            CommitJournal.deleteUnlistedFiles(file.disk(), state);
            file.disk().syncDirectory("");
        }
    }

    /**
     * Fsyncs the journaled segments while commits continue, and deletes their entries.
     *
     * @param keepSpace whether a preallocated journal that is in use keeps its files for reuse
     */
    void trimJournal(BooleanSupplier aborted, boolean keepSpace) {
        synchronized (trimLock) {
            trim(aborted, keepSpace);
        }
    }

    /** Returns false if it was aborted. */
    private boolean trim(BooleanSupplier aborted, boolean keepSpace) {
        if (!(journal instanceof CommitJournal commits)) {
            return true;
        }
        boolean empty = commitJournalBytes() == 0;
        if (empty || !keepSpace) {
            file.disk().deleteIfExists(CommitJournal.SPARE);
        }
        if (empty && !commits.holdsSpace()) {
            return true;
        }
        List<LogSegment> segments = new ArrayList<>();
        JournalState rolled = getExclusively(() -> {
            var state = commits.prepareRoll();
            write(Map.of(), state);
            segments.addAll(commits.retainDirtySegments());
            return state;
        });
        try {
            for (var dirty : segments) {
                if (aborted.getAsBoolean()) {
                    return false;
                }
                dirty.sync();
            }
        } finally {
            segments.forEach(LogSegment::release);
        }
        JournalState trimmed = getExclusively(() -> {
            var state = commits.trimmedState();
            write(Map.of(), state);
            return state;
        });
        long retired = trimmed.firstFile() - 1;
        if (keepSpace && !empty && CommitJournal.isPreallocated(retired)) {
            DirectoryHealth.runIfSpace(
                    () -> CommitJournal.recycle(file.disk(), retired, rolled.syncedBytesOf(retired)));
        }
        CommitJournal.deleteUnlistedFiles(file.disk(), trimmed);
        return true;
    }

    private @Nullable JournalState journalStateWithout(Set<PartitionId> logs) {
        return journal instanceof CommitJournal commits ? commits.stateWithout(logs) : null;
    }

    /** Replaces the file. If the disk is full, throws and leaves both the file and this object unchanged. */
    private void write(Map<PartitionId, LogOffsets> updates, @Nullable JournalState state) {
        writeFile(updates, state);
        if (state != null && journal instanceof CommitJournal commits) {
            commits.apply(state);
        }
        journal.onCheckpoint();
    }

    private void writeFile(Map<PartitionId, LogOffsets> updates, @Nullable JournalState state) {
        checkReplayed();
        if (state != null) {
            syncJournalWithReserve(); // the recovery points cover journaled data
        }
        contents.write(file, updates, state);
    }

    void close() {
        synchronized (trimLock) {
            closed = true;
            runExclusively(() -> journal.close());
        }
    }
}
