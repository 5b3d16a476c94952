package io.flotilla.broker.isr;

/** The part of R13 that a leader and its broker's metadata responses must agree on. */
public final class Isolation {
    /** Covers a controller election, this broker's session timeout at the new controller, and clients' backoff. */
    private static final int FAILOVER_SESSIONS = 6;

    private Isolation() {}

    /**
     * Whether the controller has been silent for long enough to have replaced this broker, but clients may not have
     * moved yet. A broker cannot tell a cut from the death of its peers, so only in this window does it turn away
     * clients that it could serve.
     */
    public static boolean isFailoverWindow(long controllerSilentNanos, long sessionNanos) {
        return controllerSilentNanos >= sessionNanos && controllerSilentNanos < FAILOVER_SESSIONS * sessionNanos;
    }

    /**
     * Whether a leader without a controller hears too few followers to keep serving. In the failover window it needs
     * one even with min ISR 1, if the ISR has any: it cannot shrink the ISR alone, so it commits nothing, and a
     * follower may have replaced it.
     *
     * @param heard the followers in the committed ISR that were heard within a session timeout
     * @param minIsr min.insync.replicas, capped at the replication factor
     */
    public static boolean hearsTooFewFollowers(long heard, int isrSize, int minIsr, boolean failoverWindow) {
        return heard + 1 < minIsr || (failoverWindow && heard == 0 && isrSize > 1);
    }
}
