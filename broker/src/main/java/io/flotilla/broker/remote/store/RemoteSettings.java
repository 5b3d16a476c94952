package io.flotilla.broker.remote.store;

/**
 * The settings of tiering and backup.
 *
 * @param objectBytes the size at which a leader uploads a range, without waiting for local retention
 * @param taskIntervalMs how often a leader looks for records to upload or expire
 * @param sweepIntervalMs how often the store is listed, to find orphans
 * @param cacheBytes the disk space for downloaded chunks
 * @param backupIntervalMs the time between checkpoints; 0 takes none
 * @param backupRetentionMs how long a checkpoint is kept, unless it is the newest
 * @param scrub the pace at which stored objects are read back and verified
 */
public record RemoteSettings(
        int objectBytes,
        long taskIntervalMs,
        long sweepIntervalMs,
        long cacheBytes,
        long backupIntervalMs,
        long backupRetentionMs,
        Scrub scrub,
        Pages pages) {
    /** A manifest's objects move to a page once there are over {@code objectsMin}, until it has {@code objectsMax}. */
    public record Pages(int objectsMin, int objectsMax) {
        public static final Pages DEFAULT = new Pages(16, 1_024);
    }

    /**
     * @param bytesPerSecond for tiered objects, and again for those of the backup; 0 disables scrubbing
     * @param intervalMs between the end of one pass and the start of the next
     */
    public record Scrub(long bytesPerSecond, long intervalMs) {
        public static final Scrub OFF = new Scrub(0, 0);
    }

    public RemoteSettings(
            int objectBytes,
            long taskIntervalMs,
            long sweepIntervalMs,
            long cacheBytes,
            long backupIntervalMs,
            long backupRetentionMs,
            Scrub scrub) {
        this(
                objectBytes,
                taskIntervalMs,
                sweepIntervalMs,
                cacheBytes,
                backupIntervalMs,
                backupRetentionMs,
                scrub,
                Pages.DEFAULT);
    }

    public RemoteSettings withPages(Pages other) {
        return new RemoteSettings(
                objectBytes,
                taskIntervalMs,
                sweepIntervalMs,
                cacheBytes,
                backupIntervalMs,
                backupRetentionMs,
                scrub,
                other);
    }
}
