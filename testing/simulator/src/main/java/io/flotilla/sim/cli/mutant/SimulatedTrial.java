package io.flotilla.sim.cli.mutant;

import java.util.List;
import java.util.PrimitiveIterator;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;

/** Runs seeds until one violates an invariant with the mutant and passes without it. Not thread-safe. */
final class SimulatedTrial implements MutantTrial {
    private final Mutant mutant;
    private final PrimitiveIterator.OfLong candidates;
    private final LongFunction<List<String>> mutated;
    private final LongPredicate passesUnchanged;
    private long seeds;
    private String lastIgnored = "";
    private Result result = Result.NOT_RUN;

    /** @param mutated runs a seed with the mutant; see {@link MutatedSeed} */
    SimulatedTrial(
            Mutant mutant,
            PrimitiveIterator.OfLong candidates,
            LongFunction<List<String>> mutated,
            LongPredicate passesUnchanged) {
        this.mutant = mutant;
        this.candidates = candidates;
        this.mutated = mutated;
        this.passesUnchanged = passesUnchanged;
    }

    @Override
    public void run(long runs, BooleanSupplier timeLeft) {
        for (long i = 0; i < runs && candidates.hasNext() && timeLeft.getAsBoolean(); i++) {
            long seed = candidates.nextLong();
            List<String> failure = mutated.apply(seed);
            seeds++;
            if (failure.isEmpty()) {
                continue;
            }
            if (failure.get(0).equals(MutatedSeed.NO_INVARIANT)) {
                lastIgnored = "; seed " + seed + " failed, but not by an invariant: " + failure.get(1);
            } else if (passesUnchanged.test(seed)) {
                result = new Result(Verdict.CAUGHT, failure.get(0) + " on seed " + seed + progress());
                return;
            } else {
                lastIgnored = "; seed " + seed + " also fails without the mutant";
            }
        }
        result = candidates.hasNext()
                ? new Result(Verdict.UNDECIDED, "out of time" + progress() + lastIgnored)
                : new Result(Verdict.ESCAPED, "no seed caught it" + progress() + lastIgnored);
    }

    private String progress() {
        return " (seeds run: " + seeds + ", expected: " + mutant.predicate() + ")";
    }

    @Override
    public Mutant mutant() {
        return mutant;
    }

    @Override
    public Result result() {
        return result;
    }
}
