package io.flotilla.server.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.google.common.base.Utf8;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.gateway.publish.PublishValidator;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactTopic;
import io.flotilla.server.http.HttpException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Parses the body of a publish or transact request strictly. It follows the schema token by token and never skips a
 * value, so nesting beyond the schema's levels fails at its first bracket. A null field counts as absent.
 */
final class PublishParser {
    private static final int RECORDS_MAX = PublishValidator.RECORDS_MAX;
    private static final int HEADERS_MAX = 100_000;
    private static final String EXAMPLE = "{\"records\":[{\"key\":\"k\",\"value\":\"v\"}]}";
    private static final String TOPIC_EXAMPLE = "{\"topic\":\"t\",\"records\":[{\"value\":\"v\"}]}";
    private static final String TRANSACTION_EXAMPLE =
            "{\"transactional_id\":\"id\",\"sequence\":1,\"topics\":[" + TOPIC_EXAMPLE + "]}";
    private static final ByteString BOM = ByteString.copyFromUtf8("\uFEFF");
    private static final String BASE64 = "_base64";
    private static final List<String> REQUEST_FIELDS = List.of("records", "producer_token", "sequence", "timeout_ms");
    private static final List<String> TRANSACTION_FIELDS =
            List.of("transactional_id", "sequence", "topics", "ack_tokens", "timeout_ms");
    private static final List<String> RECORD_FIELDS =
            List.of("key", "value", "key_base64", "value_base64", "headers", "partition", "timestamp_ms");
    private static final List<String> HEADER_FIELDS = List.of("key", "value", "value_base64");

    /** Matches the trailing advice in a Jackson message, which refers to Jackson's settings and is removed. */
    private static final Pattern JACKSON_ADVICE = Pattern.compile(
            "(: enable `| \\(not recognized as| \\(for \\w+ starting at| \\(consider enabling|, from `).*");

    /** Without canonicalization, which would cache the clients' field names across requests. */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    private final JsonParser json;
    private final boolean base64;
    private int recordCount;
    private int headerCount;

    private interface FieldReader {
        void read(String name) throws IOException;
    }

    private interface RequestReader<T> {
        T read(PublishParser parser) throws IOException;
    }

    private PublishParser(JsonParser json, boolean base64) {
        this.json = json;
        this.base64 = base64;
    }

    /** Throws an HttpException with the position of the first error. */
    static PublishRequest parse(String topic, ByteString body, boolean base64) {
        return parse(
                body,
                base64,
                EXAMPLE,
                parser -> parser.request().setTopic(topic).build());
    }

    /** Throws an HttpException with the position of the first error. */
    static TransactRequest parseTransaction(ByteString body, boolean base64) {
        return parse(body, base64, TRANSACTION_EXAMPLE, PublishParser::transaction);
    }

