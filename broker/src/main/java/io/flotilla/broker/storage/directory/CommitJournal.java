package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.SegmentRange;
import io.flotilla.broker.storage.directory.CheckpointContents.JournalState;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.bytes.Crc32c;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A directory's write-ahead journal: it holds copies of recent appends, so that one fsync commits any number of logs
 * (docs/design/storage-format.md). Guarded by its {@link OffsetCheckpoint}, except for {@link #sync}.
 */
public final class CommitJournal implements FlushJournal {
    public static final String SUFFIX = ".journal";

    /** A trimmed file that the next roll reuses. */
    static final String SPARE = "journal.spare";

    /** Files from this number on are preallocated and recycled. */
    private static final long PREALLOCATED_FROM = 1L << 62;

    /** Above this, logs are fsynced in place until the journal has been trimmed. Bounds the replay time. */
    private static final long BYTES_MAX = 1L << 30;

    /** A larger entry extends the file itself, since zeros ahead of it would double the bytes written. */
    private static final int SMALL_ENTRY_BYTES_MAX = 8 << 10;

    private final Disk disk;
    private final Ballast ballast;

    /** The logs whose active segment has bytes that are durable only here. */
    private final Map<PartitionId, DirtyLog> dirty = new TreeMap<>();

    /** The bytes of entries in each file before the active one, by number. */
    private final NavigableMap<Long, Long> rolledSizes = new TreeMap<>();

    private volatile JournalFile active;
    private long firstFile;
    private long lastFile;
    private long rolledBytes;
    private boolean hasNewEntries;
    private boolean rejectsData;

    /** Entries were replayed at start-up and no checkpoint has superseded them. {@link #dirty} omits their logs. */
    private volatile boolean replayed;

    private ByteBuffer buffer = ByteBuffer.allocate(JournalEntry.HEADER_BYTES);

    /** The journal holds a reference to the segment. */
    private record DirtyLog(LogSegment segment, long firstGeneration, long lastFile) {}

    /** Opens the journal after its replay. */
    CommitJournal(Disk disk, Ballast ballast, JournalState state) {
        this.ballast = ballast;
        this.disk = disk;
        this.firstFile = state.firstFile();
        this.lastFile = state.lastFile();
        for (long number = firstFile; number < lastFile; number++) {
            rolledSizes.put(number, fileSize(number));
        }
        this.rolledBytes = sum(rolledSizes);
        this.active = isPreallocated(lastFile)
                ? JournalFile.preallocated(disk, fileName(lastFile), fileSize(lastFile))
                : new JournalFile(disk, disk.open(fileName(lastFile)));
        this.replayed = sizeBytes() > 0;
    }

    private long fileSize(long number) {
        return sizeOf(disk, fileName(number));
    }

    private static long sizeOf(Disk disk, String name) {
        try (var file = disk.open(name)) {
            return file.size();
        }
    }

    private static long sum(Map<Long, Long> sizes) {
        return sizes.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Whether the file with this number may have zeros or stale entries after its own. */
    public static boolean isPreallocated(long number) {
        return number >= PREALLOCATED_FROM;
    }

    boolean isPreallocated() {
        return isPreallocated(lastFile);
    }

    /**
     * File numbers start at a random value. A recycled file still contains old records, so a producer that could
     * predict the file's next number could embed a forged journal entry in a record.
     */
    static long firstPreallocatedNumber(long seed) {
        return PREALLOCATED_FROM + (seed >>> 3);
    }

    static String fileName(long number) {
        return LogFileNames.name(number, SUFFIX);
    }

    /** Durably creates an empty file, which is unused until a checkpoint lists it. */
    static void createFile(Disk disk, long number) {
        disk.deleteIfExists(fileName(number));
        disk.create(fileName(number)).close();
        disk.syncDirectory("");
    }

    static void deleteUnlistedFiles(Disk disk, JournalState state) {
        for (String name : disk.list("")) {
            LogFileNames.parseOffset(name, SUFFIX).ifPresent(number -> {
                if (number < state.firstFile() || number > state.lastFile()) {
                    disk.deleteIfExists(name);
                }
            });
        }
    }

    /** Whether any file, listed or not, has content. */
    static boolean hasContent(Disk disk) {
        return disk.list("").stream()
                .filter(name -> name.equals(SPARE)
                        || LogFileNames.parseOffset(name, SUFFIX).isPresent())
                .anyMatch(name -> sizeOf(disk, name) > 0);
    }

    /**
     * Keeps a trimmed file as the spare. It shrinks to twice the bytes that were used, so disk usage follows the load.
     * What it still has from its use before is zeroed, or a slow writer would never overwrite those records. Needs no
     * lock.
     */
    static void recycle(Disk disk, long number, long usedBytes) {
        try (var file = disk.openDirect(fileName(number))) {
            long keptBytes = (2 * usedBytes / Disk.BLOCK_BYTES + 1) * Disk.BLOCK_BYTES;
            if (file.size() > keptBytes) {
                file.truncate(keptBytes);
            }
            BlockWriter.zeroAfter(file, usedBytes);
        }
        disk.rename(fileName(number), SPARE);
    }

    @Override
    public boolean add(long generation, PartitionId partition, long end) {
        boolean added = append(generation, partition, end, 0, 0, 0);
        var superseded = added ? dirty.remove(partition) : null;
        if (superseded != null) {
            superseded.segment().release();
        }
        return added;
    }

    /** Copies a range of a log's active segment. Returns false if the log must be fsynced in place instead. */
    boolean addData(long generation, PartitionId partition, long end, SegmentRange range) {
        var known = dirty.get(partition);
        if (replayed
                || rejectsData
                || range.length() > JournalEntry.DATA_BYTES_MAX
                || sizeBytes() + range.length() > BYTES_MAX) {
            return false;
        }
        if (known == null && dirty.size() >= disk.openFilesMax() / 2) {
            return false; // evicting dirty files would fsync them on the partition loops
        }
        Invariant.check(known == null || known.segment() == range.segment(), "%s rolled without an fsync", partition);
        int entryBytes = JournalEntry.HEADER_BYTES + range.length();
        if (buffer.capacity() < entryBytes) {
            buffer = ByteBuffer.allocateDirect(2 * entryBytes);
        }
        var data = buffer.clear().slice(JournalEntry.HEADER_BYTES, range.length());
        if (range.segment().file().read(range.position(), data) < range.length()
                || !append(
                        generation, partition, end, range.segment().baseOffset(), range.position(), range.length())) {
            return false;
        }
        dirty.put(
                partition,
                known == null
                        ? new DirtyLog(retain(range.segment()), generation, lastFile)
                        : new DirtyLog(range.segment(), known.firstGeneration(), lastFile));
        return true;
    }

    private boolean append(long generation, PartitionId partition, long end, long segment, int position, int length) {
        buffer.clear().limit(JournalEntry.HEADER_BYTES + length);
        int dataCrc = Crc32c.of(buffer, JournalEntry.HEADER_BYTES, buffer.limit());
        new JournalEntry(
                        lastFile,
                        active.size(),
                        active.syncedSize(),
                        generation,
                        partition,
                        end,
                        segment,
                        position,
                        length,
                        dataCrc)
                .writeTo(buffer);
        hasNewEntries = true;
        return active.append(buffer, length > SMALL_ENTRY_BYTES_MAX && ballast.coversJournalWrite());
    }

    @Override
    public void sync() {
        active.sync();
    }

    long sizeBytes() {
        return rolledBytes + active.size();
    }

    /** Whether any disk space is allocated to the listed files, even if they have no entries. */
    boolean holdsSpace() {
        return active.allocatedBytes() > 0 || firstFile < lastFile;
    }

    /** Makes logs fsync in place from now on, so that the next trim leaves no data in the journal. */
    void rejectData() {
        rejectsData = true;
    }

    boolean hasDirtyLogs() {
        return !dirty.isEmpty();
    }

    /** Whether a restart would repeat the last replay. Any thread. */
    boolean awaitsCheckpointAfterReplay() {
        return replayed;
    }

    /** Null unless the log has bytes that are durable only in the journal. */
    @Nullable
    LogSegment dirtySegment(PartitionId partition) {
        var log = dirty.get(partition);
        return log == null ? null : log.segment();
    }

    /** The segments with bytes that are durable only in the journal. The caller must release them. */
    List<LogSegment> retainDirtySegments() {
        return dirty.values().stream().map(log -> retain(log.segment())).toList();
    }

    private static LogSegment retain(LogSegment segment) {
        Invariant.check(segment.retain(), "%s is closed", segment);
        return segment;
    }

    /** The state to checkpoint so that the existing entries of these logs are no longer replayed. */
    JournalState stateWithout(Set<PartitionId> logs) {
        var state = state(firstFile, lastFile);
        logs.forEach(state.replayFrom()::remove);
        return state;
    }

    /** Creates the next file, from the spare if there is one, and returns the state that makes it the active one. */
    JournalState prepareRoll() {
        if (isPreallocated() && disk.exists(SPARE)) {
            disk.rename(SPARE, fileName(lastFile + 1));
            disk.syncDirectory("");
        } else {
            ballast.runWithReserve(() -> createFile(disk, lastFile + 1));
        }
        return state(firstFile, lastFile + 1);
    }

    /** The state without the rolled files, whose segments must have been fsynced. */
    JournalState trimmedState() {
        return state(lastFile, lastFile);
    }

    private JournalState state(long first, long last) {
        var replayFrom = new TreeMap<PartitionId, Long>();
        dirty.forEach((partition, log) -> {
            if (log.lastFile() >= first) {
                replayFrom.put(partition, log.firstGeneration());
            }
        });
        var syncedBytes = new ArrayList<Long>(); // the checkpoint fsyncs the journal first
        if (isPreallocated()) {
            syncedBytes.addAll(rolledSizes.tailMap(first).values());
            syncedBytes.add(active.size());
            if (last > lastFile) {
                syncedBytes.add(0L);
            }
        }
        return new JournalState(first, last, replayFrom, syncedBytes);
    }

    /** Adopts a state that is now durable. */
    void apply(JournalState state) {
        dirty.forEach((partition, log) -> {
            if (!state.replayFrom().containsKey(partition)) {
                log.segment().release();
            }
        });
        dirty.keySet().retainAll(state.replayFrom().keySet());
        if (state.lastFile() > lastFile) {
            var rolled = active;
            active = rolled.next(disk, fileName(state.lastFile()));
            rolledSizes.put(lastFile, rolled.size());
            rolled.close();
        }
        firstFile = state.firstFile();
        lastFile = state.lastFile();
        rolledSizes.headMap(firstFile).clear();
        rolledBytes = sum(rolledSizes);
    }

    @Override
    public boolean hasNewEntries() {
        return hasNewEntries || replayed;
    }

    @Override
    public void onCheckpoint() {
        hasNewEntries = false;
        replayed = false;
    }

    @Override
    public void close() {
        dirty.values().forEach(log -> log.segment().release());
        dirty.clear();
        active.close();
    }
}
