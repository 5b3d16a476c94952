package io.flotilla.sim.queue;

import io.flotilla.proto.internal.v1.ShareState;
import java.util.function.Consumer;

/**
 * No selected record is finished unless a worker accepted or rejected it, or it is a dead letter. If the group has a
 * dead-letter topic, a rejected record must be there too. A group may drop a record after its last attempt only while
 * it has no filter, and its leader knows of no consumer but Kafka's.
 */
record NoneDropped(QueueLogs logs, DeliveredOrSkipped orders, Consumer<String> count) implements QueuePredicate {
    @Override
    public void stored(SharePartitionHistory queue, SharePartitionHistory.Change change) {
        if (queue.group.isOfLetters()) {
            return;
        }
        change.finished().stream()
                .filter(record -> !record.skipped && !record.accepted && !record.predatesBinding)
                .forEach(queue.group.deadLetters() ? this::checkDeadLetter : this::checkDropped);
        queue.unfinished().forEach((offset, run) -> {
            RecordHistory record = queue.record(offset);
            if (!queue.group.deadLetters()
                    && !record.exhausted
                    && run.getState() == ShareState.SHARE_STATE_DEAD_LETTERING
                    && run.getDeliveries() >= queue.group.deliveriesMax()) {
                record.exhausted = true;
                count.accept("records kept after their last attempt");
            }
        });
    }

    private void checkDeadLetter(RecordHistory record) {
        logs.whenDeadLettersCurrent(
                record.queue,
                () -> check(record.deadLettered, "%s is finished without an ACCEPT or a dead letter", record));
    }

    private void checkDropped(RecordHistory record) {
        boolean kafkaOnly = !record.hasReceiptOfLeader();
        if (!record.rejected) {
            orders.withScanned(
                    record,
                    scanned -> check(
                            kafkaOnly && scanned.filters().contains(""),
                            "%s is finished without an ACCEPT or a REJECT: %s",
                            record,
                            scanned));
        }
    }
}
