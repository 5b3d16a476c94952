package io.flotilla.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.networknt.schema.Schema;
import io.flotilla.schema.api.Incompatibility;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.json.Conjunction.Kind;
import io.flotilla.schema.text.JsonReader;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Proves that the reader's schema accepts every value that the writer's accepts, and reports each keyword for which it
 * finds no proof. It may reject a compatible pair, but never accepts an incompatible one.
 */
final class JsonCompatibility {
    /** Each claim is kept, so this bounds the heap. */
    private static final int STEPS_PER_CLAIM = 20;

    private static final int PATH_CHARS_MAX = 300;
    private static final JsonNode STRING = JsonReader.readSchema("{\"type\":\"string\"}");
    private static final String RELAX = "remove or relax it in the reader";

    /** That a reader's schema accepts a conjunction. Schemas are given by {@link #id}. */
    private record Claim(int reader, List<Integer> writer, Set<Kind> kinds) {}

    private final Budget budget = new Budget();
    private final Equivalence equivalence = new Equivalence(budget);
    private final Map<JsonNode, Integer> ids = new IdentityHashMap<>();
    private final Patterns readerPatterns;
    private final Patterns writerPatterns;

    /** Any value, from which the reader's conjunctions are made. */
    private final Conjunction readers;

    /** The claims that are proved, reported or in progress, which ends recursion. The list has them in order. */
    private final Set<Claim> assumed = new HashSet<>();

    private final List<Claim> trail = new ArrayList<>();
    private final List<Incompatibility> found = new ArrayList<>();

    private JsonCompatibility(Target reader, Target writer) {
        readerPatterns = reader.patterns();
        writerPatterns = writer.patterns();
        readers = new Conjunction(List.of(), EnumSet.allOf(Kind.class), readerPatterns, budget);
    }

    static List<Incompatibility> check(Target reader, Target writer) {
        JsonCompatibility check = new JsonCompatibility(reader, writer);
        try {
            check.accepts(
                    reader.schema(),
                    new Conjunction(
                            List.of(writer.schema()), EnumSet.allOf(Kind.class), writer.patterns(), check.budget),
                    "$");
        } catch (SchemaException e) {
            check.report("$", "the schemas cannot be compared: " + e.getMessage(), "or set the compatibility to NONE");
        }
        return check.found.stream()
                .distinct()
                .limit(SchemaLimits.INCOMPATIBILITIES_MAX)
                .toList();
    }

    private void accepts(JsonNode readerOrRef, Conjunction writer, String path) {
        JsonNode reader = Target.follow(readerOrRef);
        if (writer.kinds.isEmpty()
                || reader.isMissingNode()
                || reader.booleanValue()
                || found.size() >= SchemaLimits.INCOMPATIBILITIES_MAX) {
            return;
        }
        budget.spend(STEPS_PER_CLAIM + 2L * writer.parts.size());
        Claim claim = new Claim(id(reader), writer.parts.stream().map(this::id).toList(), writer.kinds);
        if (!assumed.add(claim)) {
            return;
        }
        trail.add(claim);
        if (hasSame(writer.parts, reader)) {
            return;
        }
        // A comparison takes twice as many frames for a level as a validation.
        budget.enter();
        budget.enter();
        Set<String> values = writer.values();
        if (values != null) {
            acceptsValues(reader, writer, values, path);
        } else if (!acceptsEachBranch(reader, writer, path)) {
            if (reader.isBoolean()) {
                report(path, "the reader forbids it, and the writer allows it", "keep it in the reader, as optional");
            }
            for (var keyword : reader.properties()) {
                keyword(keyword.getKey(), reader, writer, path);
            }
            if (writer.kinds.contains(Kind.OBJECT)) {
                declaredProperties(reader, writer, path);
                otherProperties(reader, writer, path);
            }
            if (writer.kinds.contains(Kind.ARRAY)) {
                items(reader, writer, path);
            }
        }
        budget.leave();
        budget.leave();
    }

    /** A finite set of values is simply validated. */
    private void acceptsValues(JsonNode reader, Conjunction writer, Set<String> values, String path) {
        Schema validator = compile(reader, readerPatterns);
        for (String text : values) {
            JsonNode value = JsonReader.readSchema(text);
            if (Validation.firstError(validator, readerPatterns, value, budget) != null
                    && writer.parts.stream()
                            .filter(JsonNode::isObject)
                            .allMatch(part ->
                                    Validation.firstError(compile(part, writerPatterns), writerPatterns, value, budget)
                                            == null)) {
                report(path, "the reader rejects the writer's value " + JsonReader.describe(value), "keep allowing it");
                return;
            }
        }
    }

