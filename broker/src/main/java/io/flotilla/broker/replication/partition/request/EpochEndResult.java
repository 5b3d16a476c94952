package io.flotilla.broker.replication.partition.request;

import io.flotilla.broker.storage.truncation.EpochEnd;

/**
 * The end offset of a leader epoch.
 *
 * @param leaderEpoch the responding leader's epoch
 */
public record EpochEndResult(EpochEnd end, int leaderEpoch) {}
