package io.flotilla.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.filter.SchemaFit;
import io.flotilla.model.filter.Verdict;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaFormat;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Filters are compared with the schemas of each format, and with their changes. */
class SchemaFitTest {
    private static final String AVRO = """
            {"type":"record","name":"Order","fields":[
              {"name":"total","type":"long"},
              {"name":"region","type":["null","string"]},
              {"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","PAID"]}},
              {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}},
              {"name":"day","type":{"type":"int","logicalType":"date"}},
              {"name":"seen","type":{"type":"long","connect.name":"io.debezium.time.Timestamp"}},
              {"name":"zoned","type":{"type":"string","connect.name":"io.debezium.time.ZonedTimestamp"}},
              {"name":"opens","type":{"type":"int","connect.name":"io.debezium.time.Time"}},
              {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},
              {"name":"labels","type":{"type":"map","values":"string"}},
              {"name":"parts","type":{"type":"array","items":"Order"}},
              {"name":"body","type":["null",
                {"type":"record","name":"shop.Paid","fields":[{"name":"cents","type":"long"}]},
                {"type":"record","name":"shop.Refunded","fields":[{"name":"cents", "type":"long"}]}]}]}""";

    private static final String PROTOBUF = """
            syntax = "proto3";
            import "google/protobuf/duration.proto";
            import "google/protobuf/struct.proto";
            import "google/protobuf/timestamp.proto";
            message Order {
              enum State { NEW = 0; PAID = 1; }
              int64 total = 1;
              string region = 2;
              State state = 3;
              google.protobuf.Timestamp at = 4;
              map<string, string> labels = 5;
              repeated Line lines = 6;
              google.protobuf.Struct extra = 7;
              bool gift = 8;
              google.protobuf.Duration took = 9;
            }
            message Line { string sku = 1; int32 total = 2; }
            message Refund { int64 total = 3; }""";

    private static final String JSON = """
            {"type":"object","properties":{
              "total":{"type":"number"},
              "id":{"oneOf":[{"type":"null"},{"type":"string"}]},
              "line1":{"enum":["a","b"]},
              "extra":{},
              "pair":{"type":"array","prefixItems":[{"type":"string"},{"type":"string"}]},
              "labels":{"type":"object","additionalProperties":{"type":"string"}},
              "lines":{"type":"array","items":{"$ref":"#/definitions/line"}}},
             "allOf":[{"properties":{"region":{"type":"string"}}}],
             "definitions":{"line":{"type":"object","additionalProperties":false,
               "properties":{"sku":{"type":"string"}}}}}""";

