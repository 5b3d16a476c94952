package io.flotilla.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The path and query of a request. Unlike Netty's decoder, it rejects invalid UTF-8 and keeps %2F within a segment. */
public final class RequestTarget {
    private static final Pattern SCHEME_AND_HOST = Pattern.compile("^(?i)https?://[^/?]*");
    private static final int SEGMENTS_MAX = 16;

    final String path;
    final List<String> segments;
    private final String query;

    RequestTarget(String uri) {
        String[] parts = SCHEME_AND_HOST.matcher(uri).replaceFirst("").split("\\?", 2);
        this.path = parts[0];
        this.segments = Stream.of(path.split("/", SEGMENTS_MAX))
                .map(RequestTarget::decode)
                .toList();
        this.query = parts.length > 1 ? parts[1] : "";
    }

    /** Throws an HttpException for an unknown or repeated parameter. */
    public Map<String, String> parameters(List<String> known) {
        Map<String, String> parameters = new HashMap<>();
        for (String pair : query.split("&", -1)) {
            if (pair.isEmpty()) {
                continue;
            }
            String[] parts = pair.split("=", 2);
            String name = decode(parts[0]);
            if (!known.contains(name)) {
                throw HttpException.invalid(
                        400,
                        "unknown query parameter " + HttpException.quote(name) + "; this route takes "
                                + (known.isEmpty() ? "none" : String.join(", ", known)));
            }
            String value = parts.length > 1 ? parts[1] : "";
            // Nearly every filter has spaces, which curl --data-urlencode and most libraries write as plus signs.
            if (parameters.put(name, decode(name.equals("filter") ? value.replace('+', ' ') : value)) != null) {
                throw HttpException.invalid(400, "query parameter '" + name + "' is repeated; give it once");
            }
        }
        return parameters;
    }

    /**
     * Returns the known parameters and the variables of a route's path, by name. As JAX-RS does, it ignores other
     * parameters, takes the first of repeated ones, and reads + in the query as a space.
     */
    public Map<String, String> lenientParameters(List<String> known, String routePath) {
        Map<String, String> parameters = new HashMap<>();
        String[] expected = routePath.split("/", -1);
        for (int i = 0; i < expected.length; i++) {
            if (expected[i].startsWith("{")) {
                parameters.put(expected[i].substring(1, expected[i].length() - 1), segments.get(i));
            }
        }
        for (String pair : query.split("&", -1)) {
            String[] parts = pair.split("=", 2);
            if (known.contains(parts[0]) && parts.length > 1) {
                parameters.putIfAbsent(parts[0], decode(parts[1].replace('+', ' ')));
            }
        }
        return parameters;
    }

    /** Netty passes each byte of the request line as one char. */
    private static String decode(String encoded) {
        try {
            byte[] bytes =
                    URLDecoder.decode(encoded.replace("+", "%2B"), ISO_8859_1).getBytes(ISO_8859_1);
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (IllegalArgumentException | IOException e) {
            throw HttpException.invalid(
                    400,
                    HttpException.quote(encoded)
                            + " in the URL is not percent-encoded UTF-8; write a literal % as %25");
        }
    }
}
