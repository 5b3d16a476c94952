package io.flotilla.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.re2j.PatternSyntaxException;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.text.CanonicalJson;
import io.flotilla.schema.text.JsonReader;
import java.util.ArrayDeque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks a schema of any draft, and rewrites it in a subset of draft 2020-12 for validation and comparison. Only
 * assertions remain. A {@code $ref} has no siblings, and holds its {@link Target}; a dynamic one is resolved like any
 * other. {@code const} becomes {@code enum}, which is an object whose keys are the values' canonical texts.
 *
 * <p>A malformed keyword is left out, and reported as a defect. Confluent's registry stores such schemas, since it
 * reads only the keywords of a subschema's type.
 */
final class Normalizer {
    /** The keyword that stands for a {@code $ref} without a target. No value can be validated against it. */
    static final String UNRESOLVED = "unresolved";

    /** Bounds the heap, with the validators. */
    private static final int SUBSCHEMAS_MAX = 20_000;

    private static final int KEYWORDS_MAX = 50_000;
    private static final int SUBSCHEMA_BYTES = 500;
    private static final int KEYWORD_BYTES = 400;
    private static final int PATH_CHARS_MAX = 300;
    private static final String NO_SCHEMA = "expected a schema, which is an object or a boolean";
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final Set<String> TYPES =
            Set.of("null", "boolean", "integer", "number", "string", "array", "object");
    private static final List<String> IN_PLACE = List.of("$ref", "allOf", "anyOf", "oneOf", "if", "dependentSchemas");

    private record Pending(JsonNode source, Target target, String path) {}

    private static final class MalformedKeyword extends RuntimeException {
        MalformedKeyword(String problem) {
            super(problem, null, false, /* writableStackTrace= */ false);
        }
    }

    private final RefResolver resolver;
    private final boolean anyDraft;
    private final Patterns patterns = new Patterns();
    private final Map<JsonNode, Target> targets = new IdentityHashMap<>();
    private final Queue<Pending> pending = new ArrayDeque<>();
    private int subschemas;
    private int keywords;
    private int entries;
    private long dataBytes;
    private @Nullable String defect;

    /** @param anyDraft see {@link RefResolver#applies} */
    Normalizer(RefResolver resolver, boolean anyDraft) {
        this.resolver = resolver;
        this.anyDraft = anyDraft;
    }

    Target normalize(JsonNode root) {
        if (!isSchema(root)) {
            throw invalid("#", NO_SCHEMA);
        }
        Target first = target(root, "#");
        for (Pending next = pending.poll(); next != null; next = pending.poll()) {
            next.target().define(schema(next.source(), next.path(), 0));
        }
        for (Target target : targets.values()) {
            JsonNode schema = target.schema();
            for (int hops = 0; schema.has("$ref"); hops++) {
                if (hops == SchemaLimits.DEPTH_MAX) {
                    throw invalid(
                            "#",
                            "expected a chain of $ref to end in a schema within the limit of " + SchemaLimits.DEPTH_MAX
                                    + " steps; remove the cycle");
                }
                schema = Target.of(schema.get("$ref")).schema();
            }
        }
        return first;
    }

    @Nullable
    String defect() {
        return defect;
    }

    long heapBytes() {
        return (long) SUBSCHEMA_BYTES * (subschemas + targets.size())
                + (long) KEYWORD_BYTES * keywords
                + dataBytes
                + patterns.heapBytes();
    }

    private Target target(JsonNode source, String path) {
        return targets.computeIfAbsent(source, key -> {
            Target target = new Target(patterns);
            pending.add(new Pending(source, target, path));
            return target;
        });
    }

    private JsonNode schema(JsonNode in, String path, int depth) {
        if (depth > SchemaLimits.DEPTH_MAX) {
            throw invalid(path, "schemas are nested deeper than the limit of " + SchemaLimits.DEPTH_MAX + "; use $ref");
        } else if (++subschemas > SUBSCHEMAS_MAX || keywords > KEYWORDS_MAX) {
            throw invalid(
                    path,
                    "the limit is " + SUBSCHEMAS_MAX + " subschemas and " + KEYWORDS_MAX
                            + " keywords, those of references included; use $ref for repeated parts");
        } else if (!isSchema(in)) {
            tolerate(path + ": " + NO_SCHEMA);
            return BooleanNode.TRUE;
        } else if (in.isBoolean()) {
            return in;
        }
        ObjectNode out = NODES.objectNode();
        for (var keyword : in.properties()) {
            String name = keyword.getKey();
            if (resolver.applies(in, name, anyDraft)) {
                try {
                    JsonNode value = keyword(in, name, child(path, name), depth + 1);
                    if (value != null) {
                        out.set(name, value);
                    }
                } catch (MalformedKeyword e) {
                    tolerate(String.valueOf(e.getMessage()));
                }
            }
        }
        keywords += out.size();
        rewriteOldForms(out);
        simplify(out);
        return out.isEmpty() ? BooleanNode.TRUE : out;
    }

