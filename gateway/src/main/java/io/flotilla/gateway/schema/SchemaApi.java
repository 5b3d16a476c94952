package io.flotilla.gateway.schema;

import static io.flotilla.broker.coordinator.schema.core.Subjects.reject;

import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.request.api.admin.FilterSchemaCheck;
import io.flotilla.gateway.schema.SchemaChecker.Candidate;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.ErrorText;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.internal.v1.AddVersion;
import io.flotilla.proto.internal.v1.FoundSubject;
import io.flotilla.proto.internal.v1.ReadSubject;
import io.flotilla.proto.internal.v1.RemoveVersions;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.CheckCompatibilityRequest;
import io.flotilla.proto.v1.CheckCompatibilityResponse;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.ConfigureSubjectResponse;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.DeleteSchemasResponse;
import io.flotilla.proto.v1.DescribeSubjectRequest;
import io.flotilla.proto.v1.DescribeSubjectResponse;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaResponse;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.GetSchemaVersionResponse;
import io.flotilla.proto.v1.ListSubjectsRequest;
import io.flotilla.proto.v1.ListSubjectsResponse;
import io.flotilla.proto.v1.LookUpSchemaRequest;
import io.flotilla.proto.v1.LookUpSchemaResponse;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.RegisterSchemaResponse;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaImport;
import io.flotilla.proto.v1.SchemaMetadata;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.proto.v1.SubjectMode;
import io.flotilla.proto.v1.SubjectSettings;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.schema.api.SchemaLimits;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The schema registry through any broker. Requests are retried while its coordinator fails over. An invalid request may
 * throw a FlotillaException, and futures fail with one. Thread-safe; never blocks.
 */
public final class SchemaApi {
    /** A heap estimate for a response with one schema, or with a page of subjects. */
    private static final int RESPONSE_BYTES = 3 * SchemaLimits.TEXT_BYTES_MAX;

    private static final int METADATA_BYTES_MAX = 64 << 10;

    private final RegistryCalls calls;
    private final SchemaResolver resolver;
    private final SchemaChecker checker;
    private final MessageIndexes indexes;
    private final FirstMessageCheck firstMessage;
    private final FilterChecker filters;
    private final MemoryPool responses;
    private final String mirror;

    private SchemaApi(
            SchemaResolver resolver,
            SchemaChecker checker,
            FilterChecker filters,
            MemoryPool responses,
            String mirror) {
        this.calls = resolver.calls;
        this.resolver = resolver;
        this.checker = checker;
        this.indexes = new MessageIndexes(resolver);
        this.firstMessage = new FirstMessageCheck(resolver);
        this.filters = filters;
        this.responses = responses;
        this.mirror = mirror;
    }

    /** @param shareTopics finds the topics that a share group has read */
    public static SchemaApi create(
            SchemaResolver resolver, Function<String, CompletableFuture<Set<String>>> shareTopics) {
        RegistryCalls calls = resolver.calls;
        var filters = new FilterChecker(resolver, shareTopics);
        return new SchemaApi(resolver, new SchemaChecker(calls, resolver), filters, calls.pool(8), "");
    }

    /** The same registry for a mirror, whose changes ignore the mode and make their subjects read-only for others. */
    public SchemaApi asMirror(String mark) {
        return new SchemaApi(resolver, checker, filters, responses, mark);
    }

    public FilterSchemaCheck filterCheck() {
        return filters;
    }

    public CompletableFuture<RegisterSchemaResponse> register(RegisterSchemaRequest request, CallContext caller) {
        return register(request, ConfluentClient.UNKNOWN, caller);
    }

    public CompletableFuture<RegisterSchemaResponse> register(
            RegisterSchemaRequest request, ConfluentClient client, CallContext caller) {
        String name = request.getSubject();
        require(caller, request.getImported().getForce() ? AclOperation.ALTER_CONFIGS : AclOperation.WRITE, name);
        SchemaChecker.checkSize(request.getSchema());
        Optional<SchemaMetadata> metadata = metadataToStore(request.getSchema());
        var template = AddVersion.newBuilder().setSubject(name);
        if (request.hasImported()) {
            // An imported id or GUID is taken for good, in every principal's subjects.
            calls.authorizer.require(caller, AclOperation.ALTER, Resource.CLUSTER);
            template.setImported(checked(request.getImported()));
        }
        return calls.run(
                request,
                caller,
                call -> checker.with(request.getSchema(), request.hasImported(), call, given -> {
                    var indexed = request.hasImported()
                            ? indexes.toImport(given, request.getSchema().getMetadata(), template.getImported())
                            : indexes.toRegister(given, query(name, request.getSchema()), client, call);
                    return indexed.thenCompose(candidate -> store(template.clone(), candidate, metadata, call));
                }));
    }

