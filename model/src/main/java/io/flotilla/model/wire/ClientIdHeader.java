package io.flotilla.model.wire;

import io.grpc.Metadata;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * The client id of a gRPC call. A text header carries only printable ASCII, so any other id is also sent in a binary
 * one, as UTF-8. Older brokers read only the text header.
 */
public final class ClientIdHeader {
    private static final Metadata.Key<String> TEXT =
            Metadata.Key.of("flotilla-client-id", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<byte[]> BINARY =
            Metadata.Key.of("flotilla-client-id-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /** A longer id is truncated: oversized headers would break a connection that many callers share. */
    private static final int CODE_POINTS_MAX = 1_024;

    private ClientIdHeader() {}

    public static void write(Metadata headers, String clientId) {
        String sent = truncate(clientId);
        String text = asText(sent);
        headers.put(TEXT, text);
        if (!text.equals(sent)) {
            headers.put(BINARY, sent.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Empty if the call has no client id. */
    public static String read(Metadata headers) {
        byte[] binary = headers.get(BINARY);
        return binary == null
                ? Objects.requireNonNullElse(headers.get(TEXT), "")
                : new String(binary, StandardCharsets.UTF_8);
    }

    /** Truncates and trims the value for a text header, and replaces everything but printable ASCII with '?'. */
    public static String asText(String value) {
        char[] chars = truncate(value).toCharArray();
        for (int i = 0; i < chars.length; i++) {
            if (chars[i] < ' ' || chars[i] > '~') {
                chars[i] = '?';
            }
        }
        return new String(chars).strip();
    }

    private static String truncate(String value) {
        return value.codePointCount(0, value.length()) <= CODE_POINTS_MAX
                ? value
                : value.substring(0, value.offsetByCodePoints(0, CODE_POINTS_MAX));
    }
}
