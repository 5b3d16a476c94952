package io.flotilla.sim.cli.mutant;

import io.flotilla.sim.run.Workload;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/** Runs seeds with one mutant until it is caught: a seed fails with it and passes without it. Not thread-safe. */
final class MutantTrial {
    /** Runs a seed without a mutant: a seed that fails there too proves nothing about the mutant. */
    private static final LongFunction<List<String>> UNCHANGED = new MutatedSeed();

    private final Mutant mutant;
    private final Map<String, byte[]> changed;
    private long next;
    private long seeds;
    private String predicate = "";

    /**
     * @param changed the mutant's classes
     * @param first the first seed
     */
    MutantTrial(Mutant mutant, Map<String, byte[]> changed, long first) {
        this.mutant = mutant;
        this.changed = changed;
        this.next = switch (mutant.workload()) {
            case "queues" -> Workload.withQueues(first);
            case "kv" -> Workload.withKv(first);
            default -> first;
        };
    }

    /** Runs seeds until one catches the mutant, {@code seedsMax} have run in total, or time runs out. */
    void run(long seedsMax, BooleanSupplier timeLeft) {
        if (seeds >= seedsMax || !timeLeft.getAsBoolean()) {
            return;
        }
        LongFunction<List<String>> seedRun = seedRun(new MutantLoader(changed));
        while (seeds < seedsMax && !isCaught() && timeLeft.getAsBoolean()) {
            long seed = next++;
            if (mutant.workload().equals("transactions") && !Workload.hasTransactions(seed)) {
                continue;
            }
            List<String> failure = seedRun.apply(seed);
            seeds++;
            boolean caught = !failure.isEmpty() && UNCHANGED.apply(seed).isEmpty();
            predicate = caught ? failure.get(0) : "";
        }
    }

    /** A seed runner that uses the mutant's classes. Only JDK types can cross between the class loaders. */
    @SuppressWarnings("unchecked")
    private static LongFunction<List<String>> seedRun(MutantLoader loader) {
        try {
            return (LongFunction<List<String>>) loader.loadClass(MutatedSeed.class.getName())
                    .getDeclaredConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("a mutant's classes are incompatible with the simulator", e);
        }
    }

    Mutant mutant() {
        return mutant;
    }

    /** The number of seeds run; if the mutant is caught, the last one failed. */
    long seeds() {
        return seeds;
    }

    boolean isCaught() {
        return !predicate.isEmpty();
    }

    /** The invariant or the type of uncaught exception that caught the mutant; empty if none has. */
    String predicate() {
        return predicate;
    }
}
