package io.flotilla.broker.storage.directory;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.record.bytes.Crc32c;
import java.nio.ByteBuffer;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Reads a {@link CommitJournal} file, and skips invalid bytes up to the next valid header. */
public final class JournalReader {
    private static final int ENTRY_BYTES_MAX = JournalEntry.HEADER_BYTES + JournalEntry.DATA_BYTES_MAX;

    /**
     * A preallocated file ends after this many bytes without a valid header, so unused space does not slow a restart.
     */
    private static final int GAP_BYTES_MAX = 8 << 20;

    private JournalReader() {}

    /** Receives the entries in file order. */
    public interface Visitor {
        /** @param data valid only during the call; null if it is incomplete or fails its checksum */
        void visit(JournalEntry entry, @Nullable ByteBuffer data);
    }

    /** Visits the entries with a valid header, and returns the positions at which a header was expected but invalid. */
    public static NavigableSet<Long> read(Disk disk, String path, long number, Visitor visitor) {
        var invalid = new TreeSet<Long>();
        try (var file = disk.open(path)) {
            long size = file.size();
            var window = ByteBuffer.allocate((int) Math.min(size, 4L * ENTRY_BYTES_MAX))
                    .limit(0);
            long windowStart = 0;
            long expected = 0;
            long at = 0;
            long gapMax = CommitJournal.isPreallocated(number) ? GAP_BYTES_MAX : size;
            while (at < size && at - expected <= gapMax) {
                if (Math.min(size, at + ENTRY_BYTES_MAX) > windowStart + window.limit()) {
                    windowStart = at;
                    file.read(at, window.clear());
                    window.flip();
                }
                int index = (int) (at - windowStart);
                var entry = JournalEntry.read(window, index, number, at);
                if (entry == null) {
                    if (at == expected) {
                        invalid.add(expected);
                    }
                    at++;
                } else {
                    visitor.visit(entry, data(entry, window, index + JournalEntry.HEADER_BYTES));
                    expected = entry.nextFilePosition();
                    at = expected;
                }
            }
        }
        return invalid;
    }

    private static @Nullable ByteBuffer data(JournalEntry entry, ByteBuffer window, int from) {
        int to = from + entry.length();
        return to <= window.limit() && Crc32c.of(window, from, to) == entry.dataCrc()
                ? window.slice(from, entry.length())
                : null;
    }
}
