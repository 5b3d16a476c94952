package io.flotilla.sim.cli.mutant;

import io.flotilla.sim.run.Simulation;
import java.util.List;
import java.util.function.LongFunction;

/**
 * Runs one seed with the classes of its own class loader. Returns the violated invariant and its message, or an empty
 * list. Instantiated by reflection; not thread-safe.
 */
public final class MutatedSeed implements LongFunction<List<String>> {
    @Override
    public List<String> apply(long seed) {
        return Simulation.outcome(seed, null)
                .failure()
                .map(failure -> List.of(failure.predicate(), failure.seen()))
                .orElse(List.of());
    }
}