    private static <T> T parse(ByteString body, boolean base64, String example, RequestReader<T> reader) {
        if (!body.isValidUtf8()) {
            ByteBuffer bytes = body.asReadOnlyByteBuffer().slice();
            UTF_8.newDecoder().decode(bytes, CharBuffer.allocate(body.size()), true);
            throw HttpException.invalid(
                    400,
                    "the body is not valid UTF-8 at byte " + bytes.position()
                            + "; encode it as UTF-8, and send binary data in value_base64");
        }
        ByteString text = body.startsWith(BOM) ? body.substring(BOM.size()) : body;
        // Given bytes instead of a reader, Jackson would guess the encoding.
        try (JsonParser json = FACTORY.createParser(new InputStreamReader(text.newInput(), UTF_8))) {
            return new PublishParser(json, base64).document(example, reader);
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

    private PublishRequest.Builder request() throws IOException {
        PublishRequest.Builder request = PublishRequest.newBuilder();
        object(REQUEST_FIELDS, EXAMPLE, name -> {
            switch (name) {
                case "records" -> records(request::addRecords);
                case "producer_token" -> request.setProducerToken(text());
                case "sequence" -> request.setSequence(integer(Long.MAX_VALUE));
                default -> request.setTimeoutMs((int) integer(Integer.MAX_VALUE));
            }
        });
        if (request.getRecordsCount() == 0) {
            throw invalid("records is missing or empty; send at least one, as in " + EXAMPLE);
        }
        return request;
    }

    private TransactRequest transaction() throws IOException {
        TransactRequest.Builder request = TransactRequest.newBuilder();
        object(TRANSACTION_FIELDS, TRANSACTION_EXAMPLE, name -> {
            switch (name) {
                case "transactional_id" -> request.setTransactionalId(text());
                case "sequence" -> request.setSequence(integer(Long.MAX_VALUE));
                case "topics" -> array(name, PublishValidator.TOPICS_MAX, unused -> topic(request.addTopicsBuilder()));
                case "ack_tokens" ->
                    array(name, PublishValidator.ACK_TOKENS_MAX, unused -> request.addAckTokens(text()));
                default -> request.setTimeoutMs((int) integer(Integer.MAX_VALUE));
            }
        });
        return request.build();
    }

    private void topic(TransactTopic.Builder topic) throws IOException {
        object(List.of("topic", "records"), TOPIC_EXAMPLE, name -> {
            if (name.equals("topic")) {
                topic.setTopic(text());
            } else {
                records(topic::addRecords);
            }
        });
    }

    private void array(String name, int countMax, FieldReader element) throws IOException {
        expect(JsonToken.START_ARRAY, "an array");
        for (int count = 1; json.nextToken() != JsonToken.END_ARRAY; count++) {
            if (count > countMax) {
                throw invalid("more than " + countMax + " " + name + "; split the request");
            }
            element.read(name);
        }
    }

    private void records(Consumer<PublishRecord.Builder> add) throws IOException {
        expect(JsonToken.START_ARRAY, "an array of records");
        while (json.nextToken() != JsonToken.END_ARRAY) {
            if (++recordCount > RECORDS_MAX) {
                throw invalid("more than " + RECORDS_MAX + " records; split the request");
            }
            PublishRecord.Builder record = PublishRecord.newBuilder();
            object(RECORD_FIELDS, "{\"value\":\"v\"}", name -> {
                switch (name) {
                    case "key", "key_base64" -> record.setKey(bytes(name, record.hasKey()));
                    case "value", "value_base64" -> record.setValue(bytes(name, record.hasValue()));
                    case "headers" -> headers(record);
                    case "partition" -> record.setPartition((int) integer(Integer.MAX_VALUE));
                    default -> record.setTimestampMs(integer(Long.MAX_VALUE));
                }
            });
            add.accept(record);
        }
    }

    private void headers(PublishRecord.Builder record) throws IOException {
        expect(JsonToken.START_ARRAY, "an array such as [{\"key\":\"k\",\"value\":\"v\"}]");
        while (json.nextToken() != JsonToken.END_ARRAY) {
            if (++headerCount > HEADERS_MAX) {
                throw invalid("more than " + HEADERS_MAX + " record headers; split the request");
            }
            Header.Builder header = Header.newBuilder();
            Map<String, Boolean> given = object(HEADER_FIELDS, "{\"key\":\"k\",\"value\":\"v\"}", name -> {
                if (name.equals("key")) {
                    header.setKey(text());
                } else {
                    header.setValue(bytes(name, header.hasValue()));
                }
            });
            if (!given.getOrDefault("key", false)) {
                throw invalid("the header has no key; add one");
            }
            record.addHeaders(header);
        }
    }

    /** Returns, for each field of the object, whether it has a value other than null. */
    private Map<String, Boolean> object(List<String> known, String example, FieldReader reader) throws IOException {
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

    private ByteString bytes(String field, boolean alreadySet) throws IOException {
        if (alreadySet) {
            String plain = field.replace(BASE64, "");
            throw invalid("both " + plain + " and " + plain + BASE64 + " are set; give one");
        }
        expect(JsonToken.VALUE_STRING, "a string (serialize JSON data to a string first)");
        if (!base64 && !field.endsWith(BASE64)) {
            return ByteString.copyFromUtf8(text());
        }
        // base64(1) wraps its lines.
        String digits = json.getText()
                .replace("\n", "")
                .replace("\r", "")
                .replace('-', '+')
                .replace('_', '/');
        try {
            return UnsafeByteOperations.unsafeWrap(Base64.getDecoder().decode(digits));
        } catch (IllegalArgumentException e) {
            throw invalid("invalid base64 (" + e.getMessage() + "); encode the bytes as in RFC 4648");
        }
    }

    private String text() throws IOException {
        expect(JsonToken.VALUE_STRING, "a string");
        String text = json.getText();
        try {
            var unused = Utf8.encodedLength(text);
            return text;
        } catch (IllegalArgumentException e) {
            throw invalid(
                    "the string has a lone surrogate, which UTF-8 cannot encode; complete the pair, or use base64");
        }
    }

    private long integer(long max) throws IOException {
        expect(JsonToken.VALUE_NUMBER_INT, "an integer, without quotes, fraction or exponent");
        if (json.getNumberType() == JsonParser.NumberType.BIG_INTEGER
                || json.getLongValue() < 0
                || json.getLongValue() > max) {
            throw invalid(HttpException.quote(json.getText()) + " is out of range; use 0 to " + max);
        }
        return json.getLongValue();
    }

    private void expect(JsonToken token, String expected) throws IOException {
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

    private HttpException invalid(String problem) {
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
