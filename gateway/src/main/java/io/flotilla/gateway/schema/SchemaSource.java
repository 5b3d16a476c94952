package io.flotilla.gateway.schema;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.SchemaKey;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the schemas that a caller may read. On a cache hit, a future is complete at once, or within a second if the
 * entry must be confirmed. Others fail with a FlotillaException, at the latest at the caller's deadline. Thread-safe.
 */
public interface SchemaSource {
    CompletableFuture<ResolvedSchema> resolve(SchemaKey key, CallContext caller);

    /** @param version as in GetSchemaVersionRequest */
    CompletableFuture<ResolvedSchema> version(String subject, int version, CallContext caller);

    /** Whether the schema can be resolved without its coordinator. */
    boolean isCached(SchemaKey key, CallContext caller);
}
