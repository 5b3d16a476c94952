package io.flotilla.fuzz;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.filter.Verdict;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Compares the fields that a filter finds in a value with those that Jackson finds. */
public final class FieldsFuzz {
    private static final List<String> PATHS = List.of("a", "b", "a.a", "a.b", "b.a.b", "a.1", "a.1.a", "a.2.0");

    private static final String STARTS_AS_OBJECT = "(?s)[ \\t\\r\\n]*\\{.*";

    /** Keeps a filter with a literal for each path within its limit. */
    private static final int LITERAL_LENGTH_MAX = 30;

    private static final JsonFactory JSON = JsonFactory.builder()
            .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNumberLength(Integer.MAX_VALUE)
                    .build())
            .build();

    private FieldsFuzz() {}

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        String text = new String(input, StandardCharsets.UTF_8);
        String json = text.startsWith("\uFEFF") ? text.substring(1) : text;
        if (json.contains("INF") || json.contains("+Infinity")) {
            return; // only Jackson takes these for numbers
        }
        Object document = null;
        try {
            document = parse(json);
        } catch (IOException e) {
            if (e.getMessage().matches("(?s)(Broken surrogate pair|Unexpected low surrogate) in field name.*")) {
                return; // RFC 8259 allows it, and so does a filter
            }
        }
        var filter = new StringJoiner(" AND ");
        for (String path : PATHS) {
            Object field = json.matches(STARTS_AS_OBJECT) ? document : null;
            for (String name : path.split("\\.", -1)) {
                field = field instanceof Map<?, ?> object ? object.get(name) : null;
            }
            // Jackson saw U+FFFD in place of malformed UTF-8, which a filter compares as bytes.
            filter.add("$value." + path + predicate(field, text.indexOf('\uFFFD') < 0));
        }
        Verdict verdict = RecordFilter.parse(filter.toString()).test(new UniformRecord(ByteBuffer.wrap(input)));
        boolean agrees = json.matches(STARTS_AS_OBJECT)
                ? (document == null ? verdict.problem() != null : verdict.isSelected())
                : !verdict.isSkipped(); // text has no fields, and binary data is unreadable
        if (!agrees) {
            throw new AssertionError("Jackson disagrees on " + filter);
        }
    }

    private static String predicate(Object field, boolean isExact) {
        if (field instanceof String text && isExact && text.length() <= LITERAL_LENGTH_MAX) {
            return " = '" + text.replaceAll("\\p{Cs}", "\uFFFD").replace("'", "''") + "'";
        }
        return field == null ? " IS NULL" : field instanceof String ? " LIKE '%'" : " IS NOT NULL";
    }

    /** Null if the text has no value, or several. */
    private static Object parse(String text) throws IOException {
        try (JsonParser parser = JSON.createParser(text)) {
            Object value = parser.nextToken() == null ? null : read(parser);
            return parser.nextToken() == null ? value : null;
        }
    }

    /** Unlike Jackson's tree, keeps numbers as they are written. */
    private static Object read(JsonParser parser) throws IOException {
        if (parser.hasToken(JsonToken.START_OBJECT)) {
            Map<String, Object> object = new HashMap<>();
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                String name = parser.currentName();
                parser.nextToken();
                object.put(name, read(parser));
            }
            return object;
        } else if (parser.hasToken(JsonToken.START_ARRAY)) {
            Map<String, Object> array = new HashMap<>();
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                array.put(Integer.toString(array.size()), read(parser));
            }
            return array;
        }
        return parser.hasToken(JsonToken.VALUE_NULL) ? null : parser.getText();
    }

    static List<byte[]> seeds() {
        return Stream.of(
                        "{\"a\":{\"a\":-0.5e+10,\"b\":\"é\\n\\\"\\ud83d\\ude00\\ud83d\"},\"b\":{\"a\":{\"b\":true}}}",
                        "\uFEFF { \"\\u0061\" : [1, {\"a\":null}, [], {}], \"b\" : \"it's\", \"c\":{\"b\":false} }\n",
                        "{\"a\":{\"b\":1},\"a\":{\"a\":\"\"},\"b\":{\"a\":{\"b\":0}},\"b\":null}")
                .map(json -> json.getBytes(StandardCharsets.UTF_8))
                .toList();
    }
}