    private Schema compile(JsonNode schema, Patterns patterns) {
        budget.spend(STEPS_PER_CLAIM + JsonReader.heapBytes(schema) / 64);
        return Validation.compile(schema, patterns);
    }

    /** Splits the writer at an anyOf or oneOf that the reader does not repeat. False if there is none. */
    private boolean acceptsEachBranch(JsonNode reader, Conjunction writer, String path) {
        for (String keyword : List.of("anyOf", "oneOf")) {
            for (JsonNode branches : writer.all(keyword)) {
                if (writer.parts.stream().noneMatch(part -> id(part) == id(branches))
                        && !hasSame(readers.and(reader).all(keyword), branches)) {
                    branches.forEach(branch -> accepts(reader, writer.and(branches, branch), path));
                    return true;
                }
            }
        }
        return false;
    }

    private void keyword(String keyword, JsonNode reader, Conjunction writer, String path) {
        JsonNode value = reader.get(keyword);
        if (Collections.disjoint(writer.kinds, constrainedBy(keyword))) {
            return;
        }
        switch (keyword) {
            case "type" -> type(value, writer, path);
            case "allOf" -> value.forEach(part -> accepts(part, writer, path));
            case "anyOf", "oneOf" -> {
                if (!hasSame(writer.all(keyword), value)) {
                    writer.kinds.forEach(kind -> anyBranch(value, keyword.equals("oneOf"), writer.only(kind), path));
                }
            }
            case "required" -> required(value, writer.required(), path);
            case "dependentRequired" ->
                value.forEachEntry((name, names) -> {
                    Set<String> present = writer.required();
                    writer.all(keyword).forEach(own -> own.path(name).forEach(other -> present.add(other.textValue())));
                    required(names, present, path);
                });
            case "dependentSchemas" ->
                value.forEachEntry((name, schema) -> accepts(
                        schema,
                        writer.only(Kind.OBJECT)
                                .and(writer.all(keyword).stream()
                                        .map(own -> own.path(name))
                                        .toArray(JsonNode[]::new)),
                        path));
            case "propertyNames" ->
                accepts(value, writer.of(writer.all(keyword)).and(STRING), child(path, "(name)"));
            case "if" -> unchanged(reader, writer, path, "if", "then", "else");
            case "contains" -> unchanged(reader, writer, path, "contains", "minContains", "maxContains");
            case "not", "pattern", "uniqueItems", "enum", Normalizer.UNRESOLVED ->
                unchanged(reader, writer, path, keyword);
            case "unevaluatedProperties", "unevaluatedItems" -> {
                if (!value.booleanValue()) {
                    report(
                            path,
                            "a change to a schema with " + keyword + " cannot be checked",
                            "use additionalProperties or items instead");
                }
            }
            case "multipleOf" -> {
                if (!isMultiple(writer, value.decimalValue())) {
                    report(path, "the writer allows numbers outside the reader's multipleOf of " + value, RELAX);
                }
            }
            default -> {
                if (value.isNumber() && !keyword.endsWith("Contains") && !writer.satisfies(keyword, value)) {
                    report(path, "the writer allows values beyond the reader's " + keyword + " of " + value, RELAX);
                }
            }
        }
    }

    private static Set<Kind> constrainedBy(String keyword) {
        return switch (keyword) {
            case "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf" ->
                EnumSet.of(Kind.INTEGER, Kind.FRACTION);
            case "minLength", "maxLength", "pattern" -> EnumSet.of(Kind.STRING);
            case "minItems", "maxItems", "uniqueItems", "contains", "unevaluatedItems" -> EnumSet.of(Kind.ARRAY);
            case "minProperties",
                    "maxProperties",
                    "required",
                    "propertyNames",
                    "dependentRequired",
                    "dependentSchemas",
                    "unevaluatedProperties" -> EnumSet.of(Kind.OBJECT);
            default -> EnumSet.allOf(Kind.class);
        };
    }

    private void type(JsonNode type, Conjunction writer, String path) {
        Set<Kind> missing = EnumSet.copyOf(writer.kinds);
        missing.removeAll(Conjunction.kindsOf(type));
        if (!missing.isEmpty()) {
            report(
                    path,
                    "the writer allows " + describe(missing) + ", but the reader's type is " + type,
                    "keep the type, list both in the reader, or use a new property");
        }
    }

