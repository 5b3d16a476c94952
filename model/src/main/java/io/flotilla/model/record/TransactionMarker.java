package io.flotilla.model.record;

import io.flotilla.model.record.bytes.Varint;
import java.nio.ByteBuffer;

/**
 * The control batch that ends a producer's transaction in one partition. It is stored in Kafka's encoding, with the
 * last three fields appended to the value of Kafka's control record, where Kafka's clients ignore them.
 *
 * @param producerEpoch the epoch in the batch header; above {@code transactionEpoch} if the marker fences that epoch
 * @param transactionEpoch the epoch of the transaction's batches
 * @param number counts the transactions of a transactional id from 1, so that a repeated marker is recognized
 * @param firstOffset of the transaction's first batch in this partition; {@link #NO_OFFSET} if it has none
 */
public record TransactionMarker(
        long producerId,
        int producerEpoch,
        boolean commit,
        int coordinatorEpoch,
        int transactionEpoch,
        long number,
        long firstOffset) {
    public static final long NO_OFFSET = -1;

    private static final int KEY_BYTES = 4;
    private static final int VALUE_BYTES = 24;
    /** Six one-byte fields: attributes, two deltas, two lengths and the header count. */
    private static final int RECORD_BYTES = 6 + KEY_BYTES + VALUE_BYTES;
    /** The key follows the record's length, attributes, deltas and key length. */
    private static final int KEY = KafkaBatch.HEADER_BYTES + 5;

    private static final int VALUE = KEY + KEY_BYTES + 1;
    private static final int PAYLOAD_BYTES = KafkaBatch.HEADER_BYTES + 1 + RECORD_BYTES;

    /** The size of every marker's entry. */
    public static final int BYTES = KafkaBatch.prefixBytes(PAYLOAD_BYTES) + PAYLOAD_BYTES;

    /** Needs only the bytes before the payload. */
    public static boolean isMarker(BatchView batch) {
        return batch.isControl() && batch.isKafkaEncoded() && batch.sizeBytes() == BYTES;
    }

    /** Reads a whole batch for which {@link #isMarker} holds. */
    public static TransactionMarker of(BatchView batch) {
        ByteBuffer payload = batch.payload();
        return new TransactionMarker(
                batch.producerId(),
                batch.producerEpoch(),
                payload.getShort(KEY + 2) == 1,
                payload.getInt(VALUE + 2),
                payload.getShort(VALUE + 6),
                payload.getLong(VALUE + 8),
                payload.getLong(VALUE + 16));
    }

    public TransactionMarker withFirstOffset(long offset) {
        return new TransactionMarker(
                producerId, producerEpoch, commit, coordinatorEpoch, transactionEpoch, number, offset);
    }

    /** A new entry, which gets its offset and checksums when it is appended. */
    public ByteBuffer encode(long timestampMs) {
        ByteBuffer batch = ByteBuffer.allocate(PAYLOAD_BYTES)
                .putInt(KafkaBatch.LENGTH, PAYLOAD_BYTES - KafkaBatch.LEADER_EPOCH)
                .put(KafkaBatch.MAGIC, KafkaBatch.MAGIC_VALUE)
                .putShort(KafkaBatch.ATTRIBUTES, (short) (BatchLayout.TRANSACTIONAL | BatchLayout.CONTROL))
                .putLong(KafkaBatch.BASE_TIMESTAMP_MS, timestampMs)
                .putLong(KafkaBatch.PRODUCER_ID, producerId)
                .putShort(KafkaBatch.PRODUCER_EPOCH, (short) producerEpoch)
                .putInt(KafkaBatch.BASE_SEQUENCE, BatchLayout.NO_SEQUENCE)
                .putInt(KafkaBatch.RECORD_COUNT, 1)
                .put(KafkaBatch.HEADER_BYTES, (byte) Varint.zigZag(RECORD_BYTES))
                .put(KEY - 1, (byte) Varint.zigZag(KEY_BYTES))
                .putShort(KEY + 2, (short) (commit ? 1 : 0))
                .put(VALUE - 1, (byte) Varint.zigZag(VALUE_BYTES))
                .putInt(VALUE + 2, coordinatorEpoch)
                .putShort(VALUE + 6, (short) transactionEpoch)
                .putLong(VALUE + 8, number)
                .putLong(VALUE + 16, firstOffset);
        KafkaBatch.setMaxTimestamp(batch, timestampMs, false);
        return KafkaBatch.wrap(batch, 1 + RECORD_BYTES);
    }
}
