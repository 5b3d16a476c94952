package io.flotilla.broker.replication.isr;

/** Decides whether a leader accepts writes (R13, R14). */
final class WriteGuard {
    private final IsrSettings settings;
    private final long beganAtNanos;
    private boolean newerEpochSeen;
    private boolean draining;
    /** Whether the drain is for a handover that the controller planned, rather than for shutdown. */
    private boolean planned;
    /** A planned drain is suspended while the controller, which must complete it, is unreachable. */
    private boolean suspended;

    private long drainingSinceNanos;

    WriteGuard(IsrSettings settings, long nowNanos) {
        this.settings = settings;
        this.beganAtNanos = nowNanos;
    }

    void onNewerEpoch() {
        newerEpochSeen = true;
    }

    boolean fenced() {
        return newerEpochSeen;
    }

    void drain(long nowNanos) {
        begin(nowNanos);
        planned = false;
        suspended = false;
    }

    void drainAsPlanned(long nowNanos) {
        planned |= !draining;
        begin(nowNanos);
    }

    private void begin(long nowNanos) {
        if (!draining) {
            draining = true;
            drainingSinceNanos = nowNanos;
        }
    }

    void endDrain() {
        draining = false;
        planned = false;
        suspended = false;
    }

    /** Whether a drain currently rejects writes. */
    boolean draining() {
        return draining && !suspended;
    }

    /** Whether a drain is pending, even if it is suspended. */
    boolean drains() {
        return draining;
    }

    /** Whether the drain has timed out waiting for pending acknowledgements. */
    boolean drainTimedOut(long nowNanos) {
        return draining() && nowNanos - drainingSinceNanos >= settings.drainNanosMax();
    }

    /**
     * Only the controller can complete a planned drain. Once it has been silent for a session timeout and the drain has
     * timed out, the leader accepts writes again unless it is isolated (R13), and restarts the drain when the
     * controller returns. If a resignation sent earlier still takes effect, the new leader's epoch fences this one.
     */
    void onContacts(long nowNanos, LastContactTimes contacts) {
        boolean silent = nowNanos - contacts.controllerHeardAtNanos() >= settings.sessionNanos();
        if (suspended && !silent) {
            drainingSinceNanos = nowNanos;
        }
        suspended = silent && planned && (suspended || drainTimedOut(nowNanos));
    }

    WriteStatus status(long nowNanos, LastContactTimes contacts, CommittedPartition committed, Followers followers) {
        if (newerEpochSeen) {
            return WriteStatus.DEPOSED;
        }
        onContacts(nowNanos, contacts);
        if (draining()) {
            return WriteStatus.DRAINING;
        }
        return isolated(nowNanos, contacts, committed, followers) ? WriteStatus.ISOLATED : WriteStatus.WRITABLE;
    }

    private boolean isolated(
            long nowNanos, LastContactTimes contacts, CommittedPartition committed, Followers followers) {
        long session = settings.sessionNanos();
        long silentNanos = nowNanos - contacts.controllerHeardAtNanos();
        if (nowNanos - beganAtNanos < session || silentNanos < session) {
            return false;
        }
        long heard = followers
                .members(committed)
                .filter(follower -> follower.heardWithin(session, nowNanos, contacts))
                .count();
        return Isolation.hearsTooFewFollowers(
                heard,
                committed.isr().size(),
                committed.isrSizeMin(),
                Isolation.isFailoverWindow(silentNanos, session));
    }
}