    private static boolean isMultiple(Conjunction writer, BigDecimal divisor) {
        return (!writer.kinds.contains(Kind.FRACTION)
                        && BigDecimal.ONE.remainder(divisor).signum() == 0)
                || writer.all("multipleOf").stream()
                        .anyMatch(own -> own.decimalValue().remainder(divisor).signum() == 0);
    }

    private void required(JsonNode names, Set<String> present, String path) {
        budget.spend(names.size());
        for (JsonNode name : names) {
            if (!present.contains(name.textValue())) {
                report(
                        child(path, name.textValue()),
                        "the reader requires it, and the writer does not",
                        "make it optional in the reader; a default does not fill it in");
            }
        }
    }

    /** For keywords whose changes cannot be compared. */
    private void unchanged(JsonNode reader, Conjunction writer, String path, String... keywords) {
        budget.spend(writer.parts.size());
        if (writer.parts.stream()
                .noneMatch(part -> List.of(keywords).stream()
                        .allMatch(keyword -> equivalence.same(reader.path(keyword), part.path(keyword))))) {
            report(
                    path,
                    "the reader has a '" + String.join("/", keywords)
                            + "' that the writer lacks or has in another form",
                    "keep it unchanged, or remove it from the reader");
        }
    }

    private void anyBranch(JsonNode branches, boolean exactlyOne, Conjunction writer, String path) {
        List<JsonNode> candidates = branches.valueStream()
                .filter(branch -> !disjoint(readers.and(branch), writer, 2))
                .toList();
        List<Incompatibility> closest = null;
        for (JsonNode branch : candidates) {
            int foundBefore = found.size();
            int trailBefore = trail.size();
            accepts(branch, writer, path);
            if (found.size() == foundBefore
                    && exactlyOne
                    && candidates.stream()
                                    .filter(other -> !isExcluded(other, writer))
                                    .count()
                            > 1) {
                report(
                        path,
                        "a value of the writer's may match several branches of the reader's oneOf",
                        "use anyOf, or give each branch a required property with its own const");
            }
            if (found.size() == foundBefore) {
                return;
            }
            List<Incompatibility> problems = found.subList(foundBefore, found.size());
            closest = closest == null || problems.size() < closest.size() ? List.copyOf(problems) : closest;
            problems.clear();
            // What was proved on the way may rest on the failed claim.
            while (trail.size() > trailBefore) {
                assumed.remove(trail.remove(trail.size() - 1));
            }
        }
        if (closest == null) {
            report(path, "no branch of the reader's accepts the writer's " + describe(writer.kinds), "keep its branch");
        } else {
            found.addAll(closest);
        }
    }

    /** Whether the writer's own oneOf rules out a branch, because it has the same one and another was chosen. */
    private boolean isExcluded(JsonNode branch, Conjunction writer) {
        Set<Integer> chosen = new HashSet<>(writer.parts.stream().map(this::id).toList());
        for (JsonNode branches : writer.all("oneOf")) {
            budget.spend(branches.size());
            List<JsonNode> others = branches.valueStream()
                    .filter(own -> !chosen.contains(id(Target.follow(own))))
                    .toList();
            if (others.size() < branches.size() && hasSame(others, branch)) {
                return true;
            }
        }
        return false;
    }

    /** Looks at types, constants and required properties, which is how branches are usually told apart. */
    private boolean disjoint(Conjunction reader, Conjunction writer, int depth) {
        Set<Kind> common = EnumSet.copyOf(reader.kinds);
        common.retainAll(writer.kinds);
        Set<String> readerValues = reader.values();
        Set<String> writerValues = writer.values();
        if (common.isEmpty()
                || (readerValues != null && writerValues != null && Collections.disjoint(readerValues, writerValues))) {
            return true;
        } else if (depth == 0 || !common.equals(EnumSet.of(Kind.OBJECT))) {
            return false;
        }
        Set<String> required = reader.required();
        required.addAll(writer.required());
        return required.stream().anyMatch(name -> disjoint(reader.property(name), writer.property(name), depth - 1));
    }

