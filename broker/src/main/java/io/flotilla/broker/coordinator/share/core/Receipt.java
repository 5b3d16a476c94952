package io.flotilla.broker.coordinator.share.core;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.bytes.Crc32c;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;

/** Identifies one delivery of a record, so that any broker can route its acknowledgement. Not a secret. */
public record Receipt(PartitionId partition, long offset, long lockId, int groupHash) {

    private static final byte VERSION = 1;
    private static final int BYTES = 45;
    private static final int CHARS = BYTES / 3 * 4;
    private static final int CRC_POSITION = BYTES - Integer.BYTES;

    public static int hash(String group) {
        byte[] bytes = group.getBytes(StandardCharsets.UTF_8);
        return Crc32c.of(ByteBuffer.wrap(bytes), 0, bytes.length);
    }

    /** The receipt of another record of the same response, since those share their partition and lock. */
    public Receipt at(long otherOffset) {
        return new Receipt(partition, otherOffset, lockId, groupHash);
    }

    public String encode() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES).put(VERSION);
        partition.topic().writeTo(bytes);
        bytes.putInt(partition.partition()).putLong(offset).putLong(lockId).putInt(groupHash);
        bytes.putInt(CRC_POSITION, Crc32c.of(bytes, 0, CRC_POSITION));
        return Base64.getUrlEncoder().encodeToString(bytes.array());
    }

    /** Empty unless the text is a receipt. */
    public static Optional<Receipt> decode(String text) {
        ByteBuffer bytes;
        try {
            bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text.length() == CHARS ? text : ""));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
        if (bytes.limit() != BYTES
                || bytes.getInt(CRC_POSITION) != Crc32c.of(bytes, 0, CRC_POSITION)
                || bytes.get() != VERSION) {
            return Optional.empty();
        }
        var partition = new PartitionId(new TopicId(new UUID(bytes.getLong(), bytes.getLong())), bytes.getInt());
        return Optional.of(new Receipt(partition, bytes.getLong(), bytes.getLong(), bytes.getInt()));
    }
}
