package io.flotilla.sim.run;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.check.Ghosts;
import io.flotilla.sim.check.PartitionGhost;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.check.Witness;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Checks the final read from the start of each log: a new consumer receives every record in order, except those that
 * were deleted or compacted.
 */
final class FinalReading implements Witness {
    private final Witness witness;
    private final TreeMap<PartitionId, TreeMap<Long, Long>> values = new TreeMap<>();
    /** The next expected offset. */
    private final TreeMap<PartitionId, Long> next = new TreeMap<>();

    private final Ghosts ghosts;

    /** @param witness also receives every event */
    FinalReading(Witness witness, Ghosts ghosts, List<PartitionId> partitions) {
        this.witness = witness;
        this.ghosts = ghosts;
        partitions.forEach(partition -> next.put(partition, 0L));
    }

    @Override
    public void served(PartitionId partition, int server, long offset, long value, long highWatermark) {
        witness.served(partition, server, offset, value, highWatermark);
        Long due = next.get(partition);
        if (due != null) {
            PartitionGhost ghost = ghosts.of(partition);
            boolean again = offset <= ghost.logStart(); // after an error, the consumer restarts from the log start
            long from = offset < due ? ghost.logStart() : Math.max(due, ghost.logStart());
            if (offset != due && !again && !LongStream.range(from, offset).allMatch(ghost::isSuperseded)) {
                throw new Violation(
                        "FinalReading",
                        "a new consumer of " + partition + " received offset " + offset + ", expected " + due
                                + "; offsets below " + ghost.logStart() + " may be deleted");
            }
            values.computeIfAbsent(partition, read -> new TreeMap<>()).put(offset, value);
            next.put(partition, offset + 1);
        }
    }

    @Override
    public void outOfRange(PartitionId partition, int server, long position) {
        witness.outOfRange(partition, server, position);
    }

    @Override
    public void endTold(PartitionId partition, int server, long end, long ackedEnd) {
        witness.endTold(partition, server, end, ackedEnd);
    }

    /** Describes how far the consumer is from {@code end}; empty once it has reached it. */
    Optional<String> missing(PartitionId partition, long end) {
        long read = next.getOrDefault(partition, 0L);
        return read >= end
                ? Optional.empty()
                : Optional.of("a new consumer of " + partition + " is at " + read + " of " + end);
    }

    /**
     * Throws unless the consumer received every acknowledged record.
     *
     * @param sinceNanos records acknowledged earlier are exempt
     */
    void judge(PartitionId partition, PartitionGhost ghost, long sinceNanos) {
        Map<Long, Long> all = values.getOrDefault(partition, new TreeMap<>());
        for (AckedRecord record : ghost.ackedInOrder()) {
            Long read = all.get(record.offset());
            boolean kept = record.offset() >= ghost.logStart() && record.atNanos() >= sinceNanos;
            boolean superseded = read == null && ghost.isSuperseded(record.offset());
            if (kept && !superseded && (read == null || read != record.value())) {
                throw new Violation(
                        "FinalReading",
                        record + " of " + partition + " was acknowledged; a new consumer received " + read);
            }
        }
    }
}
