package io.flotilla.quorum.liveness;

/**
 * Doubles the upper bound of the election timeout while elections fail, and halves it while the leader is stable. The
 * {@code _TIMEOUTS} constants are multiples of the configured bound. Not thread-safe.
 */
public final class ElectionBackoff {
    public static final int FACTOR_MAX = 16;

    /** A lower cap for unanswered pre-votes: after a network partition, a long timeout would only delay recovery. */
    private static final int PRE_VOTE_FACTOR_MAX = 4;

    /** A normal failover may take two terms, if the first vote is split. */
    private static final int TERMS_WITHOUT_BACKOFF = 2;

    private static final int STABLE_TIMEOUTS = 3;
    private static final int DECAY_TIMEOUTS = 10;

    /** The local voter's state. */
    public enum State {
        HAS_LEADER,
        NO_LEADER,
        CANDIDATE
    }

    private final long timeoutNanos;
    private int factor = 1;
    private int termsSinceStable;
    private long term;
    private State state = State.NO_LEADER;

    /** When the term, the state or the factor last changed. */
    private long sinceNanos;

    /** @param timeoutNanos the configured upper bound */
    public ElectionBackoff(long timeoutNanos, long term) {
        this.timeoutNanos = timeoutNanos;
        this.term = term;
    }

    /** Returns the factor to apply now, from 1 to {@link #FACTOR_MAX}. */
    public int tick(long newTerm, State newState, long nowNanos) {
        if (newTerm != term && ++termsSinceStable > TERMS_WITHOUT_BACKOFF) {
            factor = Math.min(2 * factor, FACTOR_MAX);
        }
        if (newTerm != term || newState != state) {
            term = newTerm;
            state = newState;
            sinceNanos = nowNanos;
        }
        long timeouts = (nowNanos - sinceNanos) / timeoutNanos;
        if (state == State.HAS_LEADER && timeouts >= STABLE_TIMEOUTS) {
            termsSinceStable = 0;
        }
        if (state == State.HAS_LEADER && timeouts >= DECAY_TIMEOUTS && factor > 1) {
            factor /= 2;
            sinceNanos = nowNanos;
        } else if (state == State.CANDIDATE && timeouts >= 2L * factor && factor < PRE_VOTE_FACTOR_MAX) {
            factor *= 2;
            sinceNanos = nowNanos;
        }
        return factor;
    }
}
