package io.flotilla.sim.invariant;

import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Compares logs with the committed history. Each batch is compared only once while its log only grows. */
final class HistoryComparator {
    private record Progress(Object lineage, PartitionHistory history, int batches) {}

    private final Map<ReplicaView, Progress> progress = new LinkedHashMap<>();

    /** The first batch that ends at or below the offset and differs from the committed history. */
    Optional<StoredBatch> verify(ReplicaView replica, StoredLog log, PartitionHistory history, long below) {
        Progress seen = progress.get(replica);
        int index = seen != null && seen.lineage() == log.lineage() && seen.history() == history ? seen.batches() : 0;
        for (; index < log.size() && log.get(index).nextOffset() <= below; index++) {
            StoredBatch batch = log.get(index);
            StoredBatch was = history.committed().get(batch.baseOffset());
            if (was == null && batch.nextOffset() <= history.localStart()) {
                continue; // deleted before the history recorded it
            }
            boolean same = was != null && was.hash() == batch.hash();
            if (!same && !history.isValidCompaction(batch)) {
                return Optional.of(batch);
            }
        }
        progress.put(replica, new Progress(log.lineage(), history, index));
        return Optional.empty();
    }
}
