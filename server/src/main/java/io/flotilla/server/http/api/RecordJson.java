package io.flotilla.server.http.api;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.UnreadableRecord;
import io.flotilla.server.http.Json;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Writes consumed records as JSON. A key or value that is not text goes in key_base64 or value_base64. */
final class RecordJson {
    static final ByteString START = ByteString.copyFromUtf8("{\"records\":[");
    static final Json.Content NO_FIELDS = json -> {};

    /** A larger value with control characters is sent as base64, because each would take six bytes as an escape. */
    private static final int ESCAPED_BYTES_MAX = 1 << 20;

    private RecordJson() {}

    /** The records as objects separated by commas, on one line. */
    static ByteString encode(List<ConsumedRecord> records, boolean base64) {
        return Json.values(json -> {
            for (ConsumedRecord record : records) {
                write(json, record, NO_FIELDS, base64);
            }
        });
    }

    /** The fields that follow the records of a read with a filter, each after a comma. */
    static String leftOut(long skipped, List<UnreadableRecord> unreadable) {
        ByteString objects = Json.values(json -> {
            for (UnreadableRecord record : unreadable) {
                json.writeStartObject();
                json.writeNumberField("partition", record.getPartition());
                json.writeNumberField("offset", record.getOffset());
                json.writeStringField("reason", record.getReason());
                json.writeEndObject();
            }
        });
        return ",\"skipped\":" + skipped
                + (unreadable.isEmpty() ? "" : ",\"unreadable\":[" + objects.toStringUtf8() + "]");
    }

    /** @param leading fields that come before the record's own */
    static void write(JsonGenerator json, ConsumedRecord record, Json.Content leading, boolean base64)
            throws IOException {
        writeStart(json, record, leading);
        if (record.hasKeyJson()) {
            json.writeFieldName("key_json");
            json.writeRawValue(record.getKeyJson());
            writeBytes(json, "stored_key_base64", record.getStoredKey(), true);
        } else {
            writeBytes(json, "key", record.hasKey() ? record.getKey() : null, base64);
        }
        if (record.hasValueJson()) {
            json.writeFieldName("value_json");
            json.writeRawValue(record.getValueJson());
        } else {
            writeBytes(json, "value", record.hasValue() ? record.getValue() : null, base64);
        }
        json.writeArrayFieldStart("headers");
        for (Header header : record.getHeadersList()) {
            json.writeStartObject();
            json.writeStringField("key", header.getKey());
            writeBytes(json, "value", header.hasValue() ? header.getValue() : null, base64);
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
    }

    static void writeStart(JsonGenerator json, ConsumedRecord record, Json.Content leading) throws IOException {
        json.writeStartObject();
        leading.writeTo(json);
        json.writeNumberField("partition", record.getPartition());
        json.writeNumberField("offset", record.getOffset());
        json.writeNumberField("timestamp_ms", record.getTimestampMs());
        if (record.getKeySchemaId() != 0) {
            json.writeNumberField("key_schema_id", record.getKeySchemaId());
        }
        if (record.getSchemaId() != 0) {
            json.writeNumberField("schema_id", record.getSchemaId());
        }
        if (!record.getKeyMessageName().isEmpty()) {
            json.writeStringField("key_message_name", record.getKeyMessageName());
        }
        if (!record.getMessageName().isEmpty()) {
            json.writeStringField("message_name", record.getMessageName());
        }
        if (!record.getDecodeError().isEmpty()) {
            json.writeStringField("decode_error", record.getDecodeError());
        }
    }

    static void writeBytes(JsonGenerator json, String field, @Nullable ByteString bytes, boolean base64)
            throws IOException {
        if (bytes == null) {
            json.writeNullField(field);
        } else if (base64 || !isText(bytes)) {
            json.writeFieldName(base64 ? field : field + "_base64");
            json.writeBinary(bytes.newInput(), bytes.size());
        } else {
            json.writeFieldName(field);
            json.writeUTF8String(bytes.toByteArray(), 0, bytes.size());
        }
    }

    static boolean isText(ByteString bytes) {
        return bytes.isValidUtf8()
                && (bytes.size() <= ESCAPED_BYTES_MAX
                        || IntStream.range(0, bytes.size())
                                .map(bytes::byteAt)
                                .noneMatch(c -> c >= 0 && c < ' ' && "\t\n\r".indexOf(c) < 0));
    }
}
