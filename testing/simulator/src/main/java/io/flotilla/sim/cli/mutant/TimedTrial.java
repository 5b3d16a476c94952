package io.flotilla.sim.cli.mutant;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Adds up the real time that a mutant takes to compile and run, without its waits for a thread. Not thread-safe. */
final class TimedTrial implements MutantTrial {
    private final MutantTrial trial;
    private final LongSupplier clock;
    private long nanos;

    TimedTrial(MutantTrial trial, LongSupplier clock, long compileNanos) {
        this.trial = trial;
        this.clock = clock;
        this.nanos = compileNanos;
    }

    @Override
    public void run(long runs, BooleanSupplier timeLeft) {
        long startNanos = clock.getAsLong();
        trial.run(runs, timeLeft);
        nanos += clock.getAsLong() - startNanos;
    }

    double seconds() {
        return nanos / 1e9;
    }

    @Override
    public Mutant mutant() {
        return trial.mutant();
    }

    @Override
    public Result result() {
        return trial.result();
    }
}
