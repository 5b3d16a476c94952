package io.flotilla.client;

/**
 * The size of the key-value store.
 *
 * @param historyStartRevision the oldest revision after which a watch can start
 * @param leaderId the broker that serves the store
 */
public record KvStatus(
        long revision,
        long historyStartRevision,
        int keys,
        int leases,
        long usedBytes,
        long limitBytes,
        int leaderId) {}