    private CompletableFuture<RegisterSchemaResponse> store(
            AddVersion.Builder add, Candidate candidate, Optional<SchemaMetadata> metadata, CallContext caller) {
        add.setSchema(candidate.stored());
        metadata.ifPresent(add.getSchemaBuilder().getSchemaBuilder()::setMetadata);
        return (add.hasImported() ? add(add, candidate) : addIfCompatible(add, candidate, caller))
                .thenApply(response -> response.toBuilder()
                        .setVersion(response.getVersion().toBuilder()
                                .mergeSchema(candidate.stored().getSchema()))
                        .build());
    }

    /** Below the feature level a mirror copies the rest, because records need it, and reports the loss. */
    private Optional<SchemaMetadata> metadataToStore(Schema schema) {
        SchemaMetadata metadata = schema.getMetadata();
        if (metadata.getSerializedSize() > METADATA_BYTES_MAX) {
            throw reject(
                    ErrorCode.INVALID_SCHEMA,
                    "Invalid schema: its properties have " + metadata.getSerializedSize() + " bytes, and the limit is "
                            + METADATA_BYTES_MAX + "; shorten or remove some");
        }
        int level = calls.context.image().get().featureLevel();
        if (level >= FeatureRange.SCHEMA_METADATA) {
            return Optional.of(metadata).filter(given -> schema.hasMetadata());
        } else if (mirror.isEmpty() && metadata.getPropertiesCount() > 0) {
            throw FeatureRange.check("a schema's properties need", FeatureRange.SCHEMA_METADATA, level)
                    .orElse(FlotillaError.notApplied(ErrorCode.OVERLOADED, "this broker has no metadata yet; retry"))
                    .exception();
        }
        return Optional.empty();
    }

    private CompletableFuture<RegisterSchemaResponse> addIfCompatible(
            AddVersion.Builder add, Candidate candidate, CallContext caller) {
        return find(query(add.getSubject(), add.getSchema().getSchema()), candidate)
                .thenCompose(found -> {
                    if (found.hasMatch() && !found.getMatch().getDeleted()) {
                        return CompletableFuture.completedFuture(RegisterSchemaResponse.newBuilder()
                                .setVersion(found.getMatch())
                                .build());
                    }
                    Subject subject = found.getDescription().getSubject();
                    SubjectSettings settings = found.getDescription().getEffective();
                    // In another mode the coordinator refuses the change, and its reason is the one to report.
                    boolean writable = settings.getMode() == SubjectMode.SUBJECT_MODE_READWRITE;
                    Compatibility level = writable ? settings.getCompatibility() : Compatibility.COMPATIBILITY_NONE;
                    return checker.compare(candidate.parsed(), SchemaChecker.toCompare(subject, level), level, caller)
                            .thenCompose(conflicts -> conflicts.isEmpty()
                                    ? changedMeanings(subject, level, candidate.parsed(), caller)
                                    : CompletableFuture.completedFuture(conflicts))
                            .thenCompose(conflicts -> {
                                if (!conflicts.isEmpty()) {
                                    throw reject(
                                            ErrorCode.INCOMPATIBLE_SCHEMA,
                                            ErrorText.abbreviate(
                                                    "Schema being registered is incompatible with an earlier"
                                                            + " schema for subject '"
                                                            + subject.getName() + "' ("
                                                            + level.name().substring("COMPATIBILITY_".length()) + "): "
                                                            + String.join(" | ", conflicts)
                                                            + SchemaChecker.wayOut(subject)));
                                }
                                return writable && mirror.isEmpty()
                                        ? filters.conflicts(subject, candidate.parsed(), caller)
                                        : CompletableFuture.completedFuture(conflicts);
                            })
                            .thenCompose(conflicts -> {
                                if (!conflicts.isEmpty()) {
                                    throw reject(
                                            ErrorCode.INCOMPATIBLE_SCHEMA,
                                            ErrorText.abbreviate(
                                                    "Schema being registered is incompatible with a filter for"
                                                            + " subject '" + subject.getName() + "': "
                                                            + String.join(" | ", conflicts)));
                                }
                                return add(
                                        add.setCheckedLevel(level).addAllCheckedVersions(subject.getVersionsList()),
                                        candidate);
                            });
                });
    }

