package io.flotilla.broker.coordinator.share.core;

/**
 * The lock of a record's latest delivery. The record keeps it after a release or an expiry, because the receipt counts
 * until the next delivery.
 *
 * @param id the state epoch in the high 32 bits, and a counter in the low ones; 0 for {@link #NONE}
 * @param expired whether it ended without its holder's acknowledgement
 */
record AcquisitionLock(long id, boolean expired) {
    /** The record was never delivered, or no receipt for it counts. */
    static final AcquisitionLock NONE = new AcquisitionLock(0, false);

    static AcquisitionLock held(long id) {
        return new AcquisitionLock(id, false);
    }

    static long stateEpochOf(long id) {
        return id >>> Integer.SIZE;
    }

    /** The stored form is the id, negated if the lock has expired. */
    static AcquisitionLock decode(long stored) {
        return stored == 0 ? NONE : new AcquisitionLock(Math.abs(stored), stored < 0);
    }

    long encode() {
        return expired ? -id : id;
    }

    AcquisitionLock expire() {
        return id == 0 ? NONE : new AcquisitionLock(id, true);
    }

    boolean isUnexpired(long otherId) {
        return id == otherId && !expired;
    }
}
