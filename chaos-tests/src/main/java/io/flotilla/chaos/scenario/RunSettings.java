package io.flotilla.chaos.scenario;

import java.nio.file.Path;

/**
 * How to run a scenario.
 *
 * @param seed determines targets, pauses and load, but not the timing of the engine and the network
 * @param minutes how long to inject faults, 0.1 to 10
 * @param acks the producers' setting: all, or 1, which loses records
 * @param folder for the history and the logs
 * @param keep whether to keep them after a passing run
 * @param roundTripMs added between nodes
 */
public record RunSettings(
        String image, long seed, double minutes, String acks, Path folder, boolean keep, int roundTripMs) {
    private static final double MINUTES_MIN = 0.1;
    private static final double MINUTES_MAX = 10;

    public RunSettings {
        if (!(minutes >= MINUTES_MIN && minutes <= MINUTES_MAX)) {
            throw new IllegalArgumentException("minutes " + minutes + ": must be " + MINUTES_MIN + " to " + MINUTES_MAX
                    + ", because all records are read back within 3 minutes and checked in memory; for a"
                    + " longer test, run it again with other seeds");
        }
        if (!acks.equals("all") && !acks.equals("1")) {
            throw new IllegalArgumentException("acks " + acks + ": must be all or 1");
        }
    }

    /** Whether the run takes the shortcuts that the package's Javadoc lists. */
    boolean isShort() {
        return minutes < 1;
    }

    /** The number of faults that a run must inject: 2.5 per minute, but at least 1 and at most 5. */
    int minFaults() {
        return (int) Math.max(1, Math.min(5, Math.floor(minutes * 2.5)));
    }
}
