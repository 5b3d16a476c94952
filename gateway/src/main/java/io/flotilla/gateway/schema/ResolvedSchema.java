package io.flotilla.gateway.schema;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.schema.SchemaHash;
import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.schema.api.SchemaLimits;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A parsed schema with its references. Immutable.
 *
 * @param id 0 if it is not registered
 * @param textBytes the size of its own text
 * @param depth the longest chain of references that starts here
 * @param used all that it references, directly or not, by id
 */
public record ResolvedSchema(
        int id, ParsedSchema parsed, ByteString hash, int textBytes, int depth, Map<Integer, ResolvedSchema> used) {

    /**
     * Throws {@link SchemaException} if the schema is invalid.
     *
     * @param references one for each of the schema's, in order
     */
    static ResolvedSchema parse(int id, Schema schema, List<ResolvedSchema> references) {
        List<Reference> named = new ArrayList<>();
        SortedMap<String, byte[]> hashes = new TreeMap<>();
        int depth = 0;
        for (int i = 0; i < references.size(); i++) {
            ResolvedSchema reference = references.get(i);
            String name = schema.getReferences(i).getName();
            named.add(new Reference(name, reference.parsed));
            hashes.put(name, reference.hash.toByteArray());
            depth = Math.max(depth, reference.depth + 1);
        }
        ParsedSchema parsed = Schemas.parseStored(format(schema.getType()), schema.getText(), named);
        return new ResolvedSchema(
                id,
                parsed,
                ByteString.copyFrom(SchemaHash.of(parsed, hashes)),
                schema.getTextBytes().size(),
                depth,
                closure(references));
    }

    /** Throws {@link SchemaException} unless a schema of this size may have these references. */
    static void checkLimits(int textBytes, List<ResolvedSchema> references) {
        Collection<ResolvedSchema> used = closure(references).values();
        long bytes =
                textBytes + used.stream().mapToLong(ResolvedSchema::textBytes).sum();
        if (used.stream().anyMatch(reference -> reference.depth >= SchemaLimits.REFERENCE_DEPTH_MAX)) {
            throw new SchemaException("the schema has a chain of more than " + SchemaLimits.REFERENCE_DEPTH_MAX
                    + " references; merge some of the schemas");
        } else if (used.size() > SchemaLimits.REFERENCES_MAX) {
            throw new SchemaException("the schema references more than " + SchemaLimits.REFERENCES_MAX
                    + " others, directly or not; merge some of them");
        } else if (bytes > SchemaLimits.TOTAL_BYTES_MAX) {
            throw new SchemaException(
                    "the schema and its references have at least " + bytes + " bytes, and the limit is "
                            + SchemaLimits.TOTAL_BYTES_MAX + "; remove the types that it does not use");
        }
    }

    private static Map<Integer, ResolvedSchema> closure(List<ResolvedSchema> references) {
        Map<Integer, ResolvedSchema> used = new TreeMap<>();
        for (ResolvedSchema reference : references) {
            used.put(reference.id, reference);
            used.putAll(reference.used);
        }
        return Collections.unmodifiableMap(used);
    }

    /** With its references, which stay in memory while it does. */
    public long heapBytes() {
        return parsed.heapBytes()
                + used.values().stream()
                        .mapToLong(reference -> reference.parsed.heapBytes())
                        .sum();
    }

    private static SchemaFormat format(SchemaType type) {
        return switch (type) {
            case SCHEMA_TYPE_UNSPECIFIED, SCHEMA_TYPE_AVRO -> SchemaFormat.AVRO;
            case SCHEMA_TYPE_JSON -> SchemaFormat.JSON;
            case SCHEMA_TYPE_PROTOBUF -> SchemaFormat.PROTOBUF;
            case UNRECOGNIZED -> throw new SchemaException("the schema's type must be AVRO, JSON or PROTOBUF");
        };
    }
}
