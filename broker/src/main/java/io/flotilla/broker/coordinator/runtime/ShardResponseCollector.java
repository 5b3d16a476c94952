package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/** Merges the responses and errors of shards on several loops, in the order of their partitions. Thread-safe. */
final class ShardResponseCollector<T> {
    private final Map<Integer, List<T>> items = new ConcurrentSkipListMap<>();
    private final Map<Integer, FlotillaError> errors = new ConcurrentSkipListMap<>();
    private final BiConsumer<List<T>, List<FlotillaError>> onComplete;
    private final AtomicInteger remaining;

    /** @param loops each calls {@link #expect} for its shards, and then {@link #countDown} */
    ShardResponseCollector(int loops, BiConsumer<List<T>, List<FlotillaError>> onComplete) {
        this.remaining = new AtomicInteger(loops);
        this.onComplete = onComplete;
    }

    ResultCallback<List<T>> expect(int partition) {
        remaining.incrementAndGet();
        return ResultCallback.of(
                response -> {
                    items.put(partition, List.copyOf(response));
                    countDown();
                },
                error -> {
                    errors.put(partition, error);
                    countDown();
                });
    }

    void countDown() {
        if (remaining.decrementAndGet() == 0) {
            onComplete.accept(items.values().stream().flatMap(List::stream).toList(), List.copyOf(errors.values()));
        }
    }
}
