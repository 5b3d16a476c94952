package io.flotilla.server.security;

import com.google.common.base.CharMatcher;
import com.google.common.net.InetAddresses;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;

/** Matches a host against a certificate as TLS clients do (RFC 2818). The JDK does so only within a handshake. */
final class HostNames {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;
    private static final Pattern COMMON_NAME = Pattern.compile("(?:^|,)CN=([^,]+)");

    private HostNames() {}

    static boolean covers(X509Certificate certificate, String host) throws CertificateParsingException {
        String address = CharMatcher.anyOf("[]").trimFrom(host);
        if (InetAddresses.isInetAddress(address)) {
            return alternativeNames(certificate, IP_ADDRESS).stream()
                    .filter(InetAddresses::isInetAddress)
                    .map(InetAddresses::forString)
                    .anyMatch(InetAddresses.forString(address)::equals);
        }
        List<String> names = alternativeNames(certificate, DNS_NAME);
        if (names.isEmpty()) {
            names = COMMON_NAME
                    .matcher(certificate.getSubjectX500Principal().getName())
                    .results()
                    .limit(1)
                    .map(name -> name.group(1))
                    .toList();
        }
        return names.stream().anyMatch(name -> matches(name, host));
    }

    /** A wildcard stands for the first label only. */
    static boolean matches(String name, String host) {
        return name.equalsIgnoreCase(host) || name.equalsIgnoreCase(host.replaceFirst("^[^.]+\\.", "*."));
    }

    private static List<String> alternativeNames(X509Certificate certificate, int type)
            throws CertificateParsingException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        return names == null
                ? List.of()
                : names.stream()
                        .filter(name -> name.get(0).equals(type))
                        .map(name -> String.valueOf(name.get(1)))
                        .toList();
    }
}
