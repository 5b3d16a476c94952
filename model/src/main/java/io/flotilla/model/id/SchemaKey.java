package io.flotilla.model.id;

import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * How a record names its schema, in the format of Confluent's serializers: a zero byte and a 32-bit id, or a one byte
 * and a GUID. That starts the key or value, unless it is in the record's last header of the name below.
 *
 * @param id 0 if there is a GUID
 */
public record SchemaKey(int id, @Nullable UUID guid) {
    public static final String KEY_HEADER = "__key_schema_id";
    public static final String VALUE_HEADER = "__value_schema_id";
    public static final int ID_BYTES = 5;
    public static final int GUID_BYTES = 17;

    public static SchemaKey of(int id) {
        return new SchemaKey(id, null);
    }

    public static SchemaKey of(UUID guid) {
        return new SchemaKey(0, guid);
    }

    /** Reads a key from a big-endian buffer, and advances it. Returns null, and does not advance, if there is none. */
    public static @Nullable SchemaKey read(ByteBuffer bytes) {
        int magic = bytes.hasRemaining() ? bytes.get(bytes.position()) : -1;
        if (magic == 0 && bytes.remaining() >= ID_BYTES) {
            bytes.get();
            return of(bytes.getInt());
        } else if (magic == 1 && bytes.remaining() >= GUID_BYTES) {
            bytes.get();
            return of(new UUID(bytes.getLong(), bytes.getLong()));
        }
        return null;
    }

    /** As {@link #read}, but also null for an id that no schema can have. The buffer may then have advanced. */
    public static @Nullable SchemaKey readValid(ByteBuffer bytes) {
        SchemaKey key = read(bytes);
        return key != null && (key.id > 0 || key.guid != null) ? key : null;
    }

    @Override
    public String toString() {
        return guid == null ? Integer.toString(id) : guid.toString();
    }
}
