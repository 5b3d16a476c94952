package io.flotilla.bench.drive;

import java.util.concurrent.ExecutionException;

/** Finds the highest rate that passes a trial, to within 10%: by doubling or halving, and then by bisection. */
final class RateSearch {
    /** Below this rate, a trial of a few seconds has too few records for a 99th percentile. */
    private static final int RATE_MIN = 100;

    private static final int RATE_MAX = 10_000_000;
    private static final double RESOLUTION = 1.1;

    @FunctionalInterface
    interface Trial {
        boolean passes(int rate) throws InterruptedException, ExecutionException;
    }

    private RateSearch() {}

    /** Returns 0 if no rate passed. */
    static int highest(int firstRate, Trial trial) throws InterruptedException, ExecutionException {
        int passed = 0;
        int failed = 0;
        int rate = Math.max(firstRate, RATE_MIN);
        while (rate >= RATE_MIN && rate <= RATE_MAX && (failed == 0 || failed > passed * RESOLUTION)) {
            // The first failure caps the result, so a single stall must not decide it.
            if (trial.passes(rate) || (failed == 0 && trial.passes(rate))) {
                passed = rate;
            } else {
                failed = rate;
            }
            if (failed == 0) {
                rate *= 2;
            } else {
                rate = passed == 0 ? rate / 2 : (int) Math.sqrt((double) passed * failed);
            }
        }
        return passed;
    }
}
