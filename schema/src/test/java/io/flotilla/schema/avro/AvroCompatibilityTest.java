package io.flotilla.schema.avro;

import static io.flotilla.schema.avro.AvroSchemaTest.parse;
import static io.flotilla.schema.avro.AvroSchemaTest.record;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.schema.api.Incompatibility;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AvroCompatibilityTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "int" | "long" | R.x: the reader's int cannot read the writer's long; keep the type
            {"type":"map","values":"int"} | {"type":"map","values":"string"} | R.x.*: the reader's int
            ["null","int"] | ["null","string"] | R.x: the reader's union [null, int] lacks the writer's string
            {"type":"enum","name":"E","symbols":["A"]} | {"type":"enum","name":"E","symbols":["A","B"]} | such as [B]
            {"type":"fixed","name":"F","size":1} | {"type":"fixed","name":"F","size":2} | the writer's is 2
            {"type":"fixed","name":"G","size":1} | {"type":"fixed","name":"a.F","size":1} | add 'a.F' to the reader's
            """)
    void differenceHasAPathAndARemedy(String reader, String writer, String message) {
        assertThat(check(record("R", reader), record("R", writer)))
                .singleElement()
                .asString()
                .contains(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bytes | "decimal","precision":9,"scale":4 | bytes | "decimal","precision":9,"scale":2 | false
            bytes | "decimal","precision":9,"scale":2 | bytes | "decimal","precision":5,"scale":2 | true
            long  | "timestamp-micros"                | long  | "timestamp-millis"                | false
            long  | "time-micros"                     | int   | "time-millis"                     | false
            long  | "timestamp-millis"                | int   | "date"                            | false
            long  | "timestamp-millis"                | long  | "local-timestamp-millis"          | true
            long  | "timestamp-millis"                | long  | "unknown"                         | true
            """)
    void unitOfALogicalTypeMustStay(String reader, String read, String writer, String written, boolean compatible) {
        String type = "[\"null\",{\"type\":\"%s\",\"logicalType\":%s}]";
        assertThat(check(record("R", type.formatted(reader, read)), record("R", type.formatted(writer, written))))
                .hasSize(compatible ? 0 : 1)
                .allMatch(found -> found.toString().startsWith("R.x: the reader's unit is"));
    }

    /** MaterializeInc/materialize#6536. In the last rows, Avro's reader takes a branch that has no unit. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ["null",@scale4,"string"] | ["null",@scale2] | false
            ["string",@scale4] | @scale2 | false
            ["null",@micros,"double"] | ["null",@millis] | false
            ["float",@micros] | @millis | false
            [@micros,"double"] | @date | false
            [@a.R(@scale4),@b.R(@scale2)] | @a.R(@scale2) | false
            [@b.R(@micros),@c.R(@millis)] | @a.R(@millis) | false
            ["null",@MicroTimestamp] | ["null",@Timestamp] | false
            @micros | @Timestamp | false
            @scale12 | @scale11 | false
            @scale-2 | @scale2 | false
            @millis | @Timestamp | true
            ["null",@scale2,"string"] | ["null",@scale2] | true
            ["double",@micros] | @date | true
            [@micros,"int"] | @date | true
            """)
    void unitMustStayInTheBranchThatIsRead(String reader, String writer, boolean compatible) {
        assertThat(check(withUnits(reader), withUnits(writer)))
                .hasSize(compatible ? 0 : 1)
                .allMatch(found -> found.problem().startsWith("the reader's unit is"));
    }

    private static String withUnits(String type) {
        return type.replaceAll("@scale(-?\\d+)", "{'type':'bytes','logicalType':'decimal','precision':9,'scale':$1}")
                .replaceAll("@(millis|micros)", "{'type':'long','logicalType':'timestamp-$1'}")
                .replaceAll("@(\\w*Timestamp)", "{'type':'long','connect.name':'io.debezium.time.$1'}")
                .replace("@date", "{'type':'int','logicalType':'date'}")
                .replaceAll("@([\\w.]+)\\((.*?)\\)", record("$1", "$2"))
                .replace('\'', '"');
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "string" | null | false
            "int" | "0" | false
            "int" | 2147483648 | false
            "double" | "NaN" | true
            ["string","null"] | null | true
            ["null","string"] | {"string":""} | false
            {"type":"int","logicalType":"date"} | "1970-01-01" | false
            {"type":"enum","name":"E","symbols":["A"]} | "B" | false
            {"type":"array","items":"long"} | [1,true] | false
            {"type":"map","values":"bytes"} | {"a":""} | true
            {"type":"record","name":"S","fields":[{"name":"a","type":"int"}]} | {} | false
            {"type":"record","name":"S","fields":[{"name":"a","type":"int","default":1}]} | {} | true
            """)
    void addedFieldNeedsAValidDefault(String type, String value, boolean valid) {
        String reader = record("R", type + ",\"default\":" + value);
        assertThat(check(reader, "{\"type\":\"record\",\"name\":\"R\",\"fields\":[]}"))
                .hasSize(valid ? 0 : 1)
                .allMatch(found -> found.toString().matches("R.x: the reader's default .*; give the field a .*"));
        assertThat(check(reader, reader)).isEmpty();
    }

    /** Aiven-Open/karapace#98, confluentinc/schema-registry#391 */
    @Test
    void fieldAddedInsideAUnionIsNamed() {
        String line = """
                ["null",{"type":"array","items":{"type":"record","name":"Line","fields":[%s]}}]""";
        String before = record("Order", line.formatted(""));
        assertThat(check(record("Order", line.formatted("{\"name\":\"price\",\"type\":\"int\"}")), before))
                .singleElement()
                .asString()
                .startsWith("Order.x[].price: the reader's field has no default");
        assertThat(check(
                        record("Order", line.formatted("{\"name\":\"price\",\"type\":\"int\",\"default\":0}")), before))
                .isEmpty();
    }

    @Test
    void typeOnExponentiallyManyPathsIsComparedOnce() {
        String reader = "\"int\"";
        for (int i = 0; i < 90; i++) {
            reader = record(
                    "R" + i, reader + "},{\"name\":\"y\",\"type\":" + (i == 0 ? "\"int\"" : "\"R" + (i - 1) + '"'));
        }
        assertThat(check(reader, reader.replace("int", "long"))).hasSize(SchemaLimits.INCOMPATIBILITIES_MAX);
        assertThat(check(reader.replace("int", "long"), reader)).isEmpty();
    }

    @Test
    void longChainOfNamedTypesDoesNotOverflowTheStack() {
        String chain = IntStream.range(1, 5_000)
                .mapToObj(i -> record("R" + i, "\"R" + (i - 1) + '"'))
                .collect(Collectors.joining(",", "[" + record("R0", "\"int\"") + ",", "]"));
        ParsedSchema types = parse(chain);
        assertThat(types.checkReads(types)).isEmpty();
        assertThat(types.checkReads(parse("R4999", new Reference("all", types))).toString())
                .contains("too deep");
    }

    @Test
    void verdictsEqualThoseOfAvrosLibrary() {
        Random random = new Random(1);
        List<String> texts = new ArrayList<>();
        List<Schema> schemas = new ArrayList<>();
        while (texts.size() < 150) {
            String text = randomType(random, 3);
            try {
                schemas.add(new Schema.Parser().setValidateDefaults(false).parse(text));
                parse(text);
                texts.add(text);
            } catch (RuntimeException invalid) {
                schemas.subList(texts.size(), schemas.size()).clear();
            }
        }
        List<ParsedSchema> ours = texts.stream().map(AvroSchemaTest::parse).toList();
        int compatible = 0;
        for (int reader = 0; reader < texts.size(); reader++) {
            for (int writer = 0; writer < texts.size(); writer++) {
                boolean expected = libraryReads(schemas.get(reader), schemas.get(writer));
                assertThat(ours.get(reader).checkReads(ours.get(writer)).isEmpty())
                        .as("%s reads %s", texts.get(reader), texts.get(writer))
                        .isEqualTo(expected);
                compatible += expected ? 1 : 0;
            }
        }
        assertThat(compatible).isGreaterThan(500);
    }

    private static boolean libraryReads(Schema reader, Schema writer) {
        try {
            return SchemaCompatibility.checkReaderWriterCompatibility(reader, writer)
                    .getResult()
                    .getIncompatibilities()
                    .isEmpty();
        } catch (AvroRuntimeException ambiguousAlias) {
            return false;
        }
    }

    private static String randomType(Random random, int depth) {
        String name = "\"name\":\"" + pick(random, "A", "B", "n.A") + '"' + pick(random, "", ",\"aliases\":[\"B\"]");
        return switch (depth == 0 ? random.nextInt(3) : 1 + random.nextInt(8)) {
            case 0, 1 -> '"' + pick(random, "null", "int", "long", "float", "double", "bytes", "string", "A") + '"';
            case 2 ->
                pick(
                        random,
                        "{\"type\":\"fixed\"," + name + ",\"size\":" + random.nextInt(2) + "}",
                        "{\"type\":\"enum\"," + name + ",\"symbols\":[\"X\""
                                + pick(random, "]", ",\"Y\"]", "],\"default\":\"X\"") + "}");
            case 3 ->
                pick(random, "{\"type\":\"array\",\"items\":", "{\"type\":\"map\",\"values\":")
                        + randomType(random, depth - 1) + "}";
            case 4, 5 -> "[" + randomType(random, depth - 1) + "," + randomType(random, depth - 1) + "]";
            default ->
                IntStream.range(0, random.nextInt(3))
                        .mapToObj(i -> randomField(random, depth - 1))
                        .collect(Collectors.joining(",", "{\"type\":\"record\"," + name + ",\"fields\":[", "]}"));
        };
    }

    @Test
    void anAliasMayRepeatTheFieldsName() {
        String schema = """
                {"type":"record","name":"R","fields":[{"name":"n","type":"int","aliases":["n"]}]}""";

        assertThat(check(schema, schema)).isEmpty();
    }

    /**
     * Its default is valid, because the library accepts any. Its alias is not its name, on which the library throws.
     */
    private static String randomField(Random random, int depth) {
        String type = randomType(random, depth);
        String rest = pick(random, "", ",\"default\":null", ",\"aliases\":[\"y\"]");
        if (rest.contains("default")) {
            type = "[\"null\"," + (type.startsWith("[") ? type.substring(1) : type + "]");
        }
        String name = rest.contains("aliases") ? "x" : pick(random, "x", "y");
        return "{\"name\":\"" + name + "\",\"type\":" + type + rest + "}";
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static List<Incompatibility> check(String reader, String writer) {
        return parse(reader).checkReads(parse(writer));
    }
}
