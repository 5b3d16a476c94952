package io.flotilla.broker.coordinator.share.core;

import io.flotilla.model.record.share.DeadLetterHeaders;
import io.flotilla.proto.internal.v1.DeadLetterCause;

/**
 * A failed record that has yet to be written to the dead-letter topic.
 *
 * @param dueMs 0 unless it is unreadable, and so may have failed before its delay has passed
 */
public record DeadLetter(long offset, int deliveryCount, int sizeBytes, String message, long dueMs) {
    static String describe(DeadLetterCause cause) {
        return switch (cause) {
            case DEAD_LETTER_CAUSE_DELIVERY_LIMIT -> "delivery count limit reached";
            case DEAD_LETTER_CAUSE_EXPIRED -> "expired";
            case DEAD_LETTER_CAUSE_REJECTED, DEAD_LETTER_CAUSE_UNSPECIFIED, UNRECOGNIZED -> "rejected";
        };
    }

    static DeadLetter of(ShareRecord record) {
        String cause = record.isUnreadable() ? DeadLetterHeaders.UNREADABLE_MESSAGE : describe(record.cause);
        return new DeadLetter(
                record.offset,
                record.deliveries,
                record.sizeBytes,
                record.reason.isEmpty() ? cause : cause + ": " + record.reason,
                record.isUnreadable() ? record.sinceMs : 0);
    }
}
