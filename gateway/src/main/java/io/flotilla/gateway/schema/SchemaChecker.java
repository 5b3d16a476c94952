package io.flotilla.gateway.schema;

import static io.flotilla.broker.coordinator.schema.core.Subjects.reject;

import com.google.common.collect.Lists;
import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.Incompatibility;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.avro.AvroSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Parses the schema of a request, and compares it with registered ones. Thread-safe; never blocks. */
final class SchemaChecker {
    /** Estimates of the heap that a schema takes while it is parsed and compared. */
    private static final int HEAP_PER_BYTE = 40;

    private static final int HEAP_PER_SCHEMA = 256 << 10;

    private final RegistryCalls calls;
    private final SchemaResolver resolver;
    private final MemoryPool parsing;

    /** @param stored without id and GUID, and with the references' versions as numbers */
    record Candidate(ParsedSchema parsed, StoredSchema stored, List<ResolvedSchema> references) {}

    /** The references exceed what the request has reserved for them, so it starts again with the whole pool. */
    private static final class LargeReferencesException extends RuntimeException {}

    SchemaChecker(RegistryCalls calls, SchemaResolver resolver) {
        this.calls = calls;
        this.resolver = resolver;
        // Not part of the budget: one large schema exceeds this pool, and would stall other clients' requests.
        this.parsing = new MemoryPool(calls.context.budget().limitBytes() / 4, bytes -> {});
    }

    /** The checks that need no parsing, so that an oversized request waits for nothing. */
    static void checkSize(Schema schema) {
        try {
            Schemas.checkSize(schema.getText());
        } catch (SchemaException e) {
            throw invalid(e.getMessage());
        }
        if (schema.getReferencesCount() > SchemaLimits.REFERENCES_MAX) {
            throw invalid("the schema has " + schema.getReferencesCount() + " references, and the limit is "
                    + SchemaLimits.REFERENCES_MAX + "; merge some of the schemas");
        }
        for (SchemaReference reference : schema.getReferencesList()) {
            int bytes = reference.getNameBytes().size();
            if (bytes == 0
                    || bytes > Subjects.NAME_BYTES_MAX
                    || reference.getSubject().isEmpty()) {
                throw invalid(
                        "each reference needs a subject, and a name of 1 to " + Subjects.NAME_BYTES_MAX + " bytes");
            }
            Subjects.checkName(reference.getSubject());
        }
    }

