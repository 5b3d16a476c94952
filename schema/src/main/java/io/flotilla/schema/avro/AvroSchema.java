package io.flotilla.schema.avro;

import io.flotilla.model.filter.DeclaredType;
import io.flotilla.model.filter.Fields;
import io.flotilla.schema.api.AbstractSchema;
import io.flotilla.schema.api.Incompatibility;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.schema.text.CanonicalJson;
import io.flotilla.schema.text.JsonReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/** A parsed Avro schema. Immutable and thread-safe. */
public final class AvroSchema extends AbstractSchema {
    private static final Pattern BARE_NAME = Pattern.compile("[A-Za-z_][\\w.]*+");

    private final Schema root;

    /** The named types that this schema defines, by full name. */
    private final Map<String, Schema> types;

    /** By union, including those of the references. */
    private final IdentityHashMap<Schema, UnionWrapping> unions = new IdentityHashMap<>();

    private final @Nullable String defect;
    private final long heapBytes;

    private AvroSchema(String source, List<Reference> references, AvroParser parser, AvroParser.Parsed parsed) {
        super(SchemaFormat.AVRO, references, JsonReader.minify(source), CanonicalJson.bytes(parsed.canonical()));
        this.root = parsed.schema();
        this.types = parser.definedTypes();
        this.defect = parser.defect();
        parser.unions().forEach(union -> unions.put(union, new UnionWrapping(union)));
        references.forEach(reference -> unions.putAll(((AvroSchema) reference.schema()).unions));
        this.heapBytes =
                1_024 + 96L * unions.size() + 4L * text().length() + canonicalForm().length + parser.heapBytes();
    }

    /** Also accepts a type's name without quotes, such as {@code string}. */
    public static ParsedSchema parse(String text, List<Reference> references) {
        String name = text.strip();
        String source = BARE_NAME.matcher(name).matches() ? '"' + name + '"' : text;
        AvroParser parser = new AvroParser(importedTypes(references));
        return new AvroSchema(source, references, parser, parser.parse(JsonReader.readSchema(source)));
    }

    /** Of two types with one name, the nearer reference's counts. */
    private static Map<String, Schema> importedTypes(List<Reference> references) {
        Map<String, Schema> imported = new HashMap<>();
        Set<ParsedSchema> seen = new HashSet<>();
        Queue<Reference> queue = new ArrayDeque<>(references);
        while (!queue.isEmpty()) {
            AvroSchema schema = (AvroSchema) queue.remove().schema();
            if (seen.add(schema)) {
                schema.types.forEach(imported::putIfAbsent);
                queue.addAll(schema.references());
            }
        }
        return imported;
    }

    @Override
    public Optional<String> defect() {
        return Optional.ofNullable(defect);
    }

    @Override
    public long heapBytes() {
        return heapBytes;
    }

    @Override
    public List<Incompatibility> checkReads(ParsedSchema writer) {
        return AvroCompatibility.check(root, ((AvroSchema) writer).root, /* onlyUnits= */ false);
    }

    /** The part of {@link #checkReads} that fails no reader, but changes what a time or a decimal means. */
    public List<Incompatibility> checkUnits(AvroSchema writer) {
        return AvroCompatibility.check(root, writer.root, /* onlyUnits= */ true);
    }

    /** If false, {@link #checkUnits} finds nothing with this schema on either side. */
    public boolean mayHaveUnits() {
        String form = new String(canonicalForm(), StandardCharsets.US_ASCII);
        return !references().isEmpty() || form.contains("logicalType") || form.contains(ConnectTimes.NAME);
    }

    @Override
    public byte[] encode(String json, String messageName, Runnable onRounding) {
        return AvroEncoder.encode(root, unions, JsonReader.readValue(json), onRounding);
    }

    @Override
    public byte[] decode(ByteBuffer payload, int bytesMax) {
        return AvroDecoder.decode(root, unions, payload, bytesMax);
    }

    @Override
    public List<DeclaredType> rootTypes() {
        return AvroType.of(root);
    }

    @Override
    public List<String> recordNames() {
        return root.getType() == Schema.Type.RECORD ? List.of(root.getFullName()) : List.of();
    }

    @Override
    public int readFields(ByteBuffer payload, Fields fields) {
        return AvroFields.read(root, payload, fields);
    }
}
