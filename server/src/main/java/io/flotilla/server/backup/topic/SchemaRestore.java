package io.flotilla.server.backup.topic;

import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.client.Admin;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.SubjectNameStrategy;
import io.flotilla.model.record.payload.SchemaIdScan;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaImport;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaVersion;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Imports the schemas that a saved topic's records name, with their ids and references. The latest version of a subject
 * that is in use stays the latest. Repeating it changes nothing. One thread; methods block.
 */
final class SchemaRestore {
    private final Admin admin;
    private final SavedSchemas saved;
    private final Consumer<String> notes;
    private final int featureLevel;

    /** The names in the cluster of the topic's own subjects. */
    private final Map<String, String> ownSubjects = new HashMap<>();

    /** Where this run has found or imported each saved version. */
    private final Map<SchemaVersion, SchemaVersion> placed = new HashMap<>();

    /** The versions that this run has created, by subject. */
    private final Map<String, Set<Integer>> created = new HashMap<>();

    SchemaRestore(Admin admin, SavedSchemas saved, TopicRestorer.Request request, Consumer<String> notes) {
        this.admin = admin;
        this.saved = saved;
        this.notes = notes;
        this.featureLevel = admin.describeFeatures().level();
        String topic = request.topic();
        Stream<String> ofRecords = saved.all().stream()
                .flatMap(schema -> saved.versionsOf(schema).stream())
                .map(SchemaVersion::getSubject)
                .filter(subject -> SubjectNameStrategy.topicOfRecord(subject, name -> false)
                        .equals(Optional.of(topic)));
        Stream.concat(Stream.of(topic + "-key", topic + "-value"), ofRecords)
                .forEach(subject -> ownSubjects.put(subject, request.as() + subject.substring(topic.length())));
    }

    void run(List<SavedPartition> partitions) throws IOException {
        importMissing(partitions);
        saved.all().stream()
                .flatMap(this::ownVersions)
                .filter(version -> version.getSubject().endsWith(Subjects.KEY_SUFFIX) && !version.getDeleted())
                .min(Comparator.comparingInt(SchemaVersion::getVersion))
                .filter(version -> isInCluster(saved.withId(version.getId()))
                        && find(version).isPresent())
                .ifPresent(this::warnIfKeysChange);
    }

    /** @param before the saved version with which JSON keys were encoded */
    private void warnIfKeysChange(SchemaVersion before) {
        String subject = subjectOf(before);
        oldestIn(subject)
                .filter(oldest -> oldest.getId() != before.getId())
                .ifPresent(oldest -> notes.accept("Warning: key_json used schema " + before.getId()
                        + ", but now uses schema "
                        + oldest.getId() + ", the oldest version of subject " + subject
                        + ". To update or delete a restored key, publish with key_schema_id " + before.getId() + "."));
    }

    /** Reads the records only if the cluster lacks a schema of the checkpoint. */
    private void importMissing(List<SavedPartition> partitions) throws IOException {
        Map<SchemaKey, StoredSchema> missing = new HashMap<>();
        for (StoredSchema schema : saved.all()) {
            if (!isInCluster(schema)
                    || ownVersions(schema).anyMatch(version -> find(version).isEmpty())) {
                missing.put(SchemaKey.of(schema.getId()), schema);
                missing.putIfAbsent(SchemaKey.of(UUID.fromString(schema.getGuid())), schema);
            }
        }
        if (missing.isEmpty()) {
            return;
        }
        notes.accept("Reading the records to find the schemas that they need.");
        // The highest first, so that a repeated run does not take an older version for a subject's latest.
        List<SchemaVersion> needed = usedBy(partitions, missing)
                .flatMap(this::versionsToImport)
                .sorted(Comparator.comparingInt(SchemaVersion::getVersion).reversed())
                .toList();
        for (SchemaVersion version : needed) {
            place(version);
        }
    }

    private static Stream<StoredSchema> usedBy(List<SavedPartition> partitions, Map<SchemaKey, StoredSchema> schemas) {
        var ids = new SchemaIdScan(schemas::containsKey);
        for (SavedPartition partition : partitions) {
            partition.forEach(0, (batch, committed) -> {
                if (committed) {
                    ids.addAll(batch);
                }
                return true;
            });
            partition.release();
        }
        return Stream.of(ids.keys(), ids.values())
                .flatMap(field -> Objects.requireNonNull(field).firstRecords().keySet().stream())
                .map(schemas::get);
    }

    private Stream<SchemaVersion> ownVersions(StoredSchema schema) {
        return saved.versionsOf(schema).stream().filter(version -> ownSubjects.containsKey(version.getSubject()));
    }

    /** Those of the topic's subjects, or else one of another subject. Deleted versions come last. */
    private Stream<SchemaVersion> versionsToImport(StoredSchema schema) {
        List<SchemaVersion> own = ownVersions(schema).toList();
        return own.isEmpty()
                ? saved.versionsOf(schema).stream().min(Comparator.comparing(SchemaVersion::getDeleted)).stream()
                : own.stream();
    }

