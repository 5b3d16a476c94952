package io.flotilla.server.http.api;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.server.http.HttpException;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps web pages from using a visitor's browser to reach the API. The Host check stops DNS rebinding. Browsers send
 * Origin with every cross-origin POST, so Content-Type need not be checked and a plain {@code curl -d} works.
 */
final class OriginPolicy {
    private static final Pattern PORT = Pattern.compile(":[0-9]*$");

    private static final Pattern ALIAS = Pattern.compile("[A-Za-z][\\w-]*(:[0-9]*)?");

    private OriginPolicy() {}

    /**
     * Whether Host is a name without a dot, such as a container's alias, and no web page has sent the request. DNS
     * rebinding needs a name that the attacker has registered, which has a dot.
     */
    static boolean isProgramUsingAlias(HttpHeaders headers) {
        List<String> hosts = headers.getAll("Host");
        return hosts.size() == 1
                && ALIAS.matcher(hosts.getFirst()).matches()
                && Stream.of("Origin", "Referer", "Sec-Fetch-Site").noneMatch(headers::contains);
    }

    /** @param allowedHosts lower case, without ports; loopback and the local address need no entry */
    static void check(HttpHeaders headers, InetAddress local, Set<String> allowedHosts) {
        List<String> hosts = headers.getAll("Host");
        if (hosts.size() != 1) {
            throw HttpException.invalid(400, "the request has " + hosts.size() + " Host headers; send exactly one");
        }
        String authority = hosts.get(0).toLowerCase(Locale.ROOT);
        if (!isOwn(PORT.matcher(authority).replaceFirst(""), local, allowedHosts)) {
            throw refused("Host " + HttpException.quote(authority)
                    + " is not a name of this node; add the name to http.api.allowed.hosts");
        }
        for (String site : headers.getAll("Sec-Fetch-Site")) {
            if (!site.equals("same-origin") && !site.equals("none")) {
                throw crossOrigin("Sec-Fetch-Site", site);
            }
        }
        // Browsers omit Sec-Fetch-Site on plain HTTP beyond loopback, and Origin on most GET requests.
        for (String name : List.of("Origin", "Referer")) {
            for (String value : headers.getAll(name)) {
                String url = value.toLowerCase(Locale.ROOT) + "/";
                if (!url.startsWith("http://" + authority + "/") && !url.startsWith("https://" + authority + "/")) {
                    throw crossOrigin(name, value);
                }
            }
        }
    }

    private static boolean isOwn(String host, InetAddress local, Set<String> allowedHosts) {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        if (literal == null) {
            return host.equals("localhost") || allowedHosts.contains(host);
        }
        return literal.isLoopbackAddress()
                || literal.equals(local)
                || allowedHosts.stream()
                        .map(NetUtil::createInetAddressFromIpAddressString)
                        .anyMatch(literal::equals);
    }

    private static HttpException crossOrigin(String header, String value) {
        return refused("cross-origin requests are refused, and " + header + " is " + HttpException.quote(value)
                + "; call the API from a server, or from a page of the same origin");
    }

    private static HttpException refused(String message) {
        return new HttpException(403, ErrorCode.POLICY_VIOLATION, message);
    }
}
