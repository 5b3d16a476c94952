package io.flotilla.server.backup.topic;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.internal.v1.SchemaRecord;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The schema registry of a checkpoint. One thread. */
final class SavedSchemas {
    private final Map<Integer, StoredSchema> schemas = new TreeMap<>();
    private final Map<Integer, List<SchemaVersion>> versions = new HashMap<>();

    /** @param log the registry's topic */
    SavedSchemas(SavedTopic log) throws IOException {
        Map<String, Subject> subjects = new TreeMap<>();
        log.replay(InternalTopics.SCHEMAS, (key, value) -> {
            SchemaRecord record = SchemaRecord.parseFrom(Objects.requireNonNull(value));
            if (record.hasSchema()) {
                schemas.put(record.getSchema().getId(), record.getSchema());
            } else if (record.hasSubject()) {
                subjects.put(record.getSubject().getName(), record.getSubject());
            }
        });
        subjects.forEach((name, subject) -> subject.getVersionsList()
                .forEach(version -> versions.computeIfAbsent(version.getId(), first -> new ArrayList<>())
                        .add(version.toBuilder().setSubject(name).build())));
        schemas.values().removeIf(schema -> !schema.hasSchema() || !versions.containsKey(schema.getId()));
    }

    /** By id, except the permanently deleted ones. */
    Collection<StoredSchema> all() {
        return schemas.values();
    }

    StoredSchema withId(int id) {
        return Objects.requireNonNull(schemas.get(id), () -> "the checkpoint lacks schema " + id);
    }

    /** The versions that have the schema, by subject; never empty. */
    List<SchemaVersion> versionsOf(StoredSchema schema) {
        return Objects.requireNonNull(versions.get(schema.getId()));
    }
}
