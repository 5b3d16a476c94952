package io.flotilla.gateway.json;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.gateway.schema.SchemaSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * What the conversions of one broker share. Thread-safe.
 *
 * @param workers run the conversions that could hold up a loop
 * @param growth holds what encoded records exceed their JSON by, until they are replicated. Separate, since a large
 *     conversion waits until its pool is empty
 */
public record JsonContext(
        SchemaSource schemas,
        Executor workers,
        MemoryPool encoding,
        MemoryPool growth,
        MemoryPool decoding,
        HeldSchemas held) {
    public static JsonContext of(SchemaSource schemas, Executor workers, MemoryBudget budget) {
        return new JsonContext(
                schemas,
                workers,
                new MemoryPool(budget.limitBytes() / 16, budget::addPooled),
                new MemoryPool(budget.limitBytes() / 16, budget::addPooled),
                new MemoryPool(budget.limitBytes() / 16, budget::addPooled),
                new HeldSchemas(budget.limitBytes() / 4));
    }

    /**
     * Runs a conversion on a worker once the pool has granted its memory. If it succeeds, it must release the lease.
     */
    public <T> CompletableFuture<T> convert(MemoryPool pool, long bytes, Function<MemoryPool.Lease, T> conversion) {
        var granted = new CompletableFuture<Boolean>();
        MemoryPool.Lease lease = pool.acquire(bytes, () -> granted.complete(true));
        return granted.thenApplyAsync(none -> conversion.apply(lease), workers).whenComplete((result, failure) -> {
            if (failure != null) {
                lease.release();
            }
        });
    }
}
