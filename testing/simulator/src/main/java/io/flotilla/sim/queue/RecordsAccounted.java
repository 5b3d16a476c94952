package io.flotilla.sim.queue;

import io.flotilla.proto.internal.v1.ShareState;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.StoredBatch;
import java.util.List;

/**
 * A record is finished only if a worker accepted it, its dead letter is committed, it is counted as dropped or skipped,
 * or the group cannot read it. It fails only if it was rejected, is unreadable, has used up its deliveries, or can
 * expire. Only a group of Kafka's consumers drops a record that has used up its deliveries.
 */
record RecordsAccounted(QueueLogs logs) implements QueuePredicate {
    @Override
    public void stored(SharePartitionHistory queue, SharePartitionHistory.Change change) {
        GroupPlan group = queue.group;
        queue.unfinished().forEach((offset, run) -> {
            if (run.getState() == ShareState.SHARE_STATE_DEAD_LETTERING) {
                RecordHistory record = queue.record(offset);
                check(
                        record.rejected
                                || record.unreadable
                                || run.getDeliveries() >= group.deliveriesMax()
                                || group.ttlMs() >= 0,
                        "%s has failed after %d deliveries, but was not rejected",
                        record,
                        run.getDeliveries());
            }
        });
        List<RecordHistory> unaccepted = change.finished().stream()
                .filter(record -> !record.accepted && !record.skipped)
                .toList();
        if (unaccepted.isEmpty()) {
            return;
        }
        List<RecordHistory> ofGrpcWorkers =
                unaccepted.stream().filter(RecordHistory::hasReceiptOfLeader).toList();
        logs.whenDeadLettersCurrent(queue, () -> {
            List<RecordHistory> gone = unaccepted.stream()
                    .filter(record -> !record.deadLettered && isReadable(record))
                    .toList();
            check(
                    gone.size() <= (group.deadLetters() ? 0 : change.dropped()),
                    "finished without an ACCEPT or a dead letter: %s; %d are counted as dropped",
                    gone,
                    change.dropped());
            gone.forEach(record -> check(
                    record.rejected || group.ttlMs() >= 0 || !ofGrpcWorkers.contains(record),
                    "%s was dropped after its last attempt, although a gRPC worker had it",
                    record));
        });
    }

    private boolean isReadable(RecordHistory record) {
        PartitionHistory history = logs.history(record.queue);
        boolean hidden = record.queue.group.readCommitted()
                ? history.isHidden(record.offset)
                : history.committedAt(record.offset)
                        .filter(StoredBatch::isMarker)
                        .isPresent();
        boolean compacted = logs.isCompacted(record.queue) && history.isSuperseded(record.offset);
        return record.offset >= history.logStart() && !hidden && !compacted;
    }
}
