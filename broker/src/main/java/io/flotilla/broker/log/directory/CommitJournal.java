package io.flotilla.broker.log.directory;

import io.flotilla.broker.log.SegmentRange;
import io.flotilla.broker.log.directory.CheckpointContents.JournalState;
import io.flotilla.broker.log.file.LogFileNames;
import io.flotilla.broker.log.segment.LogSegment;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.Crc32c;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A directory's write-ahead journal: it holds copies of recent appends, so that one fsync commits any number of logs
 * (docs/design/storage-format.md). Guarded by its {@link OffsetCheckpoint}, except for {@link #sync}.
 */
public final class CommitJournal implements FlushJournal {
    public static final String SUFFIX = ".journal";

    /** Above this, logs are fsynced in place until the journal has been trimmed. Bounds the replay time. */
    private static final long BYTES_MAX = 1L << 30;

    private final Disk disk;

    /** The logs whose active segment has bytes that are durable only here. */
    private final Map<PartitionId, DirtyLog> dirty = new TreeMap<>();

    private volatile JournalFile active;
    private long firstFile;
    private long lastFile;
    private long rolledBytes;
    private boolean hasNewEntries;

    /** The last checkpoint still lists replayed entries, which {@link #dirty} does not track. */
    private volatile boolean replayed;

    private ByteBuffer buffer = ByteBuffer.allocate(JournalEntry.HEADER_BYTES);

    /** The journal holds a reference to the segment. */
    private record DirtyLog(LogSegment segment, long firstGeneration, long lastFile) {}

    /** Opens the journal after its replay. */
    CommitJournal(Disk disk, JournalState state) {
        this.disk = disk;
        this.firstFile = state.firstFile();
        this.lastFile = state.lastFile();
        for (long number = firstFile; number < lastFile; number++) {
            try (var rolled = disk.open(fileName(number))) {
                rolledBytes += rolled.size();
            }
        }
        this.active = new JournalFile(disk, disk.open(fileName(lastFile)));
        this.replayed = sizeBytes() > 0;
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
                if (number < state.firstFile()) {
                    disk.deleteIfExists(name);
                }
            });
        }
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
        if (replayed || range.length() > JournalEntry.DATA_BYTES_MAX || sizeBytes() + range.length() > BYTES_MAX) {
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
        return active.append(buffer);
    }

    @Override
    public void sync() {
        active.sync();
    }

    long sizeBytes() {
        return rolledBytes + active.size();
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

    /** The caller must release the segments. */
    List<LogSegment> retainDirtySegments() {
        return dirty.values().stream().map(log -> retain(log.segment())).toList();
    }

    private static LogSegment retain(LogSegment segment) {
        Invariant.check(segment.retain(), "%s is closed", segment);
        return segment;
    }

    /** The state to checkpoint, which stops the replay of the given logs. */
    JournalState stateWithout(Set<PartitionId> logs) {
        var state = state(firstFile, lastFile);
        logs.forEach(state.replayFrom()::remove);
        return state;
    }

    /** Creates the next file, and returns the state that makes it the active one. */
    JournalState prepareRoll() {
        createFile(disk, lastFile + 1);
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
        return new JournalState(first, last, replayFrom);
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
            active = new JournalFile(disk, disk.open(fileName(state.lastFile())));
            rolledBytes += rolled.size();
            rolled.close();
        }
        firstFile = state.firstFile();
        lastFile = state.lastFile();
        rolledBytes = firstFile == lastFile ? 0 : rolledBytes;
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
