package io.flotilla.chaos.soak;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

/**
 * How to run the soak scenario.
 *
 * @param seed determines the clients' pauses, and which node crashes
 * @param minutes how long clients run; less than 3 means 3, because group offsets take a minute to expire
 * @param leaks the leaks to plant in node 1
 * @param runbooks whether to run the runbooks afterwards
 * @param hold whether to leave the cluster running until the process is interrupted
 * @param roundTripMs added between nodes
 */
public record SoakSettings(
        String image,
        long seed,
        double minutes,
        Path folder,
        Set<Resource> leaks,
        boolean runbooks,
        boolean hold,
        int roundTripMs) {
    public static final double FULL_MINUTES = 20;

    private static final double MINUTES_MIN = 3;
    private static final double MINUTES_MAX = 120;

    public SoakSettings {
        if (!(minutes > 0 && minutes <= MINUTES_MAX)) {
            throw new IllegalArgumentException("minutes " + minutes + ": must be above 0 and at most " + MINUTES_MAX);
        }
        minutes = Math.max(minutes, MINUTES_MIN);
    }

    /** Returns how long the first nodes age. The remaining minute is for their replacement. */
    Duration ageing() {
        return Duration.ofSeconds(Math.round(minutes * 60) - 60);
    }

    /** Returns the first part of the ageing, in which caches fill and state does not expire yet. */
    Duration warmUp() {
        return Duration.ofSeconds(Math.max(60, ageing().toSeconds() / 4));
    }

    /** Returns the time per leaked unit at which a resource grows by twice its tolerance. */
    Duration leakInterval(Resource resource) {
        return ageing().minus(warmUp()).dividedBy(3).dividedBy(2 * resource.tolerance());
    }
}