    private static boolean isSchema(JsonNode node) {
        return node.isObject() || node.isBoolean();
    }

    /** Null for an annotation or an unknown keyword. */
    private @Nullable JsonNode keyword(JsonNode in, String name, String path, int depth) {
        JsonNode value = in.get(name);
        return switch (name) {
            case "$ref", "$dynamicRef", "$recursiveRef" -> ref(in, value, path);
            case "type" -> type(value, path);
            case "enum" -> values(checked(value, value.isArray(), path, "an array"), path);
            case "const" -> values(NODES.arrayNode().add(value), path);
            case "required" -> names(value, path);
            case "pattern" ->
                pattern(checked(value, value.isTextual(), path, "a string").textValue(), path);
            case "uniqueItems" ->
                checked(value, value.isBoolean(), path, "a boolean").booleanValue() ? value : null;
            case "minimum", "maximum" -> checked(value, value.isNumber(), path, "a number");
            case "exclusiveMinimum", "exclusiveMaximum" ->
                checked(value, value.isNumber() || value.isBoolean(), path, "a number");
            case "multipleOf" -> checked(value, value.decimalValue().signum() > 0, path, "a number above 0");
            case "minLength", "maxLength", "minItems", "maxItems", "minContains", "maxContains" -> count(value, path);
            case "minProperties", "maxProperties" -> count(value, path);
            case "allOf", "prefixItems" -> list(value, path, depth);
            case "anyOf", "oneOf" -> list(checked(value, !value.isEmpty(), path, "at least one schema"), path, depth);
            case "items" -> value.isArray() ? list(value, path, depth) : schema(value, path, depth);
            case "not", "if", "then", "else", "contains", "propertyNames", "additionalProperties" ->
                schema(value, path, depth);
            case "additionalItems", "unevaluatedItems", "unevaluatedProperties" -> schema(value, path, depth);
            case "properties", "patternProperties", "dependencies", "dependentRequired", "dependentSchemas" ->
                map(name, value, path, depth);
            default -> null;
        };
    }

    private JsonNode ref(JsonNode in, JsonNode value, String path) {
        String ref = checked(value, value.isTextual(), path, "a string").textValue();
        keep(ref, path);
        JsonNode source = resolver.resolve(in, ref);
        if (source == null) {
            tolerate(path + ": " + unresolved(ref));
            Target unknown = new Target(patterns);
            unknown.define(NODES.objectNode().put(UNRESOLVED, ref));
            dataBytes += 2 * SUBSCHEMA_BYTES;
            return NODES.pojoNode(unknown);
        }
        return NODES.pojoNode(target(source, JsonReader.abbreviate(ref)));
    }

    static String unresolved(String ref) {
        return "'" + JsonReader.abbreviate(ref) + "' is neither in the schema nor in a reference, and is never fetched;"
                + " register that schema, and add a reference with this name";
    }

    private JsonNode type(JsonNode value, String path) {
        JsonNode types = names(value.isArray() ? value : NODES.arrayNode().add(value), path);
        expect(
                !types.isEmpty() && types.valueStream().allMatch(type -> TYPES.contains(type.textValue())),
                path,
                "null, boolean, integer, number, string, array or object, or an array of these");
        return types.size() == 1 ? types.get(0) : types;
    }

    private JsonNode names(JsonNode value, String path) {
        Set<String> names = new TreeSet<>();
        for (JsonNode name : checked(value, value.isArray(), path, "an array of strings")) {
            names.add(keep(checked(name, name.isTextual(), path, "strings").textValue(), path));
        }
        ArrayNode sorted = NODES.arrayNode(names.size());
        names.forEach(sorted::add);
        return sorted;
    }

    private JsonNode values(JsonNode array, String path) {
        ObjectNode values = NODES.objectNode();
        array.forEach(value -> values.put(keep(CanonicalJson.text(value), path), true));
        return values;
    }

    private JsonNode pattern(String source, String path) {
        try {
            patterns.add(keep(source, path));
        } catch (PatternSyntaxException e) {
            tolerate(path + ": the regular expression is invalid: " + e.getDescription());
        }
        return NODES.textNode(source);
    }

