package io.flotilla.broker.replication.partition;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of a change to a log's files. Each step joins the end of the executor's queue, so all waiting logs
 * stage their checkpoint changes before the first one writes them.
 */
final class BlockingSteps {
    private BlockingSteps() {}

    /** @param onDone gets what a step threw, which ends the sequence; called on the executor */
    static void run(Executor executor, List<Runnable> steps, Consumer<@Nullable RuntimeException> onDone) {
        if (steps.isEmpty()) {
            onDone.accept(null);
            return;
        }
        Runnable task = () -> {
            try {
                steps.get(0).run();
            } catch (RuntimeException e) {
                onDone.accept(e);
                return;
            }
            run(executor, steps.subList(1, steps.size()), onDone);
        };
        try {
            executor.execute(task);
        } catch (RejectedExecutionException shuttingDown) {
            task.run();
        }
    }
}
