package io.flotilla.gateway.publish;

import io.flotilla.client.internal.batch.Murmur2;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.bytes.Crc32c;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.UUID;

/**
 * The parameters that let any broker split a retried request into the same batches as the original. The checksum
 * detects truncated or edited tokens; a token is not a credential. The Python and Node libraries predict partitions
 * from version 1, so another layout or another choice of partitions needs a new version.
 *
 * @param partitions the topic's partition count when the token was issued
 * @param batchBytesMax the size at which the records of a partition are split
 */
record ProducerToken(long producerId, TopicId topic, int partitions, int batchBytesMax) {
    /** The low bits of a sequence hold the batch's index within its request and partition, below 10,000. */
    private static final int BATCH_INDEX_BITS = 14;

    static final long SEQUENCE_MAX = SparseSequence.MAX >>> BATCH_INDEX_BITS;

    private static final byte VERSION = 1;
    private static final int CHECKSUM_POSITION = 33;
    private static final int BYTES = CHECKSUM_POSITION + Integer.BYTES;
    private static final int CHARS = (BYTES * 4 + 2) / 3;

    static long sparseSequence(long requestSequence, int batchIndex) {
        return (requestSequence << BATCH_INDEX_BITS) | batchIndex;
    }

    /** @throws FlotillaException INVALID_REQUEST unless {@link #encode} wrote the text */
    static ProducerToken parse(String text) {
        ByteBuffer bytes = ByteBuffer.wrap(decode(text));
        if (bytes.remaining() == BYTES
                && bytes.get() == VERSION
                && bytes.getInt(CHECKSUM_POSITION) == checksum(bytes)) {
            var token = new ProducerToken(
                    bytes.getLong(),
                    new TopicId(new UUID(bytes.getLong(), bytes.getLong())),
                    bytes.getInt(),
                    bytes.getInt());
            if (token.producerId >= 0 && token.partitions > 0 && token.batchBytesMax > 0) {
                return token;
            }
        }
        throw FlotillaError.notApplied(
                        ErrorCode.INVALID_REQUEST,
                        "producer_token is malformed; pass the result of CreateProducerToken unchanged")
                .exception();
    }

    private static byte[] decode(String text) {
        try {
            return text.length() == CHARS ? Base64.getUrlDecoder().decode(text) : new byte[0];
        } catch (IllegalArgumentException notBase64) {
            return new byte[0];
        }
    }

    String encode() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES)
                .put(VERSION)
                .putLong(producerId)
                .put(topic.bytes())
                .putInt(partitions)
                .putInt(batchBytesMax);
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(bytes.putInt(checksum(bytes)).array());
    }

    int keylessPartition(long requestSequence) {
        // Hashed, so that sequences with a constant stride reach every partition.
        byte[] key = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(producerId)
                .putLong(requestSequence)
                .array();
        return Murmur2.partition(key, partitions);
    }

    private static int checksum(ByteBuffer bytes) {
        return Crc32c.of(bytes, 0, CHECKSUM_POSITION);
    }
}
