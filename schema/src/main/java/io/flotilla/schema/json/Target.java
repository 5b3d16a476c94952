package io.flotilla.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.networknt.schema.Schema;
import org.jspecify.annotations.Nullable;

/** A normalized schema that is the root or the target of a {@code $ref}. Thread-safe once it is defined. */
final class Target {
    private final Patterns patterns;
    private JsonNode schema = BooleanNode.TRUE;

    /** Built on first use, since most schemas are only compared. A race builds it twice. */
    private volatile @Nullable Schema validator;

    Target(Patterns patterns) {
        this.patterns = patterns;
    }

    /** The target that the value of a normalized {@code $ref} holds. */
    static Target of(JsonNode ref) {
        return (Target) ((POJONode) ref).getPojo();
    }

    /** The schema itself, or the end of its chain of references. */
    static JsonNode follow(JsonNode schema) {
        JsonNode end = schema;
        while (end.has("$ref")) {
            end = of(end.get("$ref")).schema;
        }
        return end;
    }

    void define(JsonNode normalized) {
        schema = normalized;
    }

    JsonNode schema() {
        return schema;
    }

    Patterns patterns() {
        return patterns;
    }

    Schema validator() {
        Schema built = validator;
        if (built == null) {
            built = Validation.compile(schema, patterns);
            validator = built;
        }
        return built;
    }
}
