package io.flotilla.server.http.api;

import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.gateway.publish.PublishValidator;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactTopic;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Parses the body of a publish or transact request. */
final class PublishParser {
    private static final int RECORDS_MAX = PublishValidator.RECORDS_MAX;
    private static final int HEADERS_MAX = 100_000;
    private static final String EXAMPLE = "{\"records\":[{\"key\":\"k\",\"value\":\"v\"}]}";
    private static final String TOPIC_EXAMPLE = "{\"topic\":\"t\",\"records\":[{\"value\":\"v\"}]}";
    private static final String TRANSACTION_EXAMPLE =
            "{\"transactional_id\":\"id\",\"sequence\":1,\"topics\":[" + TOPIC_EXAMPLE + "]}";
    private static final String VALUE_EXAMPLE = "{\"value\":\"text\"}";
    private static final String BASE64 = "_base64";
    private static final List<String> REQUEST_FIELDS = List.of("records", "producer_token", "sequence", "timeout_ms");
    private static final List<String> TRANSACTION_FIELDS =
            List.of("transactional_id", "sequence", "topics", "ack_tokens", "timeout_ms");
    private static final List<String> RECORD_FIELDS = List.of(
            "key",
            "value",
            "key_base64",
            "value_base64",
            "headers",
            "partition",
            "timestamp_ms",
            "delay_ms",
            "key_json",
            "value_json",
            "key_schema_id",
            "schema_id",
            "key_message_name",
            "message_name");
    private static final List<String> HEADER_FIELDS = List.of("key", "value", "value_base64");

    private final BodyParser parser;
    private final boolean base64;
    private int recordCount;
    private int headerCount;

    private PublishParser(BodyParser parser, boolean base64) {
        this.parser = parser;
        this.base64 = base64;
    }

    /** Throws an HttpException with the position of the first error. */
    static PublishRequest parse(String topic, ByteString body, boolean base64) {
        return BodyParser.parse(
                body,
                EXAMPLE,
                parser -> new PublishParser(parser, base64)
                        .request()
                        .setTopic(topic)
                        .build());
    }

    /** Throws an HttpException with the position of the first error. */
    static TransactRequest parseTransaction(ByteString body, boolean base64) {
        return BodyParser.parse(body, TRANSACTION_EXAMPLE, parser -> new PublishParser(parser, base64).transaction());
    }

    /** Parses the value of a key of the key-value store. */
    static ByteString parseValue(ByteString body, boolean base64) {
        return BodyParser.parse(body, VALUE_EXAMPLE, parser -> {
            List<ByteString> given = new ArrayList<>();
            var values = new PublishParser(parser, base64);
            parser.object(
                    List.of("value", "value_base64"),
                    VALUE_EXAMPLE,
                    name -> given.add(values.bytes(name, !given.isEmpty())));
            if (given.isEmpty()) {
                throw parser.invalid("value is missing; send " + VALUE_EXAMPLE);
            }
            return given.get(0);
        });
    }

    private PublishRequest.Builder request() throws IOException {
        PublishRequest.Builder request = PublishRequest.newBuilder();
        parser.object(REQUEST_FIELDS, EXAMPLE, name -> {
            switch (name) {
                case "records" -> records(request::addRecords);
                case "producer_token" -> request.setProducerToken(parser.text());
                case "sequence" -> request.setSequence(parser.integer(Long.MAX_VALUE));
                default -> request.setTimeoutMs((int) parser.integer(Integer.MAX_VALUE));
            }
        });
        if (request.getRecordsCount() == 0) {
            throw parser.invalid("records is missing or empty; send at least one, as in " + EXAMPLE);
        }
        return request;
    }

    private TransactRequest transaction() throws IOException {
        TransactRequest.Builder request = TransactRequest.newBuilder();
        parser.object(TRANSACTION_FIELDS, TRANSACTION_EXAMPLE, name -> {
            switch (name) {
                case "transactional_id" -> request.setTransactionalId(parser.text());
                case "sequence" -> request.setSequence(parser.integer(Long.MAX_VALUE));
                case "topics" ->
                    parser.array(name, PublishValidator.TOPICS_MAX, unused -> topic(request.addTopicsBuilder()));
                case "ack_tokens" ->
                    parser.array(name, PublishValidator.ACK_TOKENS_MAX, unused -> request.addAckTokens(parser.text()));
                default -> request.setTimeoutMs((int) parser.integer(Integer.MAX_VALUE));
            }
        });
        return request.build();
    }

