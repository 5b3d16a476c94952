package io.flotilla.broker.replication.isr;

/** The rules for detecting an isolated leader (R13), shared by partition leaders and metadata responses. */
public final class Isolation {
    /** End of the failover window, in session timeouts: covers a controller election, fencing and client backoff. */
    private static final int FAILOVER_SESSIONS = 6;

    private Isolation() {}

    /**
     * Whether the controller has been silent for long enough to have elected other leaders, but not so long that all
     * clients must have found them. A broker cannot tell a network partition from the failure of all its peers, so the
     * stricter isolation checks, which cost availability, apply only in this window.
     */
    public static boolean isFailoverWindow(long controllerSilentNanos, long sessionNanos) {
        return controllerSilentNanos >= sessionNanos && controllerSilentNanos < FAILOVER_SESSIONS * sessionNanos;
    }

    /**
     * Whether a leader that has lost the controller is in contact with too few followers to keep serving. In the
     * failover window, a leader whose ISR has followers needs one of them even with min ISR 1: it can neither commit
     * nor shrink the ISR alone, and a follower may have replaced it.
     *
     * @param heard the followers in the committed ISR that made contact within a session timeout
     * @param minIsr min.insync.replicas, capped at the replication factor
     */
    public static boolean hearsTooFewFollowers(long heard, int isrSize, int minIsr, boolean failoverWindow) {
        return heard + 1 < minIsr || (failoverWindow && heard == 0 && isrSize > 1);
    }
}
