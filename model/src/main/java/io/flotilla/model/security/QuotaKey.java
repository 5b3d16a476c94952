package io.flotilla.model.security;

import java.util.Comparator;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Names one quota.
 *
 * @param user the principal without {@code User:}, {@link #DEFAULT}, or empty if it does not matter
 * @param clientId likewise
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

    /** Throws IllegalArgumentException unless it can be stored. Lookups use whatever names a client sends. */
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
