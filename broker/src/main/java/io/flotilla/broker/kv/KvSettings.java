package io.flotilla.broker.kv;

/**
 * The memory limits of the key-value store, as heap estimates.
 *
 * @param bytesMax for all keys; only growth beyond it is rejected
 * @param historyBytesMax for the recent changes that watches and retries depend on
 */
public record KvSettings(long bytesMax, long historyBytesMax) {}
