package io.flotilla.quorum.raft;

import io.flotilla.model.disk.Inodes;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the free bytes and inodes of the metadata directory. A write to a full disk fails Ratis's log until the
 * process restarts, and the restart needs space too, so deferrable writes must stop earlier. One thread at a time
 * refreshes it; any thread reads it.
 */
final class FreeSpace {

    private static final Logger LOG = LoggerFactory.getLogger(FreeSpace.class);
    private static final String SPARE_FOLDER = "metadata-ballast-inodes";
    private static final long MIB = 1 << 20;
    private static final long ENOUGH = -1;

    /** An early snapshot needs this much new log, and at least the last snapshot's size divided by the divisor. */
    private static final long WORTHWHILE_BYTES = MIB;

    private static final int WORTHWHILE_DIVISOR = 8;

    /** Ratis preallocates 4 MiB for each new segment, and every election starts one. */
    private static final int BALLAST_MIB = 6;

    /** An election takes a file for the vote and one for the segment; a snapshot takes two. */
    private static final int INODES_NEEDED = 8;

    /** Empty files that reserve inodes. Only a start may free the first half, since others can take what is freed. */
    private static final int SPARE_FILES = 4 * INODES_NEEDED;

    private final Path directory;
    private final long bytesMin;
    private final Function<Path, Inodes> inodes;

    /** Free inodes at the last check if only the essential ones were left, otherwise ENOUGH. */
    private volatile long shortInodes = ENOUGH;

    /** Free bytes at the last check if they were below the minimum, otherwise ENOUGH. */
    private volatile long shortBytes = ENOUGH;

    private boolean checkFailed;

    /** Looked up once, because the lookup needs a file descriptor to read the mount table. */
    private @Nullable FileStore store;

    /** Without a count of inodes. */
    FreeSpace(Path directory, long bytesMin) {
        this(directory, bytesMin, any -> Inodes.UNLIMITED);
    }

    /** @param bytesMin the low-space threshold; 0 disables it, and the reserve of inodes */
    FreeSpace(Path directory, long bytesMin, Function<Path, Inodes> inodes) {
        this.inodes = inodes;
        this.directory = directory;
        this.bytesMin = bytesMin;
    }

    /** Checks the free space and logs transitions. If the check fails, the last value stays. */
    void refresh() {
        try {
            if (store == null) {
                store = Files.getFileStore(directory);
            }
            long usableBytes = store.getUsableSpace();
            update(usableBytes);
            checkInodes();
            adjustBallast(usableBytes);
            createSpareFiles(); // last, since its folder needs a block, which a full disk lacks
            if (checkFailed) {
                checkFailed = false;
                LOG.info("Free space check of {} succeeded again", directory);
            }
        } catch (IOException e) {
            if (!checkFailed) {
                checkFailed = true;
                LOG.warn("Free space check of {} failed; using the last known value", directory, e);
            }
        }
    }

    /** Holds space back while there is enough, so that the node can still start and delete topics on a full disk. */
    private void adjustBallast(long usableBytes) throws IOException {
        Path ballast = directory.resolve("metadata-ballast");
        long bytes = BALLAST_MIB * MIB;
        if (bytesMin == 0 || usableBytes < bytes) {
            Files.deleteIfExists(ballast);
        } else if (usableBytes - 2 * bytes >= bytesMin
                && shortInodes == ENOUGH
                && ballast.toFile().length() < bytes) {
            byte[] block = new byte[1 << 17];
            new Random(0).nextBytes(block); // so that the file system cannot compress it
            try (var out = Files.newOutputStream(ballast)) {
                for (long left = bytes; left > 0; left -= block.length) {
                    out.write(block);
                }
            }
        }
    }

    private void checkInodes() throws IOException {
        Inodes now = inodes.apply(directory);
        boolean was = shortInodes != ENOUGH;
        shortInodes = bytesMin > 0 && now.areExhausted() ? now.free() : ENOUGH;
        if (shortInodes != ENOUGH) {
            if (!was) {
                LOG.error(
                        "{} As the active controller, this node rejects creation requests. If none is left for its"
                                + " next file, the log fails and this node shuts down.",
                        inodeShortageMessage(now.free()));
            }
            releaseInodes(INODES_NEEDED, SPARE_FILES / 2);
            return;
        }
        if (was) {
            LOG.info("The metadata log has enough free inodes again: {} in {}", now.free(), directory);
        }
    }

