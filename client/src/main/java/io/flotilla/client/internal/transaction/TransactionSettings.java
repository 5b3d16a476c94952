package io.flotilla.client.internal.transaction;

/**
 * The settings of a transactional producer.
 *
 * @param id the transactional id
 * @param timeoutMs how long a transaction may stay open before the coordinator aborts it
 */
public record TransactionSettings(String id, int timeoutMs) {}
