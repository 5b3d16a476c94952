package io.flotilla.schema.text;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.LinkedHashMap;

/** Reads JSON into a tree of bounded depth and size, with exact numbers. Each call has an instance of its own. */
public final class JsonReader {
    /** The values of one document, containers included. This bounds the heap of its tree. */
    public static final int VALUES_MAX = 200_000;

    /** The length and the exponent of a number. Enough for any double; arithmetic on larger numbers is slow. */
    public static final int DIGITS_MAX = 400;

    /** A nested Avro record takes four levels: the record, its fields, a field and a union. */
    private static final int SCHEMA_DEPTH_MAX = 4 * SchemaLimits.DEPTH_MAX + 4;

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    /** Jackson's table of field names is off, because it would keep users' names after the call. */
    private static final JsonFactory STRICT = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNumberLength(SchemaLimits.JSON_BYTES_MAX)
                    .build())
            .build();

    private static final JsonFactory WITH_COMMENTS =
            STRICT.rebuild().enable(JsonReadFeature.ALLOW_JAVA_COMMENTS).build();

    private final JsonParser parser;
    private final boolean schema;
    private int values;

    private JsonReader(JsonParser parser, boolean schema) {
        this.parser = parser;
        this.schema = schema;
    }

    /** Reads a schema. It may have comments, and the last of two equal keys counts, as in clients' parsers. */
    public static JsonNode readSchema(String text) {
        return read(text, true);
    }

    /** Reads a record's key or value. */
    public static JsonNode readValue(String text) {
        if (text.length() > SchemaLimits.JSON_BYTES_MAX || utf8Length(text) > SchemaLimits.JSON_BYTES_MAX) {
            throw new SchemaException("the JSON has " + utf8Length(text) + " bytes, and the limit is "
                    + SchemaLimits.JSON_BYTES_MAX + "; split the record");
        }
        return read(text, false);
    }

    /** Removes the white space and comments of valid JSON, and leaves every token as it was written. */
    public static String minify(String json) {
        StringBuilder out = new StringBuilder(json.length());
        int at = 0;
        while (at < json.length()) {
            int start = at;
            char c = json.charAt(at++);
            if (c == '"') {
                while (json.charAt(at) != '"') {
                    at += json.charAt(at) == '\\' ? 2 : 1;
                }
                out.append(json, start, ++at);
            } else if (json.startsWith("/*", start)) {
                at = json.indexOf("*/", start + 2) + 2;
            } else if (c == '/') {
                while (at < json.length() && json.charAt(at) != '\n' && json.charAt(at) != '\r') {
                    at++;
                }
            } else if (c > ' ') {
                out.append(c);
            }
        }
        return out.toString();
    }

    /** An upper estimate of the heap that a tree from this class keeps, in bytes. */
    public static long heapBytes(JsonNode node) {
        long bytes = node.isTextual() ? 72 + 2L * node.textValue().length() : 112;
        if (node.isNumber() && !node.isInt() && !node.isLong()) {
            bytes += 64 + 2L * node.decimalValue().precision();
        }
        for (var property : node.properties()) {
            bytes += 104 + 2L * property.getKey().length();
        }
        for (JsonNode child : node) {
            bytes += 8 + heapBytes(child);
        }
        return bytes;
    }

    /** Names a value in an error message, in a few words. */
    public static String describe(JsonNode value) {
        if (value.isContainerNode()) {
            return value.isArray() ? "an array" : "an object";
        }
        return value.isTextual() ? '"' + abbreviate(value.textValue()) + '"' : abbreviate(value.asText());
    }

    /** The start of a text that a user chose, for an error message. */
    public static String abbreviate(String text) {
        return text.length() <= 80 ? text : text.substring(0, text.offsetByCodePoints(0, 40)) + "...";
    }

    private static long utf8Length(String text) {
        long bytes = text.length();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            bytes += c < 0x80 ? 0 : c < 0x800 || Character.isSurrogate(c) ? 1 : 2;
        }
        return bytes;
    }

    private static JsonNode read(String text, boolean schema) {
        try (JsonParser parser = (schema ? WITH_COMMENTS : STRICT).createParser(text)) {
            JsonReader reader = new JsonReader(parser, schema);
            JsonNode root = reader.value(parser.nextToken(), 0);
            if (parser.nextToken() != null) {
                throw reader.invalid("more text follows the first value; remove it");
            }
            return root;
        } catch (JsonProcessingException e) {
            // Jackson's advice, in brackets, is about its own settings.
            String problem = e.getOriginalMessage()
                    .replaceFirst("(?s)( \\((start marker|for \\w+ starting|not recog)|: enable `|, from `).*", "");
            throw invalid(e.getLocation() == null ? JsonLocation.NA : e.getLocation(), problem);
        } catch (IOException | NumberFormatException e) {
            throw new SchemaException("invalid JSON: " + e.getMessage());
        }
    }

    private JsonNode value(JsonToken token, int depth) throws IOException {
        int depthMax = schema ? SCHEMA_DEPTH_MAX : SchemaLimits.DEPTH_MAX;
        if (token == null) {
            throw invalid("the text has no value");
        } else if (++values > VALUES_MAX) {
            throw invalid("it has more than " + VALUES_MAX + " values, which is the limit; split it");
        } else if (token.isStructStart() && depth >= depthMax) {
            throw invalid("it is nested deeper than the limit of " + SchemaLimits.DEPTH_MAX + " levels; flatten it");
        }
        return switch (token) {
            case START_OBJECT -> object(depth + 1);
            case START_ARRAY -> array(depth + 1);
            case VALUE_STRING -> NODES.textNode(parser.getText());
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> number(token);
            case VALUE_TRUE, VALUE_FALSE -> NODES.booleanNode(token == JsonToken.VALUE_TRUE);
            default -> NODES.nullNode();
        };
    }

    private JsonNode object(int depth) throws IOException {
        ObjectNode object = new ObjectNode(NODES, new LinkedHashMap<>(2));
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            if (object.replace(name, value(parser.nextToken(), depth)) != null && !schema) {
                throw invalid("the field '" + abbreviate(name) + "' appears twice; remove one");
            }
        }
        return object;
    }

    private JsonNode array(int depth) throws IOException {
        ArrayNode array = NODES.arrayNode(1);
        for (JsonToken token = parser.nextToken(); token != JsonToken.END_ARRAY; token = parser.nextToken()) {
            array.add(value(token, depth));
        }
        return array;
    }

    private JsonNode number(JsonToken token) throws IOException {
        if (parser.getTextLength() > DIGITS_MAX) {
            throw invalid("a number has " + parser.getTextLength() + " characters, and the limit is " + DIGITS_MAX);
        } else if (token == JsonToken.VALUE_NUMBER_INT) {
            return switch (parser.getNumberType()) {
                case INT ->
                    !schema && parser.getIntValue() == 0 && parser.getTextLength() > 1
                            ? new NegativeZero()
                            : NODES.numberNode(parser.getIntValue());
                case LONG -> NODES.numberNode(parser.getLongValue());
                default -> NODES.numberNode(parser.getBigIntegerValue());
            };
        }
        BigDecimal number = parser.getDecimalValue();
        if (Math.abs((long) number.scale()) > DIGITS_MAX) {
            throw invalid("the exponent of " + abbreviate(parser.getText()) + " exceeds the limit of " + DIGITS_MAX);
        }
        boolean negativeZero = number.signum() == 0 && parser.getText().startsWith("-");
        return negativeZero && !schema ? DoubleNode.valueOf(-0.0) : DecimalNode.valueOf(number);
    }

    /** {@code -0} is 0 as an integer, but keeps its sign as a float or a double. */
    private static final class NegativeZero extends IntNode {
        private static final long serialVersionUID = 1;

        NegativeZero() {
            super(0);
        }

        @Override
        public float floatValue() {
            return -0f;
        }

        @Override
        public double doubleValue() {
            return -0d;
        }
    }

    private SchemaException invalid(String problem) {
        return invalid(parser.currentTokenLocation(), problem);
    }

    private static SchemaException invalid(JsonLocation at, String problem) {
        String place = at.getLineNr() > 0 ? " at line " + at.getLineNr() + ", column " + at.getColumnNr() : "";
        return new SchemaException("invalid JSON" + place + ": " + problem);
    }
}
