package io.flotilla.broker.coordinator.schema.core;

import static io.flotilla.broker.coordinator.schema.core.Subjects.reject;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.internal.v1.AddVersion;
import io.flotilla.proto.internal.v1.FoundSubject;
import io.flotilla.proto.internal.v1.ReadSubject;
import io.flotilla.proto.internal.v1.RemoveVersions;
import io.flotilla.proto.internal.v1.SchemaRecord;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import io.flotilla.proto.internal.v1.StoredSchema;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.ConfigureSubjectResponse;
import io.flotilla.proto.v1.DeleteSchemasResponse;
import io.flotilla.proto.v1.DescribeSubjectResponse;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.GetSchemaVersionResponse;
import io.flotilla.proto.v1.ListSubjectsResponse;
import io.flotilla.proto.v1.RegisterSchemaResponse;
import io.flotilla.proto.v1.SchemaImport;
import io.flotilla.proto.v1.SchemaMetadata;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.proto.v1.SubjectMode;
import io.flotilla.proto.v1.SubjectSettings;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The state machine of the schema registry. It knows schemas only by their hashes: the sender of a version has checked
 * its compatibility, and the version is added only if the subject is still as the sender saw it. Not thread-safe.
 */
public final class SchemaCore {
    private final SchemaState state = new SchemaState();
    private final SchemaReads unrestricted = new SchemaReads(state, subject -> true);
    private final LongSupplier bytesMax;
    private final Predicate<Subject> isCopied;
    private final Predicate<String> isWritableTopic;
    private final List<CoordinatorRecord> records = new ArrayList<>();

    /** The size of the registry. */
    public record Usage(int subjects, int schemas, long bytes, long bytesMax) {}

    /**
     * @param isCopied whether the mirror that a subject names still copies it
     * @param isWritableTopic whether a topic of this name exists, and is neither mirrored nor being restored
     */
    public SchemaCore(LongSupplier bytesMax, Predicate<Subject> isCopied, Predicate<String> isWritableTopic) {
        this.bytesMax = bytesMax;
        this.isCopied = isCopied;
        this.isWritableTopic = isWritableTopic;
    }

    public static boolean isChange(SchemaStoreRequest request) {
        return request.hasAdd() || request.hasDelete() || request.hasConfigure();
    }

    public void replay(CoordinatorRecord record) {
        try {
            state.apply(SchemaRecord.parseFrom(Objects.requireNonNull(record.value())));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a record of " + InternalTopics.SCHEMAS + " is corrupt", e);
        }
    }

    /**
     * Call it after the replay. A restore that skips corrupt batches can lose a schema and keep a later record of its
     * subject, which no request could then read. Returns the changed subjects.
     */
    public List<String> dropVersionsWithoutSchema() {
        List<String> changed = new ArrayList<>();
        for (Subject subject : List.copyOf(state.subjects.values())) {
            List<SchemaVersion> kept = subject.getVersionsList().stream()
                    .filter(version -> state.schemas
                            .getOrDefault(version.getId(), StoredSchema.getDefaultInstance())
                            .hasSchema())
                    .toList();
            if (kept.size() < subject.getVersionsCount()) {
                write(record(subject.toBuilder().clearVersions().addAllVersions(kept)));
                changed.add(subject.getName());
            }
        }
        return changed;
    }

    /**
     * Throws a FlotillaException if it rejects the request, and has then changed nothing.
     *
     * @param mayDescribe whether the caller may read a subject
     * @param hasSpace if not, a read writes nothing, because a failed append would unload the registry
     */
    public SchemaStoreResponse handle(SchemaStoreRequest request, Predicate<String> mayDescribe, boolean hasSpace) {
        var reads = new SchemaReads(state, mayDescribe);
        var response = SchemaStoreResponse.newBuilder();
        String mirror = request.getMirror();
        return (switch (request.getKindCase()) {
                    case GET -> response.setGet(reads.get(request.getGet()));
                    case VERSION -> response.setVersion(version(reads, request.getVersion(), hasSpace));
                    case LIST -> response.setList(list(reads, request));
                    case READ -> response.setRead(read(request.getRead()));
                    case ADD -> response.setAdd(add(request.getAdd(), mirror));
                    case DELETE -> response.setDelete(delete(request.getDelete(), mirror));
                    case CONFIGURE -> response.setConfigure(configure(request.getConfigure(), mirror));
                    case KIND_NOT_SET -> throw reject(ErrorCode.UNSUPPORTED_VERSION, "unknown schema request");
                })
                .build();
    }

