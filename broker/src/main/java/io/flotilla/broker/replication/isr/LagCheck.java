package io.flotilla.broker.replication.isr;

/** The time, log end offset and recent samples against which replica lag is measured (R17). */
record LagCheck(long nowNanos, long logEnd, boolean inGracePeriod, LogEndSamples samples, long lagNanosMax) {
    /** The latest time at which the leader's log ended at or below the reported offset. */
    long caughtUpAtNanos(long reportedOffset, long knownNanos) {
        if (reportedOffset >= logEnd || (inGracePeriod && reportedOffset == FollowerProgress.UNKNOWN)) {
            return nowNanos;
        }
        if (reportedOffset == FollowerProgress.UNKNOWN) {
            return knownNanos;
        }
        long sampledNanos = samples.caughtUpAtNanos(reportedOffset, knownNanos);
        return sampledNanos - knownNanos > 0 ? sampledNanos : knownNanos;
    }

    boolean exceedsMaxLag(long caughtUpAtNanos) {
        return nowNanos - caughtUpAtNanos >= lagNanosMax;
    }
}
