package io.flotilla.sim.queue;

import io.flotilla.proto.internal.v1.ShareRun;
import io.flotilla.proto.internal.v1.ShareState;

/**
 * The receipt of a committed lock accepts its record until that is delivered again or has failed. A postponement takes
 * back exactly its own delivery, unless a pause has done so.
 */
record LatestReceiptCounts(QueueLogs logs, PauseHolds pauses) implements QueuePredicate {
    @Override
    public void refused(Ack ack, long nowMs) {
        Delivery held = ack.delivery();
        if (ack.type() == Ack.ACCEPT && !held.request.session()) {
            logs.whenCurrent(held.record.queue, () -> {
                ShareRun run = stored(held);
                boolean latest = Math.abs(run.getLockId()) == held.lockId
                        || (held.isStored()
                                && !held.released
                                && !pauses.mayHaveAffected(held)
                                && !held.record.queue.isRedriven()
                                && !held.record.storedInEarlierFormat
                                && run.getLockId() == 0
                                && run.getDeliveries() == held.count);
                boolean failed = held.record.isSettled() || run.getState() == ShareState.SHARE_STATE_DEAD_LETTERING;
                check(!latest || failed, "%s was refused, although no delivery followed", ack);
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
                        run.getLockId() != held.lockId
                                || held.failed
                                || run.getDeliveries() == held.count - 1
                                || (run.getDeliveries() < held.count && pauses.mayHaveAffected(held)),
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
