package io.flotilla.broker.replication.partition.request;

import io.flotilla.broker.storage.segment.LogView;

/**
 * A range of a replica's log to compare with other replicas.
 *
 * @param log must be read off the loop
 * @param endOffset exclusive
 * @param compacted replicas compact independently, so only records that compaction never removes are comparable
 */
public record DigestRange(LogView log, long startOffset, long endOffset, boolean compacted) {}
