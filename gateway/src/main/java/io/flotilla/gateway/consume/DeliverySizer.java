package io.flotilla.gateway.consume;

/**
 * Chooses how many records a client gets in one delivery. It models the client's time for a delivery as a fixed part,
 * such as one write to a database, plus a part for each record. Only the second part counts against the target: smaller
 * deliveries would not shorten the first. Confined to the loop.
 */
final class DeliverySizer {
    /**
     * While the size does not grow, one delivery in this many is a probe: its different size reveals the fixed part.
     */
    private static final int DELIVERIES_PER_PROBE = 8;

    private final long targetNanos;
    private final int batchRecordsMax;
    private final int budgetMax;

    /** How many records the client is expected to process in fixedNanos + targetNanos; 1 to budgetMax. */
    private long budget = 1;

    /** At most shortestNanos. 0 until two samples differ enough in size. */
    private double fixedNanos;

    /**
     * The shortest recent sample. Without this bound, two samples of a client whose records vary could suggest any
     * fixed part.
     */
    private double shortestNanos = Double.MAX_VALUE;

    /** An earlier sample, for comparison with one that has at least twice or at most half its records. */
    private long referenceRecords;

    private double referenceNanos;

    /** The consecutive samples that did not allow twice the budget. */
    private long stalledSamples;

    DeliverySizer(long targetNanos, int batchRecordsMax, int budgetMax) {
        this.targetNanos = targetNanos;
        this.batchRecordsMax = batchRecordsMax;
        this.budgetMax = budgetMax;
    }

    /** The client took this long for these records. The budget grows as in TCP's slow start, and shrinks at once. */
    void onSample(long records, long elapsedNanos) {
        double nanos = (double) elapsedNanos;
        boolean comparable = records >= 2 * referenceRecords || 2 * records <= referenceRecords;
        if (comparable && referenceRecords > 0) {
            double recordNanos = (nanos - referenceNanos) / (records - referenceRecords);
            fixedNanos = Math.max(0, nanos - records * recordNanos);
        }
        if (comparable || records == referenceRecords) {
            referenceRecords = records;
            referenceNanos = nanos;
        }
        shortestNanos = Math.min(nanos, shortestNanos + (nanos - shortestNanos) / 8);
        fixedNanos = Math.min(fixedNanos, shortestNanos);
        long fitting = inTarget(records, nanos - fixedNanos);
        stalledSamples = fitting < 2 * budget ? stalledSamples + 1 : 0;
        // A budget above batchRecordsMax takes several deliveries, and each of them has the fixed part.
        long measured = Math.max(Math.min(fitting, batchRecordsMax), inTarget(records, nanos));
        budget = Math.min(Math.min(budget + records, measured), budgetMax);
    }

    private long inTarget(long records, double nanos) {
        return Math.max(1, (long) (records * (targetNanos / Math.max(1, nanos))));
    }

    long budget() {
        return budget;
    }

    /**
     * How many records may be unacknowledged. A client that acknowledges on a timer has samples of a whole window, so
     * the smallest window has a probe too.
     */
    long windowRecords() {
        return budget == 1 && stalledSamples % DELIVERIES_PER_PROBE == 4 ? 1 : 2 * budget;
    }

    /**
     * The size of the next delivery. A probe has half the ordinary size, which is safe, or else two records. Those fill
     * the window, so they are offered for two samples: one for each delivery that must be acknowledged first.
     */
    int nextRecords() {
        long phase = stalledSamples % DELIVERIES_PER_PROBE;
        if (budget == 1) {
            return phase == 1 || phase == 2 ? 2 : 1;
        }
        int records = (int) Math.min(budget, batchRecordsMax);
        return phase == 1 && budget < batchRecordsMax ? records / 2 : records;
    }
}
