package io.flotilla.schema.avro;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.schema.api.SchemaLimits;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AvroConversionTest {
    private static final String ORDER = """
            {"type":"record","name":"Order","namespace":"shop","fields":[
              {"name":"id","type":"long"},
              {"name":"note","type":["null","string"],"default":null},
              {"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","PAID"]},"default":"NEW"},
              {"name":"tag","type":"bytes","default":"\\u00ff"},
              {"name":"rates","type":{"type":"map","values":"double"},"default":{"a":1}},
              {"name":"lines","default":[],"type":{"type":"array","items":["null",
                {"type":"record","name":"Line","fields":[{"name":"count","type":"int"}]}]}}]}""";
    private static final String LIST = """
            {"type":"record","name":"Node","fields":[{"name":"next","type":["null","Node"]}]}""";

    @Test
    void absentFieldsTakeTheirDefaults() {
        assertThat(roundTrip(ORDER, "{\"id\":7}")).isEqualTo("""
                {"id":7,"note":null,"state":"NEW","tag":"/w==","rates":{"a":1.0},"lines":[]}""");
    }

    @Test
    void bytesEqualThoseOfAvrosOwnWriter() throws IOException {
        String wrapped = """
                {"id":-300,"note":{"string":"é😀"},"state":"PAID","tag":"","rates":{"x":0.25},
                 "lines":[null,{"shop.Line":{"count":2147483647}}]}""";
        String plain = """
                {"id":-300,"note":"é😀","state":"PAID","tag":"","rates":{"x":0.25},\
                "lines":[null,{"count":2147483647}]}""";
        Schema schema = new Schema.Parser().parse(ORDER);
        Object datum =
                new GenericDatumReader<>(schema).read(null, DecoderFactory.get().jsonDecoder(schema, wrapped));
        var bytes = new ByteArrayOutputStream();
        new GenericDatumWriter<>(schema).write(datum, EncoderFactory.get().directBinaryEncoder(bytes, null));

        assertThat(parse(ORDER).encode(plain, "")).isEqualTo(bytes.toByteArray());
        assertThat(parse(ORDER).encode(wrapped, "")).isEqualTo(bytes.toByteArray());
        assertThat(decode(ORDER, bytes.toByteArray())).isEqualTo(plain);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"type":"int","logicalType":"date"} | "1969-12-31" | 01
            {"type":"int","logicalType":"time-millis"} | "00:00:00.001" | 02
            {"type":"int","logicalType":"time-millis"} | -1 | 01
            {"type":"long","logicalType":"time-micros"} | "00:00:00" | 00
            {"type":"long","logicalType":"timestamp-millis"} | "1969-12-31T23:59:59.999Z" | 01
            {"type":"long","logicalType":"timestamp-millis"} | "-292275055-05-16T16:47:04.192Z" | ffffffffffffffffff01
            {"type":"long","logicalType":"timestamp-nanos"} | "1970-01-01T00:00:00.000000001Z" | 02
            {"type":"long","logicalType":"local-timestamp-micros"} | "1970-01-01T00:00:00.000001" | 02
            {"type":"long","logicalType":"date"} | 1 | 02
            [{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}] | "12.30" | 000404ce
            {"type":"fixed","name":"D","size":3,"logicalType":"decimal","precision":4,"scale":2} | "-0.01" | ffffff
            {"type":"fixed","name":"D","size":1,"logicalType":"decimal","precision":3} | "AQ==" | 01
            {"type":"bytes","logicalType":"decimal","precision":4,"scale":"2"} | "AQ==" | 01
            {"type":"fixed","name":"U","size":16,"logicalType":"uuid"} | \
                "00000000-0000-0001-0000-0000000000ff" | 000000000000000100000000000000ff
            "bytes" | "AQI=" | 0102
            "float" | "NaN" | 0000c07f
            "float" | 0.1 | cdcccc3d
            "double" | "-Infinity" | 000000000000f0ff
            "double" | -0.0 | 0000000000000080
            "long" | 9223372036854775807 | feffffffffffffffff01
            "string" | "\\"\\n\\u0001" | 06220a01
            ["float","long"] | 16777217 | 0282808010
            ["bytes","string"] | {"string":"AQI="} | 02084151493d
            ["string",{"type":"map","values":"int"}] | {"string":1} | 02020c737472696e670200
            """)
    void valuesRoundTrip(String schema, String json, String hex) {
        assertThat(HexFormat.of().formatHex(parse(schema).encode(json, ""))).isEqualTo(hex);
        assertThat(decode(schema, HexFormat.of().parseHex(hex))).isEqualTo(json);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"type":"long","logicalType":"timestamp-millis"} | 1000 | "1970-01-01T00:00:01Z"
            {"type":"long","logicalType":"timestamp-millis"} | "1970-01-01T02:00:00+01:00" | "1970-01-01T01:00:00Z"
            {"type":"bytes","logicalType":"decimal","precision":4,"scale":2} | 12.3 | "12.30"
            "int" | 1.0 | 1
            ["bytes","string"] | "AQI=" | {"string":"AQI="}
            """)
    void otherSpellingsAreAccepted(String schema, String json, String decoded) {
        assertThat(roundTrip(schema, json)).isEqualTo(decoded);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {} | Order.id: the field is missing
            {"id":"7"} | Order.id: expected long, but found "7"
            {"id":1.5} | Order.id: expected long
            {"id":7,"nte":1} | Order.nte: record Order has no such field
            {"id":7,"note":1} | Order.note: expected [null, string], but found 1
            {"id":7,"note":"\\ud800"} | Order.note: the string has half of a surrogate pair
            {"id":7,"state":"OLD"} | Order.state: "OLD" is not a symbol of enum State; use one such as [NEW, PAID]
            {"id":7,"lines":[null,{"count":2147483648}]} | Order.lines[1].count: expected int
            {"id":7,"rates":{"a":1e309}} | Order.rates.a: expected double
            {"id":7,"id":8} | appears twice
            {"id":7} 8 | more text follows
            {"id":1e999999999} | exceeds the limit of 400
            """)
    void mismatchNamesItsPath(String json, String message) {
        assertThatThrownBy(() -> parse(ORDER).encode(json, ""))
                .isInstanceOf(SchemaException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"type":"long","logicalType":"timestamp-millis"} | "1970-01-01T00:00:00.0001Z" | too precise
            {"type":"long","logicalType":"timestamp-millis"} | "yesterday" | such as "1970-01-01T00:00:00Z"
            {"type":"bytes","logicalType":"decimal","precision":4,"scale":2} | 0.001 | 2 after it
            {"type":"bytes","logicalType":"decimal","precision":4,"scale":2} | 100 | 2 digits before
            {"type":"record","name":"R","fields":[{"name":"a","type":"int","default":null}]} | {} | default is invalid
            {"type":"record","name":"R","fields":[{"name":"a","type":"R","default":{}}]} | {} | limit of 100
            """)
    void valueIsNeverRoundedOrInvented(String schema, String json, String message) {
        assertThatThrownBy(() -> parse(schema).encode(json, ""))
                .isInstanceOf(SchemaException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ["int","double"] | 9007199254740993 | a double would change 9007199254740993 to 9.007199254740992E15
            ["long","double"] | 9223372036854775809 | a double would change
            "double" | 9007199254740993.0 | a double would change
            "double" | 0.1234567890123456789 | a double would change
            "double" | 1e-400 | to 0.0
            "float" | 16777217 | a float would change 16777217 to 1.6777216E7
            "float" | 1e-60 | to 0.0
            "float" | 0.1234567890123456789 | a float would change
            {"type":"bytes","logicalType":"decimal","precision":2,"scale":3} | "1234" | found the number
            {"type":"bytes","logicalType":"decimal","precision":5,"scale":-2} | "1200" | found the number
            {"type":"bytes","logicalType":"decimal","precision":9999,"scale":9000} | "1234" | found the number
            {"type":"bytes","logicalType":"decimal"} | "1e10" | found the number
            {"type":"bytes","logicalType":"big-decimal"} | "1234" | found the number
            {"type":"bytes","connect.name":"org.apache.kafka.connect.data.Decimal"} | "1234" | found the number
            {"type":"fixed","name":"D","size":3,"logicalType":"decimal","precision":9} | "1234" | found the number
            {"type":"record","name":"R","fields":[{"name":"a","type":"bytes","default":"€"}]} | {} | is invalid
            """)
    void numberThatWouldChangeIsRefused(String schema, String json, String message) {
        assertThatThrownBy(() -> parse(schema).encode(json, ""))
                .isInstanceOf(SchemaException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ["int","double"] | 9007199254740992 | 9.007199254740992E15
            ["double",{"type":"bytes","logicalType":"decimal","precision":20}] | 9007199254740993 | \
                {"bytes":"9007199254740993"}
            "double" | 9223372036854775808 | 9.223372036854776E18
            "double" | 0.10000000000000001 | 0.1
            "double" | 5e-324 | 4.9E-324
            "float" | 0.10000000149011612 | 0.1
            "float" | 3.4028234663852886e38 | 3.4028235E38
            "float" | 0.3333333333333333 | 0.33333334
            """)
    void floatingPointTakesWhatProgramsPrint(String schema, String json, String decoded) {
        assertThat(roundTrip(schema, json)).isEqualTo(decoded);
    }

    @ParameterizedTest
    @CsvSource({"398, 2", "1000, 2", "1000, 500", "147455, 2000", "2147483647, 0"})
    void decimalOfAnyPrecisionIsExact(int precision, int scale) {
        String schema = "{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":%d,\"scale\":%d}"
                .formatted(precision, scale);
        BigDecimal longest = new BigDecimal(new BigInteger("-" + "9".repeat(Math.min(precision, 2_400))), scale);
        for (BigDecimal number : List.of(new BigDecimal(1234), longest)) {
            byte[] bytes = parse(schema).encode('"' + number.toPlainString() + '"', "");

            assertThat(new BigDecimal(new BigInteger(bytes), scale)).isEqualByComparingTo(number);
            assertThat(decode(schema, bytes))
                    .isEqualTo('"' + number.setScale(scale).toPlainString() + '"');
        }
        assertThatThrownBy(() -> parse(schema).encode('"' + "9".repeat(1 << 20) + '"', ""))
                .hasMessageContaining("the limit is 2500");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "int" | 0200 | 1 bytes follow the value
            "int" | 8080808010 | out of range for an int
            "long" | ffffffffffffffffff7f | more than 64 bits
            "boolean" | 02 | selects index 2
            "string" | feffffff0f61 | needs 2147483647 bytes
            "string" | 01 | needs -1 bytes
            "string" | 06eda080 | not valid UTF-8
            ["null","int"] | 04 | selects index 2
            {"type":"array","items":"null"} | feffffffffffffffff01 | longer than the limit
            {"type":"array","items":"null"} | ffffffffffffffffff0100 | longer than the limit
            {"type":"array","items":"null"} | 80897a80897a00 | longer than the limit
            {"type":"array","items":"int"} | 0402 | $[1]: the value needs 1 bytes
            """)
    void corruptRecordIsRefused(String schema, String hex, String message) {
        assertThatThrownBy(() -> decode(schema, HexFormat.of().parseHex(hex)))
                .isInstanceOf(SchemaException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            [@Created,@Deleted] | {"Deleted":{"id":1}} | 0202
            [@Created,@Deleted] | {"Created":{"id":1}} | 0002
            ["null",@a.E,@b.E] | {"b.E":{"id":1}} | 0402
            ["null",@Created,"string","long"] | {"id":1} | 0202
            [@Created,{"type":"map","values":"long"}] | {"map":{"id":1}} | 02020469640200
            [@A,{"type":"map","values":"A"}] | {"A":{"id":1}} | 0002
            [@A,{"type":"map","values":"A"}] | {"map":{"A":{"id":1}}} | 020202410200
            ["string",{"type":"enum","name":"E","symbols":["A"]}] | {"E":"A"} | 0200
            ["string","bytes",{"type":"map","values":"string"}] | {"bytes":""} | 0200
            ["string","bytes",{"type":"map","values":"string"}] | {"map":{"bytes":""}} | 04020a62797465730000
            ["string",{"type":"enum","name":"id","symbols":["A"]},@R] | {"R":{"id":1}} | 0402
            ["string","bytes",@R] | {"id":1} | 0402
            ["string",{"type":"int","logicalType":"date"}] | {"int":"1970-01-02"} | 0202
            [{"type":"int","logicalType":"date"},"long"] | {"long":1} | 0202
            ["float","double"] | {"float":0.1} | 00cdcccc3d
            ["string","float"] | 0.1 | 02cdcccc3d
            ["string","float"] | {"float":"NaN"} | 020000c07f
            ["null","float"] | "NaN" | 020000c07f
            """)
    void decodedUnionKeepsItsBranch(String union, String json, String hex) {
        String schema = union.replaceAll("@([\\w.]+)", """
                {"type":"record","name":"$1","fields":[{"name":"id","type":"long"}]}""");
        assertThat(decode(schema, HexFormat.of().parseHex(hex))).isEqualTo(json);
        assertThat(HexFormat.of().formatHex(parse(schema).encode(json, ""))).isEqualTo(hex);
    }

    @Test
    void unionOfAReferencedTypeKeepsItsBranch() {
        var event = new Reference("E", parse("""
                {"type":"record","name":"E","fields":[{"name":"e","type":["string","bytes"]}]}"""));
        ParsedSchema schema = Schemas.parse(SchemaFormat.AVRO, "[\"E\"]", List.of(event));
        assertThat(schema.decode(ByteBuffer.wrap(new byte[] {0, 2, 0}), 100))
                .asString(UTF_8)
                .isEqualTo("{\"e\":{\"bytes\":\"\"}}");
    }

    @Test
    void blocksWithSizesAreRead() {
        assertThat(decode(
                        "{\"type\":\"array\",\"items\":\"int\"}", HexFormat.of().parseHex("03040204020600")))
                .isEqualTo("[1,2,3]");
    }

    @Test
    void decodingKeepsThePositionAndObeysTheExactLimit() {
        ByteBuffer direct =
                ByteBuffer.allocateDirect(3).put(new byte[] {9, 2, 'a'}).position(1);
        ByteBuffer slice =
                ByteBuffer.wrap(new byte[] {9, 9, 2, 'a', 9}).slice(1, 3).position(1);
        for (ByteBuffer payload : List.of(direct, slice)) {
            assertThat(parse("string").decode(payload, 3)).asString(UTF_8).isEqualTo("\"a\"");
            assertThat(payload.position()).isEqualTo(1);
            assertThatThrownBy(() -> parse("string").decode(payload, 2)).hasMessageContaining("limit of 2 bytes");
        }
    }

    @Test
    void nestingEndsAtTheLimitInBothDirections() {
        String deepest = "{\"next\":".repeat(100) + "null" + "}".repeat(100);
        assertThat(roundTrip(LIST, deepest)).isEqualTo(deepest);
        assertThatThrownBy(() -> parse(LIST).encode("{\"next\":" + deepest + "}", ""))
                .hasMessageContaining("limit of 100");
        assertThatThrownBy(() -> decode(LIST, "\2".repeat(100_000).getBytes(UTF_8)))
                .hasMessageContaining("limit of 100");
    }

    @Test
    void ambiguousNestedUnionsEndAtTheStepLimit() {
        String schema = """
                {"type":"record","name":"A","fields":[{"name":"x","type":["A",{"type":"map","values":["A",
                  {"type":"record","name":"B","fields":[{"name":"x","type":["A","B"]}]}]},"B"]}]}""";
        assertThatThrownBy(() -> parse(schema).encode("{\"x\":".repeat(90) + "1" + "}".repeat(90), ""))
                .hasMessageContaining("steps");
    }

    @Test
    void oversizedJsonIsRefused() {
        ParsedSchema schema = parse("{\"type\":\"array\",\"items\":\"int\"}");
        assertThatThrownBy(() -> schema.encode("[" + "1,".repeat(2_000_000) + "1]", ""))
                .hasMessageContaining("200000 values");
        assertThatThrownBy(() -> schema.encode(" ".repeat(40 << 20), "")).hasMessageContaining("the limit is 4194304");
        assertThatThrownBy(() -> schema.encode("[" + "1".repeat(4_000_000) + "]", ""))
                .hasMessageContaining("the limit is 400");
    }

    private static ParsedSchema parse(String schema) {
        return Schemas.parse(SchemaFormat.AVRO, schema, List.of());
    }

    private static String decode(String schema, byte[] bytes) {
        return new String(parse(schema).decode(ByteBuffer.wrap(bytes), SchemaLimits.JSON_BYTES_MAX), UTF_8);
    }

    private static String roundTrip(String schema, String json) {
        return decode(schema, parse(schema).encode(json, ""));
    }
}
