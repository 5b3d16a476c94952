package io.flotilla.schema.avro;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.avro.Schema;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AvroSchemaTest {
    private static final String ORDER = """
            {"type":"record","name":"Order","namespace":"shop","doc":"é","aliases":["old.Sale","Buy"],"owner":{"b":1},
             "fields":[
              {"name":"id","type":{"type":"long","doc":"x"},"order":"ascending","aliases":[]},
              {"name":"rate","type":"double","default":1.50,"order":"IGNORE","aliases":["r","q"],"pii":true},
              {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"},"doc":"When"},
              {"name":"state","type":{"type":"enum","name":"State","symbols":["B","A"],"default":"A"}},
              {"name":"hash","type":{"type":"fixed","name":"Hash","namespace":"","size":2}},
              {"name":"more","type":["null",{"type":"map","values":{"type":"array","items":"Order"}}],"default":null}]}
            """;

    /** Frozen: ids are derived from it. */
    @Test
    void canonicalFormIsPinned() {
        assertThat(parse(ORDER).canonicalForm()).asString(UTF_8).isEqualTo("""
                {"aliases":["old.Sale","shop.Buy"],"doc":"\\u00e9","fields":[\
                {"name":"id","type":"long"},\
                {"aliases":["q","r"],"default":15e-1,"name":"rate","order":"ignore","pii":true,"type":"double"},\
                {"doc":"When","name":"at","type":{"logicalType":"timestamp-millis","type":"long"}},\
                {"name":"state","type":{"default":"A","name":"shop.State","symbols":["B","A"],"type":"enum"}},\
                {"name":"hash","type":{"name":"Hash","size":2,"type":"fixed"}},\
                {"default":null,"name":"more","type":["null",\
                {"type":"map","values":{"items":"shop.Order","type":"array"}}]}],\
                "name":"shop.Order","owner":{"b":1},"type":"record"}""");
    }

    @Test
    void schemaAsAvrosLibraryPrintsItIsTheSame() {
        assertThat(parse(new Schema.Parser().parse(ORDER).toString()).canonicalForm())
                .isEqualTo(parse(ORDER).canonicalForm());
    }

    @Test
    void savedFileIsTheSameAndItsTextIsPlainJson() {
        ParsedSchema saved = parse("\uFEFF/* Orders */\r\n" + ORDER.replace("\n", " // note\r\n"));
        assertThat(saved.canonicalForm()).isEqualTo(parse(ORDER).canonicalForm());
        assertThat(saved.text()).isEqualTo(ORDER.replaceAll("\\s", ""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            string | {"type":"string"}
            "string" | {"type":"string"}
            {"type":"fixed","name":"a.F","namespace":"b","size":1} | \
                {"size":1,"namespace":"a","name":"F","type":"fixed"}
            """)
    void spellingsAreTheSame(String one, String other) {
        assertThat(parse(one).canonicalForm()).isEqualTo(parse(other).canonicalForm());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            text | the type 'text' is unknown
            7 | expected a type's name
            {"type":"array"} | "items" is missing
            ["int","int"] | Duplicate in union
            ["int",["long"]] | a union contains a union
            {"type":"record","name":"R"} | R: "fields" must be present
            {"type":"record","name":"R","fields":[{"name":"a","type":"Int"}]} | R.a: the type 'Int' is unknown
            {"type":"record","name":"R","fields":[{"name":"a-b","type":"int"}]} | R.a-b: Illegal character
            {"type":"record","name":"R","fields":[{"name":"a","type":"int"},{"name":"a","type":"int"}]} | Duplicate
            {"type":"enum","name":"E","symbols":["A"],"default":"B"} | is not a symbol
            {"type":"fixed","name":"F","size":-1} | needs a "size"
            [{"type":"fixed","name":"F","size":1},{"type":"fixed","name":"F","size":1}] | defined twice
            """)
    void invalidSchemaIsRefused(String schema, String message) {
        assertThatThrownBy(() -> parse(schema))
                .isInstanceOf(SchemaException.class)
                .hasMessageContaining(message);
    }

    /** confluentinc/schema-registry#707. Debezium derives namespaces from host names. */
    @Test
    void commonDeviationsFromTheSpecificationAreAccepted() {
        ParsedSchema schema = parse("""
                {"type":"record","name":"R","namespace":"db-1.shop","fields":[
                  {"name":"a","type":["string","null"],"default":null},
                  {"name":"b","type":{"type":"string","java-class":"no.Such"},"default":null},
                  {"name":"c","type":["null",{"type":"R"}],"default":null}]}""");
        assertThat(schema.encode("{\"b\":\"\"}", "")).containsExactly(2, 0, 0);
    }

    @Test
    void typesOfIndirectReferencesAreUsableAndNotInlined() {
        ParsedSchema id = parse("{\"type\":\"fixed\",\"name\":\"a.Id\",\"size\":1}");
        ParsedSchema user = parse(record("a.User", "\"Id\""), new Reference("a.Id", id));
        ParsedSchema event = parse("[\"a.User\", \"a.Id\"]", new Reference("any name", user));
        assertThat(event.text()).isEqualTo("[\"a.User\",\"a.Id\"]");
        assertThat(event.encode("{\"x\":\"Bw==\"}", "")).containsExactly(0, 7);
    }

    @Test
    void nestingEndsAtTheLimit() {
        assertThat(parse(nested(100)).checkReads(parse(nested(100)))).isEmpty();
        assertThatThrownBy(() -> parse(nested(101))).hasMessageContaining("limit of 100");
        assertThatThrownBy(() -> parse(nested(1_000))).hasMessageContaining("limit of 100");
    }

    @Test
    void longNamespaceIsNotMultiplied() {
        String types = IntStream.range(0, 10_000)
                .mapToObj(i -> "{\"type\":\"fixed\",\"name\":\"F" + i + "\",\"size\":1}")
                .collect(Collectors.joining(",", "[", "]"));
        assertThatThrownBy(() -> parse(record("n".repeat(500_000) + ".R", types)))
                .hasMessageContaining("full names");
    }

    private static String nested(int depth) {
        String type = "\"int\"";
        for (int i = 0; i < depth; i++) {
            type = record("R" + i, "[\"null\"," + type + "]");
        }
        return type;
    }

    static String record(String name, String fieldType) {
        return "{\"type\":\"record\",\"name\":\"" + name + "\",\"fields\":[{\"name\":\"x\",\"type\":" + fieldType
                + "}]}";
    }

    static ParsedSchema parse(String schema, Reference... references) {
        return Schemas.parse(SchemaFormat.AVRO, schema, List.of(references));
    }
}