    private CompletableFuture<RegisterSchemaResponse> add(AddVersion.Builder add, Candidate candidate) {
        int level = calls.context.image().get().featureLevel();
        Optional<FlotillaError> tooEarly = candidate
                .parsed()
                .defect()
                .flatMap(defect -> FeatureRange.check(
                        "the schema is invalid (" + defect + "), and storing it needs",
                        FeatureRange.SCHEMA_METADATA,
                        level));
        if (tooEarly.isPresent()) {
            throw tooEarly.get().exception();
        }
        return calls.send(change().setAdd(add)).thenApply(SchemaStoreResponse::getAdd);
    }

    public CompletableFuture<LookUpSchemaResponse> lookUp(LookUpSchemaRequest request, CallContext caller) {
        return lookUp(request, ConfluentClient.UNKNOWN, caller);
    }

    public CompletableFuture<LookUpSchemaResponse> lookUp(
            LookUpSchemaRequest request, ConfluentClient client, CallContext caller) {
        require(caller, AclOperation.DESCRIBE, request.getSubject());
        SchemaChecker.checkSize(request.getSchema());
        ReadSubject query = query(request.getSubject(), request.getSchema());
        return calls.run(
                request,
                caller,
                call -> checker.with(
                                request.getSchema(),
                                /* includeDeleted= */ true,
                                call,
                                given -> indexes.toLookUp(given, query, client, call)
                                        .thenCompose(candidate -> find(query, candidate)))
                        .thenCompose(found -> {
                            Subjects.versions(found.getDescription().getSubject(), request.getIncludeDeleted());
                            if (!found.hasMatch() || (found.getMatch().getDeleted() && !request.getIncludeDeleted())) {
                                throw reject(
                                        ErrorCode.SCHEMA_NOT_FOUND,
                                        "Schema not found in subject '" + request.getSubject()
                                                + "'; register it first");
                            }
                            return withSchema(found.getMatch(), request.getSerialized(), call);
                        })
                        .thenApply(version -> LookUpSchemaResponse.newBuilder()
                                .setVersion(version)
                                .build()));
    }

    public CompletableFuture<GetSchemaResponse> get(GetSchemaRequest request, CallContext caller) {
        var key = GetSchemaRequest.newBuilder()
                .setSerialized(request.getSerialized())
                .setId(request.getId());
        if (request.hasGuid()) {
            key.setGuid(guid(request.getGuid()));
        }
        return calls.run(request, caller, call -> fetch(key.build(), call));
    }

    public CompletableFuture<GetSchemaVersionResponse> getVersion(GetSchemaVersionRequest request, CallContext caller) {
        Subjects.checkName(request.getSubject());
        return calls.run(
                request,
                caller,
                call -> calls.send(SchemaStoreRequest.newBuilder().setVersion(request), call)
                        .thenApply(SchemaStoreResponse::getVersion)
                        .thenCompose(found -> withSchema(found.getVersion(), request.getSerialized(), call)
                                .thenApply(version ->
                                        found.toBuilder().setVersion(version).build())));
    }

    private CompletableFuture<SchemaVersion> withSchema(SchemaVersion version, boolean serialized, CallContext caller) {
        var request = GetSchemaRequest.newBuilder().setId(version.getId()).setSerialized(serialized);
        return RegistryCalls.retryIfDeleted(fetch(request.build(), caller))
                .thenApply(found ->
                        version.toBuilder().setSchema(found.getSchema()).build());
    }

