package io.flotilla.broker.isr;

/** The part of R13 that a leader and its broker's metadata responses must agree on. */
public final class Isolation {
    private Isolation() {}

    /**
     * Whether a leader without a controller hears too few followers to keep serving. With min ISR 1 it still needs one
     * if the ISR has any: it cannot shrink the ISR alone, so it commits nothing, and a follower may have replaced it.
     *
     * @param heard the followers in the committed ISR that were heard within a session timeout
     * @param minIsr min.insync.replicas, capped at the replication factor
     */
    public static boolean hearsTooFewFollowers(long heard, int isrSize, int minIsr) {
        return heard + 1 < minIsr || (heard == 0 && isrSize > 1);
    }
}
