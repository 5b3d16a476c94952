package io.flotilla.server.http.api;

import com.google.protobuf.ByteString;
import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.HttpException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Serves the web console from the class path. */
final class ConsoleFiles {
    private static final Pattern NAME = Pattern.compile("[a-z-]+\\.(js|css|svg|html)");

    private static final Map<String, String> CONTENT_TYPES =
            Map.of("js", "text/javascript", "css", "text/css", "svg", "image/svg+xml", "html", "text/html");

    /** The policy forbids loading from other origins, and assigning strings to HTML sinks such as innerHTML. */
    private static final Map<String, String> HEADERS = Map.of(
            "Content-Security-Policy",
            "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
                    + " require-trusted-types-for 'script'",
            "Referrer-Policy",
            "same-origin");

    private ConsoleFiles() {}

    /** Responds with the file; an empty name means index.html. Blocks. */
    static void send(Exchange exchange, String requested) {
        String name = requested.isEmpty() ? "index.html" : requested;
        Matcher valid = NAME.matcher(name);
        try (InputStream file = valid.matches() ? ConsoleFiles.class.getResourceAsStream("/console/" + name) : null) {
            if (file == null) {
                throw HttpException.invalid(404, "the console has no file " + HttpException.quote(name));
            }
            exchange.respond(
                    200, CONTENT_TYPES.get(valid.group(1)) + "; charset=utf-8", HEADERS, ByteString.readFrom(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
