package io.flotilla.server.http.api;

import static io.flotilla.server.http.HttpException.quote;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.flotilla.gateway.schema.ConfluentClient;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.CheckCompatibilityRequest;
import io.flotilla.proto.v1.CheckCompatibilityResponse;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.DescribeSubjectRequest;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaResponse;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.GetSchemaVersionResponse;
import io.flotilla.proto.v1.LookUpSchemaRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.server.http.Json;
import io.flotilla.server.http.RegistryException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Adapts SchemaApi to the routes of Confluent's REST API under /subjects, /schemas and /compatibility. */
final class RegistryRoutes {
    private static final String EXAMPLE = "{\"schema\":\"\\\"string\\\"\"}";

    private static final Set<ErrorCode> NOT_FOUND =
            Set.of(ErrorCode.SUBJECT_NOT_FOUND, ErrorCode.SCHEMA_VERSION_NOT_FOUND, ErrorCode.SCHEMA_NOT_FOUND);

    private RegistryRoutes() {}

    static void register(RegistryCall call) {
        ConfluentClient client = call.client();
        var request = RegisterSchemaRequest.newBuilder().setSubject(call.subject());
        call.withBody(
                EXAMPLE,
                body -> {
                    body.imported().ifPresent(request::setImported);
                    return call.schemas()
                            .register(request.setSchema(body.schema()).build(), client, call.caller());
                },
                response -> call.respond(json -> {
                    json.writeNumberField("id", response.getVersion().getId());
                    json.writeNumberField("version", response.getVersion().getVersion());
                    json.writeStringField("guid", response.getVersion().getGuid());
                }));
    }

    static void lookUp(RegistryCall call) {
        ConfluentClient client = call.client();
        var request = LookUpSchemaRequest.newBuilder()
                .setSubject(call.subject())
                .setIncludeDeleted(call.flag("deleted"))
                .setSerialized(call.serialized());
        call.withBody(
                EXAMPLE,
                body -> call.schemas().lookUp(request.setSchema(body.schema()).build(), client, call.caller()),
                response -> call.respond(json -> write(json, response.getVersion())));
    }

    static void check(RegistryCall call) {
        boolean verbose = call.flag("verbose");
        var request = CheckCompatibilityRequest.newBuilder()
                .setSubject(call.subject())
                .setVersion(call.text("version").isEmpty() ? 0 : call.version());
        call.withBody(
                EXAMPLE,
                body -> compare(call, request.setSchema(body.schema()).build()),
                response -> call.respond(json -> {
                    json.writeBooleanField("is_compatible", response.getIncompatibilitiesCount() == 0);
                    if (verbose) {
                        ProtoJson.writeArray(json, "messages", response.getIncompatibilitiesList());
                    }
                }));
    }

    /** Builds compare with "latest" before they register a subject's first version, and expect to pass. */
    private static CompletableFuture<CheckCompatibilityResponse> compare(
            RegistryCall call, CheckCompatibilityRequest request) {
        return call.schemas()
                .check(request, call.caller())
                .exceptionallyCompose(failure -> request.getVersion() == RegistryCall.LATEST && isNotFound(failure)
                        ? compare(call, request.toBuilder().setVersion(0).build())
                        : CompletableFuture.failedFuture(failure));
    }

    static void deleteSubject(RegistryCall call) {
        call.api()
                .then(
                        call.schemas().delete(deletion(call).build(), call.caller()),
                        response -> call.respond(response.getVersionsList()));
    }

    static void deleteVersion(RegistryCall call) {
        call.api()
                .then(
                        call.schemas()
                                .delete(
                                        deletion(call)
                                                .setVersion(call.version())
                                                .build(),
                                        call.caller()),
                        response -> call.send(ByteString.copyFromUtf8(Integer.toString(response.getVersions(0)))));
    }

    private static DeleteSchemasRequest.Builder deletion(RegistryCall call) {
        return DeleteSchemasRequest.newBuilder().setSubject(call.subject()).setPermanent(call.flag("permanent"));
    }

    static void listSubjects(RegistryCall call) {
        new RegistryListing(call, subject -> {
                    boolean deleted = subject.getVersionsList().stream().allMatch(SchemaVersion::getDeleted);
                    String name = subject.getName();
                    return subject.getVersionsCount() > 0 && call.lists(deleted)
                            ? List.of(() ->
                                    CompletableFuture.completedFuture(Json.values(json -> json.writeString(name))))
                            : List.of();
                })
                .advance();
    }

    static void listSchemas(RegistryCall call) {
        boolean latestOnly = call.flag("latestOnly");
        new RegistryListing(call, subject -> {
                    List<Integer> versions = versions(call, subject);
                    String name = subject.getName();
                    return versions.stream()
                            .skip(latestOnly ? Math.max(0, versions.size() - 1) : 0)
                            .<RegistryListing.Entry>map(version -> () -> load(call, name, version))
                            .toList();
                })
                .advance();
    }

    private static CompletableFuture<ByteString> load(RegistryCall call, String subject, int version) {
        return getVersion(call, subject, version)
                .thenApply(call.api()::charge)
                .handleAsync(
                        (response, failure) -> {
                            if (failure == null) {
                                call.api().release(response);
                                return Json.object(json -> write(json, response.getVersion()));
                            } else if (isNotFound(failure)) {
                                return ByteString.EMPTY;
                            }
                            throw new CompletionException(failure);
                        },
                        call.api().workers());
    }

    private static boolean isNotFound(Throwable failure) {
        return StatusErrors.unwrap(failure) instanceof FlotillaException known
                && NOT_FOUND.contains(known.error().code());
    }

