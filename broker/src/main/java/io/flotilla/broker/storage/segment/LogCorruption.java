package io.flotilla.broker.storage.segment;

/**
 * Fsynced data is missing or corrupt (R19). Nothing is deleted, and the log stays readable below the offset.
 *
 * @param offset the first offset known to be lost
 */
public record LogCorruption(long offset, String description) {}