    /** The records of the changes since the last call. */
    public List<CoordinatorRecord> takeRecords() {
        List<CoordinatorRecord> taken = List.copyOf(records);
        records.clear();
        return taken;
    }

    public Usage usage() {
        int subjects = (int) state.subjects.values().stream()
                .filter(subject -> subject.getVersionsCount() > 0)
                .count();
        int schemas = (int)
                state.schemas.values().stream().filter(StoredSchema::hasSchema).count();
        return new Usage(subjects, schemas, state.bytes(), bytesMax.getAsLong());
    }

    /**
     * Every encoder of JSON keys asks for the oldest live version, so that request marks the subject as in such use.
     */
    private GetSchemaVersionResponse version(SchemaReads reads, GetSchemaVersionRequest request, boolean hasSpace) {
        GetSchemaVersionResponse response = reads.version(request);
        Subject subject = state.subject(request.getSubject());
        if (hasSpace
                && request.getVersion() == Subjects.OLDEST
                && !request.getIncludeDeleted()
                && subject.getName().endsWith(Subjects.KEY_SUFFIX)
                && !subject.getEncodesKeys()) {
            write(record(subject.toBuilder().setEncodesKeys(true)));
        }
        return response;
    }

    private FoundSubject read(ReadSubject request) {
        Subject subject = state.subject(request.getSubject());
        var found = FoundSubject.newBuilder()
                .setDescription(DescribeSubjectResponse.newBuilder()
                        .setSubject(shown(subject))
                        .setEffective(effective(subject)));
        unrestricted
                .match(subject.getName(), request.getHash(), request.hasMetadata() ? request.getMetadata() : null)
                .ifPresent(found::setMatch);
        if (request.getWithGuids()) {
            Subjects.live(subject)
                    .forEach(version ->
                            found.addGuids(state.schema(version.getId()).getGuid()));
        }
        return found.build();
    }

    private ListSubjectsResponse.Builder list(SchemaReads reads, SchemaStoreRequest request) {
        ListSubjectsResponse page = reads.list(request.getList());
        return page.toBuilder()
                .clearSubjects()
                .addAllSubjects(page.getSubjectsList().stream().map(this::shown).toList());
    }

    private Subject shown(Subject subject) {
        return subject.getMirror().isEmpty() || isMirrored(subject)
                ? subject
                : subject.toBuilder().clearMirror().build();
    }

    private SubjectSettings effective(Subject subject) {
        // Merging skips the settings that are unspecified.
        var settings = SubjectSettings.newBuilder()
                .setCompatibility(Compatibility.COMPATIBILITY_BACKWARD)
                .setMode(SubjectMode.SUBJECT_MODE_READWRITE)
                .mergeFrom(state.subject("").getSettings())
                .mergeFrom(subject.getSettings());
        return (isMirrored(subject) ? settings.setMode(SubjectMode.SUBJECT_MODE_READONLY) : settings).build();
    }