    private boolean isInCluster(StoredSchema schema) {
        try {
            var request = GetSchemaRequest.newBuilder().setId(schema.getId());
            return featureLevel >= FeatureRange.SCHEMAS
                    && admin.schemas().get(request.build()).getGuid().equals(schema.getGuid());
        } catch (FlotillaException e) {
            // A schema that the operator may not read matters only if the records use it, and its import then fails.
            if (e.error().code() == ErrorCode.SCHEMA_NOT_FOUND
                    || e.error().code() == ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
                return false;
            }
            throw e;
        }
    }

    private String subjectOf(SchemaVersion version) {
        return ownSubjects.getOrDefault(version.getSubject(), version.getSubject());
    }

    private List<SchemaVersion> versionsIn(String subject) {
        return admin.schemas().describe(subject).getSubject().getVersionsList();
    }

    private Optional<SchemaVersion> oldestIn(String subject) {
        return versionsIn(subject).stream()
                .filter(version -> !version.getDeleted())
                .findFirst();
    }

    /** The cluster's version with the subject and the id of a saved one. */
    private Optional<SchemaVersion> find(SchemaVersion version) {
        return versionsIn(subjectOf(version)).stream()
                .filter(other -> other.getId() == version.getId())
                .min(Comparator.comparing(SchemaVersion::getDeleted));
    }

    /** Returns the cluster's version for a saved one, which is imported if necessary. */
    private SchemaVersion place(SchemaVersion version) throws IOException {
        SchemaVersion target = placed.get(version);
        if (target == null) {
            StoredSchema schema = saved.withId(version.getId());
            try {
                target = isInCluster(schema) ? find(version).orElse(null) : null;
                target = target != null ? target : importAs(version, schema);
            } catch (FlotillaException e) {
                throw new IOException(
                        "the records need schema " + schema.getId() + " of subject '" + subjectOf(version)
                                + "', which cannot be imported: " + e.error().message()
                                + ". Remove that cause, or restore to another cluster. --skip-schemas restores the"
                                + " records anyway, but consumers may then fail on them or misread them",
                        e);
            }
            placed.put(version, target);
        }
        return target;
    }

    private SchemaVersion importAs(SchemaVersion version, StoredSchema stored) throws IOException {
        Schema.Builder schema = stored.getSchema().toBuilder();
        for (int i = 0; i < schema.getReferencesCount(); i++) {
            SchemaReference.Builder reference = schema.getReferencesBuilder(i);
            SchemaVersion referenced = saved.versionsOf(saved.withId(stored.getReferenceIds(i))).stream()
                    .max(Comparator.comparing(each -> each.getSubject().equals(reference.getSubject())
                            && each.getVersion() == reference.getVersion()))
                    .orElseThrow();
            reference
                    .setSubject(subjectOf(referenced))
                    .setVersion(place(referenced).getVersion());
        }
        String subject = subjectOf(version);
        Set<Integer> own = created.computeIfAbsent(subject, first -> new HashSet<>());
        List<SchemaVersion> existing = versionsIn(subject);
        boolean taken = existing.stream().anyMatch(other -> other.getVersion() == version.getVersion());
        // A version that loses its number goes last, where it would also displace those that this run has created.
        int latest = existing.stream()
                .filter(other -> !other.getDeleted() && (taken || !own.contains(other.getVersion())))
                .mapToInt(SchemaVersion::getVersion)
                .max()
                .orElse(0);
        // The key subject of another topic must keep its oldest version, which encodes that topic's JSON keys.
        int oldest = subject.endsWith(Subjects.KEY_SUFFIX) && !ownSubjects.containsValue(subject)
                ? oldestIn(subject).map(SchemaVersion::getVersion).orElse(0)
                : 0;
        String stays = latest > 0 && (taken || version.getVersion() > latest)
                ? latest + " stays the latest"
                : !taken && version.getVersion() < oldest ? oldest + " stays the oldest" : "";
        boolean hidden = !stays.isEmpty();
        SchemaVersion imported = admin.schemas()
                .register(RegisterSchemaRequest.newBuilder()
                        .setSubject(subject)
                        .setSchema(schema)
                        .setImported(SchemaImport.newBuilder()
                                .setId(stored.getId())
                                .setGuid(stored.getGuid())
                                .setVersion(taken ? 0 : version.getVersion())
                                .setDeleted(hidden || version.getDeleted())
                                .setForce(true))
                        .build())
                .getVersion();
        own.add(imported.getVersion());
        notes.accept("Imported schema " + stored.getId() + " as version " + imported.getVersion() + " of subject "
                + subject + (hidden ? ", soft-deleted, so that version " + stays + "." : "."));
        return imported;
    }
}
