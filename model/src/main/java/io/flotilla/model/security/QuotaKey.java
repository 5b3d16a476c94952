package io.flotilla.model.security;

import java.util.Comparator;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Identifies one client quota.
 *
 * @param user the principal without {@code User:}, {@link #DEFAULT}, or empty to match on the client id only
 * @param clientId the client id, {@link #DEFAULT}, or empty to match on the user only
 */
public record QuotaKey(String user, String clientId, Type type) implements Comparable<QuotaKey> {
    /** Stands for each user, or client id, without a quota of its own. */
    public static final String DEFAULT = "<default>";

    public static final int NAME_CHARS_MAX = Names.CHARS_MAX;

    private static final Comparator<QuotaKey> ORDER = Comparator.comparing(QuotaKey::user)
            .thenComparing(QuotaKey::clientId)
            .thenComparing(QuotaKey::type);

    /** The quantity that a quota limits on each broker. */
    public enum Type {
        PRODUCER_BYTE_RATE,
        CONSUMER_BYTE_RATE,
        MAX_CONNECTIONS;

        /** Throws IllegalArgumentException for an unknown key. */
        public static Type named(String key) {
            return Stream.of(values())
                    .filter(type -> type.key().equals(key))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException(
                            "the quota key must be producer_byte_rate, consumer_byte_rate or max_connections"));
        }

        public String key() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Throws IllegalArgumentException if the key cannot be stored. Keys used only for lookups are not validated. */
    public QuotaKey validated() {
        Names.check("the user", user, 0, NAME_CHARS_MAX);
        Names.check("the client id", clientId, 0, NAME_CHARS_MAX);
        if (user.isEmpty() && clientId.isEmpty()) {
            throw new IllegalArgumentException("a quota needs a user, a client id or both");
        }
        return this;
    }

    @Override
    public int compareTo(QuotaKey other) {
        return ORDER.compare(this, other);
    }
}
