package io.flotilla.gateway.stream;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.request.network.MemoryBudget;

/**
 * The shares of the node's memory budget for all streams that deliver to clients. Thread-safe.
 *
 * @param state caps the state of streams and their partitions, which is charged to their connections
 * @param polls the responses of long polls; a stream never waits for this pool
 * @param fetches batches that are in flight or not yet delivered
 * @param decompression decompressed batches; a separate pool, since streams wait for it while holding fetch leases
 * @param copies what cursors keep of local logs; a separate pool, since streams wait for it while holding fetch leases
 * @param shared the encoded records that streams share; a stream never waits for this pool
 * @param watches large responses of key watches, from their request until they are sent
 */
public record ConsumeMemory(
        MemoryBudget budget,
        MemoryPool state,
        MemoryPool polls,
        MemoryPool fetches,
        MemoryPool decompression,
        MemoryPool copies,
        MemoryPool shared,
        MemoryPool watches,
        ResponseArrays responses) {
    public static ConsumeMemory of(MemoryBudget budget) {
        long limit = budget.limitBytes();
        return new ConsumeMemory(
                budget,
                new MemoryPool(limit / 2, delta -> {}),
                new MemoryPool(limit / 32, budget::addPooled),
                new MemoryPool(limit / 8, budget::addPooled),
                new MemoryPool(limit / 16, budget::addPooled),
                new MemoryPool(limit / 16, budget::addPooled),
                new MemoryPool(limit / 16, budget::addPooled),
                new MemoryPool(limit / 8, budget::addPooled),
                new ResponseArrays());
    }
}
