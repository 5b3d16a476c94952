package io.flotilla.sim.cli.mutant;

import io.flotilla.sim.cli.mutant.MutantTrial.Verdict;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Runs mutants in two rounds: first the test or a few seeds of each, which catch most mutants, then the remaining seeds
 * for the rest. So the mutants that need many seeds do not use up a time limit.
 */
final class MutantRounds {
    private static final long FIRST_ROUND_SEEDS = 4;

    private final List<TimedTrial> trials;
    private final int threads;
    private final LongSupplier nanosLeft;

    /** @param nanosLeft no further test or seed starts once this is not positive */
    MutantRounds(List<TimedTrial> trials, int threads, LongSupplier nanosLeft) {
        this.trials = List.copyOf(trials);
        this.threads = threads;
        this.nanosLeft = nanosLeft;
    }

    /**
     * Runs until every mutant has a verdict, or time runs out.
     *
     * @param decided called for each mutant as it is caught or escapes
     */
    void run(Consumer<TimedTrial> decided) throws InterruptedException {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            runRound(pool, trials, FIRST_ROUND_SEEDS, decided);
            List<TimedTrial> left = trials.stream()
                    .filter(trial -> trial.result().verdict() == Verdict.UNDECIDED)
                    .toList();
            runRound(pool, left, Long.MAX_VALUE, decided);
        } finally {
            pool.shutdownNow();
        }
    }

    private void runRound(ExecutorService pool, List<TimedTrial> left, long seeds, Consumer<TimedTrial> decided)
            throws InterruptedException {
        ExecutorCompletionService<TimedTrial> running = new ExecutorCompletionService<>(pool);
        for (TimedTrial trial : left) {
            running.submit(() -> {
                trial.run(seeds, () -> nanosLeft.getAsLong() > 0);
                return trial;
            });
        }
        for (int i = 0; i < left.size(); i++) {
            try {
                TimedTrial trial = running.take().get();
                if (trial.result().verdict() != Verdict.UNDECIDED) {
                    decided.accept(trial);
                }
            } catch (ExecutionException e) {
                throw new IllegalStateException("a mutant could not be run: " + e.getCause(), e.getCause());
            }
        }
    }
}