    private static final Map<SchemaFormat, String> ORDERS =
            Map.of(SchemaFormat.AVRO, AVRO, SchemaFormat.PROTOBUF, PROTOBUF, SchemaFormat.JSON, JSON);

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            AVRO     | $value.total > 5 AND $value.total = '12' AND $value.region LIKE 'eu%' AND type = 5
            AVRO     | $value.at > '2027-01-01T00:00:00Z' OR $value.at > 17 OR $value.at < '2027-02'
            AVRO     | $value.opens < '12:00' AND $value.price > 1.5 AND $value.state IN ('NEW', 'PAID')
            AVRO     | $value.labels.any = 'x' AND $value.parts.0.parts.1.total = 1 AND $value.parts IS NULL
            AVRO     | $value.body.cents > 5 OR $value.body."shop.Paid".cents > 5 OR $value LIKE '%x%'
            PROTOBUF | $value.total > 5 AND $value.at > '2027-01-01' AND $value.gift = TRUE AND $value.state = 'NEW'
            AVRO     | $value.zoned > '2027-01-31' AND $value.zoned <> 'infinity' AND $value.at < '2027-01-31T12'
            PROTOBUF | $value.took > '60s' AND $value.took <> '-0.5s' AND $value.state LIKE 'P%'
            PROTOBUF | $value.labels.any = 'x' AND $value.lines.0.sku = 'x' AND $value.extra.any.thing = 5
            JSON     | $value.total > 5 AND $value.region = 'eu' AND $value.lines.0.sku = 'x' AND $value.labels.a = 'x'
            JSON     | $value.undeclared.a = 5 AND $value.ip = 5 AND $value.line2 = 5 AND $value.extra.a = 5
            """)
    void filterFits(SchemaFormat format, String filter) {
        assertThat(mistakes(filter, order(format))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            AVRO     | $value.totl = 5                | $value has no field 'totl'; did you mean $value.total?
            AVRO     | NOT $value.body.cnets IS NULL  | did you mean $value.body.cents?
            AVRO     | $value.customer = 'x'          | it has at, body, day, labels
            AVRO     | $value.parts.total = 5         | $value.items.0
            AVRO     | $value.region = 5              | $value.region is a text, and cannot be compared with a number
            AVRO     | $value.total IN (1, 'two')     | is a number, and cannot be compared with 'two'
            AVRO     | $value.total > '2027-01-01'    | no unit of time
            AVRO     | $value.at > '01/31/2027'       | write a time such as
            AVRO     | $value.at >= '2027-1-5'        | write a time such as
            AVRO     | $value.at >= '2027-1'          | write a time such as
            AVRO     | $value.at > '2027-02-30'       | write a time such as
            AVRO     | $value.at < '2027-13-01'       | write a time such as
            AVRO     | $value.day < '2027-1-5'        | write a time such as
            AVRO     | $value.day = '20270131'        | write a time such as
            AVRO     | $value.zoned > '12/31/2028'    | write a time such as
            AVRO     | $value.opens > '9'             | is a time of day
            AVRO     | $value.state LIKE 'p%'         | write one of NEW, PAID
            PROTOBUF | $value.took > '1m'             | write its seconds, such as '90s'
            AVRO     | $value.opens > '2027-01-31'    | is a time of day
            AVRO     | $value.state = 'PAYD'          | did you mean 'PAID'?
            AVRO     | $value.labels.a BETWEEN 1 AND 2| is a text
            AVRO     | $value = 'c-17'                | name one of its fields
            PROTOBUF | $value.totl = 5                | did you mean $value.total?
            PROTOBUF | $value.at > 17                 | is a time, and cannot be compared with a number
            PROTOBUF | $value.state = 1               | write one of NEW, PAID in single quotes
            PROTOBUF | $value.gift = 1                | write TRUE or FALSE
            PROTOBUF | $value.lines LIKE 'a%'         | is an object or an array
            JSON     | $value.totl = 5                | did you mean $value.total?
            JSON     | $value.Region = 'eu'           | did you mean $value.region?
            JSON     | $value.lines.0.name = 'x'      | it has sku
            JSON     | $value.total.cents = 5         | $value.total has no field 'cents'
            JSON     | $value.id = 5                  | is a text
            JSON     | $value.pair.0 = 5              | is a text
            JSON     | $value.line1 = 5               | is a text
            """)
    void filterIsRefused(SchemaFormat format, String filter, String message) {
        assertThat(mistakes(filter, order(format))).singleElement().asString().contains(message);
    }

    @Test
    void fieldOfAnyVersionFits() {
        ParsedSchema renamed = changed(SchemaFormat.AVRO, "\"total\"", "\"amount\"");

        assertThat(mistakes("$value.total = 5 OR $value.amount = 5", order(SchemaFormat.AVRO), renamed))
                .isEmpty();
    }

    @Test
    void openVersionDoesNotExcuseAMisspellingOfALaterProperty() {
        ParsedSchema first = Schemas.parse(SchemaFormat.JSON, "{\"type\":\"object\"}", List.of());

        assertThat(mistakes("$value.totl = 5", first, order(SchemaFormat.JSON))).hasSize(1);
    }

    @Test
    void fieldOfAnyTopicFits() {
        SchemaFit fit =
                RecordFilter.parse("$value.price = 5 OR $value.gift = TRUE").valueFit();
        fit.addVersion("orders", order(SchemaFormat.AVRO).rootTypes());
        assertThat(fit.mistakes()).hasSize(1);

        fit.addVersion("gifts", order(SchemaFormat.PROTOBUF).rootTypes());
        assertThat(fit.mistakes()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            PROTOBUF | $value.region = 'eu'     | region = 2         | area = 2           | renames or removes
            PROTOBUF | $value.total = 5         | total = 1          | amount = 1         | renames or removes
            PROTOBUF | $value.lines.0.sku = 'x' | sku = 1            | code = 1           | renames or removes
            PROTOBUF | $value.state = 'PAID'    | PAID = 1           | STATE_PAID = 1     | the type or the symbols
            PROTOBUF | $value.gift = TRUE       | bool gift          | int32 gift         | the type or the symbols
            AVRO     | $value.region IS NULL    | "region"           | "area"             | renames or removes
            AVRO     | $value.body.cents > 5    | "cents", "type"    | "pence","type"     | renames or removes
            AVRO     | $value.body."shop.Paid" IS NULL | shop.Paid   | shop.Settled       | renames or removes
            AVRO     | $value.at > '2027-01-01' | "logicalType":"timestamp-millis" | "a":1 | the type or the symbols
            JSON     | $value.total > 5         | "total"            | "amount"           | renames or removes
            JSON     | $value.total > 5         | "number"           | "string"           | the type or the symbols
            """)
    void changeBreaksAFilter(SchemaFormat format, String filter, String from, String to, String message) {
        assertThat(breakage(filter, order(format), changed(format, from, to))).contains(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            AVRO     | $value.region = 'eu'        | "null","string"  | "null","bytes"
            AVRO     | $value.region <> 'eu'       | "null","string"  | "null","string","bytes"
            AVRO     | $value.region LIKE 'eu%'    | "null","string"  | "null","long"
            AVRO     | $value.total > '9'          | "long"}          | "string"}
            AVRO     | $value.seen < 1801396800000 | time.Timestamp   | time.MicroTimestamp
            AVRO     | $value.at < 1801396800000   | timestamp-millis | timestamp-micros
            AVRO     | $value.at < '1801396800000' | timestamp-millis | timestamp-micros
            AVRO     | $value.day = '2027-01-31'   | "int","logicalType":"date" | "long","logicalType":"timestamp-nanos"
            AVRO     | $value.state LIKE '___%'    | PAID             | OK
            AVRO     | $value.state > 'O'          | PAID             | DONE
            PROTOBUF | $value.region = 'eu'        | string region    | bytes region
            PROTOBUF | $value.total > 5            | int64 total = 1  | string total = 1
            PROTOBUF | $value.took > '60s'         | google.protobuf.Duration | string
            """)
    void retypedFieldBreaksAFilter(SchemaFormat format, String filter, String from, String to) {
        assertThat(breakage(filter, order(format), changed(format, from, to))).contains("the type or the symbols");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            AVRO     | $value.at > '2027-01-31' | timestamp-millis | timestamp-micros
            AVRO     | $value.at > '2027-01-31' | "long","logicalType":"timestamp-millis" | "string"
            AVRO     | $value.at > 17           | timestamp-millis | local-timestamp-millis
            AVRO     | $value.total > 5         | "long"}          | "double"}
            AVRO     | $value.total > 5         | "long"}          | {"type":"long","logicalType":"timestamp-millis"}}
            AVRO     | $value.region IS NULL    | "null","string"  | "null","bytes"
            AVRO     | $value.region = 'eu'     | "null","string"  | "null","string","long"
            AVRO     | $value.state LIKE 'P%'   | "NEW"            | "OPEN","PACKED"
            AVRO     | $value.state <> 'PAID'   | "NEW"            | "OPEN"
            PROTOBUF | $value.state LIKE 'P%'   | State state      | string state
            PROTOBUF | $value.total = 5      | region = 2    | area = 2
            PROTOBUF | $value.total = 5      | total = 2     | count = 2
            PROTOBUF | $value.total = 5      | message Order | message Purchase
            AVRO     | $value.body.cents > 5 | shop.Paid     | shop.Settled
            AVRO     | $value.legacy = 5     | "region"      | "area"
            JSON     | $value.total > 5      | "number"      | ["null","number"]
            """)
    void changeLeavesAFilterIntact(SchemaFormat format, String filter, String from, String to) {
        assertThat(breakage(filter, order(format), changed(format, from, to))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            AVRO     | {"type":"record","name":"O","fields":[{"name":"n","type":"int","aliases":["total"]}]}
            PROTOBUF | syntax = "proto3"; message O { int64 n = 1 [json_name = "total"]; }
            """)
    void renamedFieldKeepsItsOldNameAsAnAlias(SchemaFormat format, String text) {
        ParsedSchema renamed = Schemas.parse(format, text, List.of());
        var record = new EncodedRecord(renamed, ByteBuffer.wrap(renamed.encode("{\"n\":7}", "")));

        assertThat(breakage("$value.total = 7", order(format), renamed)).isEmpty();
        assertThat(record.test("$value.total = 7 AND $value.n = 7")).isEqualTo(Verdict.SELECTED);
    }

    private static ParsedSchema order(SchemaFormat format) {
        return Schemas.parse(format, ORDERS.get(format), List.of());
    }

    private static ParsedSchema changed(SchemaFormat format, String from, String to) {
        assertThat(ORDERS.get(format)).contains(from);
        return Schemas.parse(format, ORDERS.get(format).replace(from, to), List.of());
    }

    private static List<String> mistakes(String filter, ParsedSchema... versions) {
        SchemaFit fit = RecordFilter.parse(filter).valueFit();
        List.of(versions).forEach(version -> fit.addVersion("orders", version.rootTypes()));
        return fit.mistakes().stream().map(SchemaFit.Mistake::text).toList();
    }

    private static String breakage(String filter, ParsedSchema before, ParsedSchema after) {
        return RecordFilter.parse(filter)
                .valueFit()
                .breakage(before.rootTypes(), after.rootTypes())
                .orElse("");
    }
}
