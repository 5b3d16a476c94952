package io.flotilla.sim.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** What one share group has done with one offset, according to its workers and its coordinator's committed log. */
final class RecordHistory {
    final SharePartitionHistory queue;
    final long offset;
    final List<Delivery> deliveries = new ArrayList<>();
    final NavigableSet<Long> storedLocks = new TreeSet<>();

    /** Whether a worker has sent an ACCEPT or a REJECT with a lock that was not superseded. */
    boolean accepted;

    boolean rejected;

    /** Whether a CancelJob was sent for it. */
    boolean cancelled;

    /** Whether it was stored below feature level 16, which forgets the ids of expired locks. */
    boolean storedInEarlierFormat;

    /** Whether it was stored with a lock or a delivery count, and not parked. */
    boolean storedAsDelivered;

    /** In a run with filters, whether it was stored as unfinished. */
    boolean selected;

    /** Whether it was first stored as failed, because the filter could not read it. */
    boolean unreadable;

    /** Whether it is counted as skipped. */
    boolean skipped;

    /** Whether a bound queue may have finished it without reading it, because it is older than the binding. */
    boolean predatesBinding;

    /** Whether it was stored as failed after its last attempt. */
    boolean exhausted;

    /** Whether its dead letter is committed. */
    boolean deadLettered;

    /** The state epoch of the first committed write after which it may not be delivered, and the time of the commit. */
    long settledEpoch = Long.MAX_VALUE;

    long settledMs = Long.MAX_VALUE;

    RecordHistory(SharePartitionHistory queue, long offset) {
        this.queue = queue;
        this.offset = offset;
    }

    /** Whether the committed state has it as finished, or as failed beyond the reach of a redrive. */
    boolean isSettled() {
        return settledEpoch != Long.MAX_VALUE;
    }

    /** Whether the leader that has written the last state knows that the group has other consumers than Kafka's. */
    boolean hasReceiptOfLeader() {
        return deliveries.stream().anyMatch(each -> !each.request.session() && each.stateEpoch() == queue.stateEpoch());
    }

    boolean isFinished() {
        return offset < queue.nextOffset() && !queue.unfinished().containsKey(offset);
    }

    @Override
    public String toString() {
        return "offset " + offset + " of " + queue;
    }
}
