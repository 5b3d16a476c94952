package io.flotilla.broker.remote.store;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;

/** The brokers that have no {@code remote.storage.uri}. They write nothing, so they need not agree. Thread-safe. */
final class BrokersWithoutStore {
    /** The broker epoch in which each was found to have none; a process never changes its store. */
    private final Map<Integer, Long> epochs = new ConcurrentHashMap<>();

    private final Set<Integer> probing = ConcurrentHashMap.newKeySet();
    private final IntFunction<CompletableFuture<Boolean>> lacksStore;

    BrokersWithoutStore(IntFunction<CompletableFuture<Boolean>> lacksStore) {
        this.lacksStore = lacksStore;
    }

    boolean contains(int broker, long epoch) {
        return epochs.getOrDefault(broker, -1L) == epoch;
    }

    /** Does nothing while an earlier probe of the broker is in flight. */
    void probe(int broker, long epoch) {
        if (probing.add(broker)) {
            var unused = lacksStore.apply(broker).whenComplete((lacks, failure) -> {
                if (failure == null && lacks) {
                    epochs.put(broker, epoch);
                }
                probing.remove(broker);
            });
        }
    }
}
