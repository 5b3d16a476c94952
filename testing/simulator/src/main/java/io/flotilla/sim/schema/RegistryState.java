package io.flotilla.sim.schema;

import io.flotilla.proto.internal.v1.SchemaRecord;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * The registry after a prefix of its log. Immutable.
 *
 * @param ids the last record of each id
 * @param schemas the schema of each id that has ever had one
 */
record RegistryState(
        TreePMap<String, Subject> subjects,
        TreePMap<Integer, StoredSchema> ids,
        TreePMap<Integer, RecordSchema> schemas) {
    static final RegistryState EMPTY = new RegistryState(TreePMap.empty(), TreePMap.empty(), TreePMap.empty());

    RegistryState plus(SchemaRecord record) {
        if (record.hasSubject()) {
            return new RegistryState(subjects.plus(record.getSubject().getName(), record.getSubject()), ids, schemas);
        }
        StoredSchema stored = record.getSchema();
        return new RegistryState(
                subjects,
                ids.plus(stored.getId(), stored),
                stored.hasSchema() ? schemas.plus(stored.getId(), RecordSchema.of(stored.getSchema())) : schemas);
    }

    Subject subject(String name) {
        return subjects.getOrDefault(name, Subject.newBuilder().setName(name).build());
    }

    /** The versions that are not soft-deleted. */
    List<SchemaVersion> live(String subject) {
        return subject(subject).getVersionsList().stream()
                .filter(version -> !version.getDeleted())
                .toList();
    }

    Optional<SchemaVersion> version(String subject, int number) {
        return subject(subject).getVersionsList().stream()
                .filter(version -> version.getVersion() == number)
                .findFirst();
    }

    /** Empty if the id is free, or its schema was deleted permanently. */
    Optional<RecordSchema> schema(int id) {
        return Optional.ofNullable(ids.get(id)).filter(StoredSchema::hasSchema).map(stored -> schemas.get(id));
    }

    boolean isUsed(int id) {
        return subjects.values().stream()
                .flatMap(subject -> subject.getVersionsList().stream())
                .anyMatch(version -> version.getId() == id);
    }

    Compatibility level(String subject) {
        return Stream.of(subject, "")
                .map(name -> subject(name).getSettings().getCompatibility())
                .filter(level -> level != Compatibility.COMPATIBILITY_UNSPECIFIED)
                .findFirst()
                .orElse(Compatibility.COMPATIBILITY_BACKWARD);
    }

    List<RecordSchema> liveSchemas(String subject) {
        return live(subject).stream()
                .map(version -> schemas.get(version.getId()))
                .toList();
    }

    boolean admits(String subject, RecordSchema schema) {
        return schema.mayFollow(liveSchemas(subject), level(subject));
    }
}
