package io.flotilla.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.flotilla.model.filter.DeclaredType;
import io.flotilla.model.filter.Fields;
import io.flotilla.schema.api.AbstractSchema;
import io.flotilla.schema.api.Incompatibility;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.text.CanonicalJson;
import io.flotilla.schema.text.JsonReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A parsed JSON Schema, of draft 4 to 2020-12. Immutable and thread-safe. */
public final class JsonSchema extends AbstractSchema {
    private final Target root;
    private final @Nullable String defect;
    private final long heapBytes;

    private JsonSchema(String source, List<Reference> references, JsonNode tree, @Nullable String beyondLimit) {
        super(SchemaFormat.JSON, references, JsonReader.minify(source), CanonicalJson.bytes(tree));
        Normalizer normalizer = new Normalizer(new RefResolver(tree, references), beyondLimit == null);
        this.root = normalizer.normalize(tree);
        this.defect = beyondLimit == null ? normalizer.defect() : beyondLimit;
        this.heapBytes = 4_096 + 4L * text().length() + canonicalForm().length + normalizer.heapBytes();
    }

    public static ParsedSchema parse(String text, List<Reference> references) {
        JsonNode tree = JsonReader.readSchema(text);
        try {
            return new JsonSchema(text, references, tree, null);
        } catch (SchemaException e) {
            // 1.1.0 read a schema without $schema as draft 7, so a stored one may exceed a limit in its other keywords.
            return new JsonSchema(text, references, tree, e.getMessage());
        }
    }

    @Override
    public Optional<String> defect() {
        return Optional.ofNullable(defect);
    }

    /** Includes the parts of the references that this schema uses, because it has its own copy of them. */
    @Override
    public long heapBytes() {
        return heapBytes;
    }

    @Override
    public List<Incompatibility> checkReads(ParsedSchema writer) {
        return JsonCompatibility.check(root, ((JsonSchema) writer).root);
    }

    @Override
    public byte[] encode(String json, String messageName, Runnable onRounding) {
        Validation.check(root, JsonReader.readValue(json));
        return JsonReader.minify(json).getBytes(StandardCharsets.UTF_8);
    }

    /** Does not validate: a record that violates its schema is still JSON, and its reader wants to see it. */
    @Override
    public byte[] decode(ByteBuffer payload, int bytesMax) {
        checkLength(payload.remaining(), SchemaLimits.JSON_BYTES_MAX);
        String json;
        try {
            json = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(payload.duplicate())
                    .toString();
        } catch (CharacterCodingException e) {
            throw new SchemaException("the record is not valid UTF-8");
        }
        JsonReader.readValue(json);
        byte[] line = JsonReader.minify(json).getBytes(StandardCharsets.UTF_8);
        checkLength(line.length, bytesMax);
        return line;
    }

    @Override
    public List<DeclaredType> rootTypes() {
        return List.of(JsonType.of(root.schema()));
    }

    @Override
    public List<String> recordNames() {
        JsonNode title = JsonReader.readSchema(text()).path("title");
        return title.isTextual() ? List.of(title.asText()) : List.of();
    }

    @Override
    public int readFields(ByteBuffer payload, Fields fields) {
        fields.setJson(fields.root(), payload);
        return payload.remaining();
    }

    private static void checkLength(int bytes, int bytesMax) {
        if (bytes > bytesMax) {
            throw new SchemaException("the JSON has " + bytes + " bytes, and the limit is " + bytesMax);
        }
    }
}
