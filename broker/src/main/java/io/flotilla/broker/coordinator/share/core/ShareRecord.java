package io.flotilla.broker.coordinator.share.core;

import io.flotilla.proto.internal.v1.DeadLetterCause;
import io.flotilla.proto.internal.v1.ShareState;
import org.jspecify.annotations.Nullable;

/**
 * An unfinished record; the fields are those of {@link ShareRun}. While {@link UnfinishedRecords} holds it, only that
 * class sets the state and deadline.
 */
final class ShareRecord {

    final long offset;
    final long batchOffset;
    final long sinceMs;
    final long keyHash;
    final int sizeBytes;

    ShareState state = ShareState.SHARE_STATE_AVAILABLE;
    long deadlineMs;
    int deliveries;
    AcquisitionLock lock = AcquisitionLock.NONE;
    boolean reopened;

    /** The Kafka member that holds the lock; null for a lock with a receipt, and after a load. */
    @Nullable
    String member;

    /** While it is locked, the epoch of the broker whose ReceiveStream holds it; 0 for any other lock. */
    long streamBrokerEpoch;

    /** The epoch of the broker whose stream the current delivery has left; 0 if it has left none. Not stored. */
    long formerStreamBrokerEpoch;

    DeadLetterCause cause = DeadLetterCause.DEAD_LETTER_CAUSE_UNSPECIFIED;
    String reason = "";

    ShareRecord(long offset, long batchOffset, long sinceMs, long keyHash, int sizeBytes) {
        this.offset = offset;
        this.batchOffset = batchOffset;
        this.sinceMs = sinceMs;
        this.keyHash = keyHash;
        this.sizeBytes = sizeBytes;
    }

    static ShareRecord of(ScannedRecord scanned, long nowMs) {
        long sinceMs = Math.max(scanned.appendMs(), scanned.dueMs());
        var record = new ShareRecord(
                scanned.offset(), scanned.batchOffset(), sinceMs, scanned.keyHash(), scanned.sizeBytes());
        record.deadlineMs = scanned.dueMs() > nowMs ? scanned.dueMs() : 0;
        return record;
    }

    boolean isLocked() {
        return state == ShareState.SHARE_STATE_LOCKED;
    }

    boolean isDeadLettering() {
        return state == ShareState.SHARE_STATE_DEAD_LETTERING;
    }

    /** Includes deliveries that were not counted. */
    boolean wasDelivered() {
        return deliveries > 0 || lock.id() != 0;
    }

    /** Only the group's filter rejects a record without a delivery, and only because it cannot read it. */
    boolean isUnreadable() {
        return isDeadLettering() && cause == DeadLetterCause.DEAD_LETTER_CAUSE_REJECTED && !wasDelivered();
    }

    boolean isOrdered() {
        return keyHash != ScannedRecord.UNORDERED;
    }
}