    private CompletableFuture<GetSchemaResponse> fetch(GetSchemaRequest request, CallContext caller) {
        return calls.leased(
                responses,
                RESPONSE_BYTES,
                caller,
                () -> calls.send(SchemaStoreRequest.newBuilder().setGet(request), caller)
                        .thenCompose(found -> {
                            StoredSchema stored = found.getGet().getSchema();
                            var response = GetSchemaResponse.newBuilder()
                                    .setId(stored.getId())
                                    .setGuid(stored.getGuid())
                                    .setSchema(stored.getSchema())
                                    .addAllVersions(found.getGet().getVersionsList());
                            return request.getSerialized()
                                            && stored.getSchema().getType() == SchemaType.SCHEMA_TYPE_PROTOBUF
                                    ? resolver.load(stored.getId(), caller)
                                            .thenApplyAsync(
                                                    schema -> response.setSchema(stored.getSchema().toBuilder()
                                                            .setText(schema.parsed()
                                                                    .serialized())),
                                                    calls.workers)
                                    : CompletableFuture.completedFuture(response);
                        })
                        .thenApply(GetSchemaResponse.Builder::build));
    }

    public CompletableFuture<ListSubjectsResponse> list(ListSubjectsRequest request, CallContext caller) {
        return calls.run(
                request,
                caller,
                call -> calls.leased(
                        responses,
                        RESPONSE_BYTES,
                        call,
                        () -> calls.send(SchemaStoreRequest.newBuilder().setList(request), call)
                                .thenApply(SchemaStoreResponse::getList)));
    }

    public CompletableFuture<DescribeSubjectResponse> describe(DescribeSubjectRequest request, CallContext caller) {
        if (!request.getSubject().isEmpty()) {
            require(caller, AclOperation.DESCRIBE, request.getSubject());
        }
        return calls.run(
                request,
                caller,
                call -> read(ReadSubject.newBuilder().setSubject(request.getSubject()))
                        .thenApply(FoundSubject::getDescription));
    }

    public CompletableFuture<CheckCompatibilityResponse> check(CheckCompatibilityRequest request, CallContext caller) {
        require(caller, AclOperation.DESCRIBE, request.getSubject());
        SchemaChecker.checkSize(request.getSchema());
        ReadSubject query = query(request.getSubject(), request.getSchema());
        return calls.run(
                request,
                caller,
                call -> checker.with(
                        request.getSchema(),
                        /* includeDeleted= */ false,
                        call,
                        given -> indexes.toRegister(given, query, ConfluentClient.UNKNOWN, call)
                                .thenCompose(candidate -> find(query, candidate))
                                .thenCompose(found -> conflicts(found, request.getVersion(), given.parsed(), call))
                                .thenApply(conflicts -> CheckCompatibilityResponse.newBuilder()
                                        .addAllIncompatibilities(conflicts)
                                        .build())));
    }

    /** @param version 0 for those that a registration compares */
    private CompletableFuture<List<String>> conflicts(
            FoundSubject found, int version, ParsedSchema schema, CallContext caller) {
        Subject subject = found.getDescription().getSubject();
        Compatibility level = found.getDescription().getEffective().getCompatibility();
        boolean registered = found.hasMatch() && !found.getMatch().getDeleted();
        if (registered && version == 0) {
            return CompletableFuture.completedFuture(List.of());
        }
        List<SchemaVersion> versions = version != 0
                ? List.of(Subjects.version(subject, version, /* includeDeleted= */ false))
                : SchemaChecker.toCompare(subject, level);
        return checker.compare(schema, versions, level, caller)
                .thenCompose(conflicts -> conflicts.isEmpty() && !registered && version <= 0
                        ? changedMeanings(subject, level, schema, caller)
                        : CompletableFuture.completedFuture(conflicts))
                .thenCompose(conflicts -> conflicts.isEmpty() && !registered && version <= 0
                        ? filters.conflicts(subject, schema, caller)
                        : CompletableFuture.completedFuture(conflicts));
    }

    /** What a compatible version would change without failing a reader. */
    private CompletableFuture<List<String>> changedMeanings(
            Subject subject, Compatibility level, ParsedSchema schema, CallContext caller) {
        return schema.format() == SchemaFormat.AVRO
                ? checker.unitConflicts(subject, level, schema, caller)
                : firstMessage.conflicts(subject, level, schema, caller);
    }

