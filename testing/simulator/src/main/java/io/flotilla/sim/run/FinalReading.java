package io.flotilla.sim.run;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.RunHistory;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.Violation;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Checks the final read from the start of each log: a new consumer receives every record in order, except those that
 * were deleted, compacted or aborted.
 */
final class FinalReading implements RunObserver {
    private final RunObserver observer;
    private final TreeMap<PartitionId, TreeMap<Long, Long>> values = new TreeMap<>();
    /** The next expected offset. */
    private final TreeMap<PartitionId, Long> next = new TreeMap<>();

    private final RunHistory histories;

    /** @param observer also receives every event */
    FinalReading(RunObserver observer, RunHistory histories, List<PartitionId> partitions) {
        this.observer = observer;
        this.histories = histories;
        partitions.forEach(partition -> next.put(partition, 0L));
    }

    @Override
    public void served(PartitionId partition, int server, long offset, long value, long highWatermark) {
        observer.served(partition, server, offset, value, highWatermark);
        Long due = next.get(partition);
        if (due != null) {
            verifyNext(partition, due, offset);
            values.computeIfAbsent(partition, read -> new TreeMap<>()).put(offset, value);
            next.put(partition, offset + 1);
        }
    }

    /** A log with transactions may end in hidden batches. {@code ReadCommitted} checks what a consumer skips. */
    @Override
    public void skipped(PartitionId partition, int server, long from, long to) {
        observer.skipped(partition, server, from, to);
        Long due = next.get(partition);
        PartitionHistory history = histories.of(partition); // after a reset, it lacks the uploaded batches
        if (due != null && (!history.transactions().isEmpty() || from < history.uploadedEnd())) {
            verifyNext(partition, due, Math.max(from, due));
            next.put(partition, to);
        }
    }

    private void verifyNext(PartitionId partition, long due, long offset) {
        PartitionHistory history = histories.of(partition);
        boolean again = offset <= history.logStart(); // after an error, the consumer restarts from the log start
        long from = offset < due ? history.logStart() : Math.max(due, history.logStart());
        if (offset != due && !again && !LongStream.range(from, offset).allMatch(history::isSuperseded)) {
            throw new Violation(
                    "FinalReading",
                    "a new consumer of " + partition + " received offset " + offset + ", expected " + due
                            + "; offsets below " + history.logStart() + " may be deleted");
        }
    }

    @Override
    public void outOfRange(PartitionId partition, int server, long position) {
        observer.outOfRange(partition, server, position);
    }

    @Override
    public void latestOffsetReturned(PartitionId partition, int server, long end, long ackedEnd) {
        observer.latestOffsetReturned(partition, server, end, ackedEnd);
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
    void verify(PartitionId partition, PartitionHistory history, long sinceNanos) {
        Map<Long, Long> all = values.getOrDefault(partition, new TreeMap<>());
        for (AckedRecord record : history.ackedInOrder()) {
            Long read = all.get(record.offset());
            boolean kept = record.offset() >= history.logStart() && record.atNanos() >= sinceNanos;
            boolean superseded =
                    read == null && (history.isSuperseded(record.offset()) || history.isHidden(record.offset()));
            if (kept && !superseded && (read == null || read != record.value())) {
                throw new Violation(
                        "FinalReading",
                        record + " of " + partition + " was acknowledged; a new consumer received " + read);
            }
        }
    }
}
