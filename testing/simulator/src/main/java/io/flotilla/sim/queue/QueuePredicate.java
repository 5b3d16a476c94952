package io.flotilla.sim.queue;

import io.flotilla.sim.invariant.Predicate;

/** An invariant of share groups. {@link QueueChecker} passes it the events of partitions that have lost no records. */
interface QueuePredicate extends Predicate {
    /** A worker has received a record. {@link RecordHistory#deliveries} does not have the delivery yet. */
    default void delivered(Delivery delivery) {}

    /** The delivery came with this value. */
    default void read(Delivery delivery, long value) {}

    default void confirmed(Ack ack) {}

    /** An acknowledgement has failed with INVALID_RECORD_STATE. */
    default void refused(Ack ack, long nowMs) {}

    /** A batch with the share partition's state is committed. */
    default void stored(SharePartitionHistory queue, SharePartitionHistory.Change change) {}
}
