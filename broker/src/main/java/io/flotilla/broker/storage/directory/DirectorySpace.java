package io.flotilla.broker.storage.directory;

import com.google.common.math.LongMath;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.Inodes;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the free space of a log directory. Leaders stop appending below {@code log.free.bytes.min}, followers below
 * half of it. The rest is reserved for each {@link SpaceUse}, and for truncations, recovery points, checkpoints and
 * deletions. {@link Inodes#reserve} is divided likewise. {@link #refresh} polls the disk about once a second, off the
 * loops; appends are subtracted in between. Thread-safe.
 */
public final class DirectorySpace {
    private static final Logger LOG = LoggerFactory.getLogger(DirectorySpace.class);

    private static final String HELP =
            "Free space on its file system, or delete records (retention.bytes, retention.ms," + " delete-records).";

    static final String INODES_HELP = "Delete topics, or other files of that file system; df -i shows its inodes.";

    /** The disk is also queried between polls, after appends of the free space divided by this. */
    private static final int RECHECK_DIVISOR = 32;

    private final Disk disk;
    private final long freeBytesMin;
    private final Runnable makeRoom;

    /** Bytes appended in the directory since it was opened. */
    private final AtomicLong appended = new AtomicLong();

    private final AtomicLong appendedSinceQuery = new AtomicLong();

    /** Free bytes at the last refresh, plus the bytes appended until then. */
    private volatile long freeWithoutAppends = Long.MAX_VALUE;

    /** Too little space for leader appends. */
    private volatile boolean low;

    /** Too little space for follower appends. */
    private volatile boolean veryLow;

    /** At the last refresh. */
    private volatile Inodes inodes = Inodes.UNLIMITED;

    /** Too few inodes for leader appends. */
    private volatile boolean lowOnInodes;

    /** Guarded by this: the last query failed. */
    private boolean unknown;

    /** @param freeBytesMin {@code log.free.bytes.min}; 0 disables the check and the polling */
    public DirectorySpace(Disk disk, long freeBytesMin) {
        this(disk, freeBytesMin, () -> {});
    }

    /** @param makeRoom evicts from the trash, which must be empty before the free space reaches the reserve */
    DirectorySpace(Disk disk, long freeBytesMin, Runnable makeRoom) {
        this.makeRoom = makeRoom;
        if (freeBytesMin < 0) {
            throw new IllegalArgumentException("log.free.bytes.min is " + freeBytesMin + ", it must not be negative");
        }
        this.disk = disk;
        this.freeBytesMin = freeBytesMin;
    }

    /** Queries the disk and logs state changes; a failed query keeps the last value. Blocks: not on a loop. */
    public void refresh() {
        makeRoom.run();
        if (freeBytesMin > 0) {
            queryDisk();
        }
    }

    private synchronized void queryDisk() {
        appendedSinceQuery.set(0);
        long before = appended.get();
        long free;
        try {
            free = disk.freeBytes();
        } catch (DiskException e) {
            if (!unknown) {
                LOG.warn(
                        "Cannot determine the free space of {}; using the last known value until a check succeeds",
                        disk.name(),
                        e);
            }
            unknown = true;
            return;
        }
        unknown = false;
        freeWithoutAppends = free > Long.MAX_VALUE - before ? Long.MAX_VALUE : free + before;
        boolean wasLow = isLow();
        inodes = disk.inodes();
        lowOnInodes = isBelow(inodes.reserve(), lowOnInodes, inodes.free());
        low = isBelow(freeBytesMin, low, free);
        veryLow = isBelow(freeBytesMin / 2, veryLow, free);
        if (isLow() && !wasLow) {
            LOG.warn("{} Reads continue; writes resume automatically once {} are free", lowSpaceMessage(), enough());
        } else if (wasLow && !isLow()) {
            LOG.info("Log directory {} has {} bytes free and accepts writes again", disk.name(), free);
        }
    }

    /** Applies a hysteresis of one eighth to avoid flapping. */
    private static boolean isBelow(long limit, boolean was, long free) {
        return free < (was ? limit + limit / 8 : limit);
    }

    private boolean isLow() {
        return low || lowOnInodes;
    }

    /** A file system that allocates inodes on demand lacks both when it is full, and then bytes are the cause. */
    private boolean lacksOnlyInodes() {
        return lowOnInodes && !low;
    }

    private String enough() {
        long reserve = inodes.reserve();
        return lacksOnlyInodes() ? (reserve + reserve / 8) + " inodes" : (freeBytesMin + freeBytesMin / 8) + " bytes";
    }

    private boolean hasInodes(int divisor) {
        Inodes now = inodes;
        return !now.areExhausted() && now.free() >= now.reserve() / divisor;
    }

    private long freeAsOfNow() {
        return freeWithoutAppends - appended.get();
    }

    /** Queries the file system. */
    public long freeBytes() {
        return disk.freeBytes();
    }

    /** Queries the file system. */
    public Inodes inodes() {
        return disk.inodes();
    }

    /** Queries the file system. Leaves out the blocks that it reserves for root. */
    public long totalBytes() {
        return LongMath.saturatedAdd(disk.usedBytes(), disk.freeBytes());
    }

    /** Accounts for bytes written to a log or a cleaned segment. Like that write, it may wait for the disk. */
    public void onAppended(long bytes) {
        appended.addAndGet(bytes);
        if (freeBytesMin > 0 && appendedSinceQuery.addAndGet(bytes) > freeAsOfNow() / RECHECK_DIVISOR) {
            lowerEstimate();
        }
    }

    /** The estimate misses the journal, and other directories and brokers on the same file system. */
    private void lowerEstimate() {
        appendedSinceQuery.set(0);
        long before = appended.get();
        try {
            long free = disk.freeBytes();
            if (free / 2 < freeBytesMin) { // the next poll may be too late
                makeRoom.run();
                long after = disk.freeBytes();
                if (after > free) {
                    queryDisk();
                    return;
                }
            }
            if (free < freeWithoutAppends - before) {
                freeWithoutAppends = free + before;
            }
        } catch (DiskException e) {
            LOG.debug("Cannot determine the free space of {} between polls", disk.name(), e);
        }
    }

    public boolean acceptsLeaderAppends() {
        return !isLow() && freeAsOfNow() >= freeBytesMin;
    }

    /** Whether a file of this size fits without using the reserve. */
    public boolean hasRoomFor(long bytes) {
        return !isLow() && freeAsOfNow() - bytes >= freeBytesMin;
    }

    /** Whether this many bytes fit in the part of the reserve that is open to this use. */
    public boolean hasRoomFor(SpaceUse use, long bytes) {
        return freeAsOfNow() - bytes >= freeBytesMin / use.divisor && hasInodes(use.divisor);
    }

    /** Accounts for a deleted file that was counted as appended. */
    public void onDiscarded(long bytes) {
        appended.addAndGet(-bytes);
    }

    public boolean acceptsFollowerAppends() {
        return !veryLow && freeAsOfNow() >= freeBytesMin / 2 && hasInodes(2);
    }

    /** The cause and remedy of rejected appends, for clients and operators. */
    public String lowSpaceMessage() {
        if (lacksOnlyInodes()) {
            Inodes now = inodes;
            return "log directory " + disk.name() + " has " + now.free()
                    + " inodes free, too few to accept writes with a reserve of " + now.reserve() + ". " + INODES_HELP;
        }
        return "log directory " + disk.name() + " has " + Math.max(0, freeAsOfNow())
                + " bytes free, too few to accept writes with log.free.bytes.min " + freeBytesMin
                + ". " + HELP;
    }

    /** The cause and remedy of stalled compaction, for operators. */
    public String noRoomToCleanMessage() {
        if (lacksOnlyInodes()) {
            return lowSpaceMessage();
        }
        String free = freeBytesMin == 0
                ? " has no room for a second copy of a segment. "
                : " has " + Math.max(0, freeAsOfNow())
                        + " bytes free, too few for a second copy of a segment in addition to" + " log.free.bytes.min "
                        + freeBytesMin
                        + ". ";
        return "log directory " + disk.name() + free + HELP;
    }
}
