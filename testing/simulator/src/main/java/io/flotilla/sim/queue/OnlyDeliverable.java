package io.flotilla.sim.queue;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.node.ClockHistory;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;

/**
 * A delivered record is committed, visible under the group's isolation level, within its delivery limit, and past its
 * delay and back-off. A redrive ends the back-off, and a pause shortens it by taking back an attempt.
 */
record OnlyDeliverable(QueueLogs logs, ClockHistory clocks, PauseHolds pauses) implements QueuePredicate {
    @Override
    public void delivered(Delivery delivery) {
        RecordHistory record = delivery.record;
        check(delivery.count <= record.queue.group.deliveriesMax(), "%s exceeds the delivery limit", delivery);
        for (Delivery earlier : record.deliveries) {
            if (earlier.lockId < delivery.lockId && !record.queue.isRedriven() && !pauses.mayHaveAffected(earlier)) {
                checkDue(delivery, earlier.request.sentMs(), earlier.backoff.untilMsFor(delivery), "back-off");
            }
        }
        logs.whenCurrent(record.queue, () -> checkRecord(delivery));
    }

    @Override
    public void read(Delivery delivery, long value) {
        RecordHistory record = delivery.record;
        logs.history(record.queue)
                .committedAt(record.offset)
                .ifPresent(batch ->
                        check(batch.valueAt(record.offset) == value, "%s has the wrong value %d", delivery, value));
    }

    private void checkRecord(Delivery delivery) {
        GroupPlan group = delivery.record.queue.group;
        long offset = delivery.record.offset;
        PartitionHistory history = logs.history(delivery.record.queue);
        Optional<StoredBatch> batch = history.committedAt(offset).filter(found -> !found.isMarker());
        check(batch.isPresent(), "%s has no committed record", delivery);
        check(
                !group.readCommitted() || !(history.isHidden(offset) || history.isOpen(offset)),
                "%s belongs to an aborted or open transaction",
                delivery);
        BatchView view = batch.orElseThrow().view();
        RecordReader stored = RecordReader.of(view);
        while (stored.next()) {
            if (stored.offset() == offset) {
                long sinceMs = Math.min(stored.timestampMs(), view.appendTimeMs());
                checkDue(delivery, sinceMs, dueMs(stored, view.appendTimeMs(), group), "delay");
            }
        }
    }

    private static long dueMs(RecordReader record, long appendMs, GroupPlan group) {
        long dueMs = group.delayMs() < 0 ? 0 : record.timestampMs() + group.delayMs();
        for (RecordHeader header : record.headers()) {
            if (header.key().equals(JobProducer.DELAY_HEADER)) {
                long delayMs = Long.parseLong(StandardCharsets.UTF_8
                        .decode(Objects.requireNonNull(header.value()))
                        .toString());
                dueMs = delayMs == 0 ? 0 : appendMs + delayMs;
            }
        }
        return dueMs;
    }

    private void checkDue(Delivery delivery, long sinceMs, long dueMs, String wait) {
        long earlyMs = dueMs - delivery.receivedMs;
        check(
                earlyMs <= clocks.errorMsSince(sinceMs),
                "%s came %d ms before the end of its %s",
                delivery,
                earlyMs,
                wait);
    }
}
