package io.flotilla.cli.console;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.text.Suggestion;
import io.flotilla.server.input.ErrorMessages;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses lines into records, with the properties of Kafka's console producer. The field order is headers, key, value.
 * Immutable.
 *
 * <p>Lines and properties are held as ISO-8859-1 strings, one char per byte, so that every byte is preserved.
 */
final class LineFormat {
    private static final Map<String, String> DEFAULTS = new TreeMap<>(Map.of(
            "parse.key", "false",
            "key.separator", "\t",
            "parse.headers", "false",
            "headers.delimiter", "\t",
            "headers.separator", ",",
            "headers.key.separator", ":",
            "ignore.error", "false",
            "null.marker", ""));

    private final String topic;
    private final Map<String, String> properties;

    private LineFormat(String topic, Map<String, String> properties) {
        this.topic = topic;
        this.properties = properties;
    }

    /** Applies Kafka's defaults, and rejects unknown properties. */
    static LineFormat of(String topic, Map<String, String> given) throws CommandFailure {
        Map<String, String> properties = new TreeMap<>(DEFAULTS);
        for (Map.Entry<String, String> property : given.entrySet()) {
            if (properties.replace(
                            property.getKey(), bytesAsChars(property.getValue().getBytes(StandardCharsets.UTF_8)))
                    == null) {
                throw new CommandFailure("--property " + property.getKey() + " is not known"
                        + Suggestion.nearest(property.getKey(), DEFAULTS.keySet())
                                .map(nearest -> "; " + nearest + " is")
                                .orElse(""));
            }
        }
        if (!given.containsKey("null.marker")) {
            properties.remove("null.marker");
        }
        LineFormat format = new LineFormat(topic, properties);
        List<String> separators = List.of("headers.delimiter", "headers.separator", "headers.key.separator");
        if (format.is("parse.headers")
                && separators.stream().map(format::text).distinct().count() < separators.size()) {
            throw new CommandFailure(String.join(", ", separators) + " must all differ");
        }
        return format;
    }

    /** @param number the line number, starting at 1 */
    @SuppressWarnings("NullAway") // key and value may be null; a record's compiled constructor does not show that
    ProducerRecord record(byte[] line, long number) throws CommandFailure {
        List<RecordHeader> headers = List.of();
        String rest = bytesAsChars(line);
        if (is("parse.headers")) {
            int end = find(rest, "headers.delimiter", number);
            headers = end < 0 ? List.of() : headers(rest.substring(0, end), number);
            rest = end < 0
                    ? rest
                    : rest.substring(end + text("headers.delimiter").length());
        }
        String key = null;
        if (is("parse.key")) {
            int end = find(rest, "key.separator", number);
            key = end < 0 ? null : rest.substring(0, end);
            rest = end < 0 ? rest : rest.substring(end + text("key.separator").length());
        }
        return new ProducerRecord(topic, null, null, bytes(key), bytes(rest), headers);
    }

    boolean parsesKeys() {
        return is("parse.key");
    }

    /** Whether the line has only white space, and does not stand for null. */
    boolean isBlank(byte[] line) {
        String chars = bytesAsChars(line);
        return chars.isBlank() && !isNull(chars);
    }

    /** Returns the index of a separator, or -1 if it is missing and ignore.error is set. */
    private int find(String text, String separator, long number) throws CommandFailure {
        int at = text.indexOf(text(separator));
        if (at < 0 && !is("ignore.error")) {
            throw new CommandFailure("line " + number + " has no " + separator + "; set another with --property "
                    + separator + "=, or use ignore.error=true to send such lines as values");
        }
        return at;
    }

    private List<RecordHeader> headers(String text, long number) throws CommandFailure {
        List<RecordHeader> headers = new ArrayList<>();
        if (isNull(text)) {
            return headers;
        }
        for (String header : text.split(Pattern.quote(text("headers.separator")), 0)) {
            int end = header.indexOf(text("headers.key.separator"));
            if (end < 0 && !is("ignore.error")) {
                throw new CommandFailure("line " + number + " has the header '" + ErrorMessages.excerpt(decode(header))
                        + "' without " + decode(text("headers.key.separator")));
            }
            byte[] value = end < 0
                    ? null
                    : bytes(header.substring(end + text("headers.key.separator").length()));
            String key = headerKey(end < 0 ? header : header.substring(0, end), number);
            headers.add(new RecordHeader(key, value == null ? null : ByteBuffer.wrap(value)));
        }
        return headers;
    }

    private String headerKey(String chars, long number) throws CommandFailure {
        String key = decode(chars);
        if (isNull(chars) || !bytesAsChars(key.getBytes(StandardCharsets.UTF_8)).equals(chars)) {
            throw new CommandFailure("line " + number + ": the header key '" + ErrorMessages.excerpt(key)
                    + "' must be valid UTF-8 and differ from null.marker");
        }
        return key;
    }

    private boolean isNull(String chars) {
        return chars.equals(properties.get("null.marker"));
    }

    private byte @Nullable [] bytes(@Nullable String chars) {
        return chars == null || isNull(chars) ? null : chars.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String bytesAsChars(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static String decode(String chars) {
        return new String(chars.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    private boolean is(String property) {
        return Boolean.parseBoolean(text(property).trim());
    }

    private String text(String property) {
        return properties.getOrDefault(property, "");
    }
}
