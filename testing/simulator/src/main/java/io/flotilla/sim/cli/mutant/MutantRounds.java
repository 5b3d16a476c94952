package io.flotilla.sim.cli.mutant;

import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Runs mutants in two rounds: first a few seeds each, which catch most mutants, then the remaining seeds for the rest.
 * So the mutants that need many seeds do not use up a time limit. Each thread has its own {@link SeedRunner}.
 */
final class MutantRounds {
    private static final long FIRST_ROUND_SEEDS = 4;
    private static final ThreadLocal<SeedRunner> RUNNER = ThreadLocal.withInitial(SeedRunner::new);

    private final List<MutantTrial> trials;
    private final int threads;
    private final LongSupplier nanosLeft;

    /** @param nanosLeft no further seed starts once this is not positive */
    MutantRounds(List<MutantTrial> trials, int threads, LongSupplier nanosLeft) {
        this.trials = List.copyOf(trials);
        this.threads = threads;
        this.nanosLeft = nanosLeft;
    }

    /**
     * Runs until every mutant is caught or has run all its seeds, or time runs out.
     *
     * @param caught called for each mutant as it is caught
     */
    void run(long seedsMax, Consumer<MutantTrial> caught) throws InterruptedException {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            runRound(pool, trials, Math.min(FIRST_ROUND_SEEDS, seedsMax), caught);
            List<MutantTrial> left =
                    trials.stream().filter(trial -> !trial.isCaught()).toList();
            runRound(pool, left, seedsMax, caught);
        } finally {
            pool.shutdownNow();
        }
    }

    /** Runs each mutant until it is caught or has run {@code seeds} seeds in total. */
    private void runRound(ExecutorService pool, List<MutantTrial> left, long seeds, Consumer<MutantTrial> caught)
            throws InterruptedException {
        ExecutorCompletionService<MutantTrial> running = new ExecutorCompletionService<>(pool);
        for (MutantTrial trial : left) {
            running.submit(() -> {
                trial.run(RUNNER.get(), seeds, () -> nanosLeft.getAsLong() > 0);
                return trial;
            });
        }
        for (int i = 0; i < left.size(); i++) {
            try {
                MutantTrial trial = running.take().get();
                if (trial.isCaught()) {
                    caught.accept(trial);
                }
            } catch (ExecutionException e) {
                throw new IllegalStateException("a mutant could not be run: " + e.getCause(), e.getCause());
            }
        }
    }
}
