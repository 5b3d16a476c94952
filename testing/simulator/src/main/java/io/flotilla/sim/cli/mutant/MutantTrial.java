package io.flotilla.sim.cli.mutant;

import java.util.List;
import java.util.Map;
import java.util.PrimitiveIterator;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/** Runs seeds with one mutant until it is caught: a seed fails with it and passes without it. Not thread-safe. */
final class MutantTrial {
    /** Whether a seed passes without a mutant. A seed that fails there too proves nothing about the mutant. */
    private static final Map<Long, Boolean> PASSES_UNCHANGED = new ConcurrentHashMap<>();

    private final Mutant mutant;
    private final Map<String, byte[]> changed;
    private final PrimitiveIterator.OfLong candidates;
    private long lastSeed;
    private long seeds;
    private String predicate = "";

    /**
     * @param changed the mutant's classes
     * @param candidates the seeds to try, without end
     */
    MutantTrial(Mutant mutant, Map<String, byte[]> changed, PrimitiveIterator.OfLong candidates) {
        this.mutant = mutant;
        this.changed = changed;
        this.candidates = candidates;
    }

    /** Runs seeds until one catches the mutant, {@code seedsMax} have run in total, or time runs out. */
    void run(SeedRunner runner, long seedsMax, BooleanSupplier timeLeft) {
        while (seeds < seedsMax && !isCaught() && timeLeft.getAsBoolean()) {
            lastSeed = candidates.nextLong();
            List<String> failure = runner.run(changed, lastSeed);
            seeds++;
            if (!failure.isEmpty() && passesUnchanged(runner, lastSeed)) {
                predicate = failure.get(0);
            }
        }
    }

    private static boolean passesUnchanged(SeedRunner runner, long seed) {
        Boolean passes = PASSES_UNCHANGED.get(seed);
        if (passes == null) { // not computeIfAbsent, which would block other threads for the whole run
            passes = runner.run(Map.of(), seed).isEmpty();
            PASSES_UNCHANGED.put(seed, passes);
        }
        return passes;
    }

    Mutant mutant() {
        return mutant;
    }

    /** The number of seeds run. */
    long seeds() {
        return seeds;
    }

    /** The last seed run; it caught the mutant if {@link #isCaught}. */
    long lastSeed() {
        return lastSeed;
    }

    boolean isCaught() {
        return !predicate.isEmpty();
    }

    /** The invariant or the type of uncaught exception that caught the mutant; empty if none has. */
    String predicate() {
        return predicate;
    }
}
