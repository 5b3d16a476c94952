package io.flotilla.gateway.json;

import io.flotilla.broker.coordinator.share.ValueSchemas;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.gateway.schema.ResolvedSchema;
import io.flotilla.gateway.schema.SchemaSource;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Gives the filters of share groups their schemas. A group has no principal, so the broker asks in its own name. */
public record FilterSchemas(SchemaSource source, Clock clock) implements ValueSchemas {
    private static final CallContext BROKER = CallContext.internal("share-filter");
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Override
    public @Nullable Decoder cached(SchemaKey key) {
        ResolvedSchema schema = source.isCached(key, BROKER) ? CompletableFutures.resultNow(resolve(key)) : null;
        return schema == null ? null : decoder(schema);
    }

    @Override
    public CompletableFuture<Optional<Decoder>> load(SchemaKey key) {
        return resolve(key).handle((schema, failure) -> {
            if (failure == null) {
                return Optional.of(decoder(schema));
            }
            FlotillaError error = StatusErrors.ofFailure(failure);
            if (isUnknown(error)) {
                return Optional.empty();
            }
            // Kafka's share consumers retry this code, and would fail on the registry's.
            throw FlotillaError.notApplied(
                            ErrorCode.KAFKA_STORAGE_ERROR,
                            "the group's filter needs schema " + key + ", but the schema registry is unavailable: "
                                    + error.message())
                    .exception();
        });
    }

    private CompletableFuture<ResolvedSchema> resolve(SchemaKey key) {
        return source.resolve(key, BROKER.until(clock.nanos() + TIMEOUT_NANOS));
    }

    /** Whether a failed look-up makes a key or value unreadable. */
    public static boolean isUnknown(FlotillaError error) {
        return error.code() == ErrorCode.SCHEMA_NOT_FOUND || error.code() == ErrorCode.INVALID_SCHEMA;
    }

    public static Decoder decoder(ResolvedSchema schema) {
        return (payload, fields) -> {
            try {
                return schema.parsed().readFields(payload, fields);
            } catch (SchemaException e) {
                fields.fail(e.getMessage());
                return SchemaLimits.filterWorkMax(payload.remaining()); // it does not tell how far it got
            }
        };
    }
}
