package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.bytes.Varint;
import io.flotilla.model.record.compress.Compression;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Copies a Kafka-encoded batch with other records or another codec. Each result is a new entry, from 0 to its limit.
 */
final class KafkaBatchRewrite {
    /** Another base timestamp adds at most 9 bytes to a record's timestamp delta, and 1 to its length. */
    private static final int RECORD_GROWTH_BYTES = 10;

    private KafkaBatchRewrite() {}

    /** See {@link BatchRewrite#compact}. As in Kafka, the batch keeps its codec even if that saves nothing. */
    static @Nullable ByteBuffer retainRecords(BatchView batch, BitSet kept, long deleteHorizonMs) {
        boolean horizon = deleteHorizonMs != BatchRewrite.NO_HORIZON;
        long baseTimestampMs = horizon ? deleteHorizonMs : batch.baseTimestampMs();
        int end = BatchLayout.MAX_PREFIX_BYTES;
        var bytes = new byte[end + batch.uncompressedSize() + RECORD_GROWTH_BYTES * kept.cardinality()];
        long newestMs = Long.MIN_VALUE;
        var records = new KafkaRecordReader(batch);
        for (int i = 0; records.next(); i++) {
            if (kept.get(i)) {
                end = copyRecord(records, baseTimestampMs, bytes, end);
                newestMs = Math.max(newestMs, records.timestampMs());
            }
        }
        var plain = new Compression.Payload(bytes, end);
        if (plain.length() > BatchLayout.MAX_UNCOMPRESSED_BYTES) {
            return null;
        }
        int attributes = batch.attributes() & ~(BatchLayout.KAFKA_ENCODING | BatchLayout.DELETE_HORIZON);
        ByteBuffer header = ByteBuffer.allocate(KafkaBatch.HEADER_BYTES)
                .put(0, batch.payload(), 0, KafkaBatch.HEADER_BYTES)
                .putShort(KafkaBatch.ATTRIBUTES, (short) (attributes | (horizon ? BatchLayout.DELETE_HORIZON : 0)))
                .putLong(KafkaBatch.BASE_TIMESTAMP_MS, baseTimestampMs)
                .putLong(KafkaBatch.MAX_TIMESTAMP_MS, newestMs)
                .putLong(KafkaBatch.PRODUCER_ID, batch.producerId())
                .putShort(KafkaBatch.PRODUCER_EPOCH, (short) batch.producerEpoch())
                .putInt(KafkaBatch.BASE_SEQUENCE, batch.baseSequence())
                .putInt(KafkaBatch.RECORD_COUNT, kept.cardinality());
        Codec codec = Objects.requireNonNull(batch.codec());
        ByteBuffer entry = entry(header, codec, Compression.compress(codec, plain), plain.length());
        BatchPatch.assign(BatchView.at(entry, 0), batch.baseOffset(), batch.leaderEpoch(), batch.appendTimeMs());
        return entry.limit() > BatchRewrite.entryBytesMax(batch) ? null : entry;
    }

    /** Writes the current record with its timestamp relative to this base, and returns the position after it. */
    private static int copyRecord(KafkaRecordReader record, long baseTimestampMs, byte[] target, int position) {
        long delta = Varint.zigZag(record.timestampMs() - baseTimestampMs);
        int restBytes = record.recordEnd - record.offsetDeltaPosition;
        int at = Varint.write(target, position, Varint.zigZag(1L + Varint.widthOf(delta) + restBytes));
        target[at++] = 0; // attributes
        at = Varint.write(target, at, delta);
        record.payload.get(record.offsetDeltaPosition, target, at, restBytes);
        return at + restBytes;
    }

    /**
     * Joins a header and records. Kafka's CRC is valid, the entry's only after {@link BatchPatch#assign}. The caller
     * checks the size.
     *
     * @param header starts with the header of a Kafka batch, whose length, codec and CRC are replaced in the copy
     * @param records from {@link Compression#compress}, whose framings every Kafka client reads
     */
    static ByteBuffer entry(ByteBuffer header, Codec codec, Compression.Payload records, int uncompressedSize) {
        int length = KafkaBatch.HEADER_BYTES + records.length();
        int prefix = KafkaBatch.prefixBytes(length);
        int attributes = (header.getShort(KafkaBatch.ATTRIBUTES) & ~BatchLayout.CODEC_MASK) | codec.id();
        ByteBuffer entry = ByteBuffer.allocate(prefix + length);
        KafkaBatch.updateCrc(entry.slice(prefix, length)
                .put(0, header, 0, KafkaBatch.HEADER_BYTES)
                .put(KafkaBatch.HEADER_BYTES, records.buffer(), 0, records.length())
                .putInt(KafkaBatch.LENGTH, length - KafkaBatch.LEADER_EPOCH)
                .putShort(KafkaBatch.ATTRIBUTES, (short) attributes));
        return KafkaBatch.wrapInPlace(entry, prefix, length, uncompressedSize);
    }
}
