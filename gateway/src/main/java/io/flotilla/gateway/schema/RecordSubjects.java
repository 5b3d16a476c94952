package io.flotilla.gateway.schema;

import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.broker.request.api.schema.SchemaIdValidator.RecordSubject;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.v1.GetSchemaRequest;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Tells schema validation whether a schema is registered under the name of its record. Thread-safe; never blocks. */
public record RecordSubjects(SchemaResolver resolver) {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The coordinator denies a read of a schema that none of the named subjects uses. */
    private static final Set<ErrorCode> ABSENT =
            Set.of(ErrorCode.SCHEMA_NOT_FOUND, ErrorCode.TOPIC_AUTHORIZATION_FAILED);

    /** The subject's schema id, if a version that is not deleted has it. Fails if the registry cannot tell. */
    public CompletableFuture<Set<SchemaKey>> find(RecordSubject subject) {
        RegistryCalls calls = resolver.calls;
        CallContext broker = CallContext.internal("schema-validation")
                .until(calls.context.clock().nanos() + TIMEOUT_NANOS);
        return resolver.resolve(subject.schema(), broker)
                .thenApplyAsync(
                        schema -> schema.parsed().recordNames().stream()
                                .map(subject.prefix()::concat)
                                .filter(name -> name.length() <= Subjects.NAME_BYTES_MAX)
                                .toList(),
                        calls.workers)
                .thenCompose(names -> isInAny(subject.schema(), names))
                .exceptionallyCompose(failure ->
                        ABSENT.contains(StatusErrors.ofFailure(failure).code())
                                ? CompletableFuture.completedFuture(false)
                                : CompletableFuture.failedFuture(failure))
                .thenApply(found -> found ? Set.of(subject.schema()) : Set.of());
    }

    private CompletableFuture<Boolean> isInAny(SchemaKey schema, List<String> subjects) {
        if (subjects.isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        var get = GetSchemaRequest.newBuilder();
        return resolver.calls
                .send(SchemaStoreRequest.newBuilder()
                        .setGet(schema.guid() == null ? get.setId(schema.id()) : get.setGuid(schema.toString()))
                        .addAllSubjects(subjects))
                .thenApply(response ->
                        response.getGet().getVersionsList().stream().anyMatch(version -> !version.getDeleted()));
    }
}
