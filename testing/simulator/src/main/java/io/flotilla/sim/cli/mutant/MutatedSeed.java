package io.flotilla.sim.cli.mutant;

import io.flotilla.sim.check.Violation;
import io.flotilla.sim.run.Simulation;
import java.util.List;
import java.util.function.LongFunction;

/**
 * Runs one seed with the classes of its own class loader. Returns the violated invariant and the failure, or an empty
 * list if the seed passes. Instantiated by reflection; not thread-safe.
 */
public final class MutatedSeed implements LongFunction<List<String>> {
    /** Takes the invariant's place if the seed failed by an exception or an unexpected error. */
    static final String NO_INVARIANT = "NoErrors";

    @Override
    public List<String> apply(long seed) {
        return Simulation.outcome(seed, null)
                .failure()
                .map(failure -> describe(failure.cause()))
                .orElse(List.of());
    }

    static List<String> describe(Throwable failure) {
        return List.of(
                failure instanceof Violation violation ? violation.predicate() : NO_INVARIANT, failure.toString());
    }
}
