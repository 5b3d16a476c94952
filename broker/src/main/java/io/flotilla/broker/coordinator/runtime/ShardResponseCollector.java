package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/** A callback that several shards share. It merges their responses and errors. Loop thread only. */
final class ShardResponseCollector<T> implements ResultCallback<List<T>> {
    private final List<T> items = new ArrayList<>();
    private final List<FlotillaError> errors = new ArrayList<>();
    private final BiConsumer<List<T>, List<FlotillaError>> onComplete;
    private int remaining;

    /** @param shards at least 1 */
    ShardResponseCollector(int shards, BiConsumer<List<T>, List<FlotillaError>> onComplete) {
        this.remaining = shards;
        this.onComplete = onComplete;
    }

    @Override
    public void onResult(List<T> response) {
        items.addAll(response);
        onShardDone();
    }

    @Override
    public void onFailure(FlotillaError error) {
        errors.add(error);
        onShardDone();
    }

    private void onShardDone() {
        if (--remaining == 0) {
            onComplete.accept(items, errors);
        }
    }
}
