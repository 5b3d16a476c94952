package io.flotilla.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReferenceOrderTest {
    /** The hash ignores their order, so an id would otherwise stand for two schemas. */
    @Test
    void theOrderOfReferencesThatDefineOneTypeDoesNotMatter() {
        Reference first = colour("a", "\"RED\",\"BLUE\"");
        Reference second = colour("b", "\"BLUE\",\"RED\"");

        assertThat(encodeRed(List.of(second, first))).isEqualTo(encodeRed(List.of(first, second)));
    }

    private static byte[] encodeRed(List<Reference> references) {
        return Schemas.parse(SchemaFormat.AVRO, "[\"null\",\"Colour\"]", references)
                .encode("\"RED\"", "");
    }

    private static Reference colour(String name, String symbols) {
        String text = "{\"type\":\"enum\",\"name\":\"Colour\",\"symbols\":[" + symbols + "]}";
        return new Reference(name, Schemas.parse(SchemaFormat.AVRO, text, List.of()));
    }
}
