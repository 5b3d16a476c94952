package io.flotilla.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.filter.Verdict;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Filters read the values of each schema format by their types. */
class TypedFieldsTest {
    private static final String PAID = """
            {"type":"record","name":"shop.Paid","fields":[{"name":"cents","type":"long"}]}""";
    private static final String REFUNDED = """
            {"type":"record","name":"shop.Refunded","fields":[{"name":"reason","type":"string"}]}""";

    private static final String ORDER_PROTO = """
            syntax = "proto3";
            import "confluent/type/decimal.proto";
            import "google/protobuf/duration.proto";
            import "google/protobuf/struct.proto";
            import "google/protobuf/timestamp.proto";
            import "google/protobuf/wrappers.proto";
            import "google/type/date.proto";
            message Order {
              enum State { NEW = 0; PAID = 1; }
              message Line { string sku = 1; }
              uint64 id = 1;
              optional int32 count = 2;
              State state = 3;
              repeated Line lines = 4;
              map<uint32, double> prices = 5;
              oneof body { Line paid = 6; string note = 7; }
              google.protobuf.Timestamp at = 8;
              google.protobuf.Int64Value cents = 9;
              google.protobuf.Struct extra = 10;
              confluent.type.Decimal total = 11;
              google.type.Date day = 12;
              bytes token = 13;
              bool gift = 14;
              google.protobuf.Duration took = 15;
            }""";

    @Test
    void keyWithASchemaHasFields() {
        ParsedSchema schema = Schemas.parse(SchemaFormat.AVRO, PAID, List.of());
        var record = new EncodedRecord(schema, ByteBuffer.wrap(schema.encode("{\"cents\":17}", "")));

        assertThat(record.test("$key.cents = 17 AND $value.cents = 17")).isEqualTo(Verdict.SELECTED);
        assertThat(record.test("$key.cents = 18")).isEqualTo(Verdict.SKIPPED);
    }

