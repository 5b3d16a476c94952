package io.flotilla.schema;

import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.avro.AvroSchema;
import io.flotilla.schema.json.JsonSchema;
import io.flotilla.schema.protobuf.ProtobufSchema;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The entry point to the three formats. Thread-safe. */
public final class Schemas {
    private Schemas() {}

    /** Ignores a byte order mark. Throws {@link SchemaException} if the schema is invalid or exceeds a limit. */
    public static ParsedSchema parse(SchemaFormat format, String text, List<Reference> references) {
        ParsedSchema schema = parseStored(format, text, references);
        if (schema.defect().isPresent()) {
            throw new SchemaException(schema.defect().get());
        }
        return schema;
    }

    /** Like {@link #parse}, for a schema that a registry may hold: it may have a {@link ParsedSchema#defect}. */
    public static ParsedSchema parseStored(SchemaFormat format, String text, List<Reference> references) {
        checkSize(text);
        Set<String> names = new HashSet<>();
        for (Reference reference : references) {
            if (reference.schema().format() != format) {
                throw new SchemaException("reference '" + reference.name() + "' has type "
                        + reference.schema().format() + ", but the schema has type " + format);
            } else if (!names.add(reference.name())) {
                throw new SchemaException("two references are named '" + reference.name() + "'; remove one");
            }
        }
        String source = text.startsWith("\uFEFF") ? text.substring(1) : text;
        if (source.isBlank()) {
            throw new SchemaException("the schema is empty");
        }
        // As in the hash, so that equal schemas also agree on a name that two references define.
        List<Reference> sorted = references.stream()
                .sorted(Comparator.comparing(Reference::name))
                .toList();
        return switch (format) {
            case AVRO -> AvroSchema.parse(source, sorted);
            case JSON -> JsonSchema.parse(source, sorted);
            case PROTOBUF -> ProtobufSchema.parse(source, sorted);
        };
    }

    /** Throws {@link SchemaException} if the text exceeds {@link SchemaLimits#TEXT_BYTES_MAX}. */
    public static void checkSize(String text) {
        int bytes = text.length() > SchemaLimits.TEXT_BYTES_MAX
                ? text.length()
                : text.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > SchemaLimits.TEXT_BYTES_MAX) {
            throw new SchemaException("the schema has " + bytes + " bytes, and the limit is "
                    + SchemaLimits.TEXT_BYTES_MAX + "; move some of its types to referenced schemas");
        }
    }
}
