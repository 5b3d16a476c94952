package io.flotilla.sim.cli.seeds;

import io.flotilla.sim.run.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Runs seeds in parallel, each on one thread. It repeats some to check that they are deterministic. */
final class SeedRun {
    /**
     * The third seed runs twice, and then one in this many. A run of one seed reproduces a failure, and repeats none.
     */
    private static final int TWICE_ONE_IN = 100;

    private final AtomicLong finished = new AtomicLong();
    private final LongFunction<Outcome> simulation;
    private final Seeds seeds;
    private final int threads;
    private final LongSupplier nanosLeft;
    private final AtomicReference<@Nullable Throwable> broken = new AtomicReference<>();

    /** @param nanosLeft no further seed starts once this is not positive */
    SeedRun(LongFunction<Outcome> simulation, Seeds seeds, int threads, LongSupplier nanosLeft) {
        this.simulation = simulation;
        this.seeds = seeds;
        this.threads = threads;
        this.nanosLeft = nanosLeft;
    }

    /**
     * Runs the seeds. The callbacks are called by one thread at a time.
     *
     * @param done receives each seed's outcome
     * @param differs receives a seed whose second run differed
     * @throws IllegalStateException if a worker failed, so that seeds were skipped
     */
    void run(Consumer<Outcome> done, Consumer<Outcome> differs) throws InterruptedException {
        List<Thread> workers = new ArrayList<>();
        for (int i = 0; i < threads; i++) {
            Thread worker = new Thread(() -> work(done, differs), "seeds-" + i);
            worker.setUncaughtExceptionHandler((thread, failure) -> broken.compareAndSet(null, failure));
            workers.add(worker);
            worker.start();
        }
        for (Thread worker : workers) {
            worker.join();
        }
        Throwable failure = broken.get();
        if (failure != null) {
            throw new IllegalStateException("the simulator itself failed", failure);
        }
    }

    private void work(Consumer<Outcome> done, Consumer<Outcome> differs) {
        while (nanosLeft.getAsLong() > 0) {
            OptionalLong seed = seeds.next();
            if (seed.isEmpty()) {
                return;
            }
            Outcome outcome = simulation.apply(seed.getAsLong());
            boolean same = true;
            if (finished.incrementAndGet() % TWICE_ONE_IN == 3) {
                Outcome again = simulation.apply(seed.getAsLong());
                same = again.extent().equals(outcome.extent())
                        && again.counts().equals(outcome.counts())
                        && again.failure().isPresent() == outcome.failure().isPresent();
            }
            seeds.ran(outcome.seed(), outcome.isNonVacuous());
            seeds.counted(outcome.counts());
            synchronized (this) {
                done.accept(outcome);
                if (!same) {
                    differs.accept(outcome);
                }
            }
        }
    }
}
