package io.flotilla.cli.common;

import java.util.Map;

/** With acks=0, a record's callback reports success once it is sent, so only a metric shows a later failure. */
public final class UnreportedFailures {
    private UnreportedFailures() {}

    /** Fails if the metrics count a failed record. Call it after a flush, and only if no callback got an error. */
    public static void requireNone(Map<String, Double> producerMetrics) throws CommandFailure {
        long failed = producerMetrics.getOrDefault("record-error-total", 0.0).longValue();
        if (failed > 0) {
            throw new CommandFailure(failed + " records failed after they were sent: the leader rejected them, or did"
                    + " not respond and may have stored them; acks=0 hides the cause, and acks=1 shows it");
        }
    }
}
