package io.flotilla.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.text.JsonReader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Checks an input that holds two schemas, a JSON value and a record, separated by zero bytes. Only a
 * {@link SchemaException} may be thrown. A stored text must keep its canonical form, a schema must read itself, and
 * what is encoded must decode to JSON.
 */
final class SchemaInput {
    private static final int DECODED_BYTES_MAX = 1 << 16;

    private SchemaInput() {}

    static byte[] seed(SchemaFormat format, String schema, String other, String json) {
        byte[] record = Schemas.parse(format, schema, List.of()).encode(json, "");
        byte[] texts = (schema + '\0' + other + '\0' + json + '\0').getBytes(UTF_8);
        return ByteBuffer.allocate(texts.length + record.length)
                .put(texts)
                .put(record)
                .array();
    }

    static void check(SchemaFormat format, byte[] input) {
        byte[][] parts = Arrays.stream((new String(input, ISO_8859_1)).split("\0", 4))
                .map(part -> part.getBytes(ISO_8859_1))
                .toArray(byte[][]::new);
        List<ParsedSchema> schemas = Arrays.stream(parts)
                .limit(2)
                .flatMap(text ->
                        unlessRefused(() -> Schemas.parse(format, new String(text, UTF_8), List.of())).stream())
                .toList();
        for (ParsedSchema schema : schemas) {
            ParsedSchema stored = Schemas.parse(format, schema.text(), List.of());
            if (!Arrays.equals(stored.canonicalForm(), schema.canonicalForm())) {
                throw new AssertionError("the stored text has another canonical form");
            } else if (!stored.checkReads(schema).isEmpty()) {
                throw new AssertionError("the schema cannot read itself: " + stored.checkReads(schema));
            }
            schemas.forEach(schema::checkReads);
            if (parts.length == 4) {
                unlessRefused(() -> schema.encode(new String(parts[2], UTF_8), ""))
                        .ifPresent(record ->
                                checkJson(schema.decode(ByteBuffer.wrap(record), SchemaLimits.JSON_BYTES_MAX)));
                unlessRefused(() -> schema.decode(ByteBuffer.wrap(parts[3]), DECODED_BYTES_MAX))
                        .ifPresent(SchemaInput::checkJson);
            }
        }
    }

    private static void checkJson(byte[] json) {
        String text = new String(json, UTF_8);
        if (text.contains("\n") || !Arrays.equals(text.getBytes(UTF_8), json)) {
            throw new AssertionError("the decoded record is not one line of UTF-8");
        }
        // Unlike readValue, this accepts a map with a repeated key, which Avro's encoding allows.
        JsonReader.readSchema(text);
    }

    private static <T> Optional<T> unlessRefused(Supplier<T> step) {
        try {
            return Optional.of(step.get());
        } catch (SchemaException refused) {
            return Optional.empty();
        }
    }
}
