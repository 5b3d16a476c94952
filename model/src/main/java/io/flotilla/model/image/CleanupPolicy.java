package io.flotilla.model.image;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Whether a log deletes old segments by age and size, compacts by key, or both.
 *
 * @param deletes retention applies
 * @param compacts only the latest record of each key is kept
 */
public record CleanupPolicy(boolean deletes, boolean compacts) {
    private static final String DELETES = "delete";
    private static final String COMPACTS = "compact";

    public static final CleanupPolicy DELETE = new CleanupPolicy(true, false);

    /** Parses a list such as {@code compact,delete}; returns empty if it is invalid. "" means no cleanup at all. */
    public static Optional<CleanupPolicy> ofConfigValue(String value) {
        List<String> parts = value.isEmpty()
                ? List.of()
                : Arrays.stream(value.split(",", -1)).map(String::trim).toList();
        return List.of(DELETES, COMPACTS).containsAll(parts)
                ? Optional.of(new CleanupPolicy(parts.contains(DELETES), parts.contains(COMPACTS)))
                : Optional.empty();
    }
}
