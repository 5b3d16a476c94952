package io.flotilla.broker.replication.partition.request;

/**
 * The result of an offset lookup.
 *
 * @param offset -1 if no record matches
 * @param timestampMs the matching record's timestamp, -1 if no record was read
 * @param leaderEpoch the responding leader's epoch
 * @param recordEpoch the leader epoch in which the record at the offset was appended, or would be; -1 without an offset
 */
public record OffsetSearchResult(long offset, long timestampMs, int leaderEpoch, int recordEpoch) {}
