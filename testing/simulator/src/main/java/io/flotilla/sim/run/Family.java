package io.flotilla.sim.run;

import java.util.Locale;
import java.util.stream.Stream;

/** A million consecutive seeds that share a workload. The seeds outside all of these ranges are plain too. */
public enum Family {
    PLAIN(0),
    /** Share groups on ordinary topics. */
    QUEUES(1_000_000),
    KV(2_000_000),
    /** A queue that is administered through QueuesService. */
    JOBS(3_000_000),
    MIRROR(4_000_000),
    REMOTE(5_000_000),
    /** The plain workloads, on nodes whose files differ. */
    SETTINGS(6_000_000),
    SCHEMAS(7_000_000),
    /** Share groups whose filters change. */
    FILTERS(8_000_000),
    /** Topics that are deleted or lose their retention, and purges of the trash. */
    TRASH(9_000_000);

    private static final long SEEDS = 1_000_000;

    private final long first;

    Family(long first) {
        this.first = first;
    }

    public static Family of(long seed) {
        return Stream.of(values())
                .filter(family -> seed >= family.first && seed < family.first + SEEDS)
                .findFirst()
                .orElse(PLAIN);
    }

    /** Maps any number to a seed of this family: for {@code QUEUES}, both 17 and 2,000,017 to 1,000,017. */
    public long seed(long number) {
        return of(number) == this ? number : first + Math.floorMod(number, SEEDS);
    }

    /** Whether any of its seeds has transactional producers. */
    public boolean hasTransactions() {
        return this == PLAIN || this == QUEUES || this == REMOTE || this == SETTINGS;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
