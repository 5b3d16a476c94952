package io.flotilla.client;

import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.CheckCompatibilityRequest;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.DescribeSubjectRequest;
import io.flotilla.proto.v1.DescribeSubjectResponse;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaResponse;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.GetSchemaVersionResponse;
import io.flotilla.proto.v1.ListSubjectsRequest;
import io.flotilla.proto.v1.ListSubjectsResponse;
import io.flotilla.proto.v1.LookUpSchemaRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.RegisterSchemaResponse;
import io.flotilla.proto.v1.SchemaServiceGrpc;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.proto.v1.SubjectSettings;
import java.util.ArrayList;
import java.util.List;

/**
 * The schema registry, with the messages of schemas.proto. Calls block the calling thread, go to any broker, and throw
 * {@link FlotillaException} on failure. Owned and closed by an {@link Admin}. Thread-safe.
 */
public final class SchemaAdmin {
    private final AdminCalls calls;

    SchemaAdmin(AdminCalls calls) {
        this.calls = calls;
    }

    /** Adds a schema to a subject as its next version, or returns the version that has it. */
    public RegisterSchemaResponse register(RegisterSchemaRequest request) {
        return calls.call(SchemaServiceGrpc.getRegisterSchemaMethod(), request);
    }

    /** Finds the version of a subject that has a schema. */
    public SchemaVersion lookUp(LookUpSchemaRequest request) {
        return calls.call(SchemaServiceGrpc.getLookUpSchemaMethod(), request).getVersion();
    }

    /** Reads a schema by its id or GUID. */
    public GetSchemaResponse get(GetSchemaRequest request) {
        return calls.call(SchemaServiceGrpc.getGetSchemaMethod(), request);
    }

    /** Reads a version of a subject; by default, the latest. */
    public GetSchemaVersionResponse getVersion(GetSchemaVersionRequest request) {
        return calls.call(SchemaServiceGrpc.getGetSchemaVersionMethod(), request);
    }

    /** Lists the subjects with a prefix, by name, including those that have only settings or soft-deleted versions. */
    public List<Subject> list(String prefix) {
        List<Subject> subjects = new ArrayList<>();
        var request = ListSubjectsRequest.newBuilder().setPrefix(prefix);
        do {
            ListSubjectsResponse page = calls.call(SchemaServiceGrpc.getListSubjectsMethod(), request.build());
            subjects.addAll(page.getSubjectsList());
            request.setStartAfter(page.getNextStartAfter());
        } while (!request.getStartAfter().isEmpty());
        return subjects;
    }

    /** @param subject empty for the registry's defaults */
    public DescribeSubjectResponse describe(String subject) {
        var request = DescribeSubjectRequest.newBuilder().setSubject(subject);
        return calls.call(SchemaServiceGrpc.getDescribeSubjectMethod(), request.build());
    }

    /** Returns the reasons why a schema is incompatible with a subject; empty if it is compatible. */
    public List<String> check(CheckCompatibilityRequest request) {
        return calls.call(SchemaServiceGrpc.getCheckCompatibilityMethod(), request)
                .getIncompatibilitiesList();
    }

    /** Returns the deleted versions. If a response is lost, the retry fails because they are deleted already. */
    public List<Integer> delete(DeleteSchemasRequest request) {
        return calls.call(SchemaServiceGrpc.getDeleteSchemasMethod(), request).getVersionsList();
    }

    /** Changes the compatibility level or the mode, and returns the subject's own settings before the change. */
    public SubjectSettings configure(ConfigureSubjectRequest request) {
        return calls.call(SchemaServiceGrpc.getConfigureSubjectMethod(), request)
                .getPrevious();
    }
}
