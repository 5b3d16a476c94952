package io.flotilla.broker.request.api;

import com.google.common.collect.Lists;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.CompletableFutures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Handles a request for many partitions in steps, so that it does not fill the queues that other clients share.
 * Thread-safe.
 *
 * @param loop starts the steps, unless there is only one
 * @param size the entries per step
 * @param waitNanos how long a step waits at most for the previous one
 */
public record Steps(ControlLoop loop, int size, long waitNanos) {
    /** Returns the results of all steps, in order. */
    public <E, R> CompletableFuture<List<R>> run(
            List<E> entries, Function<List<E>, CompletableFuture<List<R>>> handler) {
        if (entries.size() <= size) {
            return handler.apply(entries);
        }
        List<CompletableFuture<List<R>>> results = new ArrayList<>();
        CompletableFuture<Boolean> due = CompletableFuture.completedFuture(true);
        for (List<E> step : Lists.partition(entries, size)) {
            var nextDue = new CompletableFuture<Boolean>();
            results.add(due.thenComposeAsync(
                    started -> {
                        ControlLoop.Timer timer = loop.after(waitNanos, () -> nextDue.complete(true));
                        return handler.apply(step).whenComplete((done, failure) -> {
                            timer.cancel();
                            nextDue.complete(true);
                        });
                    },
                    loop));
            due = nextDue;
        }
        return CompletableFutures.allAsList(results)
                .thenApply(all -> all.stream().flatMap(List::stream).toList());
    }
}