    private void topic(TransactTopic.Builder topic) throws IOException {
        parser.object(List.of("topic", "records"), TOPIC_EXAMPLE, name -> {
            if (name.equals("topic")) {
                topic.setTopic(parser.text());
            } else {
                records(topic::addRecords);
            }
        });
    }

    private void records(Consumer<PublishRecord.Builder> add) throws IOException {
        parser.expect(JsonToken.START_ARRAY, "an array of records");
        while (parser.json.nextToken() != JsonToken.END_ARRAY) {
            if (++recordCount > RECORDS_MAX) {
                throw parser.invalid("more than " + RECORDS_MAX + " records; split the request");
            }
            PublishRecord.Builder record = PublishRecord.newBuilder();
            parser.object(RECORD_FIELDS, "{\"value\":\"v\"}", name -> {
                switch (name) {
                    case "key", "key_base64" -> record.setKey(bytes(name, record.hasKey()));
                    case "value", "value_base64" -> record.setValue(bytes(name, record.hasValue()));
                    case "key_json" -> record.setKeyJson(parser.anyValue());
                    case "value_json" -> record.setValueJson(parser.anyValue());
                    case "key_schema_id" -> record.setKeySchemaId((int) parser.integer(Integer.MAX_VALUE));
                    case "schema_id" -> record.setSchemaId((int) parser.integer(Integer.MAX_VALUE));
                    case "key_message_name" -> record.setKeyMessageName(parser.text());
                    case "message_name" -> record.setMessageName(parser.text());
                    case "headers" -> headers(record);
                    case "partition" -> record.setPartition((int) parser.integer(Integer.MAX_VALUE));
                    case "delay_ms" -> record.setDelayMs(parser.integer(RecordDelay.MS_MAX));
                    default -> record.setTimestampMs(parser.integer(Long.MAX_VALUE));
                }
            });
            add.accept(record);
        }
    }

    private void headers(PublishRecord.Builder record) throws IOException {
        parser.expect(JsonToken.START_ARRAY, "an array such as [{\"key\":\"k\",\"value\":\"v\"}]");
        while (parser.json.nextToken() != JsonToken.END_ARRAY) {
            if (++headerCount > HEADERS_MAX) {
                throw parser.invalid("more than " + HEADERS_MAX + " record headers; split the request");
            }
            Header.Builder header = Header.newBuilder();
            Map<String, Boolean> given = parser.object(HEADER_FIELDS, "{\"key\":\"k\",\"value\":\"v\"}", name -> {
                if (name.equals("key")) {
                    header.setKey(parser.text());
                } else {
                    header.setValue(bytes(name, header.hasValue()));
                }
            });
            if (!given.getOrDefault("key", false)) {
                throw parser.invalid("the header has no key; add one");
            }
            record.addHeaders(header);
        }
    }

    private ByteString bytes(String field, boolean alreadySet) throws IOException {
        if (alreadySet) {
            String plain = field.replace(BASE64, "");
            throw parser.invalid("both " + plain + " and " + plain + BASE64 + " are set; give one");
        }
        parser.expect(JsonToken.VALUE_STRING, "a string (serialize JSON data to a string first)");
        if (!base64 && !field.endsWith(BASE64)) {
            return ByteString.copyFromUtf8(parser.text());
        }
        // base64(1) wraps its lines.
        String digits = parser.json
                .getText()
                .replace("\n", "")
                .replace("\r", "")
                .replace('-', '+')
                .replace('_', '/');
        try {
            return UnsafeByteOperations.unsafeWrap(Base64.getDecoder().decode(digits));
        } catch (IllegalArgumentException e) {
            throw parser.invalid("invalid base64 (" + e.getMessage() + "); encode the bytes as in RFC 4648");
        }
    }
}
