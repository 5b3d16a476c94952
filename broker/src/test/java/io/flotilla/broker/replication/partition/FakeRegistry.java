package io.flotilla.broker.replication.partition;

import io.flotilla.broker.coordinator.share.ValueSchemas;
import io.flotilla.model.id.SchemaKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A schema registry without a cache, as if every schema were evicted at once. */
final class FakeRegistry implements ValueSchemas {
    final Map<SchemaKey, Decoder> registered = new HashMap<>();
    final List<SchemaKey> lookups = new ArrayList<>();

    /** Each look-up waits for it, and fails with it. */
    CompletableFuture<Boolean> response = CompletableFuture.completedFuture(true);

    @Override
    public Decoder cached(SchemaKey key) {
        return null;
    }

    @Override
    public CompletableFuture<Optional<Decoder>> load(SchemaKey key) {
        lookups.add(key);
        return response.thenApply(responded -> Optional.ofNullable(registered.get(key)));
    }
}
