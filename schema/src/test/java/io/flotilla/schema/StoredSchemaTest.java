package io.flotilla.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaFormat;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.avro.Schema;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Invalid schemas that Confluent's registry or an earlier release has stored. */
class StoredSchemaTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            AVRO | {"type":"record","name":"R","fields":[{"name":"order-id","type":"int"}]} | {"order-id":1} | order-id
            AVRO | {"type":"record","name":"R","fields":[{"name":"\\"\\n","type":"int"}]} | {"\\"\\n":1} | Illegal
            AVRO | {"type":"record","name":"app-deploy","fields":[]} | {} | app-deploy
            AVRO | {"type":"record","name":"R","aliases":["1st"],"fields":[]} | {} | 1st
            AVRO | {"type":"enum","name":"E","symbols":["","IN PROGRESS"]} | "IN PROGRESS" | Empty name
            AVRO | {"type":"enum","name":"E","symbols":["A"],"default":"B"} | "A" | not a symbol
            JSON | {"properties":{"a":{"type":"string","required":true}}} | {"a":"b"} | #/properties/a/required
            JSON | {"type":"integer","maxLength":"5","items":"a"} | 1 | #/maxLength
            JSON | {"properties":{"a":7},"additionalProperties":false} | {"a":1} | #/properties/a
            JSON | {"properties":{"a":{"$ref":"address.json"}}} | {} | never fetched
            JSON | {"type":"integer","pattern":"(a"} | 1 | regular expression
            JSON | {"prefixItems":{},"minContains":-1,"dependentRequired":[]} | [1] | #/prefixItems
            JSON | {"$recursiveRef":"#"} | 1 | remove the cycle
            """)
    void schemaWithADefectConvertsItsRecords(SchemaFormat format, String text, String json, String defect) {
        ParsedSchema stored = Schemas.parseStored(format, text, List.of());

        assertThat(stored.decode(ByteBuffer.wrap(stored.encode(json, "")), 100))
                .asString(UTF_8)
                .isEqualTo(json);
        assertThat(stored.checkReads(Schemas.parseStored(format, stored.text(), List.of())))
                .isEmpty();
        assertThatThrownBy(() -> Schemas.parse(format, text, List.of())).hasMessageContaining(defect);
    }

    @Test
    void keywordsBesideAMalformedOneApply() {
        assertThatThrownBy(() -> json("{\"required\":true,\"type\":\"string\"}").encode("1", ""))
                .hasMessageContaining("string expected");
    }

    @Test
    void unresolvedRefIsNeitherPassedNorCompared() {
        ParsedSchema remote = json("{\"$ref\":\"address.json\"}");

        assertThatThrownBy(() -> json("{\"not\":{\"$ref\":\"address.json\"}}").encode("1", ""))
                .hasMessageContaining("never fetched");
        assertThat(remote.checkReads(json("{\"type\":\"object\"}"))).isNotEmpty();
        assertThat(remote.checkReads(json("{\"$ref\":\"other.json\"}"))).isNotEmpty();
    }

    @Test
    void enumDefaultThatIsNoSymbolReadsNothing() {
        String text = "{\"type\":\"enum\",\"name\":\"E\",\"default\":\"X\",\"symbols\":[%s]}";

        assertThat(avro(text.formatted("\"A\"")).checkReads(avro(text.formatted("\"A\",\"B\""))))
                .hasSize(1);
    }

    @Test
    void avrosLibraryChecksNamesAgainAfterwards() {
        assertThatThrownBy(() -> avro("[\"int\",\"int\"]")).hasMessageContaining("Duplicate");

        assertThatThrownBy(() -> Schema.createFixed("a-b", null, null, 1)).hasMessageContaining("Illegal character");
    }

    private static ParsedSchema avro(String text) {
        return Schemas.parseStored(SchemaFormat.AVRO, text, List.of());
    }

    private static ParsedSchema json(String text) {
        return Schemas.parseStored(SchemaFormat.JSON, text, List.of());
    }
}
