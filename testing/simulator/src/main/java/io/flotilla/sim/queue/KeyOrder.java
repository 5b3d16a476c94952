package io.flotilla.sim.queue;

import java.util.Optional;

/** An ordered group delivers a record only once its lock and the end of its key's earlier records are committed. */
record KeyOrder(QueueLogs logs) implements QueuePredicate {
    @Override
    public void delivered(Delivery delivery) {
        SharePartitionHistory queue = delivery.record.queue;
        if (queue.group.ordered()) {
            logs.whenCurrent(
                    queue,
                    () -> logs.key(delivery.record).ifPresent(key -> {
                        boolean purged = (delivery.record.cancelled || delivery.record.offset < queue.purgeEndMax())
                                && delivery.record.isFinished();
                        check(delivery.isStored() || purged, "%s came before its lock was committed", delivery);
                        for (long earlier : queue.unfinished()
                                .headMap(delivery.record.offset)
                                .keySet()) {
                            check(
                                    !logs.key(queue.record(earlier)).equals(Optional.of(key)),
                                    "%s overtook offset %d, which has the same key",
                                    delivery,
                                    earlier);
                        }
                    }));
        }
    }
}
