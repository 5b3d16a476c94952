package io.flotilla.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The values that satisfy all of several normalized schemas. What any one part asserts holds for all these values. */
final class Conjunction {
    /** JSON's types, with numbers split so that no two overlap. */
    enum Kind {
        NULL,
        BOOLEAN,
        INTEGER,
        FRACTION,
        STRING,
        ARRAY,
        OBJECT
    }

    /** A lower bound. An upper bound is kept as that of the negated values. */
    record Bound(BigDecimal value, boolean exclusive) {
        boolean implies(Bound other) {
            int order = value.compareTo(other.value);
            return order > 0 || (order == 0 && (exclusive || !other.exclusive));
        }
    }

    /** With references followed and {@code allOf} expanded. An array is an anyOf or oneOf whose branch was chosen. */
    final List<JsonNode> parts = new ArrayList<>();

    final EnumSet<Kind> kinds;
    private final Patterns patterns;
    private final Budget budget;

    Conjunction(List<JsonNode> schemas, Set<Kind> allowed, Patterns patterns, Budget budget) {
        this.kinds = EnumSet.noneOf(Kind.class);
        this.patterns = patterns;
        this.budget = budget;
        kinds.addAll(allowed);
        Set<JsonNode> seen = Collections.newSetFromMap(new IdentityHashMap<>(4));
        Queue<JsonNode> queue = new ArrayDeque<>(schemas);
        while (!queue.isEmpty()) {
            budget.spend(2);
            JsonNode part = Target.follow(queue.remove());
            if (part.isBoolean() && !part.booleanValue()) {
                kinds.clear();
            } else if (part.isContainerNode() && seen.add(part)) {
                parts.add(part);
                part.path("allOf").forEach(queue::add);
                if (part.has("type")) {
                    kinds.retainAll(kindsOf(part.get("type")));
                }
            }
        }
    }

    static Set<Kind> kindsOf(JsonNode type) {
        Set<Kind> kinds = EnumSet.noneOf(Kind.class);
        for (JsonNode name : type.isArray() ? type : List.of(type)) {
            kinds.addAll(
                    name.asText().equals("number")
                            ? List.of(Kind.INTEGER, Kind.FRACTION)
                            : List.of(Kind.valueOf(name.asText().toUpperCase(Locale.ROOT))));
        }
        return kinds;
    }

    /** Other schemas of the same document. */
    Conjunction of(List<JsonNode> schemas) {
        return new Conjunction(schemas, EnumSet.allOf(Kind.class), patterns, budget);
    }

    Conjunction and(JsonNode... more) {
        List<JsonNode> all = new ArrayList<>(parts);
        all.addAll(List.of(more));
        return new Conjunction(all, kinds, patterns, budget);
    }

    /** For one of its kinds. */
    Conjunction only(Kind kind) {
        return new Conjunction(parts, EnumSet.of(kind), patterns, budget);
    }

    /** The values of a keyword, in the parts that have it. */
    List<JsonNode> all(String keyword) {
        budget.spend(1 + parts.size());
        return parts.stream()
                .filter(part -> part.has(keyword))
                .map(part -> part.get(keyword))
                .toList();
    }

    /** The canonical texts that every {@code enum} allows, or null if there is no {@code enum}. */
    @Nullable
    Set<String> values() {
        Set<String> values = null;
        for (JsonNode allowed : all("enum")) {
            Set<String> common = new TreeSet<>();
            for (var entry : allowed.properties()) {
                budget.spendOn(entry.getKey(), 1);
                if (values == null || values.contains(entry.getKey())) {
                    common.add(entry.getKey());
                }
            }
            values = common;
        }
        return values;
    }

    Set<String> required() {
        Set<String> names = new TreeSet<>();
        for (JsonNode required : all("required")) {
            budget.spend(required.size());
            required.forEach(name -> names.add(name.textValue()));
        }
        return names;
    }

    Conjunction property(String name) {
        List<JsonNode> schemas = new ArrayList<>();
        parts.forEach(part -> schemas.addAll(propertySchemas(part, name)));
        return of(schemas);
    }

    /** The schemas that one part applies to a property. */
    List<JsonNode> propertySchemas(JsonNode part, String name) {
        budget.spend(1);
        List<JsonNode> schemas = new ArrayList<>();
        if (part.path("properties").has(name)) {
            schemas.add(part.path("properties").get(name));
        }
        for (var entry : part.path("patternProperties").properties()) {
            if (patterns.get(entry.getKey()).find(name, budget)) {
                schemas.add(entry.getValue());
            }
        }
        return schemas.isEmpty() ? List.of(part.path("additionalProperties")) : schemas;
    }

    Conjunction item(int index) {
        return of(parts.stream().map(part -> itemSchema(part, index)).toList());
    }

    static JsonNode itemSchema(JsonNode part, int index) {
        return part.path("prefixItems").has(index) ? part.path("prefixItems").get(index) : part.path("items");
    }

    /** Whether the bound of a keyword such as {@code minLength} or {@code exclusiveMaximum} holds. */
    boolean satisfies(String keyword, JsonNode limit) {
        boolean upper = keyword.contains("max") || keyword.contains("Max");
        Bound needed = bound(keyword, limit, upper);
        if (!keyword.endsWith("imum")
                && !upper
                && limit.intValue()
                        <= (keyword.equals("minProperties") ? required().size() : 0)) {
            return true;
        }
        List<String> keywords = !keyword.endsWith("imum")
                ? List.of(keyword)
                : upper ? List.of("maximum", "exclusiveMaximum") : List.of("minimum", "exclusiveMinimum");
        return keywords.stream()
                .anyMatch(own -> all(own).stream()
                        .anyMatch(value -> bound(own, value, upper).implies(needed)));
    }

    private Bound bound(String keyword, JsonNode limit, boolean upper) {
        BigDecimal value = upper ? limit.decimalValue().negate() : limit.decimalValue();
        boolean exclusive = keyword.startsWith("exclusive");
        if (kinds.contains(Kind.FRACTION)) {
            return new Bound(value, exclusive);
        }
        return new Bound(
                exclusive
                        ? value.setScale(0, RoundingMode.FLOOR).add(BigDecimal.ONE)
                        : value.setScale(0, RoundingMode.CEILING),
                false);
    }
}
