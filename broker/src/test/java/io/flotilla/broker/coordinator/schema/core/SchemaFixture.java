package io.flotilla.broker.coordinator.schema.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.proto.internal.v1.AddVersion;
import io.flotilla.proto.internal.v1.FoundSchema;
import io.flotilla.proto.internal.v1.ReadSubject;
import io.flotilla.proto.internal.v1.RemoveVersions;
import io.flotilla.proto.internal.v1.SchemaRecord;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.DescribeSubjectResponse;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaImport;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A registry with its log, in which only the topic "orders" exists. */
abstract class SchemaFixture {
    final List<CoordinatorRecord> log = new ArrayList<>();
    long bytesMax = 1 << 20;
    boolean copying;
    boolean hasSpace = true;
    SchemaCore core = newCore();

    void replay(SchemaRecord.Builder record) {
        core.replay(new CoordinatorRecord(new byte[0], record.build().toByteArray()));
    }

    final SchemaCore newCore() {
        return new SchemaCore(() -> bytesMax, subject -> copying, "orders"::equals);
    }

    /** Replays the last record of each key, in the reverse order of the keys: subjects come before their schemas. */
    void reloadCompacted() {
        NavigableMap<String, CoordinatorRecord> last = new TreeMap<>();
        log.forEach(record -> last.put(new String(record.key(), UTF_8), record));
        core = newCore();
        last.descendingMap().values().forEach(core::replay);
    }

    SchemaStoreResponse run(SchemaStoreRequest.Builder request) {
        SchemaStoreResponse response = core.handle(request.build(), subject -> true, hasSpace);
        log.addAll(core.takeRecords());
        return response;
    }

    DescribeSubjectResponse describe(String name) {
        return run(SchemaStoreRequest.newBuilder()
                        .setRead(ReadSubject.newBuilder().setSubject(name)))
                .getRead()
                .getDescription();
    }

    Subject subject(String name) {
        return describe(name).getSubject();
    }

    /** A request that was checked against the subject as it is now. The text stands for its own hash. */
    AddVersion.Builder version(String subject, String text) {
        return AddVersion.newBuilder()
                .setSubject(subject)
                .setSchema(StoredSchema.newBuilder()
                        .setHash(ByteString.copyFrom(Arrays.copyOf(text.getBytes(UTF_8), 32)))
                        .setSchema(Schema.newBuilder().setText(text)))
                .setCheckedLevel(describe(subject).getEffective().getCompatibility())
                .addAllCheckedVersions(subject(subject).getVersionsList());
    }

    AddVersion.Builder imported(String subject, String text, int id, int version) {
        return version(subject, text)
                .setImported(
                        SchemaImport.newBuilder().setId(id).setVersion(version).setForce(true));
    }

    static AddVersion.Builder referencing(AddVersion.Builder request, String subject, int id) {
        request.getSchemaBuilder()
                .addReferenceIds(id)
                .getSchemaBuilder()
                .addReferences(SchemaReference.newBuilder()
                        .setName(subject)
                        .setSubject(subject)
                        .setVersion(1));
        return request;
    }

    SchemaVersion add(AddVersion.Builder request) {
        return run(SchemaStoreRequest.newBuilder().setAdd(request)).getAdd().getVersion();
    }

    void remove(String subject, boolean permanent) {
        run(SchemaStoreRequest.newBuilder()
                .setDelete(RemoveVersions.newBuilder()
                        .setSubject(subject)
                        .addAllVersions(subject(subject).getVersionsList())
                        .setPermanent(permanent)));
    }

    void remove(String subject, SchemaVersion version) {
        run(SchemaStoreRequest.newBuilder()
                .setDelete(RemoveVersions.newBuilder().setSubject(subject).addVersions(version)));
    }

    SchemaVersion readOldest(String subject) {
        var request = GetSchemaVersionRequest.newBuilder().setSubject(subject).setVersion(Subjects.OLDEST);
        return run(SchemaStoreRequest.newBuilder().setVersion(request))
                .getVersion()
                .getVersion();
    }

    static ConfigureSubjectRequest.Builder full(String subject) {
        return ConfigureSubjectRequest.newBuilder()
                .setSubject(subject)
                .setCompatibility(Compatibility.COMPATIBILITY_FULL);
    }

    void configure(ConfigureSubjectRequest.Builder request) {
        run(SchemaStoreRequest.newBuilder().setConfigure(request));
    }

    FoundSchema get(int id, Predicate<String> mayDescribe) {
        return core.handle(
                        SchemaStoreRequest.newBuilder()
                                .setGet(GetSchemaRequest.newBuilder().setId(id))
                                .build(),
                        mayDescribe,
                        hasSpace)
                .getGet();
    }
}
