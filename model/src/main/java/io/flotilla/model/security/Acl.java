package io.flotilla.model.security;

import java.util.Comparator;
import java.util.regex.Pattern;

/**
 * Allows or denies an operation to a principal, as in Kafka. Construction throws IllegalArgumentException for an
 * invalid one.
 *
 * @param principal {@code User:NAME}, or {@code User:*} for all
 * @param host the client's IP address, a range in CIDR notation, or * for all
 */
public record Acl(ResourcePattern pattern, String principal, String host, AclOperation operation, boolean allow)
        implements Comparable<Acl> {
    public static final String USER = "User:";
    public static final String ANY_USER = USER + "*";
    public static final String ANY_HOST = "*";

    /** Addresses are compared as text, so only the form that a broker reports can match. */
    private static final Pattern HOSTS = Pattern.compile("\\*|((0|[1-9]\\d{0,2})\\.){3}(0|[1-9]\\d{0,2})"
            + "|((0|[1-9a-f][0-9a-f]{0,3}):){7}(0|[1-9a-f][0-9a-f]{0,3})");

    private static final Comparator<Acl> ORDER = Comparator.<Acl, Resource.Type>comparing(acl -> acl.pattern.type())
            .thenComparing(acl -> acl.pattern.prefixed())
            .thenComparing(acl -> acl.pattern.name())
            .thenComparing(Acl::principal)
            .thenComparing(Acl::host)
            .thenComparing(Acl::operation)
            .thenComparing(Acl::allow);

    public Acl {
        Names.check("the principal", principal, 1, Names.CHARS_MAX);
        Names.check("the host", host, 1, Names.CHARS_MAX);
        if (!principal.startsWith(USER) || principal.equals(USER)) {
            throw new IllegalArgumentException("principal '" + principal + "' must have the form User:NAME");
        }
        if (!HOSTS.matcher(host).matches() && IpRange.ofCidr(host).isEmpty()) {
            throw new IllegalArgumentException("host '" + host + "' must be *, a range such as 192.0.2.0/24 or"
                    + " 2001:db8::/32, an IPv4 address, or an IPv6 address with all eight groups in lower case and"
                    + " without leading zeros");
        }
    }

    /** Whether the host is a range; such ACLs need feature level 17. */
    public boolean hasHostRange() {
        return host.indexOf('/') >= 0;
    }

    /** Whether it applies to a client with this IP address. */
    public boolean coversHost(String address) {
        return hasHostRange()
                ? IpRange.ofPeer(address)
                        .filter(IpRange.ofCidr(host).orElseThrow()::contains)
                        .isPresent()
                : host.equals(ANY_HOST) || host.equals(address);
    }

    @Override
    public int compareTo(Acl other) {
        return ORDER.compare(this, other);
    }
}