    private RegisterSchemaResponse add(AddVersion request, String mirror) {
        Subject subject = state.subject(request.getSubject());
        SchemaImport imported = request.getImported();
        StoredSchema schema = request.hasImported()
                ? SchemaIds.assign(
                        state,
                        SchemaProperties.with(
                                request.getSchema(),
                                request.getSchema().getSchema().getMetadata()),
                        imported.getId(),
                        imported.getGuid())
                : identify(subject, request.getSchema());
        int id = schema.getId();
        Optional<SchemaVersion> existing = subject.getVersionsList().stream()
                .filter(version -> version.getId() == id)
                .filter(version -> imported.getVersion() == 0 || imported.getVersion() == version.getVersion())
                .filter(version -> !version.getDeleted() || imported.getDeleted() || imported.getForce())
                .reduce((earlier, later) -> later);
        if (existing.isPresent()) {
            return RegisterSchemaResponse.newBuilder()
                    .setVersion(unrestricted.withMetadata(subject.getName(), existing.get()))
                    .build();
        }
        checkMayAdd(subject, request, mirror);
        NavigableMap<Integer, SchemaVersion> versions = new TreeMap<>();
        subject.getVersionsList().forEach(version -> versions.put(version.getVersion(), version));
        int number = imported.getVersion() > 0 ? imported.getVersion() : nextNumber(subject);
        var added = SchemaVersion.newBuilder()
                .setVersion(number)
                .setId(id)
                .setDeleted(imported.getDeleted())
                .build();
        SchemaVersion replaced = versions.put(number, added);
        if (replaced != null && replaced.getId() != id) {
            throw notPermitted("version " + number + " of subject '" + subject.getName() + "' has schema "
                    + replaced.getId() + ", not " + id + "; delete it permanently, or import as another version");
        } else if (versions.size() > Subjects.VERSIONS_MAX || number < 0) {
            throw reject(
                    ErrorCode.STORE_FULL,
                    "subject '" + subject.getName() + "' has reached the limit of " + Subjects.VERSIONS_MAX
                            + " versions, or the highest version number; delete some permanently");
        }
        Subject.Builder next = changed(subject, mirror).clearVersions().addAllVersions(versions.values());
        checkKeepsKeys(subject, next.build(), mirror, "import this one as soft-deleted or under a later number");
        // Equal schemas may reference equal versions of different subjects. Only those of a live version are sure to
        // stay.
        boolean keepsStored = state.hasLiveVersion(id) || (state.isUsed(id) && imported.getDeleted());
        List<SchemaRecord> changes = new ArrayList<>(keepsStored ? List.of() : List.of(record(withKeptParts(schema))));
        changes.add(record(next));
        checkRoom(changes);
        changes.forEach(this::write);
        return RegisterSchemaResponse.newBuilder()
                .setVersion(unrestricted.withMetadata(subject.getName(), added))
                .setCreated(true)
                .build();
    }

    /**
     * A soft-deleted version keeps its properties, as a live one does. It also keeps its Protobuf text, in which
     * clients count the message indexes of its records.
     */
    private StoredSchema withKeptParts(StoredSchema schema) {
        if (!state.isUsed(schema.getId())) {
            return schema;
        }
        StoredSchema.Builder kept = SchemaProperties.with(schema, state.metadata(schema.getId())).toBuilder();
        if (schema.getSchema().getType() == SchemaType.SCHEMA_TYPE_PROTOBUF) {
            kept.getSchemaBuilder()
                    .setText(state.schema(schema.getId()).getSchema().getText());
        }
        return kept.build();
    }

    /** The schema of the version that the subject has already, or else the given one with its metadata and id. */
    private StoredSchema identify(Subject subject, StoredSchema given) {
        String name = subject.getName();
        SchemaMetadata own = given.getSchema().hasMetadata() ? given.getSchema().getMetadata() : null;
        Optional<SchemaVersion> live =
                unrestricted.match(name, given.getHash(), own).filter(version -> !version.getDeleted());
        if (live.isPresent()) {
            return state.schema(live.get().getId());
        }
        SchemaMetadata metadata =
                SchemaProperties.forVersion(own != null ? own : state.latestMetadata(name), nextNumber(subject));
        StoredSchema schema = SchemaProperties.with(given, metadata);
        int id = unrestricted
                .match(name, given.getHash(), metadata)
                .map(SchemaVersion::getId)
                .filter(former -> !SchemaIds.hasOtherMetadata(state, former, schema))
                .orElseGet(() -> SchemaIds.derive(state, schema));
        return SchemaIds.assign(state, schema, id, "");
    }

    private static int nextNumber(Subject subject) {
        return subject.getVersionsCount() == 0
                ? 1
                : subject.getVersionsList().getLast().getVersion() + 1;
    }

