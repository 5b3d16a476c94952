package io.flotilla.broker.coordinator.share;

import io.flotilla.model.filter.Fields;
import io.flotilla.model.id.SchemaKey;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The schema registry, as a group's filter needs it for the fields of keys and values. Thread-safe; never blocks. */
public interface ValueSchemas {
    /** Null unless the schema is at hand. */
    @Nullable
    Decoder cached(SchemaKey key);

    /** Empty if the registry has no such schema. Fails with a FlotillaException if the registry cannot be reached. */
    CompletableFuture<Optional<Decoder>> load(SchemaKey key);

    /** Reads the keys or values of one schema. */
    interface Decoder {
        /** Sets the fields, or fails them if the payload does not follow the schema. Returns its work, in bytes. */
        int readFields(ByteBuffer payload, Fields fields);
    }
}
