package io.flotilla.sim.queue;

import io.flotilla.proto.internal.v1.ShareRun;

/**
 * The receipt of a committed lock accepts its record until that is delivered again or has failed. A postponement takes
 * back exactly its own delivery.
 */
record LatestReceiptCounts(QueueLogs logs) implements QueuePredicate {
    @Override
    public void refused(Ack ack, long nowMs) {
        Delivery held = ack.delivery();
        if (ack.type() == Ack.ACCEPT && !held.request.session()) {
            logs.whenCurrent(held.record.queue, () -> {
                ShareRun run = stored(held);
                boolean latest = Math.abs(run.getLockId()) == held.lockId
                        || (held.isStored()
                                && !held.released
                                && !held.record.storedInEarlierFormat
                                && run.getLockId() == 0
                                && run.getDeliveries() == held.count);
                check(!latest || held.record.isSettled(), "%s was refused, although no delivery followed", ack);
            });
        }
    }

    @Override
    public void confirmed(Ack ack) {
        Delivery held = ack.delivery();
        if (ack.type() == Ack.POSTPONE) {
            logs.whenCurrent(held.record.queue, () -> {
                ShareRun run = stored(held);
                check(
                        run.getLockId() != held.lockId || held.failed || run.getDeliveries() == held.count - 1,
                        "%s left a delivery count of %d",
                        ack,
                        run.getDeliveries());
            });
        }
    }

    private static ShareRun stored(Delivery delivery) {
        return delivery.record.queue.unfinished().getOrDefault(delivery.record.offset, ShareRun.getDefaultInstance());
    }
}
