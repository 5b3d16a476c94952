package io.flotilla.model.security;

import java.util.Comparator;
import java.util.Optional;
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

    /** An ALLOW compares addresses as text, so only the form that a broker reports can match. */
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

    /**
     * Throws IllegalArgumentException if no client has this host: an IPv4-mapped address, or one with a number above
     * 255. Only new ACLs are checked, because stored ones must still load.
     */
    public void checkHostIsPossible() {
        if (!host.equals(ANY_HOST)
                && !hasHostRange()
                && IpRange.ofAddress(host)
                        .filter(ip -> ip.ipv6() == hasIpv6Host())
                        .isEmpty()) {
            throw new IllegalArgumentException("no client has the address '" + host
                    + "'; write an IPv4 address as four numbers from 0 to 255, such as 192.0.2.1");
        }
    }

    /** Whether it applies to a client with this IP address. */
    public boolean coversHost(String address) {
        if (hasHostRange()) {
            return contains(IpRange.ofCidr(host), address);
        }
        // The text differs if the host is IPv4-mapped, or the client's address has a zone. A DENY must still apply.
        return host.equals(ANY_HOST)
                || host.equals(address)
                || (!allow && hasIpv6Host() && contains(IpRange.ofAddress(host), address));
    }

    private boolean hasIpv6Host() {
        return host.indexOf(':') >= 0;
    }

    private static boolean contains(Optional<IpRange> range, String address) {
        return IpRange.ofPeer(address).filter(range.orElseThrow()::contains).isPresent();
    }

    @Override
    public int compareTo(Acl other) {
        return ORDER.compare(this, other);
    }
}
