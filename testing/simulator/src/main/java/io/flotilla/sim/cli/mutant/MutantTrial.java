package io.flotilla.sim.cli.mutant;

import java.util.function.BooleanSupplier;

/** Looks for a check that fails with one mutant and passes without it. Not thread-safe. */
interface MutantTrial {
    enum Verdict {
        CAUGHT,
        ESCAPED,
        UNDECIDED
    }

    /** @param detail names the check that caught the mutant, or says why none did */
    record Result(Verdict verdict, String detail) {
        static final Result NOT_RUN = new Result(Verdict.UNDECIDED, "out of time");
    }

    Mutant mutant();

    /** Continues until there is a verdict, the mutant has run {@code runs} more times, or time runs out. */
    void run(long runs, BooleanSupplier timeLeft);

    Result result();
}
