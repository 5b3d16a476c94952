package io.flotilla.broker.storage.directory;

import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The logs that a directory must contain. An entry is durable before its log reports any offset, so a lost folder is
 * detected (R6). A log is listed before its folder exists (docs/design/storage-format.md). Modified under the
 * directory's lock, read by any thread.
 */
public final class LogCatalogue {
    public static final String FILE = "catalogue";

    private static final int ID_BYTES = 16;
    private static final int ENTRY_BYTES = ID_BYTES + Integer.BYTES + 1;

    private final DirectoryFile file;
    private final ConcurrentSkipListMap<PartitionId, Entry> logs;

    /** The number of entries by the ordinal of their status. */
    private final AtomicIntegerArray counts = new AtomicIntegerArray(Status.values().length);

    private final AtomicInteger heldCount = new AtomicInteger();

    /** The file's content; null after an unwritten change. */
    private byte @Nullable [] onDisk;

    /** The state of a log's folder. Ordinals are stored on disk. */
    public enum Status {
        /** The folder must exist. */
        PRESENT,
        /** Deletion is committed and may be incomplete. */
        DELETING,
        /** The folder is created with the log's first file and may not exist yet. */
        PLANNED,
        /** A future log: the destination of an uncommitted move. */
        COPY,
        /** Moved to another directory; the remaining files are to be deleted. */
        LEFT;

        private boolean hasNote() {
            return this != PRESENT && this != DELETING;
        }
    }

    /**
     * @param note the folder name if PLANNED or COPY; the destination directory id if LEFT
     * @param isDisregarded the moved log is not reported, because another directory lists it; in memory only
     */
    private record Entry(Status status, byte[] note, boolean isDisregarded) {
        static final Entry PRESENT = new Entry(Status.PRESENT, new byte[0]);
        static final Entry DELETING = new Entry(Status.DELETING, new byte[0]);

        Entry(Status status, byte[] note) {
            this(status, note, false);
        }

        static Entry named(Status status, String folder) {
            return new Entry(status, folder.getBytes(StandardCharsets.UTF_8));
        }

        int sizeBytes() {
            return ENTRY_BYTES + (status.hasNote() ? Short.BYTES + note.length : 0);
        }

        boolean isHeld() {
            return status != Status.DELETING && status != Status.COPY && !isDisregarded;
        }
    }

    private LogCatalogue(DirectoryFile file, ConcurrentSkipListMap<PartitionId, Entry> logs) {
        this.file = file;
        this.logs = logs;
        logs.values().forEach(entry -> adjustCounts(entry, 1));
    }

    /** Writes a catalogue of logs that have folders; durable on return. */
    static void create(DirectoryFile file, Collection<PartitionId> present) {
        new LogCatalogue(file, new ConcurrentSkipListMap<>()).requireFolders(present);
    }

    public static LogCatalogue read(DirectoryFile file) {
        var bytes = file.read();
        var logs = new ConcurrentSkipListMap<PartitionId, Entry>();
        try {
            while (bytes.hasRemaining()) {
                var id = new byte[ID_BYTES];
                bytes.get(id);
                logs.put(new PartitionId(TopicId.of(id), bytes.getInt()), readEntry(file, bytes));
            }
            return new LogCatalogue(file, logs);
        } catch (BufferUnderflowException e) {
            throw file.unreadable();
        }
    }

    private static Entry readEntry(DirectoryFile file, ByteBuffer bytes) {
        int number = bytes.get();
        if (number < 0 || number >= Status.values().length) {
            throw file.unreadable();
        }
        var status = Status.values()[number];
        var note = new byte[status.hasNote() ? Short.toUnsignedInt(bytes.getShort()) : 0];
        bytes.get(note);
        if (status == Status.LEFT && note.length != ID_BYTES) {
            throw file.unreadable();
        }
        return status == Status.PRESENT ? Entry.PRESENT : new Entry(status, note);
    }

    /** Makes the loaded file durable; after a process crash it may be only in the page cache. */
    void sync() {
        file.disk().syncDirectory("");
    }

    /** Whether the directory is responsible for the log, even if it is planned, missing or being moved away. */
    boolean lists(PartitionId partition) {
        var entry = logs.get(partition);
        return entry != null && entry.isHeld();
    }

    /** Null for an unknown log. */
    @Nullable
    Status status(PartitionId partition) {
        var entry = logs.get(partition);
        return entry == null ? null : entry.status();
    }

    /** Logs that the directory holds, in order. */
    List<PartitionId> listed() {
        return logs.entrySet().stream()
                .filter(log -> log.getValue().isHeld())
                .map(Map.Entry::getKey)
                .toList();
    }

    int count() {
        return heldCount.get();
    }