    /**
     * One attempt to parse the schema and use it. Its memory is reserved until the step completes.
     *
     * @param includeDeleted whether it may reference soft-deleted versions
     */
    <T> CompletableFuture<T> with(
            Schema schema, boolean includeDeleted, CallContext caller, Function<Candidate, CompletableFuture<T>> step) {
        long bytes =
                (long) HEAP_PER_BYTE * schema.getText().length() + HEAP_PER_SCHEMA * (1L + schema.getReferencesCount());
        long referencesBytes = (long) HEAP_PER_SCHEMA * schema.getReferencesCount();
        return calls.leased(
                        parsing,
                        bytes,
                        caller,
                        () -> resolve(schema, includeDeleted, referencesBytes, caller)
                                .thenCompose(step))
                .exceptionallyCompose(failure -> StatusErrors.unwrap(failure) instanceof LargeReferencesException
                        ? calls.leased(
                                parsing,
                                parsing.capacityBytes(),
                                caller,
                                () -> resolve(schema, includeDeleted, Long.MAX_VALUE, caller)
                                        .thenCompose(step))
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Candidate> resolve(
            Schema schema, boolean includeDeleted, long referencesBytesMax, CallContext caller) {
        Schema.Builder numbered = Schema.newBuilder()
                .setText(schema.getText())
                .setTypeValue(schema.getTypeValue() == 0 ? SchemaType.SCHEMA_TYPE_AVRO_VALUE : schema.getTypeValue());
        List<ResolvedSchema> references = new ArrayList<>();
        int textBytes = schema.getTextBytes().size();
        return RegistryCalls.inOrder(
                        schema.getReferencesList(),
                        reference -> find(reference, includeDeleted, caller)
                                .thenCompose(version -> {
                                    numbered.addReferences(SchemaReference.newBuilder()
                                            .setName(reference.getName())
                                            .setSubject(reference.getSubject())
                                            .setVersion(version.getVersion()));
                                    return resolver.load(version.getId(), caller);
                                })
                                .thenAccept(used -> {
                                    references.add(used);
                                    ResolvedSchema.checkLimits(textBytes, references);
                                    if (references.stream()
                                                    .mapToLong(ResolvedSchema::heapBytes)
                                                    .sum()
                                            > referencesBytesMax) {
                                        throw new LargeReferencesException();
                                    }
                                }))
                .thenApplyAsync(done -> parse(numbered, references), calls.workers)
                .exceptionally(failure -> {
                    throw StatusErrors.unwrap(failure) instanceof SchemaException e
                            ? invalid(e.getMessage())
                            : new CompletionException(StatusErrors.unwrap(failure));
                });
    }

    private CompletableFuture<SchemaVersion> find(
            SchemaReference reference, boolean includeDeleted, CallContext caller) {
        if (reference.getVersion() == Subjects.OLDEST) {
            throw invalid(
                    "reference '" + reference.getName() + "': version -2 must be at least 1, or -1 for the latest");
        }
        var request = GetSchemaVersionRequest.newBuilder()
                .setSubject(reference.getSubject())
                .setVersion(reference.getVersion())
                .setIncludeDeleted(includeDeleted);
        return calls.send(SchemaStoreRequest.newBuilder().setVersion(request), caller)
                .handle((found, failure) -> {
                    if (failure == null) {
                        return found.getVersion().getVersion();
                    }
                    FlotillaError error = StatusErrors.ofFailure(failure);
                    throw error.code() == ErrorCode.SUBJECT_NOT_FOUND
                                    || error.code() == ErrorCode.SCHEMA_VERSION_NOT_FOUND
                            ? invalid("reference '" + reference.getName() + "': " + error.message())
                            : error.exception();
                });
    }

    private static Candidate parse(Schema.Builder schema, List<ResolvedSchema> references) {
        ResolvedSchema resolved = ResolvedSchema.parse(0, schema.build(), references);
        String text = resolved.parsed().text();
        Schemas.checkSize(text); // a descriptor grows when it is printed, and the stored text must parse again
        return new Candidate(
                resolved.parsed(),
                StoredSchema.newBuilder()
                        .setHash(resolved.hash())
                        .setSchema(schema.setText(text))
                        .addAllReferenceIds(
                                references.stream().map(ResolvedSchema::id).toList())
                        .build(),
                references);
    }

    static Candidate withText(Candidate given, Supplier<String> text) {
        try {
            return parse(given.stored().getSchema().toBuilder().setText(text.get()), given.references());
        } catch (SchemaException e) {
            throw invalid(e.getMessage());
        }
    }

    /** The versions that a new one must be compatible with, newest first. */
    static List<SchemaVersion> toCompare(Subject subject, Compatibility level) {
        List<SchemaVersion> live = Lists.reverse(Subjects.live(subject));
        return level.name().endsWith("_TRANSITIVE") ? live : live.subList(0, Math.min(1, live.size()));
    }

    /**
     * Why a new schema conflicts with the newest of the versions that it conflicts with; empty if there is none. Fails
     * if it has a defect, unless the first version has one too: an imported subject must be able to evolve.
     */
    CompletableFuture<List<String>> compare(
            ParsedSchema schema, List<SchemaVersion> versions, Compatibility level, CallContext caller) {
        CompletableFuture<Boolean> tolerated = schema.defect().isEmpty() || versions.isEmpty()
                ? CompletableFuture.completedFuture(schema.defect().isEmpty())
                : resolver.load(versions.getFirst().getId(), caller)
                        .thenApply(latest -> latest.parsed().defect().isPresent());
        List<SchemaVersion> compared = level == Compatibility.COMPATIBILITY_NONE ? List.of() : versions;
        return tolerated.thenCompose(valid -> valid
                ? conflicts(compared, caller, (old, version) -> differences(schema, old, version, level))
                : CompletableFuture.failedFuture(invalid(schema.defect().orElseThrow())));
    }

    /**
     * The units that a new Avro schema changes against a version before the latest, which may have dropped the unit or
     * its field. A change that the latest version has already made was allowed, and blocks no later one.
     */
    CompletableFuture<List<String>> unitConflicts(
            Subject subject, Compatibility level, ParsedSchema schema, CallContext caller) {
        List<SchemaVersion> live = Lists.reverse(Subjects.live(subject));
        if (!(schema instanceof AvroSchema next)
                || level == Compatibility.COMPATIBILITY_NONE
                || toCompare(subject, level).size() == live.size()
                || !next.mayHaveUnits()) {
            return CompletableFuture.completedFuture(List.of());
        }
        return resolver.load(live.getFirst().getId(), caller)
                .thenCompose(latest -> conflicts(live.subList(1, live.size()), caller, (old, version) -> {
                    List<String> changes = unitChanges(next, old, version, level);
                    if (!changes.isEmpty()) {
                        changes.removeAll(unitChanges(latest.parsed(), old, version, level));
                    }
                    return changes;
                }));
    }

    private static List<String> unitChanges(ParsedSchema schema, ParsedSchema old, int version, Compatibility level) {
        return schema instanceof AvroSchema next && old instanceof AvroSchema earlier
                ? differences(next, earlier, version, level, AvroSchema::checkUnits)
                : new ArrayList<>();
    }

    /**
     * Takes the cached versions first. In any fixed order, a subject that outgrows the cache would evict each version
     * before its turn, and be parsed whole for every registration.
     */
    private CompletableFuture<List<String>> conflicts(
            List<SchemaVersion> versions, CallContext caller, BiFunction<ParsedSchema, Integer, List<String>> check) {
        var byCached =
                versions.stream().collect(Collectors.partitioningBy(version -> resolver.isCached(version.getId())));
        List<SchemaVersion> ordered =
                Stream.of(true, false).map(byCached::get).flatMap(List::stream).toList();
        NavigableMap<Integer, List<String>> found = new TreeMap<>();
        return RegistryCalls.inOrder(
                        ordered,
                        (SchemaVersion version) -> found.higherKey(version.getVersion()) != null
                                ? CompletableFuture.completedFuture(found)
                                : resolver.load(version.getId(), caller)
                                        .thenAcceptAsync(
                                                old -> {
                                                    calls.checkDeadline(caller);
                                                    List<String> differences =
                                                            check.apply(old.parsed(), version.getVersion());
                                                    if (!differences.isEmpty()) {
                                                        found.put(version.getVersion(), differences);
                                                    }
                                                },
                                                calls.workers))
                .thenApply(
                        done -> found.isEmpty() ? List.of() : found.lastEntry().getValue());
    }

    /** Ends a refusal. A producer such as Debezium derives its schema, and cannot follow the other remedies. */
    static String wayOut(Subject subject) {
        return ". To register it anyway, run 'flotilla schemas --alter --subject " + subject.getName()
                + " --compatibility NONE', and restore the level afterwards";
    }

    private static List<String> differences(ParsedSchema schema, ParsedSchema old, int version, Compatibility level) {
        if (schema.format() != old.format()) {
            return List.of("version " + version + " has type " + old.format() + ", and the new schema "
                    + schema.format() + "; use another subject, or set the compatibility to NONE");
        }
        return differences(schema, old, version, level, ParsedSchema::checkReads);
    }

    /** @param check takes the reader and the writer */
    private static <S> List<String> differences(
            S schema, S old, int version, Compatibility level, BiFunction<S, S, List<Incompatibility>> check) {
        List<String> found = new ArrayList<>();
        try {
            if (!level.name().contains("FORWARD")) {
                check.apply(schema, old)
                        .forEach(
                                one -> found.add("the new schema cannot read data of version " + version + ": " + one));
            }
            if (!level.name().contains("BACKWARD")) {
                check.apply(old, schema)
                        .forEach(
                                one -> found.add("version " + version + " cannot read data of the new schema: " + one));
            }
        } catch (SchemaException e) {
            found.add("cannot compare the new schema with version " + version + ": " + e.getMessage());
        }
        return found;
    }

    private static FlotillaException invalid(String reason) {
        return reject(ErrorCode.INVALID_SCHEMA, "Invalid schema: " + reason);
    }
}
