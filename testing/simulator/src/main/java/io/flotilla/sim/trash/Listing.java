package io.flotilla.sim.trash;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.sim.check.StoredBatch;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What one broker's trash held, as a client has listed and read it.
 *
 * @param startNanos when the client began
 * @param logStarts at that time, the offset below which the broker had no segment of a partition
 * @param logs those of all entries
 */
record Listing(
        int broker, long startNanos, Map<PartitionId, Long> logStarts, List<TrashEntry> entries, List<Log> logs) {
    /** The log start of a deleted topic's partition, once the broker has deleted its log. */
    static final long ALL_GONE = Long.MAX_VALUE;

    /** @param batches the intact ones of its segments, which may reach beyond its range */
    record Log(TrashEntry entry, TrashedLog range, List<StoredBatch> batches) {
        PartitionId partition() {
            return new PartitionId(topicOf(entry), range.getPartition());
        }

        /** The batches that have an offset from the start of the range to below {@code end}. */
        Stream<StoredBatch> below(long end) {
            return batches.stream()
                    .filter(batch -> batch.nextOffset() > range.getStartOffset() && batch.baseOffset() < end);
        }
    }

    static TopicId topicOf(TrashEntry entry) {
        return TopicId.of(entry.getTopic().getId().toByteArray());
    }

    long logStart(PartitionId partition) {
        return logStarts.getOrDefault(partition, 0L);
    }

    /** The hashes of the partition's batches that a restore can read. */
    Stream<Long> hashes(PartitionId partition) {
        return logs.stream()
                .filter(log -> log.partition().equals(partition))
                .flatMap(log -> log.below(log.range().getLogEndOffset()))
                .map(StoredBatch::hash);
    }
}
