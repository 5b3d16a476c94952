package io.flotilla.broker.isr;

/** The time, log end offset and recent samples against which replica lag is measured (R17). */
record LagCheck(long nowNanos, long logEnd, boolean atRest, LogEndSamples samples, long lagNanosMax) {
    /** The latest time at which the leader's log ended at or below the reported offset. */
    long caughtUpAtNanos(long reportedOffset, long knownNanos) {
        if (reportedOffset >= logEnd || (atRest && reportedOffset == FollowerProgress.NOTHING)) {
            return nowNanos;
        }
        if (reportedOffset == FollowerProgress.NOTHING) {
            return knownNanos;
        }
        long sampledNanos = samples.caughtUpAtNanos(reportedOffset, knownNanos);
        return sampledNanos - knownNanos > 0 ? sampledNanos : knownNanos;
    }

    boolean exceedsMaxLag(long caughtUpAtNanos) {
        return nowNanos - caughtUpAtNanos >= lagNanosMax;
    }
}