    private void checkMayAdd(Subject subject, AddVersion request, String mirror) {
        checkWritable(subject, mirror);
        SubjectSettings settings = effective(subject);
        boolean importing = settings.getMode() == SubjectMode.SUBJECT_MODE_IMPORT;
        if (importing && !request.hasImported()) {
            throw notPermitted("subject '" + subject.getName()
                    + "' is in mode IMPORT; import with an id over REST or gRPC," + " or set the mode to READWRITE");
        } else if (request.hasImported() && !importing && !request.getImported().getForce() && mirror.isEmpty()) {
            throw notPermitted(
                    "subject '" + subject.getName() + "' is not in mode IMPORT; set that mode, or give no id");
        }
        boolean unchanged = request.hasImported()
                || (settings.getCompatibility() == request.getCheckedLevel()
                        && subject.getVersionsList().equals(request.getCheckedVersionsList()));
        StoredSchema schema = request.getSchema();
        for (int i = 0; i < schema.getReferenceIdsCount(); i++) {
            SchemaReference reference = schema.getSchema().getReferences(i);
            SchemaVersion used = Subjects.version(
                    state.subject(reference.getSubject()), reference.getVersion(), request.hasImported());
            unchanged &= used.getId() == schema.getReferenceIds(i);
        }
        if (!unchanged) {
            throw reject(
                    ErrorCode.OVERLOADED,
                    "subject '" + subject.getName() + "' changed while the schema was checked; retry");
        }
    }

    private DeleteSchemasResponse delete(RemoveVersions request, String sender) {
        Subject subject = state.subject(request.getSubject());
        // A mirror deletes only softly, and leaves the rest to the operator.
        String mirror = request.getPermanent() && isMirrored(subject) ? subject.getMirror() : sender;
        checkWritable(subject, mirror);
        Map<Integer, Integer> named = new TreeMap<>();
        request.getVersionsList().forEach(version -> named.put(version.getVersion(), version.getId()));
        Map<Integer, Integer> ids = new TreeMap<>();
        Subject.Builder next = changed(subject, mirror).clearVersions();
        for (SchemaVersion version : subject.getVersionsList()) {
            if (named.getOrDefault(version.getVersion(), 0) != version.getId()
                    || version.getDeleted() != request.getPermanent()) {
                next.addVersions(version);
                continue;
            }
            ids.put(version.getVersion(), version.getId());
            if (!request.getPermanent()) {
                next.addVersions(version.toBuilder().setDeleted(true));
            }
        }
        checkUnreferenced(subject.getName(), ids.keySet(), request.getPermanent());
        checkKeepsKeys(subject, next.build(), mirror, "keep that version");
        if (!ids.isEmpty()) {
            boolean empty = Subjects.live(next.build()).isEmpty();
            next.setEncodesKeys(subject.getEncodesKeys() && !empty);
            write(record(empty && request.getWithSettings() ? next.clearSettings() : next));
            new TreeSet<>(ids.values())
                    .stream()
                            .filter(id -> !state.isUsed(id))
                            .forEach(id -> write(record(state.schema(id).toBuilder()
                                    .clearSchema()
                                    .clearReferenceIds()
                                    .build())));
        }
        return DeleteSchemasResponse.newBuilder().addAllVersions(named.keySet()).build();
    }

    /** JSON keys are encoded with the oldest version of TOPIC-key. A mirror must follow its source. */
    private void checkKeepsKeys(Subject subject, Subject next, String mirror, String remedy) {
        String name = subject.getName();
        if (!mirror.isEmpty() || !subject.getEncodesKeys()) {
            return;
        }
        String topic = name.substring(0, name.length() - Subjects.KEY_SUFFIX.length());
        List<SchemaVersion> before = Subjects.live(subject);
        List<SchemaVersion> after = Subjects.live(next);
        if (!before.isEmpty()
                && !after.isEmpty()
                && before.get(0).getId() != after.get(0).getId()
                && isWritableTopic.test(topic)) {
            throw notPermitted(
                    "JSON keys of topic '" + topic + "' are encoded with the oldest version of subject '" + name
                            + "', version " + before.get(0).getVersion()
                            + ". Another would change their bytes and partitions, so "
                            + remedy + "; or delete the whole subject first");
        }
    }

    /** A soft-deleted schema can still be read, so what it references can be soft-deleted too, but not removed. */
    private void checkUnreferenced(String subject, Set<Integer> numbers, boolean permanent) {
        for (int number : numbers) {
            Optional<SchemaVersion> user = state.referrersOf(subject, number).stream()
                    .flatMap(state::versionsOf)
                    .filter(version -> permanent || !version.getDeleted())
                    .filter(version -> !version.getSubject().equals(subject) || !numbers.contains(version.getVersion()))
                    .findFirst();
            if (user.isPresent()) {
                throw reject(
                        ErrorCode.SCHEMA_REFERENCED,
                        "version " + number + " of subject '" + subject + "' is referenced by schema "
                                + user.get().getId() + "; first delete the versions that have that schema"
                                + (permanent ? ", permanently" : ""));
            }
        }
    }

