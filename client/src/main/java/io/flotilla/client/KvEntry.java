package io.flotilla.client;

import io.flotilla.proto.v1.KeyValue;
import java.nio.charset.StandardCharsets;

/**
 * A key of the key-value store.
 *
 * @param lease 0 for none
 * @param lock whether it is a place in a lock's queue; its create revision is then the fencing token
 */
@SuppressWarnings("ArrayRecordComponent") // as for the value of a record; equals compares the array's identity
public record KvEntry(String key, byte[] value, long createRevision, long modRevision, long lease, boolean lock) {
    static KvEntry of(KeyValue entry) {
        return new KvEntry(
                entry.getKey(),
                entry.getValue().toByteArray(),
                entry.getCreateRevision(),
                entry.getModRevision(),
                entry.getLease(),
                entry.getLock());
    }

    /** The value, decoded as UTF-8. */
    public String text() {
        return new String(value, StandardCharsets.UTF_8);
    }
}
