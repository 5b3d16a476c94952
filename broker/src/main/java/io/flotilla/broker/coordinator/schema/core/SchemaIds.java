package io.flotilla.broker.coordinator.schema.core;

import static io.flotilla.broker.coordinator.schema.core.Subjects.reject;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.internal.v1.StoredSchema;
import java.nio.ByteBuffer;
import java.util.UUID;

/** Chooses the id and GUID of a schema. Clusters agree on them, so the derivation must never change. */
public final class SchemaIds {
    /** Leaves room below for the counters of other registries, and above for those that continue from these ids. */
    private static final int MIN = 1 << 24;

    private static final int END = 1 << 30;

    private SchemaIds() {}

    /** The id that the schema maps to or, if other schemas have taken it, the next one. */
    static int derive(SchemaState state, StoredSchema schema) {
        ByteBuffer hash = SchemaProperties.identity(schema).asReadOnlyByteBuffer();
        int id = MIN + (int) Long.remainderUnsigned(hash.getLong(), END - MIN);
        while (hasOtherSchema(state, id, schema.getHash()) || hasOtherMetadata(state, id, schema)) {
            id = id + 1 == END ? MIN : id + 1;
        }
        return id;
    }

    /**
     * The schema as it is stored under the id. Throws if another schema has or had the id or the GUID.
     *
     * @param givenGuid empty unless it is imported
     */
    static StoredSchema assign(SchemaState state, StoredSchema schema, int id, String givenGuid) {
        StoredSchema old = state.schemas.get(id);
        String guid = old != null ? old.getGuid() : givenGuid.isEmpty() ? guid(schema) : givenGuid;
        if (hasOtherSchema(state, id, schema.getHash())) {
            throw taken("id " + id + " belongs to another schema, and records may carry it");
        } else if (!givenGuid.isEmpty() && !givenGuid.equals(guid)) {
            throw taken("id " + id + " has the GUID " + guid + ", not " + givenGuid);
        } else if (state.idsOf(guid).stream().anyMatch(other -> hasOtherSchema(state, other, schema.getHash()))) {
            throw taken("GUID " + guid + " belongs to another schema, and records may carry it");
        }
        return schema.toBuilder().setId(id).setGuid(guid).build();
    }

    /** The GUID of a schema that is not imported with another. */
    public static String guid(StoredSchema schema) {
        ByteBuffer hash = SchemaProperties.identity(schema).asReadOnlyByteBuffer();
        return new UUID(hash.getLong(), hash.getLong()).toString();
    }

    /** Whether the id is in the range of derived ones, and so not from another registry's counter. */
    public static boolean isDerived(int id) {
        return id >= MIN && id < END;
    }

    private static boolean hasOtherSchema(SchemaState state, int id, ByteString hash) {
        StoredSchema stored = state.schemas.get(id);
        return stored != null && !stored.getHash().equals(hash);
    }

    static boolean hasOtherMetadata(SchemaState state, int id, StoredSchema schema) {
        return state.isUsed(id) && !state.metadata(id).equals(schema.getSchema().getMetadata());
    }

    private static FlotillaException taken(String reason) {
        return reject(
                ErrorCode.SCHEMA_CHANGE_NOT_PERMITTED,
                reason + "; import into another cluster, or register the schema without it");
    }
}
