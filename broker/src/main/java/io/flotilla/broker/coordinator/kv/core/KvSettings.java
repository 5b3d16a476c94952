package io.flotilla.broker.coordinator.kv.core;

/**
 * The memory limits of the key-value store, as heap estimates.
 *
 * @param bytesMax for all keys; only growth beyond it is rejected
 * @param historyBytesMax for the recent changes that watches and retries depend on
 * @param heapBytes this broker's heap. The limits that follow from it reject requests, and never apply to a replay
 */
public record KvSettings(long bytesMax, long historyBytesMax, long heapBytes) {
    long leasesMax() {
        return Math.min(10_000, heapBytes / (16 << 10));
    }

    /** How many watches and lock requests may wait. */
    public long waitingMax() {
        return Math.min(50_000, heapBytes / (8 << 10));
    }
}