    private static JsonNode count(JsonNode value, String path) {
        expect(value.canConvertToExactIntegral() && value.decimalValue().signum() >= 0, path, "an integer from 0");
        return NODES.numberNode(value.canConvertToInt() ? value.intValue() : Integer.MAX_VALUE);
    }

    private JsonNode list(JsonNode value, String path, int depth) {
        ArrayNode list = NODES.arrayNode(value.size());
        for (JsonNode element : checked(value, value.isArray(), path, "an array of schemas")) {
            list.add(schema(element, path + "/" + list.size(), depth));
        }
        return list;
    }

    private JsonNode map(String keyword, JsonNode value, String path, int depth) {
        ObjectNode map = NODES.objectNode();
        for (var entry : checked(value, value.isObject(), path, "an object").properties()) {
            String at = child(path, keep(entry.getKey(), path));
            JsonNode element = entry.getValue();
            boolean names =
                    keyword.equals("dependentRequired") || (keyword.equals("dependencies") && element.isArray());
            map.set(entry.getKey(), names ? names(element, at) : schema(element, at, depth));
            if (keyword.equals("patternProperties")) {
                pattern(entry.getKey(), at);
            }
        }
        return map;
    }

    private static void rewriteOldForms(ObjectNode out) {
        JsonNode additionalItems = out.remove("additionalItems");
        if (out.path("items").isArray()) {
            ObjectNode owner =
                    out.has("prefixItems") ? out.withArrayProperty("allOf").addObject() : out;
            owner.set("prefixItems", out.remove("items"));
            if (additionalItems != null) {
                owner.set("items", additionalItems);
            }
        }
        for (var bound : Map.of("exclusiveMinimum", "minimum", "exclusiveMaximum", "maximum")
                .entrySet()) {
            if (out.path(bound.getKey()).isBoolean()
                    && out.remove(bound.getKey()).booleanValue()
                    && out.has(bound.getValue())) {
                out.set(bound.getKey(), out.remove(bound.getValue()));
            }
        }
        JsonNode dependencies = out.remove("dependencies");
        if (dependencies != null) {
            ObjectNode owner = out.has("dependentRequired") || out.has("dependentSchemas")
                    ? out.withArrayProperty("allOf").addObject()
                    : out;
            dependencies.forEachEntry((name, value) -> owner.withObjectProperty(
                            value.isArray() ? "dependentRequired" : "dependentSchemas")
                    .set(name, value));
        }
    }

    private static void simplify(ObjectNode out) {
        for (var alias :
                List.of(List.of("const", "enum"), List.of("$dynamicRef", "$ref"), List.of("$recursiveRef", "$ref"))) {
            JsonNode value = out.remove(alias.get(0));
            if (value != null) {
                (out.has(alias.get(1)) ? out.withArrayProperty("allOf").addObject() : out).set(alias.get(1), value);
            }
        }
        if (out.path("prefixItems").isEmpty()) {
            out.remove("prefixItems");
        }
        if (!out.has("if")) {
            out.remove(List.of("then", "else"));
        }
        if (!out.has("contains")) {
            out.remove(List.of("minContains", "maxContains"));
        }
        if (out.has("unevaluatedProperties") && IN_PLACE.stream().noneMatch(out::has)) {
            out.putIfAbsent("additionalProperties", out.remove("unevaluatedProperties"));
        }
        if (out.has("$ref") && out.size() > 1) {
            out.withArrayProperty("allOf").addObject().set("$ref", out.remove("$ref"));
        }
    }

    /** Counts a name or a value that the result keeps. A subschema that is also a target is counted twice. */
    private String keep(String text, String path) {
        dataBytes += 160 + 2L * text.length();
        entries += 1 + text.length() / 64;
        if (entries > JsonReader.VALUES_MAX) {
            throw invalid(
                    path, "the names and enum values exceed the limit of " + JsonReader.VALUES_MAX + "; remove some");
        }
        return text;
    }

    private static String child(String path, String name) {
        return (path.length() > PATH_CHARS_MAX ? "..." + path.substring(PATH_CHARS_MAX / 2) : path) + "/"
                + JsonReader.abbreviate(name);
    }

    private static JsonNode checked(JsonNode value, boolean valid, String path, String expected) {
        if (!valid) {
            throw new MalformedKeyword(path + ": expected " + expected + ", but found " + JsonReader.describe(value));
        }
        return value;
    }

    private static void expect(boolean valid, String path, String expected) {
        if (!valid) {
            throw new MalformedKeyword(path + ": expected " + expected);
        }
    }

    private void tolerate(String problem) {
        defect = defect == null ? problem : defect;
    }

    private static SchemaException invalid(String path, String problem) {
        return new SchemaException(path + ": " + problem);
    }
}
