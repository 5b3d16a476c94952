package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import java.nio.ByteBuffer;
import java.util.Random;

/**
 * Reserves disk space so that a full disk does not take the directory offline. The ballast file is deleted when there
 * is no space to replace a required metadata file, and recreated afterwards. Empty files reserve inodes in the same
 * way, if the file system limits them. Thread-safe.
 */
final class Ballast {
    static final String FILE = "ballast";

    /** The ballast grows by this much. One step is enough for the catalogue or the offsets of some 40,000 logs. */
    private static final int STEP_BYTES = 4 << 20;

    /** One byte more than the LZ4 window, so a file system cannot compress the repeated block. */
    private static final int BLOCK_BYTES = 1 << 16;

    /** More than the directory's files that can be written at once, since each may take an inode that is freed. */
    private static final int SPARE_INODES = 8;

    private final Disk disk;
    private final long freeBytesMin;

    /** Written under this. */
    private volatile long bytes;

    /** Whether the file has its full size. This and the file are guarded by this. */
    private boolean isAllocated;

    /** Whether all the empty files exist. Guarded by this. */
    private boolean holdsInodes;

    /** @param freeBytesMin {@code log.free.bytes.min}; 0 disables the ballast */
    Ballast(Disk disk, long freeBytesMin) {
        this.disk = disk;
        this.freeBytesMin = freeBytesMin;
        this.bytes = Math.min(freeBytesMin, STEP_BYTES);
    }

    /** Whether a checkpoint on a full disk can first write journal entries that have no space allocated. */
    boolean coversJournalWrite() {
        return bytes >= STEP_BYTES;
    }

    /**
     * Makes the next refill large enough for one journal write, and then to replace a file of this size, even once it
     * has grown by a quarter.
     */
    synchronized void cover(long fileBytes) {
        long needed = BlockWriter.BUFFERED_BYTES_MAX + fileBytes + fileBytes / 4;
        long wanted = Math.min(freeBytesMin, (needed / STEP_BYTES + 1) * STEP_BYTES);
        if (wanted > bytes) {
            bytes = wanted;
            isAllocated = false;
        }
    }

    /** Runs a step that changes nothing if it throws FULL; in that case, deletes the ballast and retries it. */
    void runWithReserve(Runnable step) {
        try {
            step.run();
        } catch (DiskException e) {
            if (!e.isFull() || bytes == 0) {
                throw e;
            }
            releaseAndRun(step);
        }
        fill();
    }

    private synchronized void releaseAndRun(Runnable step) {
        try {
            for (int i = 0; i < SPARE_INODES && disk.inodes().areExhausted(); i++) {
                holdsInodes = false;
                if (disk.deleteIfExists(spareFile(i)) && DirectoryHealth.runIfSpace(step)) {
                    return;
                }
            }
            isAllocated = false;
            disk.deleteIfExists(FILE);
            step.run();
        } finally {
            fill(); // before other writers use the space
        }
    }

    /** Refills the file as far as space allows. A full disk here does not fail the step. */
    private synchronized void fill() {
        if (!isAllocated && bytes > 0) {
            isAllocated = DirectoryHealth.runIfSpace(this::append);
        }
        if (!holdsInodes && bytes > 0) {
            holdsInodes = !disk.inodes().isLimited() || DirectoryHealth.runIfSpace(this::createSpareFiles);
        }
    }

    private void createSpareFiles() {
        for (int i = 0; i < SPARE_INODES; i++) {
            if (!disk.exists(spareFile(i))) {
                disk.create(spareFile(i)).close();
            }
        }
    }

    /** The suffix lets a directory be formatted although it has them. */
    private static String spareFile(int number) {
        return FILE + "-" + number + LogFileNames.TEMPORARY;
    }

    private void append() {
        var block = new byte[BLOCK_BYTES];
        new Random(0).nextBytes(block);
        try (var file = disk.exists(FILE) ? disk.open(FILE) : disk.create(FILE)) {
            for (long left = bytes - file.size(); left > 0; left = bytes - file.size()) {
                file.append(ByteBuffer.wrap(block, 0, (int) Math.min(left, BLOCK_BYTES)));
            }
        }
    }
}
