package io.flotilla.mirror.registry;

import io.flotilla.gateway.schema.SchemaApi;
import io.flotilla.mirror.source.Task;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.DescribeSubjectRequest;
import io.flotilla.proto.v1.DescribeSubjectResponse;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.ListSubjectsRequest;
import io.flotilla.proto.v1.ListSubjectsResponse;
import io.flotilla.proto.v1.LookUpSchemaRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaImport;
import io.flotilla.proto.v1.SchemaMetadata;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** This cluster's registry, as one mirror uses it. Blocks, and throws a FlotillaException. Thread-safe. */
public record TargetRegistry(SchemaApi api, Task task) {
    public SortedMap<String, Subject> subjects() {
        SortedMap<String, Subject> subjects = new TreeMap<>();
        var request = ListSubjectsRequest.newBuilder();
        do {
            ListSubjectsResponse page = task.await(api.list(request.build(), task.caller()));
            page.getSubjectsList().forEach(subject -> subjects.put(subject.getName(), subject));
            request.setStartAfter(page.getNextStartAfter());
        } while (!request.getStartAfter().isEmpty());
        return subjects;
    }

    public DescribeSubjectResponse describe(String subject) {
        return task.await(api.describe(
                DescribeSubjectRequest.newBuilder().setSubject(subject).build(), task.caller()));
    }

    /**
     * This cluster's copy of the source's version: one with its id and an equal schema. The metadata may differ,
     * because it is not copied below feature level 18.
     */
    Optional<Schema> copyOf(SchemaVersion original) {
        var read = GetSchemaVersionRequest.newBuilder()
                .setSubject(original.getSubject())
                .setVersion(original.getVersion())
                .setIncludeDeleted(true);
        try {
            SchemaVersion here =
                    task.await(api.getVersion(read.build(), task.caller())).getVersion();
            SchemaMetadata metadata = here.getSchema().getMetadata();
            Schema ours = here.getSchema().toBuilder().setMetadata(metadata).build();
            Schema theirs =
                    original.getSchema().toBuilder().setMetadata(metadata).build();
            boolean same = here.getId() == original.getId()
                    && (ours.equals(theirs) || idOf(here.getSubject(), theirs) == idOf(here.getSubject(), ours));
            return same ? Optional.of(ours) : Optional.empty();
        } catch (FlotillaException e) {
            if (e.error().code().mayPass()) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private int idOf(String subject, Schema schema) {
        var request = LookUpSchemaRequest.newBuilder()
                .setSubject(subject)
                .setSchema(schema)
                .setIncludeDeleted(true);
        return task.await(api.lookUp(request.build(), task.caller()))
                .getVersion()
                .getId();
    }

    void put(SchemaVersion original, boolean deleted) {
        var request = RegisterSchemaRequest.newBuilder()
                .setSubject(original.getSubject())
                .setSchema(original.getSchema())
                .setImported(SchemaImport.newBuilder()
                        .setId(original.getId())
                        .setVersion(original.getVersion())
                        .setGuid(original.getGuid())
                        .setDeleted(deleted));
        task.await(api.register(request.build(), task.caller()));
    }

    void softDelete(String subject, int version) {
        var request = DeleteSchemasRequest.newBuilder().setSubject(subject).setVersion(version);
        task.await(api.delete(request.build(), task.caller()));
    }

    public void configure(String subject, Compatibility level) {
        var request = ConfigureSubjectRequest.newBuilder().setSubject(subject).setCompatibility(level);
        task.await(api.configure(request.build(), task.caller()));
    }
}
