package io.flotilla.model.record;

import io.flotilla.model.record.bytes.Crc32c;
import io.flotilla.model.record.bytes.LittleEndian;
import java.nio.ByteBuffer;

/** Rewrites header fields of a batch in place, such as its base offset or producer id, and updates the checksums. */
public final class BatchPatch {
    private BatchPatch() {}

    /**
     * Sets {@code base_offset}, {@code leader_epoch} and {@code append_time_ms}, and the checksum over them. A
     * Kafka-encoded payload holds the offset and the epoch too, so its {@code crc} is computed as well.
     */
    public static void assign(BatchView batch, long baseOffset, int leaderEpoch, long appendTimeMs) {
        assignFields(batch, baseOffset, leaderEpoch, appendTimeMs);
        if (batch.isKafkaEncoded()) {
            KafkaBatch.assign(batch.payload(), baseOffset, leaderEpoch);
            updateCrc(batch);
        }
    }

    /** Sets only fields 1 to 4. It does not touch the payload, which therefore need not be validated yet. */
    public static void assignFields(BatchView batch, long baseOffset, int leaderEpoch, long appendTimeMs) {
        var buffer = batch.buffer();
        int body = batch.bodyPosition();
        LittleEndian.writeLong(buffer, body + BatchLayout.BASE_OFFSET, baseOffset);
        LittleEndian.writeInt(buffer, body + BatchLayout.LEADER_EPOCH, leaderEpoch);
        LittleEndian.writeLong(buffer, body + BatchLayout.APPEND_TIME_MS, appendTimeMs);
        LittleEndian.writeInt(
                buffer, body + BatchLayout.HEADER_CRC, Crc32c.of(buffer, body, body + BatchLayout.HEADER_CRC_END));
    }

    /** Assigns consecutive offsets, from {@code baseOffset}, to batches that are appended together. */
    public static void assign(BatchRegion batches, long baseOffset, int leaderEpoch, long appendTimeMs) {
        long offset = baseOffset;
        for (var batch : batches) {
            assign(batch, offset, leaderEpoch, appendTimeMs);
            offset = batch.nextOffset();
        }
    }

    /**
     * Switches the batch to LogAppendTime: sets the attribute and the max timestamp, and recomputes {@code crc}, which
     * the caller has already checked.
     */
    public static void stampAppendTime(BatchView batch, long appendTimeMs) {
        var buffer = batch.buffer();
        int body = batch.bodyPosition();
        LittleEndian.writeInt(
                buffer, body + BatchLayout.ATTRIBUTES, batch.attributes() | BatchLayout.APPEND_TIMESTAMPS);
        LittleEndian.writeLong(buffer, body + BatchLayout.MAX_TIMESTAMP_MS, appendTimeMs);
        if (batch.isKafkaEncoded()) {
            KafkaBatch.setMaxTimestamp(batch.payload(), appendTimeMs, true);
        }
        updateCrc(batch);
    }

    /**
     * Rewrites the producer id, epoch and sequence, and recomputes {@code crc}. Only the producer may do this, once it
     * knows that the batch was not appended with the old values.
     */
    public static void producer(BatchView batch, long producerId, int producerEpoch, int baseSequence) {
        if (batch.isKafkaEncoded()) {
            kafkaProducer(batch, producerId, producerEpoch, baseSequence);
        } else {
            producerFields(batch, producerId, producerEpoch, baseSequence);
        }
        updateCrc(batch);
    }

    /** As {@link #producer}, for a Kafka-encoded batch, but leaves {@code crc} to {@link #assign}. */
    public static void kafkaProducer(BatchView batch, long producerId, int producerEpoch, int baseSequence) {
        producerFields(batch, producerId, producerEpoch, baseSequence);
        KafkaBatch.updateCrc(batch.payload()
                .putLong(KafkaBatch.PRODUCER_ID, producerId)
                .putShort(KafkaBatch.PRODUCER_EPOCH, (short) producerEpoch)
                .putInt(KafkaBatch.BASE_SEQUENCE, baseSequence));
    }

    private static void producerFields(BatchView batch, long producerId, int producerEpoch, int baseSequence) {
        var buffer = batch.buffer();
        int body = batch.bodyPosition();
        LittleEndian.writeLong(buffer, body + BatchLayout.PRODUCER_ID, producerId);
        LittleEndian.writeInt(buffer, body + BatchLayout.PRODUCER_EPOCH, producerEpoch);
        LittleEndian.writeInt(buffer, body + BatchLayout.BASE_SEQUENCE, baseSequence);
    }

    /** Sets or clears the transactional bit, and recomputes the CRCs, which the caller has checked. */
    public static void transactional(BatchView batch, boolean transactional) {
        int bit = transactional ? BatchLayout.TRANSACTIONAL : 0;
        int attributes = (batch.attributes() & ~BatchLayout.TRANSACTIONAL) | bit;
        LittleEndian.writeInt(batch.buffer(), batch.bodyPosition() + BatchLayout.ATTRIBUTES, attributes);
        if (batch.isKafkaEncoded()) {
            ByteBuffer payload = batch.payload();
            payload.putShort(KafkaBatch.ATTRIBUTES, (short) (attributes & ~BatchLayout.KAFKA_ENCODING));
            KafkaBatch.updateCrc(payload);
        }
        updateCrc(batch);
    }

    /** Raises the base offset of an empty batch and keeps its last offset, to trim an overlap with the log. */
    public static void beginAt(BatchView emptied, long baseOffset) {
        int delta = (int) (emptied.lastOffset() - baseOffset);
        assign(emptied, baseOffset, emptied.leaderEpoch(), emptied.appendTimeMs());
        LittleEndian.writeInt(emptied.buffer(), emptied.bodyPosition() + BatchLayout.LAST_OFFSET_DELTA, delta);
        updateCrc(emptied);
    }

    /**
     * Sets the last offset of a protobuf-encoded batch. It must not be below that of the last record, or more than
     * {@link Integer#MAX_VALUE} above the base offset.
     */
    public static void endAt(BatchView batch, long lastOffset) {
        int delta = (int) (lastOffset - batch.baseOffset());
        LittleEndian.writeInt(batch.buffer(), batch.bodyPosition() + BatchLayout.LAST_OFFSET_DELTA, delta);
        updateCrc(batch);
    }

    /** Sets a filler's {@link BatchView#lastMarkerOffset}, which it keeps in {@code base_timestamp_ms}. */
    public static void lastMarkerOffset(BatchView filler, long offset) {
        LittleEndian.writeLong(filler.buffer(), filler.bodyPosition() + BatchLayout.BASE_TIMESTAMP_MS, offset);
        updateCrc(filler);
    }

    /** Sets {@code max_timestamp_ms} and recomputes {@code crc}, which the caller has checked. */
    public static void maxTimestamp(BatchView batch, long timestampMs) {
        LittleEndian.writeLong(batch.buffer(), batch.bodyPosition() + BatchLayout.MAX_TIMESTAMP_MS, timestampMs);
        updateCrc(batch);
    }

    public static void updateCrc(BatchView batch) {
        int body = batch.bodyPosition();
        LittleEndian.writeInt(
                batch.buffer(),
                body + BatchLayout.CRC,
                Crc32c.of(batch.buffer(), body + BatchLayout.CRC_START, batch.end()));
    }
}
