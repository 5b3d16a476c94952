package io.flotilla.schema.protobuf;

import static io.flotilla.schema.protobuf.ProtobufSchemaTest.proto3;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ProtobufConversionTest {
    private static final ParsedSchema SHOP = proto3("""
            package shop;
            import "google/protobuf/any.proto";
            import "google/protobuf/struct.proto";
            import "google/protobuf/timestamp.proto";
            import "google/protobuf/wrappers.proto";
            message Order {
              int32 id = 1;
              string customer_name = 2;
              map<int32, Line> by_position = 3;
              message Line { uint32 count = 1; }
              repeated Line lines = 4;
              oneof payment { string card = 5; bool cash = 6; }
            }
            message Tree { Tree child = 1; repeated Tree children = 2; repeated int64 numbers = 3; }
            message Scalars {
              optional uint64 big = 1; optional float ratio = 2; optional bytes salt = 3; optional Size size = 4;
              optional sint64 delta = 5;
              enum Size { SMALL = 0; LARGE = 1; }
              message Line {}
            }
            message Known {
              google.protobuf.Any any = 1; google.protobuf.Timestamp at = 2; google.protobuf.Value value = 3;
              google.protobuf.UInt64Value boxed = 4; google.protobuf.Struct struct = 5;
            }
            """);

    @Test
    void firstMessageHasASingleZeroAsItsIndexes() {
        assertThat(SHOP.encode("{\"id\":7,\"customerName\":\"é\"}", ""))
                .asHexString()
                .isEqualTo("0008071202C3A9");
    }

    @Test
    void recordWithoutIndexesIsDecodedOnlyIfTheSchemaHasOneMessage() {
        ByteBuffer record = ByteBuffer.wrap(new byte[] {8, 7});
        ParsedSchema one = ProtobufSchemaTest.parse("message A { optional int32 id = 1; }");
        ParsedSchema two = ProtobufSchemaTest.parse("message A { optional int32 id = 1; } message B {}");

        assertThat(one.decode(record, 100)).asString().isEqualTo("{\"id\":7}");
        assertRefused(() -> two.decode(record, 100), "no message at index");
    }

    @Test
    void indexesAreZigzagVarintsAndCountMapEntries() {
        assertThat(SHOP.encode("{}", "Tree")).asHexString().isEqualTo("0202");
        assertThat(SHOP.encode("{\"count\":1}", "shop.Order.Line"))
                .asHexString()
                .isEqualTo("0400020801");
        assertThat(decode("0400020801")).isEqualTo("{\"count\":1}");
    }

    @Test
    void decodesWithTheSchemasNamesAndZeroValuesAndSkipsUnknownFields() {
        String json = "{\"id\":0,\"customer_name\":\"é\",\"by_position\":{},\"lines\":[]}";
        assertThat(decode("001202C3A97801")).isEqualTo(json);
        assertThat(decode("02001202C3A9")).isEqualTo(json);
    }

    @Test
    void decodingLeavesTheBufferAlone() {
        ByteBuffer buffer = ByteBuffer.allocateDirect(9).put(HexFormat.of().parseHex("FFFFFFFF0400020801"));
        assertThat(SHOP.decode(buffer.position(4).asReadOnlyBuffer(), 11))
                .asString()
                .isEqualTo("{\"count\":1}");
        assertThat(SHOP.decode(buffer, 11)).asString().isEqualTo("{\"count\":1}");
        assertThat(buffer.position()).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Order   | {"id":-1,"customer_name":"","by_position":{"3":{"count":4294967295}},"lines":[],"cash":false}
            Scalars | {"big":"18446744073709551615","ratio":0.1,"salt":"/+8=","size":"LARGE","delta":"-5"}
            Scalars | {"ratio":"NaN","size":9}
            Known   | {"at":"2027-01-04T10:00:00Z","value":null,"boxed":"7","struct":{"a":[1.5,"b",{"c":null}]}}
            Known   | {"any":{"@type":"type.googleapis.com/shop.Order.Line","count":2},"value":"text"}
            Known   | {"value":2.5,"struct":{}}
            """)
    void roundTrips(String message, String json) {
        assertThat(decode(SHOP.encode(json, message))).isEqualTo(json);
    }

    @Test
    void takesTheOtherSpellingsOfTheMapping() {
        assertThat(decode(SHOP.encode(
                        "{\"big\":1e3,\"ratio\":\"2\",\"salt\":\"_-8\",\"size\":1,\"delta\":null}", "Scalars")))
                .isEqualTo("{\"big\":\"1000\",\"ratio\":2.0,\"salt\":\"/+8=\",\"size\":\"LARGE\"}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            Order   | {"lines":[{},{"cont":1}]}         | Order.lines[1].cont: unknown field
            Order   | {"lines":[{"count":-1}]}          | Order.lines[0].count: expected an integer in the range of u
            Order   | {"lines":[null]}                  | Order.lines[0]: expected an object, but found null
            Order   | {"by_position":{"x":{}}}          | Order.by_position.x: expected an integer
            Order   | {"id":1.5}                        | Order.id: expected an integer
            Order   | {"id":2147483648}                 | Order.id: expected an integer
            Order   | {"id":1e999999999}                | Order.id: expected an integer
            Order   | {"customer_name":5}               | Order.customer_name: expected a string, but found 5
            Order   | {"customer_name":"\\ud800"}       | expected valid Unicode
            Order   | {"card":"a","cash":true}          | Order.cash: 'card' of oneof payment is already set
            Order   | {"id":1,"id":2}                   | Duplicate field 'id'
            Order   | {"id":1} {}                       | more text follows
            Order   | {"id":                            | Order.id: invalid JSON
            Order   | ``                                | Order: expected an object, but found nothing
            Scalars | {"size":"HUGE"}                   | Scalars.size: expected one of [SMALL, LARGE]
            Scalars | {"ratio":1e39}                    | Scalars.ratio: expected a number in the range of float
            Scalars | {"ratio":16777217}                | Scalars.ratio: a float would change 16777217 to 1.6777216E7
            Scalars | {"ratio":"1e-60"}                 | Scalars.ratio: a float would change 1e-60 to 0.0
            Known   | {"struct":{"a":9007199254740993}} | Known.struct.a: a double would change 9007199254740993
            Order   | {"by_position":{"1":{},"01":{}}}  | Order.by_position.01: the map already has this key
            Scalars | {"salt":"!"}                      | Scalars.salt: expected a string in Base64
            Known   | {"at":"today"}                    | Known.at: not a valid google.protobuf.Timestamp
            Known   | {"at":"2027-02-30T00:00:00Z"}     | Known.at: expected a timestamp
            Known   | {"at":"2027-25-12T00:00:00Z"}     | Known.at: expected a timestamp
            Known   | {"at":"2027-01-04T10:00:00 PMZ"}  | Known.at: expected a timestamp
            Known   | {"value":[1e999]}                 | Known.value[0]: expected a number in the range of double
            Known   | {"struct":{"a":"\\ud800"}}        | expected valid Unicode
            Known   | {"any":{"@type":"x/Other"}}       | Known.any: not a valid google.protobuf.Any
            Known   | {"any":{"@type":"x/shop.Scalars","big":"1e99999999"}} | Known.any
            Line    | {}                                | 2 messages named 'Line'; use one of [shop.Order.Line, shop.Sc
            Nothing | {}                                | 0 messages named 'Nothing'
            """)
    void mismatchNamesItsPath(String message, String json, String error) {
        assertRefused(() -> SHOP.encode(json, message), error);
    }

    @Test
    void missingRequiredFieldIsRefusedBothWays() {
        ParsedSchema old = ProtobufSchemaTest.parse("message A { required int32 id = 1; optional A next = 2; }");
        assertRefused(() -> old.encode("{\"id\":1,\"next\":{}}", ""), "A.next: the required field 'id' is missing");
        assertRefused(() -> old.decode(ByteBuffer.allocate(1), 100), "missing required fields: id");
    }

    @ParameterizedTest
    @CsvSource({
        "'', does not match",
        "01, -1 message indexes",
        "0210, no message at index 8",
        "040000, no message at index 0",
        "001205AA, does not match",
        "001201FF, UTF-8",
        "000C, end-group tag"
    })
    void corruptRecordIsRefused(String hex, String error) {
        assertRefused(() -> decode(hex), error);
    }

    @Test
    void fieldOfAnotherWireTypeIsNotShownAsZero() {
        assertRefused(() -> decode("000A0137"), "shop.Order.id");
        assertRefused(() -> decode("0022030A0137"), "shop.Order.Line.count");
        assertRefused(() -> decode("001007"), "shop.Order.customer_name");
        assertThat(decode("020218011A0102")).contains("[\"1\",\"2\"]");
    }

    @Test
    void outputIsBoundedInBytes() {
        ByteBuffer record = ByteBuffer.wrap(SHOP.encode("{\"value\":\"ééé\"}", "Known"));
        assertThat(SHOP.decode(record, 18)).hasSize(18);
        assertRefused(() -> SHOP.decode(record, 17), "exceeds the limit of 17 bytes");
    }

    @Test
    void whatIsEncodedAtTheDepthLimitCanBeDecoded() {
        assertThat(decode(SHOP.encode(nested("{\"child\":", 99), "Tree"))).startsWith("{\"child\":".repeat(99));
        assertRefused(() -> SHOP.encode(nested("{\"child\":", 100), "Tree"), "limit of 100");
    }

    @Test
    void deepJsonIsRefused() {
        assertRefused(() -> SHOP.encode(nested("{\"child\":", 100_000), "Tree"), "limit of 100");
        assertRefused(() -> SHOP.encode(nested("{\"struct\":", 100_000), "Known"), "limit of 100");
    }

    @Test
    void deepRecordIsRefused() {
        ByteString tree = ByteString.EMPTY;
        Any any = Any.getDefaultInstance();
        for (int i = 0; i < 1_000; i++) {
            tree = inFieldOne(tree);
            any = Any.pack(any);
        }
        byte[] trees = ByteString.fromHex("0202").concat(tree).toByteArray();
        byte[] anys = ByteString.fromHex("0206")
                .concat(inFieldOne(any.toByteString()))
                .toByteArray();
        assertRefused(() -> decode(trees), "limit of 100");
        assertRefused(() -> decode(anys), "limit of 100");
        assertRefused(() -> decode("00" + "7B".repeat(100_000)), "nesting");
    }

    @Test
    void manySmallValuesAreRefusedBeforeTheyFillTheHeap() {
        String limit = "limit of " + HeapBudget.BYTES_MAX + " bytes of memory";
        assertRefused(() -> decode("0202" + "1200".repeat(2 << 20)), limit);
        assertRefused(() -> decode("02021A80808002" + "01".repeat(4 << 20)), limit);
        assertRefused(() -> SHOP.encode("{\"children\":[" + "{},".repeat(1 << 20) + "{}]}", "Tree"), limit);
        assertRefused(() -> SHOP.encode("{\"value\":[" + "{},".repeat(1 << 20) + "{}]}", "Known"), limit);
        assertRefused(() -> SHOP.encode(" ".repeat(SchemaLimits.JSON_BYTES_MAX) + "{}", ""), "limit of 4194304");
    }

    @Test
    void repeatedOccurrencesOfOneMessageAreMerged() {
        assertThat(decode("0202" + "0A021801".repeat(80_000))).hasSizeGreaterThan(4 * 80_000);
    }

    private static ByteString inFieldOne(ByteString content) {
        return BytesValue.of(content.isEmpty() ? ByteString.fromHex("1801") : content)
                .toByteString();
    }

    private static String nested(String opening, int depth) {
        return opening.repeat(depth) + "{}" + "}".repeat(depth);
    }

    private static String decode(String hex) {
        return decode(HexFormat.of().parseHex(hex));
    }

    private static String decode(byte[] payload) {
        return new String(SHOP.decode(ByteBuffer.wrap(payload), SchemaLimits.JSON_BYTES_MAX), UTF_8);
    }

    static void assertRefused(Runnable call, String error) {
        assertThatExceptionOfType(SchemaException.class).isThrownBy(call::run).withMessageContaining(error);
    }
}