    static void listVersions(RegistryCall call) {
        var request = DescribeSubjectRequest.newBuilder().setSubject(call.subject());
        call.api().thenCharged(call.schemas().describe(request.build(), call.caller()), response -> {
            List<Integer> versions = versions(call, response.getSubject());
            if (versions.isEmpty()
                    && (!call.flag("deletedOnly") || response.getSubject().getVersionsCount() == 0)) {
                throw new RegistryException(
                        RegistryException.SUBJECT_NOT_FOUND,
                        "Subject " + quote(call.subject()) + " not found; GET /subjects lists them");
            }
            call.respond(versions);
        });
    }

    private static List<Integer> versions(RegistryCall call, Subject subject) {
        return subject.getVersionsList().stream()
                .filter(version -> call.lists(version.getDeleted()))
                .map(SchemaVersion::getVersion)
                .toList();
    }

    static void version(RegistryCall call) {
        withVersion(call, response -> call.respond(json -> write(json, response.getVersion())));
    }

    static void versionText(RegistryCall call) {
        withVersion(
                call, response -> call.send(response.getVersion().getSchema().getTextBytes()));
    }

    static void referencedBy(RegistryCall call) {
        withVersion(call, response -> call.respond(response.getReferencedByList()));
    }

    private static void withVersion(RegistryCall call, Consumer<GetSchemaVersionResponse> next) {
        call.api().thenCharged(getVersion(call, call.subject(), call.version()), next);
    }

    private static CompletableFuture<GetSchemaVersionResponse> getVersion(
            RegistryCall call, String subject, int version) {
        var request = GetSchemaVersionRequest.newBuilder()
                .setSubject(subject)
                .setVersion(version)
                .setIncludeDeleted(call.flag("deleted"))
                .setSerialized(call.serialized());
        return call.schemas().getVersion(request.build(), call.caller());
    }

    static void schema(RegistryCall call) {
        withSchema(
                call,
                response -> call.respond(json -> {
                    // A client that registers what it has read here must not seem to import it.
                    if (call.text("id").isEmpty()) {
                        json.writeNumberField("id", response.getId());
                    }
                    json.writeStringField("guid", response.getGuid());
                    write(json, response.getSchema());
                }));
    }

    static void schemaText(RegistryCall call) {
        withSchema(call, response -> call.send(response.getSchema().getTextBytes()));
    }

    static void subjectsOfSchema(RegistryCall call) {
        withSchema(
                call,
                response -> call.respond(uses(call, response)
                        .map(SchemaVersion::getSubject)
                        .distinct()
                        .toList()));
    }

    static void versionsOfSchema(RegistryCall call) {
        withSchema(
                call,
                response -> call.respondWithPage(uses(call, response).map(version -> json -> {
                    json.writeStartObject();
                    json.writeStringField("subject", version.getSubject());
                    json.writeNumberField("version", version.getVersion());
                    json.writeEndObject();
                })));
    }

    private static Stream<SchemaVersion> uses(RegistryCall call, GetSchemaResponse schema) {
        return schema.getVersionsList().stream().filter(version -> call.lists(version.getDeleted()));
    }

    /** The parameter "subject" only selects a context. */
    private static void withSchema(RegistryCall call, Consumer<GetSchemaResponse> next) {
        RegistryCall.withoutContext(call.text("subject"));
        var request = GetSchemaRequest.newBuilder().setSerialized(call.serialized());
        Integer id = Ints.tryParse(call.text("id"));
        if (!call.text("guid").isEmpty()) {
            request.setGuid(call.text("guid"));
        } else if (id != null) {
            request.setId(id);
        } else {
            throw new RegistryException(
                    RegistryException.SCHEMA_NOT_FOUND,
                    "Schema " + quote(call.text("id")) + " not found: an id is a 32-bit integer");
        }
        call.api().thenCharged(call.schemas().get(request.build(), call.caller()), next);
    }

    /** The cluster is its own registry, so both have its id. */
    static void clusterId(ApiCall api) {
        var call = new RegistryCall(api);
        DescribeRoutes.describe(
                api,
                DescribeRoutes.NO_TOPICS,
                described -> call.respond(json -> {
                    json.writeObjectFieldStart("scope");
                    ProtoJson.writeArray(json, "path", List.of());
                    json.writeObjectFieldStart("clusters");
                    json.writeStringField("kafka-cluster", described.cluster().getClusterId());
                    json.writeStringField(
                            "schema-registry-cluster", described.cluster().getClusterId());
                    json.writeEndObject();
                    json.writeEndObject();
                    json.writeStringField("id", "");
                }));
    }

    static void serverVersion(ApiCall api) {
        new RegistryCall(api).respond(json -> {
            json.writeStringField("version", api.backend().version());
            json.writeStringField("commitId", api.backend().commit());
        });
    }

    private static void write(JsonGenerator json, SchemaVersion version) throws IOException {
        json.writeStringField("subject", version.getSubject());
        json.writeNumberField("version", version.getVersion());
        json.writeNumberField("id", version.getId());
        json.writeStringField("guid", version.getGuid());
        write(json, version.getSchema());
        if (version.getDeleted()) {
            json.writeBooleanField("deleted", true);
        }
    }

    private static void write(JsonGenerator json, Schema schema) throws IOException {
        ProtoJson.writeField(json, "schemaType", schema.getType().getValueDescriptor());
        if (schema.getReferencesCount() > 0) {
            ProtoJson.writeArray(json, "references", schema.getReferencesList());
        }
        if (schema.hasMetadata()) {
            json.writeObjectFieldStart("metadata");
            json.writeObjectFieldStart("properties");
            for (Map.Entry<String, String> property :
                    schema.getMetadata().getPropertiesMap().entrySet()) {
                json.writeStringField(property.getKey(), property.getValue());
            }
            json.writeEndObject();
            json.writeEndObject();
        }
        json.writeStringField("schema", schema.getText());
    }
}
