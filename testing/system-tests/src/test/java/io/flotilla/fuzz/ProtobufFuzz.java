package io.flotilla.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fuzzes Protobuf's schemas and records; the first input byte selects .proto text, a descriptor, a record or JSON. An
 * accepted schema must have one canonical form in all its spellings, and a decoded record must be valid JSON.
 */
public final class ProtobufFuzz {
    private static final int TEXT = 0;
    private static final int DESCRIPTOR = 1;
    private static final int RECORD = 2;
    private static final int JSON = 3;
    private static final int JSON_BYTES_MAX = 1 << 20;
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private static final String PROTO3 = """
            syntax = "proto3";
            package p;
            import "google/protobuf/any.proto";
            import public "google/protobuf/struct.proto";
            import "google/protobuf/timestamp.proto";
            import "google/protobuf/wrappers.proto";
            message A {
              int64 a = 1 [json_name = "x", (confluent.field_meta) = { doc: "é" params { key: "k" } }];
              message B { repeated sint32 list = 1 [packed = false]; bytes b = 2; float f = 3; fixed64 u = 4; }
              map<string, B> m = 2; // a comment
              oneof o { A next = 3; bool on = 4; }
              optional E e = 5;
              google.protobuf.Any any = 6;
              google.protobuf.Value value = 7;
              google.protobuf.Timestamp at = 8;
              google.protobuf.DoubleValue boxed = 9;
              reserved 10 to 20, 99 to max;
              reserved "old";
            }
            enum E { option allow_alias = true; X = 0; Y = 0; Z = -1; reserved 7; }
            service S { rpc Call(stream A) returns (A.B) { option deprecated = true; } }
            """;
    private static final String PROTO2 = """
            import "google/protobuf/descriptor.proto";
            option (a).next.d = 1e+3;
            message A {
              optional string s = 1 [default = "\\x41\\n"];
              optional double d = 2 [default = -inf];
              required uint32 u = 3 [default = 017];
              optional A next = 4;
              optional bytes b = 5 [default = "\\377"];
              extensions 100 to 199;
              extend A { repeated int32 more = 100; }
            }
            extend google.protobuf.FileOptions { optional A a = 50000; }
            """;
    private static final String VALUE = """
            {"a":"7","m":{"k":{"list":[1,-2],"b":"AA==","f":0.5,"u":1}},"next":{"on":true},"e":"Z","boxed":1e3,
             "any":{"@type":"t/p.A","e":9},"value":[{"n":null},"é"],"at":"2027-01-04T10:00:00Z"}""";
    private static final ParsedSchema SCHEMA = parse(PROTO3);

    private ProtobufFuzz() {}

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        if (input.length == 0) {
            return;
        }
        byte[] content = Arrays.copyOfRange(input, 1, input.length);
        switch (input[0] & 3) {
            case TEXT -> checkSchema(new String(content, UTF_8));
            case DESCRIPTOR -> checkSchema(Base64.getEncoder().encodeToString(content));
            case RECORD -> checkRecord(content);
            default -> {
                byte[] record = unlessRefused(() -> SCHEMA.encode(new String(content, UTF_8), ""));
                if (record != null) {
                    checkRecord(record);
                }
            }
        }
    }

    private static void checkSchema(String text) {
        ParsedSchema schema = unlessRefused(() -> parse(text));
        if (schema == null) {
            return;
        }
        for (String spelling : List.of(schema.text(), schema.serialized(), new String(schema.canonicalForm(), UTF_8))) {
            ParsedSchema again = parse(spelling);
            if (!Arrays.equals(again.canonicalForm(), schema.canonicalForm())
                    || !again.checkReads(schema).isEmpty()) {
                throw new AssertionError("this spelling is another schema: " + spelling);
            }
        }
        SCHEMA.checkReads(schema);
        schema.checkReads(SCHEMA);
    }

    private static void checkRecord(byte[] record) {
        byte[] json = unlessRefused(() -> SCHEMA.decode(ByteBuffer.wrap(record), JSON_BYTES_MAX));
        try {
            if (json != null && !MAPPER.readTree(json).isObject()) {
                throw new AssertionError("not an object: " + new String(json, UTF_8));
            }
        } catch (IOException e) {
            throw new AssertionError("not JSON: " + new String(json, UTF_8), e);
        }
    }

    private static <T> @Nullable T unlessRefused(Supplier<T> call) {
        try {
            return call.get();
        } catch (SchemaException expected) {
            return null;
        }
    }

    private static ParsedSchema parse(String text) {
        return Schemas.parse(SchemaFormat.PROTOBUF, text, List.of());
    }

    static List<byte[]> seeds() {
        return List.of(
                seed(TEXT, PROTO3.getBytes(UTF_8)),
                seed(TEXT, PROTO2.getBytes(UTF_8)),
                seed(DESCRIPTOR, Base64.getDecoder().decode(SCHEMA.serialized())),
                seed(DESCRIPTOR, Base64.getDecoder().decode(parse(PROTO2).serialized())),
                seed(RECORD, SCHEMA.encode(VALUE, "")),
                seed(RECORD, SCHEMA.encode("{\"list\":[1]}", "B")),
                seed(JSON, VALUE.getBytes(UTF_8)));
    }

    private static byte[] seed(int kind, byte[] content) {
        return ByteBuffer.allocate(1 + content.length)
                .put((byte) kind)
                .put(content)
                .array();
    }
}
