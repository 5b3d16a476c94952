package io.flotilla.model.security;

import java.util.Comparator;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Identifies one client quota.
 *
 * @param user the principal without {@code User:}, {@link #DEFAULT}, or empty to match on the client id only
 * @param clientId the client id, {@link #DEFAULT}, or empty to match on the user only
 * @param ip an IP address or {@link #DEFAULT} for {@link Type#CONNECTION_CREATION_RATE}, and otherwise empty
 */
public record QuotaKey(String user, String clientId, String ip, Type type) implements Comparable<QuotaKey> {
    /** Stands for each user, client id or IP address without a quota of its own. */
    public static final String DEFAULT = "<default>";

    /**
     * Stands for the user or client whose name is {@code <default>}. No other name has a control character, and older
     * nodes reject one, so they cannot mistake it for the default.
     */
    public static final String NAMED_DEFAULT = "\t" + DEFAULT;

    public static final int NAME_CHARS_MAX = Names.CHARS_MAX;

    private static final Comparator<QuotaKey> ORDER = Comparator.comparing(QuotaKey::user)
            .thenComparing(QuotaKey::clientId)
            .thenComparing(QuotaKey::ip)
            .thenComparing(QuotaKey::type);

    /** The quantity that a quota limits on each broker. */
    public enum Type {
        PRODUCER_BYTE_RATE,
        CONSUMER_BYTE_RATE,
        MAX_CONNECTIONS,
        /** The time spent on requests, as a percentage of one thread. */
        REQUEST_PERCENTAGE,
        /** Partitions created or deleted per second. */
        CONTROLLER_MUTATION_RATE,
        /** New connections per second from one IP address. */
        CONNECTION_CREATION_RATE;

        /** Throws IllegalArgumentException for an unknown key. */
        public static Type named(String key) {
            return Stream.of(values())
                    .filter(type -> type.key().equals(key))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("the quota key must be one of "
                            + Stream.of(values()).map(Type::key).collect(Collectors.joining(", "))));
        }

        public String key() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** Whether its values are of type Double; the others are of type Long. */
        public boolean isFractional() {
            return this == REQUEST_PERCENTAGE || this == CONTROLLER_MUTATION_RATE;
        }

        /** Converts a value to the type that is stored. Throws IllegalArgumentException if Kafka would reject it. */
        public Number validated(Number value) {
            double real = value.doubleValue();
            if (isFractional()) {
                if (!Double.isFinite(real) || real <= 0) {
                    throw new IllegalArgumentException(key() + " is " + value + "; use a finite number above 0");
                }
                return real;
            }
            long max = this == CONNECTION_CREATION_RATE ? Integer.MAX_VALUE : Long.MAX_VALUE;
            // Kafka's protocol sends doubles, so Long.MAX_VALUE arrives as 2^63. Kafka ignores a rounding error.
            if (value.longValue() < 1 || real > (double) max || real % 1 > 1e-6) {
                throw new IllegalArgumentException(key() + " is " + value + "; use a whole number from 1 to " + max);
            }
            return value.longValue();
        }
    }

    /** A quota of a user, a client id or both. */
    public QuotaKey(String user, String clientId, Type type) {
        this(user, clientId, "", type);
    }

    /** The quota on new connections from an IP address, or from {@link #DEFAULT}. */
    public static QuotaKey ofIp(String ip) {
        return new QuotaKey("", "", ip, Type.CONNECTION_CREATION_RATE);
    }

    /** How a key spells the name of an actual user or client. */
    public static String named(String name) {
        return name.equals(DEFAULT) ? NAMED_DEFAULT : name;
    }

    /** Whether version 1.0.0 rejects this key, which therefore needs feature level 17. */
    public boolean isExtended() {
        return type.isFractional()
                || type == Type.CONNECTION_CREATION_RATE
                || user.equals(NAMED_DEFAULT)
                || clientId.equals(NAMED_DEFAULT);
    }

    /** Throws IllegalArgumentException if the key cannot be stored. Keys used only for lookups are not validated. */
    public QuotaKey validated() {
        Names.check("the user", user.equals(NAMED_DEFAULT) ? DEFAULT : user, 0, NAME_CHARS_MAX);
        Names.check("the client id", clientId.equals(NAMED_DEFAULT) ? DEFAULT : clientId, 0, NAME_CHARS_MAX);
        Names.check("the IP address", ip, 0, NAME_CHARS_MAX);
        if (ip.isEmpty() == (user.isEmpty() && clientId.isEmpty())) {
            throw new IllegalArgumentException("a quota needs a user, a client id or both, or else an IP address");
        }
        if (!ip.isEmpty() && !ip.equals(DEFAULT) && IpRange.ofAddress(ip).isEmpty()) {
            throw new IllegalArgumentException("'" + ip + "' is not a valid IP address; use one such as 192.0.2.1");
        }
        if (ip.isEmpty() == (type == Type.CONNECTION_CREATION_RATE)) {
            throw new IllegalArgumentException(type.key() + " is a quota of "
                    + (ip.isEmpty() ? "IP addresses, not of users or clients" : "users and clients, not of addresses"));
        }
        return this;
    }

    /** Without an address, the text is that of version 1.0.0. */
    @Override
    public String toString() {
        return "QuotaKey[user=%s, clientId=%s, %stype=%s]"
                .formatted(user, clientId, ip.isEmpty() ? "" : "ip=" + ip + ", ", type);
    }

    @Override
    public int compareTo(QuotaKey other) {
        return ORDER.compare(this, other);
    }
}
