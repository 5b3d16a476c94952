package io.flotilla.broker.isr;

/** What a leader knows of one replica in its current epoch. Owned by the leader's state. */
final class FollowerProgress {
    /** Stands for "nothing heard in this epoch". */
    static final long NOTHING = -1;

    /** A replica is slow when its lag exceeds the maximum divided by this. */
    private static final int SLOW_LAG_DIVISOR = 4;

    /** How long a replica stays slow, in multiples of the maximum lag. */
    private static final int SLOW_FOR_LAGS = 5;

    private final int brokerId;
    private final long logRevision;
    /** Epoch that the follower's fetch stream was opened with, or {@link #NOTHING}. */
    private long streamBrokerEpoch = NOTHING;
    /** Session in which the replica's log was found to agree with ours, or {@link #NOTHING}. */
    private long session = NOTHING;
    /** The replica holds all offsets below this, at the topic's durability; {@link #NOTHING} before its first fetch. */
    private long reportedOffset = NOTHING;
    /** The largest round that it has seen; 0 before the first. */
    private long seenRound;
    /** When it last spoke in this epoch; Long.MIN_VALUE before. */
    private long heardAtNanos = Long.MIN_VALUE;
    /** The last moment known at which it held all that the log held. */
    private long caughtUpAtNanos;
    /** It counts as slow before this time. */
    private long slowUntilNanos;

    /** Proven dead, and not heard since. */
    private boolean lost;
    /** When it may next be proposed for the ISR. */
    private long joinAtNanos;

    FollowerProgress(int brokerId, long logRevision, long nowNanos) {
        this.brokerId = brokerId;
        this.logRevision = logRevision;
        this.caughtUpAtNanos = nowNanos;
        this.joinAtNanos = nowNanos;
        this.slowUntilNanos = nowNanos;
    }

    /** Judges a message before its offset is believed. */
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
        return ReportStatus.TAKEN;
    }

    /** Whether the message belongs to the session whose log was found to agree with ours. */
    boolean matches(ReplicaReport report) {
        return report.brokerEpoch() == streamBrokerEpoch && report.session() == session;
    }

    /** Starts a session in which the replica's log agrees with ours. */
    void startSession(ReplicaReport report) {
        if (!matches(report)) {
            streamBrokerEpoch = report.brokerEpoch();
            session = report.session();
            reportedOffset = NOTHING;
            seenRound = 0;
        }
    }

    void update(ReplicaReport report, LagCheck lagCheck) {
        if (reportedOffset != NOTHING && isSlow(lagCheck)) {
            slowUntilNanos = lagCheck.nowNanos() + SLOW_FOR_LAGS * lagCheck.lagNanosMax();
        }
        reportedOffset = Math.max(reportedOffset, Math.min(report.reportedOffset(), lagCheck.logEnd()));
        seenRound = Math.max(seenRound, report.seenRound());
        heardAtNanos = lagCheck.nowNanos();
        lost = false;
        caughtUpAtNanos = lagCheck.caughtUpAtNanos(reportedOffset, caughtUpAtNanos);
    }

    /** Whether the replica was last caught up too long ago for the ISR (R17). */
    boolean isLagging(LagCheck lagCheck) {
        return lagCheck.exceedsMaxLag(lagCheck.caughtUpAtNanos(reportedOffset, caughtUpAtNanos));
    }

    /** Whether its recent lag has stayed far below the maximum, so that it would do better than a slow leader. */
    boolean isFast(LagCheck lagCheck) {
        return lagCheck.nowNanos() - slowUntilNanos >= 0 && !isSlow(lagCheck);
    }

    private boolean isSlow(LagCheck lagCheck) {
        long lagNanos = lagCheck.nowNanos() - lagCheck.caughtUpAtNanos(reportedOffset, caughtUpAtNanos);
        return lagNanos > lagCheck.lagNanosMax() / SLOW_LAG_DIVISOR;
    }

    /** Whether a member of the ISR may remain one. */
    boolean isInSync(LagCheck lagCheck) {
        return !lost && !isLagging(lagCheck);
    }

    /**
     * Whether a replica outside the ISR may join it (R3). A late one may not, or a frozen replica at a frozen high
     * watermark would leave and join for ever.
     */
    boolean canJoinIsr(long joinOffset, LagCheck lagCheck, Eligibility eligibility) {
        return reportedOffset >= joinOffset
                && isInSync(lagCheck)
                && lagCheck.nowNanos() - joinAtNanos >= 0
                && eligibility.mayJoin(brokerId, streamBrokerEpoch);
    }

    /**
     * The leader begins to wait for its followers: one that has not spoken yet has all the time from now on, not what
     * is left since the leadership began.
     */
    void startLagTimer(long nowNanos) {
        if (reportedOffset == NOTHING) {
            caughtUpAtNanos = nowNanos;
        }
    }

    /** Whether time alone may change what becomes of the replica. */
    boolean needsTicks(CommittedPartition committed, long logEnd, boolean wantsNothing) {
        if (committed.isr().contains(brokerId)) {
            return lost || (reportedOffset == NOTHING ? !wantsNothing : reportedOffset < logEnd);
        }
        return !lost && reportedOffset != NOTHING;
    }

    /** Takes the proof that the run of the broker behind the stream is dead; false when a later one has spoken. */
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
