package io.flotilla.schema.avro;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/** A record's field. It keeps its default as written, because registered schemas often have invalid defaults. */
final class AvroField extends Schema.Field {
    final @Nullable JsonNode defaultJson;

    /** The quoted name and a colon. */
    final byte[] jsonKey;

    AvroField(String name, Schema schema, @Nullable JsonNode defaultJson) {
        super(name, schema);
        this.defaultJson = defaultJson;
        this.jsonKey = ('"' + new String(JsonStringEncoder.getInstance().quoteAsString(name)) + "\":")
                .getBytes(StandardCharsets.UTF_8);
    }
}
