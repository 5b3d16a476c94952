package io.flotilla.broker.storage.file;

/**
 * Scrub statistics of a directory since the broker started.
 *
 * @param last the last completed pass
 * @param lastEndMs its wall-clock end time; 0 if none
 * @param present the running pass, if {@code isReading}
 * @param total all passes, including the running one
 */
public record ScrubReport(Pass last, long lastEndMs, boolean isReading, Pass present, Pass total) {
    public static final ScrubReport NONE = new ScrubReport(Pass.NONE, 0, false, Pass.NONE, Pass.NONE);

    /**
     * Counters for one or more passes.
     *
     * @param logs logs read to the end
     * @param bytesCompared bytes compared with other replicas, which only the leader does
     * @param damaged corrupt logs
     * @param different logs that differ from another replica despite valid checksums
     */
    public record Pass(long logs, long bytes, long bytesCompared, long damaged, long different) {
        public static final Pass NONE = new Pass(0, 0, 0, 0, 0);

        public Pass plus(Pass more) {
            return new Pass(
                    logs + more.logs,
                    bytes + more.bytes,
                    bytesCompared + more.bytesCompared,
                    damaged + more.damaged,
                    different + more.different);
        }
    }

    ScrubReport withProgress(Pass now) {
        return new ScrubReport(last, lastEndMs, true, now, before().plus(now));
    }

    ScrubReport withCompleted(Pass whole, long nowMs) {
        return new ScrubReport(whole, nowMs, false, Pass.NONE, before().plus(whole));
    }

    private Pass before() {
        return new Pass(
                total.logs - present.logs,
                total.bytes - present.bytes,
                total.bytesCompared - present.bytesCompared,
                total.damaged - present.damaged,
                total.different - present.different);
    }
}
