package io.flotilla.broker.coordinator.schema.core;

import static io.flotilla.broker.coordinator.schema.core.Subjects.reject;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.internal.v1.FoundSchema;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.GetSchemaVersionResponse;
import io.flotilla.proto.v1.ListSubjectsRequest;
import io.flotilla.proto.v1.ListSubjectsResponse;
import io.flotilla.proto.v1.SchemaMetadata;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Answers one caller's reads. A caller may read whatever its subjects reference, because it cannot use their schemas
 * otherwise.
 *
 * @param mayDescribe takes a subject's name
 */
record SchemaReads(SchemaState state, Predicate<String> mayDescribe) {
    private static final int VERSIONS_SHOWN_MAX = 1_000;
    private static final int PAGE_BYTES = 128 << 10;

    FoundSchema get(GetSchemaRequest request) {
        String key = request.hasGuid() ? request.getGuid() : Integer.toString(request.getId());
        List<Integer> ids = (request.hasGuid() ? state.idsOf(key) : Set.of(request.getId()))
                .stream().filter(state::isUsed).toList();
        if (ids.isEmpty()) {
            throw reject(ErrorCode.SCHEMA_NOT_FOUND, "Schema " + key + " not found");
        }
        return FoundSchema.newBuilder()
                .setSchema(state.schema(ids.get(0)))
                .addAllIds(ids)
                .setPermittedBy(permittedBy(ids).orElseThrow(() -> denied("any subject that uses schema " + key)))
                .addAllVersions(ids.stream()
                        .flatMap(state::versionsOf)
                        .filter(version -> mayDescribe.test(version.getSubject()))
                        .limit(VERSIONS_SHOWN_MAX)
                        .toList())
                .build();
    }

    GetSchemaVersionResponse version(GetSchemaVersionRequest request) {
        String name = request.getSubject();
        if (!mayDescribe.test(name)
                && permittedBy(state.referrersOf(name, request.getVersion())).isEmpty()) {
            throw denied("subject '" + name + "'");
        }
        SchemaVersion version = request.getVersion() == Subjects.OLDEST
                ? Subjects.versions(state.subject(name), request.getIncludeDeleted())
                        .get(0)
                : Subjects.version(state.subject(name), request.getVersion(), request.getIncludeDeleted());
        return GetSchemaVersionResponse.newBuilder()
                .setVersion(named(name, version))
                .addAllReferencedBy(state.referrersOf(name, version.getVersion()).stream()
                        .filter(id -> state.versionsOf(id)
                                .anyMatch(user -> !user.getDeleted() && mayDescribe.test(user.getSubject())))
                        .toList())
                .build();
    }

    /**
     * The latest version of the subject whose schema has the hash and the metadata. One that is not deleted comes
     * first.
     *
     * @param given null stands for no properties, or else for those that a registration would inherit
     */
    Optional<SchemaVersion> match(String name, ByteString hash, @Nullable SchemaMetadata given) {
        SchemaMetadata own = given == null ? SchemaMetadata.getDefaultInstance() : given;
        SchemaMetadata inherited = given == null ? state.latestMetadata(name) : given;
        Predicate<SchemaVersion> hasOwn = version -> SchemaProperties.match(own, state.metadata(version.getId()));
        return state.subject(name).getVersionsList().stream()
                .filter(version -> state.schema(version.getId()).getHash().equals(hash))
                .filter(hasOwn.or(version -> SchemaProperties.match(inherited, state.metadata(version.getId()))))
                .max(Comparator.comparing((SchemaVersion version) -> !version.getDeleted())
                        .thenComparing(hasOwn::test)
                        .thenComparingInt(SchemaVersion::getVersion))
                .map(version -> withMetadata(name, version));
    }

    SchemaVersion withMetadata(String subject, SchemaVersion version) {
        SchemaVersion.Builder named = named(subject, version).toBuilder();
        SchemaMetadata metadata = state.metadata(version.getId());
        if (metadata.getPropertiesCount() > 0) {
            named.getSchemaBuilder().setMetadata(metadata);
        }
        return named.build();
    }

    ListSubjectsResponse list(ListSubjectsRequest request) {
        var page = ListSubjectsResponse.newBuilder();
        String prefix = request.getPrefix();
        boolean fromPrefix = prefix.compareTo(request.getStartAfter()) > 0;
        int bytes = 0;
        for (Subject subject : state.subjects
                .tailMap(fromPrefix ? prefix : request.getStartAfter(), fromPrefix)
                .values()) {
            if (!subject.getName().startsWith(prefix)) {
                break;
            } else if (bytes >= PAGE_BYTES) {
                page.setNextStartAfter(
                        page.getSubjects(page.getSubjectsCount() - 1).getName());
                break;
            } else if ((subject.getVersionsCount() > 0 || subject.getSettings().getSerializedSize() > 0)
                    && mayDescribe.test(subject.getName())) {
                page.addSubjects(subject);
                bytes += subject.getSerializedSize();
            }
        }
        return page.build();
    }

    private SchemaVersion named(String subject, SchemaVersion version) {
        return version.toBuilder()
                .setSubject(subject)
                .setGuid(state.schema(version.getId()).getGuid())
                .build();
    }

    /** A subject that the caller may describe, and that has one of the schemas or references it at any depth. */
    private Optional<String> permittedBy(Collection<Integer> ids) {
        Set<Integer> seen = new TreeSet<>(ids);
        Deque<Integer> next = new ArrayDeque<>(ids);
        while (!next.isEmpty()) {
            for (SchemaVersion version : state.versionsOf(next.remove()).toList()) {
                if (mayDescribe.test(version.getSubject())) {
                    return Optional.of(version.getSubject());
                }
                state.referrersOf(version.getSubject(), version.getVersion()).stream()
                        .filter(seen::add)
                        .forEach(next::add);
            }
        }
        return Optional.empty();
    }

    private static FlotillaException denied(String what) {
        return reject(
                ErrorCode.TOPIC_AUTHORIZATION_FAILED,
                "not authorized to describe " + what
                        + "; that needs DESCRIBE on the subject's topic, or on a topic of the subject's name");
    }
}
