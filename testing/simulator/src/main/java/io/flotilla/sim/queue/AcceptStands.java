package io.flotilla.sim.queue;

/**
 * A confirmed ACCEPT or REJECT is committed and permanent. Only a leader that was fenced before it may redeliver, or a
 * redrive of the failed records that wait in their group.
 */
record AcceptStands(QueueLogs logs) implements QueuePredicate {
    @Override
    public void confirmed(Ack ack) {
        RecordHistory record = ack.delivery().record;
        if (ack.type() == Ack.ACCEPT || ack.type() == Ack.REJECT) {
            logs.whenCurrent(
                    record.queue,
                    () -> check(
                            ack.type() == Ack.ACCEPT
                                    ? record.isFinished()
                                    : record.isSettled() || record.queue.isRedriven(),
                            "%s was confirmed, but is not committed",
                            ack));
        }
    }

    @Override
    public void stored(SharePartitionHistory queue, SharePartitionHistory.Change change) {
        check(
                change.reopened().isEmpty(),
                "the finished offsets %s of %s are unfinished again",
                change.reopened(),
                queue);
    }

    @Override
    public void delivered(Delivery delivery) {
        RecordHistory record = delivery.record;
        check(
                delivery.stateEpoch() < record.settledEpoch
                        || (delivery.stateEpoch() == record.settledEpoch
                                && delivery.request.sentMs() <= record.settledMs),
                "%s follows the record's end in state epoch %d",
                delivery,
                record.settledEpoch);
    }
}
