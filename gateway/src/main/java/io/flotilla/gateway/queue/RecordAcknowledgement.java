package io.flotilla.gateway.queue;

import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.model.record.share.FailureReasons;
import io.flotilla.proto.v1.Acknowledgement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The acknowledgement of a single record.
 *
 * @param receipt null if it was malformed
 * @param message gives the type, the delay and the reason
 */
public record RecordAcknowledgement(@Nullable Receipt receipt, Acknowledgement message) {

    static final int COUNT_MAX = 10_000;

    private static final int HEAP_BYTES = 256;

    /** Estimates the heap of a request in flight. One with too many records is rejected before it is decoded. */
    public static long heapBytes(List<Acknowledgement> messages) {
        return (long) HEAP_BYTES * Math.max(messages.size(), Math.min(COUNT_MAX, count(messages)));
    }

    /** The number of records that the messages acknowledge. */
    static int count(List<Acknowledgement> messages) {
        return messages.stream()
                .mapToInt(message -> Math.max(1, message.getOffsetsCount()))
                .sum();
    }

    /** Returns a mutable list. Throws a FlotillaException if a message is invalid, or there are too many records. */
    public static List<RecordAcknowledgement> decode(List<Acknowledgement> messages) {
        QueueValidator.check(messages);
        List<RecordAcknowledgement> acks = new ArrayList<>(count(messages));
        for (Acknowledgement given : messages) {
            Acknowledgement message = given.getReason().isEmpty()
                    ? given
                    : given.toBuilder()
                            .setReason(FailureReasons.shorten(given.getReason()))
                            .build();
            Receipt receipt = Receipt.decode(message.getReceipt()).orElse(null);
            if (message.getOffsetsCount() == 0) {
                acks.add(new RecordAcknowledgement(receipt, message));
            }
            for (int i = 0; i < message.getOffsetsCount(); i++) {
                acks.add(
                        new RecordAcknowledgement(receipt == null ? null : receipt.at(message.getOffsets(i)), message));
            }
        }
        return acks;
    }
}
