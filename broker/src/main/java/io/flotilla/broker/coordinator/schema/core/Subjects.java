package io.flotilla.broker.coordinator.schema.core;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The rules for subjects and their versions that the coordinator and the gateway share. */
public final class Subjects {
    public static final int NAME_BYTES_MAX = 1_024;
    public static final int VERSIONS_MAX = 10_000;

    /** Follows a topic's name in the subject of its keys. */
    public static final String KEY_SUFFIX = "-key";

    /** The number by which a GetSchemaVersionRequest, and no other, names a subject's oldest version. */
    public static final int OLDEST = -2;

    private Subjects() {}

    /** Throws unless the name is valid. */
    public static void checkName(String name) {
        int bytes = name.getBytes(StandardCharsets.UTF_8).length;
        if (bytes == 0 || bytes > NAME_BYTES_MAX) {
            throw reject(
                    ErrorCode.INVALID_REQUEST,
                    "a subject's name must have 1 to " + NAME_BYTES_MAX + " bytes, not " + bytes);
        } else if (name.chars().anyMatch(Character::isISOControl)) {
            throw reject(ErrorCode.INVALID_REQUEST, "a subject's name must not contain control characters");
        } else if (name.startsWith(":.")) {
            throw reject(
                    ErrorCode.INVALID_REQUEST,
                    "subject '" + name + "' names a context, and contexts are not supported; use a plain name");
        }
    }

    /** The versions that are not soft-deleted. */
    public static List<SchemaVersion> live(Subject subject) {
        return subject.getVersionsList().stream()
                .filter(version -> !version.getDeleted())
                .toList();
    }

    /** Throws SUBJECT_NOT_FOUND if there are none. */
    public static List<SchemaVersion> versions(Subject subject, boolean includeDeleted) {
        List<SchemaVersion> versions = includeDeleted ? subject.getVersionsList() : live(subject);
        if (versions.isEmpty()) {
            throw reject(
                    ErrorCode.SUBJECT_NOT_FOUND,
                    "Subject '" + subject.getName() + "' not found"
                            + (subject.getVersionsCount() > 0 ? ": it is soft-deleted" : "")
                            + "; check its name, or register a schema for it");
        }
        return versions;
    }

    /**
     * Throws if the subject or the version is not found.
     *
     * @param number 0 or -1 for the latest
     */
    public static SchemaVersion version(Subject subject, int number, boolean includeDeleted) {
        if (number < -1) {
            throw reject(ErrorCode.INVALID_REQUEST, "version " + number + " must be at least 1, or -1 for the latest");
        }
        List<SchemaVersion> versions = versions(subject, includeDeleted);
        SchemaVersion latest = versions.get(versions.size() - 1);
        return number <= 0
                ? latest
                : versions.stream()
                        .filter(version -> version.getVersion() == number)
                        .findFirst()
                        .orElseThrow(() -> reject(
                                ErrorCode.SCHEMA_VERSION_NOT_FOUND,
                                "Version " + number + " not found in subject '" + subject.getName()
                                        + "'; its latest version is " + latest.getVersion()));
    }

    public static FlotillaException reject(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message).exception();
    }
}
