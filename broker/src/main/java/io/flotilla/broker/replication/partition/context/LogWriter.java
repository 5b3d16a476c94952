package io.flotilla.broker.replication.partition.context;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Changes a partition's log off the loop. The partition defers all its tasks meanwhile, so the log has one writer. */
public interface LogWriter {
    /**
     * Runs blocking steps in order, until one throws. Loop thread only; the caller must not use the log afterwards.
     *
     * @param onDone gets what a step threw, on the loop and before any deferred task; it may rethrow that
     */
    void write(List<Runnable> steps, Consumer<@Nullable RuntimeException> onDone);
}
