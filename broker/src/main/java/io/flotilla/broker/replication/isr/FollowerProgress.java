package io.flotilla.broker.replication.isr;

/** The leader's view of one replica in the current leader epoch. Owned by {@link LeaderState}. */
final class FollowerProgress {
    /** The replica has not reported in this epoch. */
    static final long UNKNOWN = -1;

    /** A replica is slow when its lag exceeds the maximum divided by this. */
    private static final int SLOW_LAG_DIVISOR = 4;

    /** How long a replica still counts as slow after it recovers, in multiples of the maximum lag. */
    private static final int SLOW_FOR_LAGS = 5;

    private final int brokerId;
    private final long logRevision;
    /** Epoch that the follower's fetch stream was opened with, or {@link #UNKNOWN}. */
    private long streamBrokerEpoch = UNKNOWN;
    /** The session in which the replica's log matched the leader's, or {@link #UNKNOWN}. */
    private long session = UNKNOWN;
    /** The replica holds all offsets below this, at the topic's durability; {@link #UNKNOWN} before its first fetch. */
    private long reportedOffset = UNKNOWN;
    /** The latest confirmation round that the replica has echoed (R15); 0 before the first. */
    private long seenRound;
    /** When its last request in this epoch arrived; Long.MIN_VALUE before the first. */
    private long heardAtNanos = Long.MIN_VALUE;
    /** A confirmation round has started since its last request. */
    private boolean awaited;

    /** While awaited: the start of that round, or the last message on its broker's stream if that is later. */
    private long silentSinceNanos;

    /** The latest known time at which the replica had the leader's whole log. */
    private long caughtUpAtNanos;
    /** The replica counts as slow until this time. */
    private long slowUntilNanos;

    /** A probe confirmed that its broker is dead, and no request has arrived since. */
    private boolean lost;
    /** The earliest time at which it may be proposed for the ISR. */
    private long joinAtNanos;

    FollowerProgress(int brokerId, long logRevision, long nowNanos) {
        this.brokerId = brokerId;
        this.logRevision = logRevision;
        this.caughtUpAtNanos = nowNanos;
        this.joinAtNanos = nowNanos;
        this.slowUntilNanos = nowNanos;
    }

    /** Checks a report's log revision, broker epoch and session. */
    ReportStatus validate(ReplicaReport report) {
        if (report.logRevision() != logRevision) {
            return ReportStatus.UNKNOWN_REPLICA;
        }
        if (report.brokerEpoch() < streamBrokerEpoch) {
            return ReportStatus.STALE_BROKER_EPOCH;
        }
        if (report.brokerEpoch() == streamBrokerEpoch && report.session() < session) {
            return ReportStatus.LATE;
        }
        return ReportStatus.ACCEPTED;
    }

    /** Whether the report belongs to the session in which the logs matched. */
    boolean matches(ReplicaReport report) {
        return report.brokerEpoch() == streamBrokerEpoch && report.session() == session;
    }

    /** Records that the replica's log matches the leader's in the report's session. */
    void startSession(ReplicaReport report) {
        if (!matches(report)) {
            streamBrokerEpoch = report.brokerEpoch();
            session = report.session();
            reportedOffset = UNKNOWN;
            seenRound = 0;
        }
    }

    void update(ReplicaReport report, LagCheck lagCheck) {
        if (reportedOffset != UNKNOWN && isSlow(lagCheck)) {
            slowUntilNanos = lagCheck.nowNanos() + SLOW_FOR_LAGS * lagCheck.lagNanosMax();
        }
        reportedOffset = Math.max(reportedOffset, Math.min(report.reportedOffset(), lagCheck.logEnd()));
        seenRound = Math.max(seenRound, report.seenRound());
        heardAtNanos = lagCheck.nowNanos();
        lost = false;
        awaited = false;
        caughtUpAtNanos = lagCheck.caughtUpAtNanos(reportedOffset, caughtUpAtNanos);
    }

    void onRoundStarted(long nowNanos) {
        if (!awaited) {
            awaited = true;
            silentSinceNanos = nowNanos;
        }
    }

    /** A broker that sends anything is reachable, and may have thousands of rounds to echo. */
    void onContacts(LastContactTimes contacts) {
        if (awaited) {
            silentSinceNanos = Math.max(silentSinceNanos, contacts.replicaHeardAtNanos(brokerId));
        }
    }

    boolean isAwaited() {
        return awaited;
    }

    /** Whether the replica has lacked records, or been silent during a round, for too long for the ISR (R17). */
    boolean isLagging(LagCheck lagCheck) {
        return lagCheck.exceedsMaxLag(lagCheck.caughtUpAtNanos(reportedOffset, caughtUpAtNanos))
                || (awaited && lagCheck.exceedsMaxLag(silentSinceNanos));
    }

    /** Whether its recent lag has stayed far below the maximum, which qualifies it to replace a slow leader. */
    boolean isFast(LagCheck lagCheck) {
        return lagCheck.nowNanos() - slowUntilNanos >= 0 && !isSlow(lagCheck);
    }

    boolean isSlow(LagCheck lagCheck) {
        long lagNanos = lagCheck.nowNanos() - lagCheck.caughtUpAtNanos(reportedOffset, caughtUpAtNanos);
        return lagNanos > lagCheck.lagNanosMax() / SLOW_LAG_DIVISOR;
    }

    /** Whether a member of the ISR may remain one. */
    boolean isInSync(LagCheck lagCheck) {
        return !lost && !isLagging(lagCheck);
    }

    /**
     * Whether a replica outside the ISR may join it (R3). A lagging replica may not: if both it and the high watermark
     * were stuck, it would leave and rejoin forever.
     */
    boolean canJoinIsr(long joinOffset, LagCheck lagCheck, Eligibility eligibility) {
        return reportedOffset >= joinOffset
                && isInSync(lagCheck)
                && lagCheck.nowNanos() - joinAtNanos >= 0
                && eligibility.mayJoin(brokerId, streamBrokerEpoch);
    }

    /**
     * Gives a follower that has not fetched yet the full maximum lag, counted from now instead of from the election.
     */
    void startLagTimer(long nowNanos) {
        if (reportedOffset == UNKNOWN) {
            caughtUpAtNanos = nowNanos;
        }
    }

    /** Whether the passage of time alone may move the replica into or out of the ISR. */
    boolean needsTicks(CommittedPartition committed, long logEnd, boolean idle) {
        if (committed.isr().contains(brokerId)) {
            return lost || awaited || (reportedOffset == UNKNOWN ? !idle : reportedOffset < logEnd);
        }
        return !lost && reportedOffset != UNKNOWN;
    }

    /** Marks the replica's broker as dead. Returns false if a later incarnation has already fetched. */
    boolean markDead(long brokerEpoch) {
        if (brokerEpoch < streamBrokerEpoch) {
            return false;
        }
        lost = true;
        return true;
    }

    void mayNotJoinBefore(long atNanos) {
        joinAtNanos = atNanos;
    }

    boolean heardWithin(long spanNanos, long nowNanos, LastContactTimes contacts) {
        if (heardAtNanos == Long.MIN_VALUE) {
            return false;
        }
        long streamAt = contacts.replicaHeardAtNanos(brokerId);
        return nowNanos - heardAtNanos < spanNanos || (streamAt != Long.MIN_VALUE && nowNanos - streamAt < spanNanos);
    }

    int brokerId() {
        return brokerId;
    }

    long logRevision() {
        return logRevision;
    }

    long streamBrokerEpoch() {
        return streamBrokerEpoch;
    }

    long reportedOffset() {
        return reportedOffset;
    }

    long seenRound() {
        return seenRound;
    }
}
