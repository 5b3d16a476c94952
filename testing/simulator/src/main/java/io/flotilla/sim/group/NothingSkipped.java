package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import java.util.Map;
import java.util.TreeMap;

/** A group skips no record: some member reads each one before any reads a later one, unless it was deleted. */
final class NothingSkipped implements GroupPredicate {
    /** By group and partition, the offset below which every record has been read. */
    private final Map<String, Map<PartitionId, Long>> ends = new TreeMap<>();

    @Override
    public void read(GroupHistory history, PartitionId partition, long offset, long logStart) {
        Map<PartitionId, Long> group = ends.computeIfAbsent(history.group(), none -> new TreeMap<>());
        long end = group.getOrDefault(partition, 0L);
        check(
                offset <= Math.max(end, logStart),
                "%s reads offset %d of %s, but no member has read %d",
                history.group(),
                offset,
                partition,
                end);
        group.put(partition, Math.max(end, offset + 1));
    }
}
