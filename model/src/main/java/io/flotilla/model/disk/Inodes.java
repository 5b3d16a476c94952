package io.flotilla.model.disk;

/**
 * The inodes of a file system, as {@code df -i} shows them. Each file and directory takes one, and without any the disk
 * is full, whatever its free bytes.
 */
public record Inodes(long total, long free) {

    /** A file system without a limit, or one that does not report it. */
    public static final Inodes UNLIMITED = new Inodes(Long.MAX_VALUE, Long.MAX_VALUE);

    /** The last inodes, which only the files that a node needs in order to run may take. */
    public static final int ESSENTIAL = 32;

    private static final int RESERVE_MAX = 1024;
    private static final int RESERVE_DIVISOR = 8;
    private static final double USED_SHARE_MAX = 0.7;

    /** File systems without a limit report 0, -1, or more free inodes than they have. */
    public static Inodes reported(long total, long free) {
        return total <= 0 || free < 0 || free > total ? UNLIMITED : new Inodes(total, free);
    }

    public boolean isLimited() {
        return total != Long.MAX_VALUE;
    }

    /** The free inodes below which producers' writes stop. */
    public long reserve() {
        return Math.clamp(total / RESERVE_DIVISOR, 2 * ESSENTIAL, RESERVE_MAX);
    }

    /** Whether less than twice the reserve is free. */
    public boolean areNearReserve() {
        return free < 2 * reserve();
    }

    /** Whether files that are kept only for convenience must go: 70 % are used, or the reserve is near. */
    public boolean areScarce() {
        return areNearReserve() || (double) (total - free) >= USED_SHARE_MAX * (double) total;
    }

    /** Whether only the essential ones are left. */
    public boolean areExhausted() {
        return free <= ESSENTIAL;
    }
}
