package io.flotilla.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.flotilla.model.filter.DeclaredType;
import io.flotilla.schema.api.SchemaLimits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/**
 * Declares what a filter can find in the values of a normalized schema. It errs on the side of more: a member counts if
 * any subschema that may apply declares it.
 *
 * @param definition not a reference
 */
record JsonType(JsonNode definition) implements DeclaredType {
    private static final List<String> CHOICES = List.of("anyOf", "oneOf");

    static DeclaredType of(JsonNode schema) {
        return new JsonType(Target.follow(schema));
    }

    @Override
    public Set<Kind> kinds() {
        return kinds(definition, new IdentityHashMap<>(), 0);
    }

    private static Set<Kind> kinds(JsonNode reference, Map<JsonNode, Set<Kind>> known, int depth) {
        JsonNode schema = Target.follow(reference);
        Set<Kind> earlier = depth > SchemaLimits.DEPTH_MAX ? Set.of(Kind.ANY) : known.get(schema);
        if (earlier != null) {
            return earlier;
        }
        known.put(schema, Set.of(Kind.ANY)); // ends a cycle
        Set<Kind> kinds = EnumSet.noneOf(Kind.class);
        if (schema.has("type")) {
            Conjunction.kindsOf(schema.get("type")).forEach(type -> kinds.addAll(kindOf(type)));
        } else if (schema.has("enum")) {
            schema.get("enum").fieldNames().forEachRemaining(text -> kinds.addAll(kindOf(text)));
        } else if (CHOICES.stream().anyMatch(schema::has)) {
            CHOICES.forEach(key -> schema.path(key).forEach(branch -> kinds.addAll(kinds(branch, known, depth + 1))));
        } else {
            kinds.addAll(schema.path("allOf")
                    .valueStream()
                    .map(part -> kinds(part, known, depth + 1))
                    .filter(part -> !part.contains(Kind.ANY))
                    .findFirst()
                    .orElse(Set.of(Kind.ANY)));
        }
        known.put(schema, kinds);
        return kinds;
    }

    private static Set<Kind> kindOf(Conjunction.Kind type) {
        return switch (type) {
            case NULL -> Set.of();
            case BOOLEAN -> Set.of(Kind.BOOLEAN);
            case INTEGER, FRACTION -> Set.of(Kind.NUMBER);
            case STRING -> Set.of(Kind.TEXT);
            case ARRAY, OBJECT -> Set.of(Kind.CONTAINER);
        };
    }

    private static Set<Kind> kindOf(String json) {
        return json.equals("null") ? Set.of() : Set.of(json.startsWith("\"") ? Kind.TEXT : Kind.ANY);
    }

    @Override
    public List<DeclaredType> member(String name) {
        List<JsonNode> members = new ArrayList<>();
        for (JsonNode part : parts()) {
            JsonNode others = part.path("additionalProperties");
            if (part.path("properties").has(name)) {
                members.add(part.path("properties").get(name));
            } else if (DeclaredType.isIndex(name) && (part.has("items") || part.has("prefixItems"))) {
                part.path("prefixItems").forEach(members::add);
                members.add(part.path("items"));
            } else if (others.isObject() && !part.has("properties") && !part.has("patternProperties")) {
                members.add(others);
            }
        }
        return members.stream()
                .filter(member -> !member.isMissingNode())
                .map(JsonType::of)
                .toList();
    }

    @Override
    public Collection<String> memberNames() {
        List<String> names = new ArrayList<>();
        parts().forEach(part -> part.path("properties").fieldNames().forEachRemaining(names::add));
        return names;
    }

    /** Closed only if it is no container, or if every subschema that declares properties forbids others. */
    @Override
    public boolean isOpen() {
        Set<Kind> kinds = kinds();
        if (!kinds.contains(Kind.CONTAINER) && !kinds.contains(Kind.ANY)) {
            return false;
        }
        List<JsonNode> containers = parts().stream()
                .filter(part -> part.has("properties") || mayBeContainer(part))
                .toList();
        return containers.isEmpty() || !containers.stream().allMatch(JsonType::isClosed);
    }

    private static boolean mayBeContainer(JsonNode part) {
        if (part.has("type")) {
            Set<Conjunction.Kind> types = Conjunction.kindsOf(part.get("type"));
            return types.contains(Conjunction.Kind.OBJECT) || types.contains(Conjunction.Kind.ARRAY);
        }
        return !part.has("allOf") && CHOICES.stream().noneMatch(part::has);
    }

    private static boolean isClosed(JsonNode part) {
        return part.path("type").asText().equals("array")
                ? part.has("items")
                : !part.path("additionalProperties").asBoolean(true) && !part.has("patternProperties");
    }

    /** The schema, and those that may apply to the same value. */
    private List<JsonNode> parts() {
        List<JsonNode> parts = new ArrayList<>();
        Set<JsonNode> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Queue<JsonNode> queue = new ArrayDeque<>(List.of(definition));
        while (!queue.isEmpty()) {
            JsonNode part = Target.follow(queue.remove());
            if (!part.isMissingNode() && seen.add(part)) {
                parts.add(part);
                List.of("allOf", "anyOf", "oneOf", "dependentSchemas")
                        .forEach(key -> part.path(key).forEach(queue::add));
                List.of("if", "then", "else").forEach(key -> queue.add(part.path(key)));
            }
        }
        return parts;
    }

    /** By identity, since the definition's own methods visit all that it contains. */
    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean equals(Object other) {
        return other instanceof JsonType type && type.definition == definition;
    }

    @Override
    public int hashCode() {
        return System.identityHashCode(definition);
    }
}
