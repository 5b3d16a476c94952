package io.flotilla.broker.coordinator.share.core;

/**
 * An acknowledgement by lock id.
 *
 * @param delayMs the wait before the next delivery, or the duration of a renewed lock; {@link #DEFAULT_DELAY} for the
 *     group's
 * @param reason for the dead letter; may be empty
 * @param streamBrokerEpoch of the broker whose ReceiveStream renews the lock; 0 for any other sender
 */
public record LockAck(
        long offset, long lockId, LockAction action, long delayMs, String reason, long streamBrokerEpoch) {

    public static final long DEFAULT_DELAY = -1;

    public LockAck(long offset, long lockId, LockAction action, long delayMs, String reason) {
        this(offset, lockId, action, delayMs, reason, 0);
    }

    public LockAck(long offset, long lockId, LockAction action) {
        this(offset, lockId, action, DEFAULT_DELAY, "");
    }
}
