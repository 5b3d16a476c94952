package io.flotilla.sim.schema;

import com.google.protobuf.ByteString;
import io.flotilla.proto.internal.v1.SchemaRecord;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.sim.check.Violation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Checks each committed record of the registry against the state before it, and the calls that can have caused it. */
final class SchemaLogChecker {
    private final List<SchemaCall> calls = new ArrayList<>();
    private final Consumer<String> count;
    private final Map<RecordSchema, ByteString> hashes = new HashMap<>();

    /**
     * The subjects that have had a permanent deletion. It can restore the versions that an earlier request has seen,
     * and a late duplicate of that request then applies again.
     */
    private final Set<String> purged = new HashSet<>();

    SchemaLogChecker(Consumer<String> count) {
        this.count = count;
    }

    void onStart(SchemaCall call) {
        if (call.request instanceof RegisterSchemaRequest || call.request instanceof DeleteSchemasRequest) {
            calls.add(call);
        }
    }

    void check(RegistryState before, SchemaRecord record) {
        if (record.hasSchema()) {
            checkId(before, record.getSchema());
            return;
        }
        Subject subject = record.getSubject();
        RegistryState after = before.plus(record);
        for (SchemaVersion old : before.subject(subject.getName()).getVersionsList()) {
            SchemaVersion now =
                    after.version(subject.getName(), old.getVersion()).orElse(null);
            if (now == null) {
                require(old.getDeleted(), "SchemaVersionKept", record, "drops version " + old.getVersion());
                checkDeletion(record, old, /* permanent= */ true);
                purged.add(subject.getName());
            } else if (!now.equals(old)) {
                boolean deleted = now.equals(old.toBuilder().setDeleted(true).build());
                require(deleted, "SchemaVersionKept", record, "changes " + SchemaCall.text(old));
                checkDeletion(record, old, /* permanent= */ false);
            }
        }
        subject.getVersionsList().stream()
                .filter(version ->
                        before.version(subject.getName(), version.getVersion()).isEmpty())
                .forEach(version -> checkAddition(before, record, version));
    }

    private void checkId(RegistryState before, StoredSchema stored) {
        int id = stored.getId();
        var record = SchemaRecord.newBuilder().setSchema(stored).build();
        if (!stored.hasSchema()) {
            require(!before.isUsed(id), "SchemaIdStable", record, "removes the schema of a version");
            return;
        }
        RecordSchema schema = RecordSchema.of(stored.getSchema());
        RecordSchema old = before.schemas().getOrDefault(id, schema);
        require(old.equals(schema), "SchemaIdStable", record, "replaces " + old);
        hashes.putIfAbsent(schema, stored.getHash());
        require(stored.getHash().equals(hashes.get(schema)), "SchemaIdDerived", record, "has a second hash");
        boolean imported = calls.stream()
                .anyMatch(call -> call.request instanceof RegisterSchemaRequest request
                        && request.getImported().getId() == id
                        && RecordSchema.of(request.getSchema()).equals(schema));
        if (!imported && !before.ids().containsKey(id)) {
            int free = SchemaClient.derivedId(stored.getSchema());
            for (; before.ids().containsKey(free); free++) {
                count.accept("schemas: collisions of derived ids");
            }
            require(id == free, "SchemaIdDerived", record, "should have id " + free);
        }
    }

    private void checkAddition(RegistryState before, SchemaRecord record, SchemaVersion version) {
        String subject = record.getSubject().getName();
        RecordSchema schema = before.schema(version.getId()).orElse(null);
        require(schema != null, "SchemaIdStable", record, "adds a version without a schema");
        List<RegisterSchemaRequest> requests = causes(subject, RegisterSchemaRequest.class)
                .filter(request -> request.getSubject().equals(subject))
                .filter(request -> RecordSchema.of(request.getSchema()).equals(schema))
                .toList();
        if (requests.stream().anyMatch(request -> request.getImported().getId() == version.getId())) {
            count.accept("schemas: versions imported");
            return;
        }
        require(
                requests.stream().anyMatch(request -> !request.hasImported()),
                "SchemaVersionKept",
                record,
                "adds version " + version.getVersion() + ", which no call is registering");
        require(
                before.admits(subject, Objects.requireNonNull(schema)),
                "SchemasCompatible",
                record,
                "adds " + schema + " to " + before.liveSchemas(subject) + " under " + before.level(subject));
        count.accept(SimulatedSchemas.VERSIONS);
    }

    private void checkDeletion(SchemaRecord record, SchemaVersion version, boolean permanent) {
        boolean requested = causes(record.getSubject().getName(), DeleteSchemasRequest.class)
                .filter(request ->
                        request.getSubject().equals(record.getSubject().getName()))
                .filter(request -> request.getPermanent() == permanent)
                .anyMatch(request -> request.getVersion() <= 0 || request.getVersion() == version.getVersion());
        require(requested, "SchemaVersionKept", record, "deletes version " + version.getVersion() + " without a call");
        count.accept(permanent ? "schemas: versions deleted permanently" : "schemas: versions soft-deleted");
    }

    private <T> Stream<T> causes(String subject, Class<T> type) {
        return calls.stream()
                .filter(call -> !call.settled || purged.contains(subject))
                .map(call -> call.request)
                .filter(type::isInstance)
                .map(type::cast);
    }

    private static void require(boolean holds, String rule, SchemaRecord record, String problem) {
        if (!holds) {
            throw new Violation(rule, "the record " + SchemaCall.text(record) + " " + problem);
        }
    }
}