    private void createSpareFiles() throws IOException {
        Inodes now = inodes.apply(directory);
        boolean fits = now.isLimited() && now.free() > Inodes.ESSENTIAL + SPARE_FILES + 1;
        if (bytesMin > 0 && fits && !Files.exists(spareFile(SPARE_FILES - 1))) {
            Files.createDirectories(directory.resolve(SPARE_FOLDER));
            for (int i = 0; i < SPARE_FILES; i++) {
                Files.write(spareFile(i), new byte[0]);
            }
        }
    }

    /** Call before the storage is checked, which may replace a file. */
    void releaseInodeForRepair() throws IOException {
        releaseInodes(1, 0);
    }

    /** Call just before Ratis opens the storage. */
    void releaseInodesForStart() throws IOException {
        releaseInodes(INODES_NEEDED, 0);
    }

    private void releaseInodes(int wanted, int filesKept) throws IOException {
        for (int i = SPARE_FILES - 1; i >= filesKept && inodes.apply(directory).free() < wanted; i--) {
            Files.deleteIfExists(spareFile(i));
        }
    }

    private Path spareFile(int number) {
        return directory.resolve(SPARE_FOLDER).resolve(Integer.toString(number));
    }

    /** Hysteresis: the shortage ends only when free space exceeds the minimum by an eighth. */
    void update(long usableBytes) {
        boolean was = isShort();
        if (usableBytes < bytesMin || (was && usableBytes < bytesMin + bytesMin / 8)) {
            shortBytes = usableBytes;
        } else {
            shortBytes = ENOUGH;
        }
        if (isShort() && !was) {
            LOG.error(
                    "{} Until space is freed, this node takes snapshots early and deletes the log before"
                            + " them, and as the active controller it rejects creation requests. Free space on that"
                            + " disk, or stop this node and move metadata.log.dir to a larger one; a restart also"
                            + " deletes the log retained for lagging followers. If the disk fills up, the log fails"
                            + " and this node shuts down.",
                    shortageMessage(usableBytes));
        } else if (was && !isShort()) {
            LOG.info("The metadata log has enough free space again: {} MiB in {}", usableBytes / MIB, directory);
        }
    }

    boolean isShort() {
        return shortBytes != ENOUGH;
    }

    /**
     * Whether space is low and an early snapshot would help. Twice the last snapshot's size must be free, since the new
     * one is written before an old one is deleted. There must also be enough log to purge.
     *
     * @param logBytes bytes of log since the last snapshot
     * @param snapshotBytes size of the last snapshot, 0 where there is none
     */
    boolean isSavedBy(long logBytes, long snapshotBytes) {
        return isShort()
                && logBytes >= Math.max(WORTHWHILE_BYTES, snapshotBytes / WORTHWHILE_DIVISOR)
                && shortBytes >= 2 * snapshotBytes;
    }

    /** Returns a message for operators if space is low. */
    Optional<String> shortage() {
        long found = shortBytes;
        long foundInodes = shortInodes;
        if (found != ENOUGH) {
            return Optional.of(shortageMessage(found));
        }
        return foundInodes == ENOUGH ? Optional.empty() : Optional.of(inodeShortageMessage(foundInodes));
    }

    private String inodeShortageMessage(long free) {
        return "Only %d inodes are free for the metadata log in %s, which needs more than %d. Delete topics, or other"
                        .formatted(free, directory, Inodes.ESSENTIAL)
                + " files of that file system.";
    }

    private String shortageMessage(long usableBytes) {
        return "Only %d MiB are free for the metadata log in %s, less than metadata.log.free.bytes.min (%d MiB)."
                .formatted(usableBytes / MIB, directory, bytesMin / MIB);
    }
}
