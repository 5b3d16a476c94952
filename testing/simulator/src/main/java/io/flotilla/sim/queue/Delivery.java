package io.flotilla.sim.queue;

/** One delivery of a record to a worker, and the acknowledgements that were sent for it. Times are wall-clock ms. */
final class Delivery {
    final RecordHistory record;
    final long lockId;
    final int count;
    final Request request;
    final long receivedMs;

    /** Whether a request was sent that can end the lock early. */
    boolean released;

    /** Whether one of those requests counts the delivery. */
    boolean failed;

    boolean rejected;

    /** No request has ended its lock before this time, except for a REJECT. */
    long releasedMs = Long.MAX_VALUE;
    /** The earliest time at which any of its RELEASE requests lets the record be retried. */
    long retryMs = Long.MAX_VALUE;

    Promise renewal = Promise.NONE;
    Promise backoff = Promise.NONE;

    /**
     * A request for records.
     *
     * @param session whether it is a Kafka member's, whose locks have no receipt
     */
    record Request(long sentMs, int lockMs, boolean session) {}

    /** A confirmed time before which no leader of this or a later state epoch delivers the record again. */
    record Promise(long stateEpoch, long untilMs) {
        static final Promise NONE = new Promise(0, 0);

        long untilMsFor(Delivery next) {
            return next.stateEpoch() >= stateEpoch ? untilMs : 0;
        }
    }

    Delivery(RecordHistory record, long lockId, int count, Request request, long receivedMs) {
        this.record = record;
        this.lockId = lockId;
        this.count = count;
        this.request = request;
        this.receivedMs = receivedMs;
    }

    long stateEpoch() {
        return lockId >>> Integer.SIZE;
    }

    /** The lock lasts at least until then, unless it is acknowledged. */
    long expiryMs() {
        return request.sentMs() + request.lockMs();
    }

    boolean isStored() {
        return record.storedLocks.contains(lockId);
    }

    /** Whether a later lock of the record is committed, so that no failover can bring this one back. */
    boolean isSuperseded() {
        return record.storedLocks.higher(lockId) != null;
    }

    @Override
    public String toString() {
        return "delivery " + count + " of " + record + " with lock " + stateEpoch() + "/" + (int) lockId;
    }
}