    private ConfigureSubjectResponse configure(ConfigureSubjectRequest request, String mirror) {
        Subject subject = state.subject(request.getSubject());
        if (!request.hasMode() || isMirrored(subject)) {
            checkWritable(subject, mirror);
        }
        if (request.getMode() == SubjectMode.SUBJECT_MODE_IMPORT
                && effective(subject).getMode() != request.getMode()
                && !request.getForce()) {
            Collection<Subject> affected = subject.getName().isEmpty() ? state.subjects.values() : List.of(subject);
            if (affected.stream().anyMatch(one -> !Subjects.live(one).isEmpty())) {
                throw notPermitted("mode IMPORT skips the compatibility checks, and there are versions already;"
                        + " force the change if that is intended");
            }
        }
        Subject.Builder next = changed(subject, mirror);
        if (request.hasCompatibility()) {
            next.getSettingsBuilder().setCompatibility(request.getCompatibility());
        }
        if (request.hasMode()) {
            next.getSettingsBuilder().setMode(request.getMode());
        }
        if (!next.getSettings().equals(subject.getSettings())
                || (!mirror.isEmpty() && !next.getMirror().equals(subject.getMirror()))) {
            SchemaRecord record = record(next);
            if (!subject.getName().isEmpty() && !state.subjects.containsKey(subject.getName())) {
                checkRoom(List.of(record));
            }
            write(record);
        }
        return ConfigureSubjectResponse.newBuilder()
                .setPrevious(subject.getSettings())
                .build();
    }

    private boolean isMirrored(Subject subject) {
        return !subject.getMirror().isEmpty() && isCopied.test(subject);
    }

    private void checkWritable(Subject subject, String mirror) {
        if (isMirrored(subject) && !subject.getMirror().equals(mirror)) {
            throw notPermitted("subject '" + subject.getName() + "' is read-only while mirror '" + subject.getMirror()
                    + "' copies it; change it in the source's registry, or promote the mirror");
        } else if (!mirror.isEmpty()
                && !isCopied.test(subject.toBuilder().setMirror(mirror).build())) {
            // Retriable, because this broker's metadata may be older than the sender's.
            throw reject(
                    ErrorCode.OVERLOADED, "mirror '" + mirror + "' does not copy subject '" + subject.getName() + "'");
        } else if (mirror.isEmpty() && effective(subject).getMode() == SubjectMode.SUBJECT_MODE_READONLY) {
            throw notPermitted((subject.getName().isEmpty() ? "the registry" : "subject '" + subject.getName() + "'")
                    + " is in mode READONLY; set the mode to READWRITE");
        }
    }

    private void checkRoom(List<SchemaRecord> changes) {
        long growth = changes.stream().mapToLong(state::growth).sum();
        long limit = bytesMax.getAsLong();
        if (state.bytes() + growth > limit) {
            throw reject(
                    ErrorCode.STORE_FULL,
                    "the schema registry has " + state.bytes() + " bytes, and " + growth
                            + " more would exceed schemas.max.bytes=" + limit
                            + "; delete versions permanently, or raise the limit");
        }
    }

    private static Subject.Builder changed(Subject subject, String mirror) {
        return subject.toBuilder().setMirror(subject.getName().isEmpty() ? "" : mirror);
    }

    private void write(SchemaRecord record) {
        state.apply(record);
        String key = record.hasSchema()
                ? "i" + record.getSchema().getId()
                : "s" + record.getSubject().getName();
        records.add(new CoordinatorRecord(key.getBytes(StandardCharsets.UTF_8), record.toByteArray()));
    }

    private static SchemaRecord record(StoredSchema schema) {
        return SchemaRecord.newBuilder().setSchema(schema).build();
    }

    private static SchemaRecord record(Subject.Builder subject) {
        return SchemaRecord.newBuilder().setSubject(subject).build();
    }

    private static FlotillaException notPermitted(String message) {
        return reject(ErrorCode.SCHEMA_CHANGE_NOT_PERMITTED, message);
    }
}
