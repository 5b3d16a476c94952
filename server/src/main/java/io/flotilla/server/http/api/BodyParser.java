package io.flotilla.server.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.google.common.base.Utf8;
import com.google.protobuf.ByteString;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.server.http.HttpException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Parses a JSON request body strictly. It follows the schema token by token and never skips a value, so nesting beyond
 * the schema's levels fails at its first bracket, except in {@link #anyValue}. A null field counts as absent. Used by
 * one thread.
 */
final class BodyParser {
    /** Matches the trailing advice in a Jackson message, which refers to Jackson's settings and is removed. */
    private static final Pattern JACKSON_ADVICE = Pattern.compile(
            "(: enable `| \\(not recognized as| \\(for \\w+ starting at| \\(consider enabling|, from `).*");

    /** Without canonicalization, which would cache the clients' field names across requests. */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    final JsonParser json;

    interface FieldReader {
        void read(String name) throws IOException;
    }

    interface RequestReader<T> {
        T read(BodyParser parser) throws IOException;
    }

    private BodyParser(JsonParser json) {
        this.json = json;
    }

    /** Throws an HttpException with the position of the first error. */
    static <T> T parse(ByteString body, String example, RequestReader<T> reader) {
        if (!body.isValidUtf8()) {
            ByteBuffer bytes = body.asReadOnlyByteBuffer().slice();
            UTF_8.newDecoder().decode(bytes, CharBuffer.allocate(body.size()), true);
            throw HttpException.invalid(
                    400,
                    "the body is not valid UTF-8 at byte " + bytes.position()
                            + "; encode it as UTF-8, and send binary data in value_base64");
        }
        // Given bytes instead of a reader, Jackson would guess the encoding.
        try (var text = BOMInputStream.builder().setInputStream(body.newInput()).get();
                JsonParser json = FACTORY.createParser(new InputStreamReader(text, UTF_8))) {
            return new BodyParser(json).document(example, reader);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private <T> T document(String example, RequestReader<T> reader) throws IOException {
        try {
            json.nextToken();
            T request = reader.read(this);
            if (json.nextToken() != null) {
                throw invalid("data follows the request; send one object with all records in its records array");
            }
            return request;
        } catch (JsonProcessingException e) {
            String problem = e instanceof JsonEOFException
                    ? "the body ends early"
                    : JACKSON_ADVICE.matcher(e.getOriginalMessage()).replaceFirst("");
            throw HttpException.invalid(
                    400,
                    "invalid JSON at " + place(Objects.requireNonNullElse(e.getLocation(), json.currentLocation()))
                            + ": " + problem + "; send UTF-8 JSON such as " + example);
        }
    }

    void array(String name, int countMax, FieldReader element) throws IOException {
        expect(JsonToken.START_ARRAY, "an array");
        for (int count = 1; json.nextToken() != JsonToken.END_ARRAY; count++) {
            if (count > countMax) {
                throw invalid("more than " + countMax + " " + name + "; split the request");
            }
            element.read(name);
        }
    }

    /** Returns, for each field of the object, whether it has a value other than null. */
    Map<String, Boolean> object(List<String> known, String example, FieldReader reader) throws IOException {
        if (!json.hasToken(JsonToken.START_OBJECT)) {
            throw wrongType("an object such as " + example);
        }
        Map<String, Boolean> given = new HashMap<>();
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.currentName();
            if (!known.contains(name)) {
                throw invalid("unknown field; use " + String.join(", ", known));
            }
            if (given.containsKey(name)) {
                throw invalid("duplicate field; give it once");
            }
            boolean present = json.nextToken() != JsonToken.VALUE_NULL;
            given.put(name, present);
            if (present) {
                reader.read(name);
            }
        }
        return given;
    }

    /** Unlike {@link #object}, skips each value that the reader leaves unread. Jackson limits its nesting. */
    void openObject(String example, FieldReader reader) throws IOException {
        expect(JsonToken.START_OBJECT, "an object such as " + example);
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.currentName();
            if (json.nextToken() != JsonToken.VALUE_NULL) {
                reader.read(name);
                json.skipChildren();
            }
        }
    }

    String text() throws IOException {
        expect(JsonToken.VALUE_STRING, "a string");
        return checkSurrogates(json.getText());
    }

    /** The current value as JSON text. Its numbers keep their digits, and its objects any duplicate keys. */
    String anyValue() throws IOException {
        var text = new StringWriter();
        try (JsonGenerator copy = FACTORY.createGenerator(text)) {
            int depth = 0;
            do {
                JsonToken token = json.currentToken();
                depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
                if (depth > SchemaLimits.DEPTH_MAX) {
                    throw invalid(
                            "the value is nested more than " + SchemaLimits.DEPTH_MAX + " levels deep; flatten it");
                } else if (token.isNumeric()) {
                    copy.writeNumber(json.getText());
                } else {
                    copy.copyCurrentEvent(json);
                }
            } while (depth > 0 && json.nextToken() != null);
        }
        return checkSurrogates(text.toString());
    }

    String checkSurrogates(String text) {
        try {
            var unused = Utf8.encodedLength(text);
            return text;
        } catch (IllegalArgumentException e) {
            throw invalid(
                    "the string has a lone surrogate, which UTF-8 cannot encode; complete the pair, or use base64");
        }
    }

    long integer(long max) throws IOException {
        expect(JsonToken.VALUE_NUMBER_INT, "an integer, without quotes, fraction or exponent");
        if (json.getNumberType() == JsonParser.NumberType.BIG_INTEGER
                || json.getLongValue() < 0
                || json.getLongValue() > max) {
            throw invalid(HttpException.quote(json.getText()) + " is out of range; use 0 to " + max);
        }
        return json.getLongValue();
    }

    void expect(JsonToken token, String expected) throws IOException {
        if (!json.hasToken(token)) {
            throw wrongType(expected);
        }
    }

    private HttpException wrongType(String expected) throws IOException {
        if (!json.hasCurrentToken()) {
            return HttpException.invalid(400, "the body is empty; send " + expected);
        }
        String found = switch (json.currentToken()) {
            case START_OBJECT -> "an object";
            case START_ARRAY -> "an array";
            case VALUE_STRING -> "a string";
            default -> json.getText();
        };
        return invalid("found " + found + "; use " + expected);
    }

    HttpException invalid(String problem) {
        String pointer = json.getParsingContext().pathAsPointer().toString();
        return HttpException.invalid(
                400,
                (pointer.isEmpty() ? "the body" : HttpException.quote(pointer)) + " at "
                        + place(json.currentTokenLocation()) + ": " + problem);
    }

    private static String place(JsonLocation location) {
        return "line " + location.getLineNr() + ", column " + location.getColumnNr();
    }
}