    List<PartitionId> with(Status status) {
        if (counts.get(status.ordinal()) == 0) {
            return List.of();
        }
        return logs.entrySet().stream()
                .filter(log -> log.getValue().status() == status)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The folder name of a PLANNED or COPY entry, otherwise null. */
    @Nullable
    String plannedName(PartitionId partition) {
        var entry = logs.get(partition);
        return entry == null || (entry.status() != Status.PLANNED && entry.status() != Status.COPY)
                ? null
                : new String(entry.note(), StandardCharsets.UTF_8);
    }

    /** The directory that a log was moved to. */
    DirectoryId destination(PartitionId partition) {
        var entry = entry(partition);
        Invariant.check(entry.status() == Status.LEFT, "log %s has not moved to another directory", partition);
        return DirectoryId.of(entry.note());
    }

    /** Visits all entries in order. */
    public void forEach(BiConsumer<PartitionId, Status> visitor) {
        logs.forEach((partition, entry) -> visitor.accept(partition, entry.status()));
    }

    /** Adds PLANNED entries with their folder names; durable on return. */
    void plan(Map<PartitionId, String> folders) {
        var planned = new LinkedHashMap<PartitionId, Entry>();
        folders.forEach((partition, folder) -> planned.put(partition, Entry.named(Status.PLANNED, folder)));
        var before = onDisk;
        planned.forEach(this::put);
        if (before == null) {
            write();
        } else {
            replace(before, planned); // avoids encoding all entries again for each new topic
        }
    }

    /** Adds a COPY entry; durable on return. If the disk is full, throws and changes nothing. */
    void planFutureLog(PartitionId partition, String folder) {
        change(partition, Entry.named(Status.COPY, folder));
    }

    /** Durably turns a COPY entry into PRESENT if it has a folder, otherwise into PLANNED. */
    void promoteFutureLog(PartitionId partition, boolean hasFolder) {
        String folder = Objects.requireNonNull(plannedName(partition), "the future log was never created");
        Invariant.check(!lists(partition), "log %s is not a future log", partition);
        change(partition, hasFolder ? Entry.PRESENT : Entry.named(Status.PLANNED, folder));
    }

    /** Durably marks the log LEFT and returns a durable undo. On a full disk, either throws and changes nothing. */
    Runnable markMoved(PartitionId partition, DirectoryId destination) {
        var before = entry(partition);
        change(partition, new Entry(Status.LEFT, destination.bytes()));
        return () -> change(partition, before);
    }

    /** Stops listing a moved log, in memory only. */
    void disregard(PartitionId partition) {
        put(partition, new Entry(Status.LEFT, destination(partition).bytes(), true));
    }

    private void change(PartitionId partition, Entry entry) {
        var before = put(partition, entry);
        try {
            write();
        } catch (DiskException e) {
            if (e.isFull()) {
                restore(partition, before);
            }
            throw e;
        }
    }

    private void restore(PartitionId partition, @Nullable Entry before) {
        if (before == null) {
            remove(partition);
        } else {
            put(partition, before);
        }
    }

    /** Marks the logs PRESENT; durable on return. */
    void requireFolders(Collection<PartitionId> partitions) {
        partitions.forEach(partition -> put(partition, Entry.PRESENT));
        write();
    }

    /** Marks a moved log DELETING. Written with the next change, as the stored LEFT already implies the deletion. */
    void markDeleting(PartitionId partition) {
        put(partition, Entry.DELETING);
    }

    /** Durably marks the logs DELETING. On failure they stay listed, because a restart may find them. */
    void beginDelete(Collection<PartitionId> partitions) {
        var before = new LinkedHashMap<PartitionId, Entry>();
        partitions.forEach(partition -> before.put(partition, entry(partition)));
        before.keySet().forEach(partition -> put(partition, Entry.DELETING));
        try {
            write();
        } catch (DiskException e) {
            before.forEach(this::put);
            throw e;
        }
    }

    /** Removes logs whose folders are deleted; written with the next change. */
    void endDelete(Collection<PartitionId> partitions) {
        partitions.forEach(this::remove);
    }

    /** Removes a log that another directory lists; durable on return. */
    void disown(PartitionId partition) {
        remove(partition);
        write();
    }

    /** Durably rewrites the file. If the disk is full, throws and leaves the old file unchanged. */
    void write() {
        replace(new byte[0], logs);
    }

    /** Writes {@code first}, which is already encoded, and {@code then}. On reading, a partition's last entry wins. */
    private void replace(byte[] first, Map<PartitionId, Entry> then) {
        int size = first.length;
        for (var entry : then.values()) {
            size += entry.sizeBytes();
        }
        var bytes = ByteBuffer.wrap(Arrays.copyOf(first, size)).position(first.length);
        then.forEach((partition, entry) -> {
            partition.topic().writeTo(bytes);
            bytes.putInt(partition.partition()).put((byte) entry.status().ordinal());
            if (entry.status().hasNote()) {
                bytes.putShort((short) entry.note().length).put(entry.note());
            }
        });
        file.replace(bytes.flip());
        onDisk = bytes.array();
    }

    private Entry entry(PartitionId partition) {
        return Objects.requireNonNull(logs.get(partition), "the log is not in the directory's catalogue");
    }

    private @Nullable Entry put(PartitionId partition, Entry entry) {
        onDisk = null;
        adjustCounts(entry, 1);
        var before = logs.put(partition, entry);
        adjustCounts(before, -1);
        return before;
    }

    private void remove(PartitionId partition) {
        onDisk = null;
        adjustCounts(logs.remove(partition), -1);
    }

    private void adjustCounts(@Nullable Entry entry, int change) {
        if (entry != null) {
            counts.addAndGet(entry.status().ordinal(), change);
            heldCount.addAndGet(entry.isHeld() ? change : 0);
        }
    }
}
