package io.flotilla.sim.schema;

import com.google.protobuf.Message;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.DeleteSchemasResponse;
import io.flotilla.proto.v1.DescribeSubjectRequest;
import io.flotilla.proto.v1.DescribeSubjectResponse;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaResponse;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.GetSchemaVersionResponse;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.RegisterSchemaResponse;
import io.flotilla.proto.v1.SchemaVersion;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Decides whether a state of the registry explains the result of a call. */
final class SchemaResponses {
    private SchemaResponses() {}

    /** @param call has a response, or an error that no retry would cure */
    static boolean agree(SchemaCall call, RegistryState state) {
        Message response = call.response;
        ErrorCode error = call.error == null ? null : call.error.code();
        if (call.request instanceof RegisterSchemaRequest request) {
            return response instanceof RegisterSchemaResponse added
                    ? isRegistered(request, added.getVersion(), state)
                    : isRefused(request, error, state);
        } else if (call.request instanceof PublishRequest request) {
            return !ValidatedTopic.isRejected(call) || ValidatedTopic.mayReject(request, state);
        } else if (call.request instanceof GetSchemaRequest request) {
            return state.schema(request.getId())
                    .map(schema -> response instanceof GetSchemaResponse found
                            && RecordSchema.of(found.getSchema()).equals(schema))
                    .orElse(error == ErrorCode.SCHEMA_NOT_FOUND);
        } else if (call.request instanceof GetSchemaVersionRequest request) {
            List<SchemaVersion> live = state.live(request.getSubject());
            return live.isEmpty()
                    ? isNotFound(error)
                    : response instanceof GetSchemaVersionResponse found
                            && isSame(found.getVersion(), live.get(live.size() - 1))
                            && state.schema(found.getVersion().getId())
                                    .equals(Optional.of(
                                            RecordSchema.of(found.getVersion().getSchema())));
        } else if (call.request instanceof DescribeSubjectRequest request) {
            return response instanceof DescribeSubjectResponse found
                    && found.getSubject()
                            .getVersionsList()
                            .equals(state.subject(request.getSubject()).getVersionsList())
                    && found.getEffective().getCompatibility() == state.level(request.getSubject());
        } else if (call.request instanceof ConfigureSubjectRequest request) {
            return error == null
                    && state.subject(request.getSubject()).getSettings().getCompatibility()
                            == request.getCompatibility();
        }
        var request = (DeleteSchemasRequest) call.request;
        return response instanceof DeleteSchemasResponse deleted
                ? deleted.getVersionsList().stream()
                        .map(number -> state.version(request.getSubject(), number))
                        .allMatch(left -> left.isEmpty()
                                || (!request.getPermanent() && left.get().getDeleted()))
                : state.subject(request.getSubject()).getVersionsList().stream()
                                .filter(version ->
                                        request.getVersion() <= 0 || request.getVersion() == version.getVersion())
                                .noneMatch(version -> version.getDeleted() == request.getPermanent())
                        || (request.getPermanent()
                                && !state.live(request.getSubject()).isEmpty());
    }

    private static boolean isRegistered(RegisterSchemaRequest request, SchemaVersion version, RegistryState state) {
        return state.version(request.getSubject(), version.getVersion())
                        .filter(stored -> isSame(stored, version) && (request.hasImported() || !stored.getDeleted()))
                        .isPresent()
                && state.schema(version.getId()).equals(Optional.of(RecordSchema.of(request.getSchema())))
                && (!request.hasImported() || request.getImported().getId() == version.getId());
    }

    private static boolean isRefused(RegisterSchemaRequest request, @Nullable ErrorCode error, RegistryState state) {
        RecordSchema schema = RecordSchema.of(request.getSchema());
        if (!request.hasImported()) {
            return error == ErrorCode.INCOMPATIBLE_SCHEMA && !state.admits(request.getSubject(), schema);
        }
        int id = request.getImported().getId();
        return !state.schemas().getOrDefault(id, schema).equals(schema)
                || state.version(request.getSubject(), request.getImported().getVersion())
                        .filter(version -> version.getId() != id)
                        .isPresent();
    }

    private static boolean isSame(SchemaVersion one, SchemaVersion other) {
        return one.getVersion() == other.getVersion() && one.getId() == other.getId();
    }

    private static boolean isNotFound(@Nullable ErrorCode error) {
        return error == ErrorCode.SUBJECT_NOT_FOUND || error == ErrorCode.SCHEMA_VERSION_NOT_FOUND;
    }
}