    @Test
    void pathThroughAUnionDoesNotDependOnItsOtherBranches() {
        for (String others : List.of("", "," + REFUNDED, ",{\"type\":\"map\",\"values\":\"long\"},\"string\"")) {
            ParsedSchema schema = avroField("[\"null\"," + PAID + others + "]");
            var record =
                    new EncodedRecord(schema, ByteBuffer.wrap(HexFormat.of().parseHex("02c60f")));

            assertSelects(record, "$value.x.cents = 995");
            assertSelects(record, "$value.x.\"shop.Paid\".cents = 995 AND $value.x.\"shop.Refunded\" IS NULL");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"type":"long","logicalType":"timestamp-millis"}       | 1798761600250 | >= '2027-01-01T00:00:00Z'
            {"type":"long","logicalType":"timestamp-millis"}       | 1798761600250 | = '2027-01-01T01:00:00.25+01:00'
            {"type":"long","logicalType":"timestamp-millis"}       | 1798761600250 | = 1798761600250
            {"type":"long","logicalType":"timestamp-millis"}       | 1798761600250 | BETWEEN '2027' AND '2028'
            {"type":"long","logicalType":"timestamp-millis"}       | 1798761600250 | LIKE '2027-01-%'
            {"type":"long","logicalType":"local-timestamp-micros"} | 1798761600000001 | > '2027-01-01'
            {"type":"int","logicalType":"date"}                    | 20819         | = '2027-01-01T00:00:00Z'
            {"type":"int","logicalType":"time-millis"}             | 36000000      | = '10:00'
            {"type":"int","connect.name":"io.debezium.time.Date"}  | 20819         | = '2027-01-01'
            {"type":"long","connect.name":"io.debezium.time.Timestamp"}      | 1798761600250    | > '2027-01-01'
            {"type":"long","connect.name":"io.debezium.time.MicroTimestamp"} | 1798761600000001 | < '2027-01-02'
            {"type":"long","connect.name":"io.debezium.time.MicroTimestamp"} | 1798761600000001 | = '1798761600000001'
            {"type":"long","connect.name":"io.debezium.time.NanoTime"}       | 36000000000001   | > '10:00:00'
            {"type":"bytes","logicalType":"decimal","precision":9,"scale":2} | "12.50"          | = '12.5'
            "long"                                                 | 10            | > '9'
            "float"                                                | 0.1           | = 0.1
            "double"                                               | "Infinity"    | > 1e999
            "string"                                               | "12"          | = 12
            "bytes"                                                | "aGk="        | = 'aGk='
            "boolean"                                              | true          | = TRUE
            ["string","bytes"]                                     | {"string":"a"} | = 'a'
            ["string","bytes"]                                     | {"string":"a"} | .string = 'a'
            {"type":"enum","name":"E","symbols":["A","B"]}         | "B"           | = 'B'
            {"type":"array","items":["null","int"]}                | [null,7]      | .1 = 7
            {"type":"map","values":"int"}                          | {"é":7}       | ."é" = 7
            """)
    void avroFieldComparesByValue(String type, String json, String condition) {
        assertSelects(
                encode(avroField(type), "{\"x\":" + json + "}"), "$value.x" + condition.replaceFirst("^(?!\\.)", " "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"type":"long","logicalType":"timestamp-micros"} | 1798761600000001 | >= '2027-1-5'
            {"type":"long","logicalType":"timestamp-micros"} | 1798761600000001 | > '2027-02-30'
            {"type":"long","logicalType":"timestamp-micros"} | 1798761600000001 | < '2027-1'
            {"type":"int","logicalType":"date"}              | 20819            | < '2027-13-01'
            {"type":"int","logicalType":"date"}              | 20819            | < '20270131'
            {"type":"int","logicalType":"time-millis"}       | 36000000         | > '9:00'
            {"type":"string","connect.name":"io.debezium.time.ZonedTimestamp"} | "2027-01-01T00:00Z" | > '12/31/2028'
            """)
    void avroTimeIsNotOrderedAsText(String type, String json, String condition) {
        assertThat(encode(avroField(type), "{\"x\":" + json + "}")
                        .test("$value.x " + condition)
                        .problem())
                .startsWith("$value.x is a time, and cannot be compared with '");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"at":"2027-01-01T00:00:00Z"}           | $value.at > '2027-1-5'
            {"day":{"year":2027,"month":1,"day":5}} | $value.day < '2027-1-5'
            {"took":"7s"}                           | $value.took > '1m'
            {"took":"7s"}                           | $value.took > 60
            """)
    void protobufTimeOrDurationIsNotOrderedAsText(String json, String filter) {
        assertThat(encode(Schemas.parse(SchemaFormat.PROTOBUF, ORDER_PROTO, List.of()), json)
                        .test(filter)
                        .problem())
                .startsWith(filter.substring(0, filter.indexOf(' ')) + " is ");
    }

    @Test
    void keyThatIsARecordEqualsNoNumber() {
        assertThat(encode(avroField("\"long\""), "{\"x\":5}").test("$key = 5")).isEqualTo(Verdict.SKIPPED);
    }

    @Test
    void debeziumDecimalWithoutAFixedScaleComparesByValue() {
        ParsedSchema schema = avroField("""
                ["null",{"type":"record","name":"VariableScaleDecimal","namespace":"io.debezium.data",
                  "fields":[{"name":"scale","type":"int"},{"name":"value","type":"bytes"}]}]""");

        assertSelects(
                encode(schema, "{\"x\":{\"scale\":2,\"value\":\"+gk=\"}}"), "$value.x = -15.27 AND $value.x.scale = 2");
    }

    @Test
    void valueOfAnotherTypeIsSkippedButANumberWithoutAUnitIsUnreadable() {
        ParsedSchema schema = avroField("[\"long\",\"string\"]");

        assertThat(encode(schema, "{\"x\":\"abc\"}").test("$value.x > 5")).isEqualTo(Verdict.SKIPPED);
        assertThat(encode(schema, "{\"x\":1798761600}")
                        .test("$value.x > '2027-01-01'")
                        .problem())
                .isEqualTo("$value.x is a number without a unit; compare it with a number");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            AVRO | "string"           | "c-17" | $key = 'c-17' AND $value LIKE 'c-%'
            AVRO | "long"             | 17     | $key > 9 AND $key LIKE '%7%'
            JSON | {"type":"string"}  | "c-17" | $key = 'c-17'
            AVRO | {"type":"array","items":"string"} | ["urgent"] | $value LIKE '%urgent%' AND $value.0 = 'urgent'
            """)
    void keyOrValueThatIsOneValueIsDecoded(SchemaFormat format, String schema, String json, String filter) {
        assertSelects(encode(Schemas.parse(format, schema, List.of()), json), filter);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {}                                   | $value.id = 0 AND $value.state = 'NEW' AND $value.gift = FALSE
            {}                                   | $value.count IS NULL AND $value.note IS NULL AND $value.at IS NULL
            {}                                   | $value.lines IS NOT NULL AND $value.lines.0 IS NULL
            {"id":"18446744073709551615"}        | $value.id > 18446744073709551614
            {"count":0,"state":7}                | $value.count = 0 AND $value.state = 7
            {"lines":[{},{"sku":"b"}]}           | $value.lines.0.sku = '' AND $value.lines.1.sku = 'b'
            {"prices":{"4294967295":"Infinity"}} | $value.prices.4294967295 > 1e999
            {"paid":{"sku":"a"}}                 | $value.paid.sku = 'a' AND $value.note IS NULL
            {"at":"2027-01-01T00:00:00.250Z"}    | $value.at >= '2027-01-01T00:00:00Z'
            {"at":"2027-01-01T00:00:00.250Z"}    | $value.at > '2027-01' AND $value.at LIKE '2027-%Z'
            {"took":"120s"}                      | $value.took > '60s' AND $value.took LIKE '120s'
            {"took":"7s"}                        | $value.took BETWEEN '-8s' AND '60s'
            {"took":"-1.500s"}                   | $value.took = '-1.5s'
            {"cents":"995"}                      | $value.cents > 500
            {"extra":{"a":[1,{"b":"c"}]},"id":1} | $value.extra.a.1.b = 'c' AND $value.id = 1
            {"total":{"value":"Bfc=","scale":2}} | $value.total = 15.27
            {"day":{"year":2027,"month":1,"day":5}} | $value.day > '2027-01-04T23:00:00Z'
            {"day":{"year":2027,"month":1,"day":5}} | $value.day.month = 1
            {"token":"aGk="}                     | $value.token = 'aGk='
            """)
    void protobufFieldComparesByValue(String json, String filter) {
        assertSelects(encode(Schemas.parse(SchemaFormat.PROTOBUF, ORDER_PROTO, List.of()), json), filter);
    }

    @ParameterizedTest
    @CsvSource({
        "double, 9223372036854775808, 9223372036854776000, 9223372036854774784",
        "double, -1152921504606846976, -1152921504606847000, -1152921504606847232",
        "float, 1073741824, 1073741800, 1073741760"
    })
    void largeRealEqualsItsValueAndTheNumberThatItPrintsAs(String type, String exact, String printed, String lower) {
        String proto = "syntax = \"proto3\"; message R { " + type + " x = 1; }";
        for (var schema :
                List.of(avroField('"' + type + '"'), Schemas.parse(SchemaFormat.PROTOBUF, proto, List.of()))) {
            EncodedRecord record = encode(schema, "{\"x\":" + exact + "}");

            for (String number : List.of(exact, printed, "'" + exact + "'")) {
                assertSelects(record, "$value.x = # AND $value.x <= # AND $value.x IN (#, #)".replace("#", number));
            }
            assertSelects(record, "$value.x > " + lower);
        }
    }

    @Test
    void valueIsReadWhateverTheSizeOfItsJson() {
        ParsedSchema schema = Schemas.parse(SchemaFormat.AVRO, """
                {"type":"record","name":"R","fields":[
                  {"name":"x","type":{"type":"fixed","name":"F","size":5000000}},
                  {"name":"n","type":"int"}]}""", List.of());

        assertSelects(new EncodedRecord(schema, ByteBuffer.allocate(5_000_001)), "$value.n = 0");
    }

    @Test
    void billionsOfNullsAreRefusedQuickly() {
        var record = new EncodedRecord(
                avroField("{\"type\":\"array\",\"items\":\"null\"}"),
                ByteBuffer.wrap(HexFormat.of().parseHex("feffffffffffffff7f00")));

        assertThatThrownBy(() -> record.test("$value.y = 1"))
                .isInstanceOf(SchemaException.class)
                .hasMessageContaining("values for its size");
    }

    private static void assertSelects(EncodedRecord record, String filter) {
        assertThat(record.test(filter)).as(filter).isEqualTo(Verdict.SELECTED);
        assertThat(record.test("NOT (" + filter + ")")).as(filter).isEqualTo(Verdict.SKIPPED);
    }

    private static ParsedSchema avroField(String type) {
        String record = "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"x\",\"type\":" + type + "}]}";
        return Schemas.parse(SchemaFormat.AVRO, record, List.of());
    }

    private static EncodedRecord encode(ParsedSchema schema, String json) {
        return new EncodedRecord(schema, ByteBuffer.wrap(schema.encode(json, "")));
    }
}
