package io.flotilla.model.security;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A range of IPv4 or IPv6 addresses. A single address is the range with the longest prefix, and equals its other
 * spellings. Parsing never resolves a name.
 *
 * @param high the first 64 bits; an IPv4 address fills the upper half
 */
public record IpRange(boolean ipv6, long high, long low, int prefixBits) {
    private static final int IPV4_BITS = 32;
    private static final int IPV6_BITS = 128;
    private static final int IPV6_GROUPS = 8;
    private static final Pattern GROUP = Pattern.compile("\\p{XDigit}{1,4}");

    /** Empty unless the text is an IP address. As in Java's sockets, an IPv4-mapped address is an IPv4 address. */
    public static Optional<IpRange> ofAddress(String text) {
        if (text.indexOf(':') >= 0) {
            return ofIpv6(text);
        }
        long bits = ipv4(text);
        return bits < 0 ? Optional.empty() : Optional.of(ofIpv4(bits));
    }

    /** The address of a connection's peer, which may end in the zone of a link-local address. */
    public static Optional<IpRange> ofPeer(String host) {
        int zone = host.indexOf('%');
        return ofAddress(zone < 0 ? host : host.substring(0, zone));
    }

    /** Empty unless the text is in CIDR notation. As in Kafka, an IPv4-mapped range is invalid. */
    public static Optional<IpRange> ofCidr(String text) {
        int slash = text.indexOf('/');
        int bits = slash < 0 ? -1 : decimal(text, slash + 1, text.length());
        return bits < 0
                ? Optional.empty()
                : ofAddress(text.substring(0, slash))
                        .filter(base -> bits <= base.prefixBits && base.ipv6 == (text.indexOf(':') >= 0))
                        .map(base -> new IpRange(base.ipv6, base.high, base.low, bits));
    }

    public boolean contains(IpRange address) {
        int commonBits = high == address.high
                ? Long.SIZE + Long.numberOfLeadingZeros(low ^ address.low)
                : Long.numberOfLeadingZeros(high ^ address.high);
        return ipv6 == address.ipv6 && commonBits >= prefixBits;
    }

    private static IpRange ofIpv4(long bits) {
        return new IpRange(false, bits << IPV4_BITS, 0, IPV4_BITS);
    }

    /** Returns -1 for invalid text. */
    private static long ipv4(String text) {
        long bits = 0;
        int start = 0;
        for (int i = 0; i < 4; i++) {
            int end = i == 3 ? text.length() : text.indexOf('.', start);
            int octet = decimal(text, start, end);
            if (octet < 0 || octet > 255) {
                return -1;
            }
            bits = (bits << 8) | octet;
            start = end + 1;
        }
        return bits;
    }

    /** Returns -1 unless there are one to three digits. Other programs read a leading zero as octal. */
    private static int decimal(String text, int start, int end) {
        if (end <= start || end - start > 3 || (end - start > 1 && text.charAt(start) == '0')) {
            return -1;
        }
        int value = 0;
        for (int i = start; i < end; i++) {
            int digit = text.charAt(i) - '0';
            if (digit < 0 || digit > 9) {
                return -1;
            }
            value = 10 * value + digit;
        }
        return value;
    }

    private static Optional<IpRange> ofIpv6(String text) {
        int last = text.lastIndexOf(':') + 1;
        long dotted = ipv4(text.substring(last));
        String hex = dotted < 0
                ? text
                : text.substring(0, last) + Long.toHexString(dotted >> 16) + ":" + Long.toHexString(dotted & 0xffff);
        int gap = hex.indexOf("::");
        String[] head = groups(gap < 0 ? hex : hex.substring(0, gap));
        String[] tail = groups(gap < 0 ? "" : hex.substring(gap + 2));
        int zeros = IPV6_GROUPS - head.length - tail.length;
        if (gap < 0 ? zeros != 0 : zeros < 1) {
            return Optional.empty();
        }
        long[] halves = new long[2];
        for (int i = 0; i < IPV6_GROUPS; i++) {
            String group = i < head.length ? head[i] : i < head.length + zeros ? "0" : tail[i - head.length - zeros];
            if (!GROUP.matcher(group).matches()) {
                return Optional.empty();
            }
            halves[i / 4] = (halves[i / 4] << 16) | Integer.parseInt(group, 16);
        }
        boolean mapped = halves[0] == 0 && halves[1] >>> IPV4_BITS == 0xffff;
        return Optional.of(mapped ? ofIpv4(halves[1]) : new IpRange(true, halves[0], halves[1], IPV6_BITS));
    }

    private static String[] groups(String text) {
        return text.isEmpty() ? new String[0] : text.split(":", -1);
    }
}
