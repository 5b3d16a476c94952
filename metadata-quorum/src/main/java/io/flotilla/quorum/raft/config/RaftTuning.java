package io.flotilla.quorum.raft.config;

/**
 * The tunable Raft settings; all others are fixed in {@code RaftSettings}.
 *
 * @param freeBytesMin below this much free space, the log is purged early; 0 disables that
 */
public record RaftTuning(ElectionTiming election, SnapshotPolicy snapshots, long freeBytesMin) {

    /** Room for a large snapshot and a few log segments. */
    public static final long FREE_BYTES_MIN = 256L << 20;

    public RaftTuning {
        if (freeBytesMin < 0) {
            throw new IllegalArgumentException("The minimum free space, " + freeBytesMin + " bytes, is negative.");
        }
    }

    public RaftTuning(ElectionTiming election, SnapshotPolicy snapshots) {
        this(election, snapshots, FREE_BYTES_MIN);
    }

    public static RaftTuning defaults() {
        return new RaftTuning(ElectionTiming.defaults(), SnapshotPolicy.defaults());
    }

    /**
     * A follower starts an election after a random time in this range without hearing from the leader.
     *
     * @param timeoutMsMin lower bound in milliseconds; the heartbeat interval is about half of it
     * @param timeoutMsMax upper bound in milliseconds, above the lower one
     */
    public record ElectionTiming(int timeoutMsMin, int timeoutMsMax) {

        public ElectionTiming {
            if (timeoutMsMin < 50 || timeoutMsMax <= timeoutMsMin) {
                throw new IllegalArgumentException("Election timeout " + timeoutMsMin + ".." + timeoutMsMax
                        + " ms: the lower bound must be at least 50 and below the upper one.");
            }
        }

        /** Fails over in about a second, and tolerates the GC pauses of a well-sized heap. */
        public static ElectionTiming defaults() {
            return new ElectionTiming(500, 1000);
        }
    }

    /**
     * When to take a snapshot, and how much log to retain for lagging followers.
     *
     * @param firstAfterEntries the first snapshot is due after this many entries, so that a restart knows that they are
     *     committed without contacting a leader
     * @param logBytes a snapshot is due after this many bytes of commands
     * @param intervalMs a snapshot is due after this long, if any entry was applied
     * @param preservedEntries entries below the snapshot that are not purged
     */
    public record SnapshotPolicy(int firstAfterEntries, long logBytes, long intervalMs, long preservedEntries) {

        public SnapshotPolicy {
            if (firstAfterEntries < 1 || logBytes < 1 || intervalMs < 1 || preservedEntries < 0) {
                throw new IllegalArgumentException("A snapshot policy needs positive bounds: first after "
                        + firstAfterEntries + " entries, " + logBytes + " bytes, " + intervalMs + " ms, keeping "
                        + preservedEntries + " entries.");
            }
        }

        /** Keeps replay after a restart below a second, and lets a follower lag by 20,000 entries. */
        public static SnapshotPolicy defaults() {
            return new SnapshotPolicy(256, 16L << 20, 600_000, 20_000);
        }
    }
}
