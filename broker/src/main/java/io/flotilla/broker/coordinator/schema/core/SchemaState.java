package io.flotilla.broker.coordinator.schema.core;

import io.flotilla.model.error.Invariant;
import io.flotilla.proto.internal.v1.SchemaRecord;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.SchemaMetadata;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The registry's schemas and subjects, with their indexes. Each is replaced as a whole, in any order. */
final class SchemaState {
    /** Heap estimates, besides the serialized size. */
    private static final int ENTRY_BYTES = 384;

    private static final int ELEMENT_BYTES = 240;

    /** Includes the ids whose schema was removed. */
    final NavigableMap<Integer, StoredSchema> schemas = new TreeMap<>();

    /** Includes the defaults, under the empty name. */
    final NavigableMap<String, Subject> subjects = new TreeMap<>();

    private final Index<String, Integer> idsByGuid = new Index<>(Integer::compare);
    private final Index<Integer, SchemaVersion> versionsById =
            new Index<>(Comparator.comparing(SchemaVersion::getSubject).thenComparingInt(SchemaVersion::getVersion));
    private final Index<String, Integer> referrers = new Index<>(Integer::compare);
    private long bytes;

    long bytes() {
        return bytes;
    }

    Subject subject(String name) {
        Subject found = subjects.get(name);
        return found != null ? found : Subject.newBuilder().setName(name).build();
    }

    /** For an id that a version or an index has. */
    StoredSchema schema(int id) {
        return Objects.requireNonNull(schemas.get(id));
    }

    SchemaMetadata metadata(int id) {
        return schema(id).getSchema().getMetadata();
    }

    /** That of the subject's latest version, which a new one inherits unless it has its own. */
    SchemaMetadata latestMetadata(String subject) {
        List<SchemaVersion> live = Subjects.live(subject(subject));
        return live.isEmpty()
                ? SchemaMetadata.getDefaultInstance()
                : metadata(live.getLast().getId());
    }

    SortedSet<Integer> idsOf(String guid) {
        return idsByGuid.get(guid);
    }

    /** The versions that have the id, with their subjects' names. */
    Stream<SchemaVersion> versionsOf(int id) {
        return versionsById.get(id).stream();
    }

    boolean isUsed(int id) {
        return !versionsById.get(id).isEmpty();
    }

    boolean hasLiveVersion(int id) {
        return versionsOf(id).anyMatch(version -> !version.getDeleted());
    }

    /** The ids of the schemas that reference the version directly. */
    SortedSet<Integer> referrersOf(String subject, int version) {
        return referrers.get(version + ":" + subject);
    }

    /** How much applying the record would add to {@link #bytes}. */
    long growth(SchemaRecord record) {
        return record.hasSchema()
                ? size(record.getSchema()) - size(schemas.get(record.getSchema().getId()))
                : size(record.getSubject())
                        - size(subjects.get(record.getSubject().getName()));
    }

    void apply(SchemaRecord record) {
        bytes += growth(record);
        if (record.hasSchema()) {
            StoredSchema schema = record.getSchema();
            StoredSchema old = schemas.put(schema.getId(), schema);
            Invariant.check(
                    old == null || old.getHash().equals(schema.getHash()),
                    "schema id %s has two schemas",
                    schema.getId());
            if (old != null) {
                references(old).forEach(reference -> referrers.remove(reference, schema.getId()));
            }
            references(schema).forEach(reference -> referrers.add(reference, schema.getId()));
            idsByGuid.add(schema.getGuid(), schema.getId());
        } else {
            String name = record.getSubject().getName();
            named(subject(name)).forEach(version -> versionsById.remove(version.getId(), version));
            subjects.put(name, record.getSubject());
            named(subject(name)).forEach(version -> versionsById.add(version.getId(), version));
        }
    }

    private static Stream<SchemaVersion> named(Subject subject) {
        return subject.getVersionsList().stream()
                .map(version ->
                        version.toBuilder().setSubject(subject.getName()).build());
    }

    private static Stream<String> references(StoredSchema schema) {
        return schema.getSchema().getReferencesList().stream()
                .map(reference -> reference.getVersion() + ":" + reference.getSubject());
    }

    private static long size(@Nullable StoredSchema schema) {
        return schema == null
                ? 0
                : size(
                        schema.getSerializedSize(),
                        (long) schema.getReferenceIdsCount()
                                + schema.getSchema().getMetadata().getPropertiesCount());
    }

    private static long size(@Nullable Subject subject) {
        return subject == null ? 0 : size(subject.getSerializedSize(), subject.getVersionsCount());
    }

    private static long size(int serializedBytes, long elements) {
        return ENTRY_BYTES + serializedBytes + elements * ELEMENT_BYTES;
    }

    private static final class Index<K, V> {
        private final Map<K, SortedSet<V>> sets = new TreeMap<>();
        private final Comparator<V> order;

        Index(Comparator<V> order) {
            this.order = order;
        }

        SortedSet<V> get(K key) {
            return sets.getOrDefault(key, Collections.emptySortedSet());
        }

        void add(K key, V value) {
            sets.computeIfAbsent(key, absent -> new TreeSet<>(order)).add(value);
        }

        void remove(K key, V value) {
            sets.computeIfPresent(key, (same, set) -> set.remove(value) && set.isEmpty() ? null : set);
        }
    }
}