    private void declaredProperties(JsonNode reader, Conjunction writer, String path) {
        JsonNode patterns = reader.path("patternProperties");
        Set<String> declared = new TreeSet<>();
        writer.all("properties").forEach(properties -> properties.fieldNames().forEachRemaining(declared::add));
        Set<String> names =
                new TreeSet<>(reader.has("additionalProperties") || !patterns.isEmpty() ? declared : Set.of());
        reader.path("properties").fieldNames().forEachRemaining(names::add);
        budget.spend(declared.size() + names.size());
        // Unchanged patterns that cannot be matched still apply alike to a name that both sides declare.
        boolean skipPatterns = patterns.propertyStream()
                        .anyMatch(entry -> readerPatterns.get(entry.getKey()).matcher() == null)
                && hasSame(writer.all("patternProperties"), patterns);
        for (String name : names) {
            String at = child(path, name);
            if (skipPatterns
                    && declared.contains(name)
                    && reader.path("properties").has(name)) {
                List<JsonNode> written = writer.all("properties").stream()
                        .map(own -> own.path(name))
                        .toList();
                accepts(reader.path("properties").get(name), writer.of(written), at);
                continue;
            }
            int foundBefore = found.size();
            Conjunction written = writer.property(name);
            readers.propertySchemas(reader, name).forEach(schema -> accepts(schema, written, at));
            if (found.size() > foundBefore && !declared.contains(name) && written.parts.isEmpty()) {
                found.subList(foundBefore, found.size()).clear();
                report(
                        at,
                        "the reader adds this property to an open model: the writer lacks \"additionalProperties\":"
                                + " false, so its data may hold any value under this name",
                        "close the model with \"additionalProperties\": false, in one version that is registered with"
                                + " compatibility NONE, and optional properties can be added from then on; or declare"
                                + " this one without constraints, as {}");
            }
        }
    }

    private void otherProperties(JsonNode reader, Conjunction writer, String path) {
        JsonNode patterns = reader.path("patternProperties");
        // One part of the writer bounds the undeclared properties: preferably one that closes the object.
        JsonNode part = writer.parts.stream()
                .filter(own -> own.has("additionalProperties"))
                .findFirst()
                .or(() -> writer.parts.stream()
                        .filter(own -> own.has("patternProperties"))
                        .findFirst())
                .orElse(JsonNodeFactory.instance.missingNode());
        JsonNode ownPatterns = part.path("patternProperties");
        patterns.forEachEntry((pattern, schema) -> {
            String at = child(path, "/" + pattern + "/");
            accepts(
                    schema,
                    writer.of(List.of(
                            ownPatterns.has(pattern) ? ownPatterns.get(pattern) : part.path("additionalProperties"))),
                    at);
            if (!ownPatterns.has(pattern)) {
                ownPatterns.forEach(own -> accepts(schema, writer.of(List.of(own)), at));
            }
        });
        JsonNode additional = reader.path("additionalProperties");
        ownPatterns.forEachEntry((pattern, own) -> {
            if (!patterns.has(pattern)) {
                accepts(additional, writer.of(List.of(own)), child(path, "/" + pattern + "/"));
            }
        });
        if (additional.isBoolean() && !additional.booleanValue() && !part.has("additionalProperties")) {
            report(
                    path,
                    "the reader has \"additionalProperties\": false, and the writer allows any property",
                    "leave the model open, or close it in one version that is registered with compatibility NONE");
        } else {
            accepts(additional, writer.of(List.of(part.path("additionalProperties"))), child(path, "*"));
        }
    }

    private void items(JsonNode reader, Conjunction writer, String path) {
        int prefix = writer.all("prefixItems").stream()
                .mapToInt(JsonNode::size)
                .reduce(reader.path("prefixItems").size(), Math::max);
        int count = writer.all("maxItems").stream().mapToInt(JsonNode::intValue).reduce(prefix + 1, Math::min);
        for (int i = 0; i < count; i++) {
            accepts(Conjunction.itemSchema(reader, i), writer.item(i), path + (i < prefix ? "[" + i + "]" : "[]"));
        }
    }

    private boolean hasSame(List<JsonNode> schemas, JsonNode schema) {
        return schemas.stream().anyMatch(other -> equivalence.same(schema, other));
    }

    private int id(JsonNode schema) {
        return ids.computeIfAbsent(schema, key -> ids.size());
    }

    private void report(String path, String problem, String remedy) {
        found.add(new Incompatibility(path, problem, remedy));
    }

    private static String child(String path, String name) {
        return (path.length() > PATH_CHARS_MAX ? "..." + path.substring(PATH_CHARS_MAX / 2) : path) + "."
                + JsonReader.abbreviate(name);
    }

    private static String describe(Set<Kind> kinds) {
        return String.join(
                ", ",
                kinds.stream()
                        .map(kind ->
                                kind == Kind.FRACTION ? "number" : kind.name().toLowerCase(Locale.ROOT))
                        .toList());
    }
}
