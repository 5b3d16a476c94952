package io.flotilla.sim.queue;

import io.flotilla.sim.node.ClockHistory;

/**
 * A lock excludes all others of its state epoch, and those of later epochs once it is committed. Its holder can accept
 * the record. A superseded receipt changes nothing; {@link RecordsAccounted} checks that for ACCEPT and REJECT.
 */
record OneLiveLock(ClockHistory clocks) implements QueuePredicate {
    @Override
    public void delivered(Delivery next) {
        for (Delivery held : next.record.deliveries) {
            check(held.lockId != next.lockId, "%s was received twice", next);
            boolean known = held.stateEpoch() == next.stateEpoch() || (held.isStored() && !held.request.session());
            boolean ended = held.released || (held.rejected && held.record.queue.isRedriven());
            if (held.lockId < next.lockId && known && !ended) {
                long earlyMs = Math.max(held.expiryMs(), held.renewal.untilMsFor(next)) - next.receivedMs;
                check(
                        earlyMs <= clocks.errorMsSince(held.request.sentMs()),
                        "%s came %d ms before the end of %s",
                        next,
                        earlyMs,
                        held);
            }
        }
    }

    @Override
    public void confirmed(Ack ack) {
        boolean needsLock = (ack.type() == Ack.RENEW || ack.type() == Ack.RELEASE || ack.type() == Ack.POSTPONE)
                && !ack.delivery().request.session();
        check(!ack.stale() || !needsLock, "%s was confirmed, although a later lock was committed", ack);
    }

    @Override
    public void refused(Ack ack, long nowMs) {
        Delivery held = ack.delivery();
        boolean live = held.isStored()
                && !held.request.session()
                && !held.released
                && !held.rejected
                && held.expiryMs() - nowMs > clocks.errorMsSince(held.request.sentMs());
        check(!live || ack.type() != Ack.ACCEPT, "%s was refused while its lock lasts", ack);
    }
}