    /** Chooses the versions once, so that a retry deletes no others. */
    public CompletableFuture<DeleteSchemasResponse> delete(DeleteSchemasRequest request, CallContext caller) {
        require(caller, AclOperation.ALTER_CONFIGS, request.getSubject());
        return calls.run(request, caller, call -> read(ReadSubject.newBuilder().setSubject(request.getSubject())))
                .thenCompose(found -> {
                    RemoveVersions remove = RemoveVersions.newBuilder()
                            .setSubject(request.getSubject())
                            .addAllVersions(toDelete(found.getDescription().getSubject(), request))
                            .setPermanent(request.getPermanent())
                            .setWithSettings(!request.hasVersion())
                            .build();
                    return calls.run(remove, caller, call -> calls.send(change().setDelete(remove)));
                })
                .thenApply(SchemaStoreResponse::getDelete);
    }

    private static List<SchemaVersion> toDelete(Subject subject, DeleteSchemasRequest request) {
        if (request.hasVersion() && request.getVersion() == 0) {
            throw reject(ErrorCode.INVALID_REQUEST, "version 0 must be at least 1, or -1 for the latest");
        }
        List<SchemaVersion> named = request.hasVersion()
                ? List.of(Subjects.version(
                        subject, request.getVersion(), request.getPermanent() || request.getVersion() > 0))
                : Subjects.versions(subject, /* includeDeleted= */ true);
        List<SchemaVersion> live =
                named.stream().filter(version -> !version.getDeleted()).toList();
        String what = "Subject '" + subject.getName() + "'"
                + (request.hasVersion() ? " Version " + named.get(0).getVersion() : "");
        if (request.getPermanent() && !live.isEmpty()) {
            throw reject(
                    ErrorCode.SCHEMA_NOT_SOFT_DELETED,
                    what + " was not deleted first; soft-delete it before you delete it permanently");
        } else if (!request.getPermanent() && live.isEmpty()) {
            throw reject(ErrorCode.SCHEMA_SOFT_DELETED, what + " was soft deleted; delete it permanently to remove it");
        }
        return request.getPermanent() ? named : live;
    }

    public CompletableFuture<ConfigureSubjectResponse> configure(ConfigureSubjectRequest request, CallContext caller) {
        if (request.getSubject().isEmpty()) {
            calls.authorizer.require(caller, AclOperation.ALTER_CONFIGS, Resource.CLUSTER);
        } else {
            require(caller, AclOperation.ALTER_CONFIGS, request.getSubject());
        }
        if (request.getCompatibility() == Compatibility.UNRECOGNIZED || request.getMode() == SubjectMode.UNRECOGNIZED) {
            throw reject(
                    ErrorCode.INVALID_REQUEST,
                    "compatibility " + request.getCompatibilityValue() + " or mode " + request.getModeValue()
                            + " is unknown");
        }
        return calls.run(request, caller, call -> calls.send(change().setConfigure(request)))
                .thenApply(SchemaStoreResponse::getConfigure);
    }

    /** Reads the subject, and looks for a version with the metadata of the given schema. */
    private static ReadSubject query(String subject, Schema given) {
        var read = ReadSubject.newBuilder().setSubject(subject);
        return (given.hasMetadata() ? read.setMetadata(given.getMetadata()) : read).build();
    }

    private CompletableFuture<FoundSubject> find(ReadSubject query, Candidate candidate) {
        return read(query.toBuilder().setHash(candidate.stored().getHash()));
    }

    private CompletableFuture<FoundSubject> read(ReadSubject.Builder read) {
        return calls.send(SchemaStoreRequest.newBuilder().setRead(read)).thenApply(SchemaStoreResponse::getRead);
    }

    private SchemaStoreRequest.Builder change() {
        return SchemaStoreRequest.newBuilder().setMirror(mirror);
    }

    private void require(CallContext caller, AclOperation operation, String subject) {
        Subjects.checkName(subject);
        calls.authorizer.require(caller, operation, calls.authorizer.subject(subject));
    }

    private static SchemaImport checked(SchemaImport imported) {
        if (imported.getId() < 1 || imported.getVersion() < 0) {
            throw reject(
                    ErrorCode.INVALID_REQUEST,
                    "an imported id and version must be at least 1, not " + imported.getId() + " and "
                            + imported.getVersion());
        }
        return imported.getGuid().isEmpty()
                ? imported
                : imported.toBuilder().setGuid(guid(imported.getGuid())).build();
    }

    private static String guid(String text) {
        if (!text.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")) {
            throw reject(ErrorCode.INVALID_REQUEST, "GUID '" + ErrorText.abbreviate(text, 80) + "' is not a UUID");
        }
        return text.toLowerCase(Locale.ROOT);
    }
}
