package io.flotilla.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.Error;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.keyword.NonValidationKeyword;
import com.networknt.schema.path.NodePath;
import com.networknt.schema.path.PathType;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.text.CanonicalJson;
import io.flotilla.schema.text.JsonReader;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One run of networknt's validator on a normalized schema, within a {@link Budget}. The library sees no URI, so it has
 * nothing to fetch. {@code enum}, {@code uniqueItems} and {@code multipleOf} are ours, because the library's round
 * large integers, or take quadratic time when hash codes collide. Its {@code pattern} logs failures.
 */
final class Validation extends ExecutionContext {
    private static final Set<String> OWN_KEYWORDS =
            Set.of("$ref", "enum", "uniqueItems", "multipleOf", "pattern", Normalizer.UNRESOLVED);
    private static final Dialect DIALECT = Dialect.builder("urn:flotilla:normalized")
            .specificationVersion(SpecificationVersion.DRAFT_2020_12)
            .keywords(Dialects.getDraft202012().getKeywords().values().stream()
                    .filter(keyword -> !keyword.getValue().equals("format"))
                    .map(MeteredKeyword::new)
                    .toList())
            .keyword(new MeteredKeyword(new NonValidationKeyword(Normalizer.UNRESOLVED)))
            .build();
    private static final ExecutionConfig CONFIG =
            ExecutionConfig.builder().locale(Locale.ROOT).build();
    private static final int STEPS_PER_ERROR = 5;
    private static final int TREE_BYTES_PER_STEP = 32;

    /** For {@code unevaluatedProperties}, the library keeps what each keyword has seen. */
    private static final int STEPS_PER_ANNOTATION = 20;

    private final Patterns patterns;
    private final Budget budget;

    private Validation(Patterns patterns, Budget budget) {
        super(CONFIG);
        this.patterns = patterns;
        this.budget = budget;
    }

    static Schema compile(JsonNode schema, Patterns patterns) {
        SchemaRegistryConfig config = SchemaRegistryConfig.builder()
                // The library passes no context, so charge() has made the same match within the run's budget.
                .regularExpressionFactory(source -> name -> patterns.get(source).find(name, new Budget()))
                .pathType(PathType.JSON_PATH)
                .preloadSchema(false)
                .build();
        return SchemaRegistry.withDialect(
                        DIALECT,
                        registry ->
                                registry.schemaRegistryConfig(config).schemaLoader(loader -> loader.block(uri -> true)))
                .getSchema(schema);
    }

    static void check(Target root, JsonNode value) {
        Error error = firstError(root.validator(), root.patterns(), value, new Budget());
        if (error != null) {
            String path = error.getInstanceLocation().toString();
            throw new SchemaException((path.length() > 300 ? "..." + path.substring(path.length() - 300) : path) + ": "
                    + error.getMessage() + "; correct the value, or register a schema that allows it");
        }
    }

    static @Nullable Error firstError(Schema schema, Patterns patterns, JsonNode value, Budget budget) {
        Validation run = new Validation(patterns, budget);
        schema.validate(run, value);
        return run.getErrors().isEmpty() ? null : run.getErrors().get(0);
    }

    /** One error decides. The library gives each branch that it tries an empty list. */
    @Override
    public void addError(Error error) {
        budget.spend(STEPS_PER_ERROR);
        if (getErrors().isEmpty()) {
            super.addError(error);
        }
    }

    private void run(MeteredValidator keyword, JsonNode value, JsonNode root, NodePath path) {
        budget.spend(1);
        // If minContains exceeds maxContains, the library would also reject what is no array.
        if (!getErrors().isEmpty() || (!value.isArray() && keyword.name().endsWith("Contains"))) {
            return;
        }
        charge(keyword, value, path);
        budget.enter();
        if (keyword.library() != null) {
            keyword.library().validate(this, value, root, path);
        } else if (keyword.name().equals("$ref")) {
            Target.of(keyword.argument()).validator().validate(this, value, root, path);
        } else {
            String problem = problem(keyword.name(), keyword.argument(), value);
            if (problem != null) {
                addError(Error.builder()
                        .instanceLocation(path)
                        .messageSupplier(() -> problem)
                        .build());
            }
        }
        budget.leave();
        List<Error> errors = getErrors();
        if (errors.size() > 1) {
            // Of the branches of anyOf and oneOf, the one that got furthest is most likely the intended one.
            Error deepest = Collections.max(
                    errors, Comparator.comparingInt(e -> e.getInstanceLocation().getNameCount()));
            errors.clear();
            errors.add(deepest);
        }
    }

    private void charge(MeteredValidator keyword, JsonNode value, NodePath path) {
        JsonNode argument = keyword.argument();
        switch (keyword.name()) {
            case "minLength", "maxLength" -> budget.spendOn(value.isTextual() ? value.textValue() : "", 1);
            case "patternProperties", "additionalProperties" ->
                value.forEachEntry((name, ignored) -> {
                    budget.spendOn(name, 1);
                    keyword.schema()
                            .path("patternProperties")
                            .forEachEntry(
                                    (source, schema) -> patterns.get(source).find(name, budget));
                });
            case "dependentRequired" -> argument.forEach(names -> budget.spend(1 + names.size()));
            case "properties", "required" -> budget.spend(argument.size() / 4);
            default -> {}
        }
        if (value.isNumber() && !value.isInt() && !value.isLong()) {
            budget.spend(digits(value) * digits(value) / 256);
        } else if (keyword.name().startsWith("dependent")) {
            budget.spend(value.size());
        }
        if (value.isContainerNode() && (isUnevaluatedPropertiesPresent() || isUnevaluatedItemsPresent())) {
            int seen = getAnnotations().asMap().getOrDefault(path, List.of()).size();
            budget.spend(STEPS_PER_ANNOTATION
                    + value.size()
                    + (seen + 1L) * getEvaluationPath().getNameCount());
        }
    }

    private @Nullable String problem(String keyword, JsonNode argument, JsonNode value) {
        if (keyword.equals(Normalizer.UNRESOLVED)) {
            throw new SchemaException(Normalizer.unresolved(argument.textValue()));
        } else if (keyword.equals("enum") && !argument.has(canonical(value))) {
            var values = argument.propertyStream().limit(5).map(entry -> JsonReader.abbreviate(entry.getKey()));
            return JsonReader.describe(value) + " is not an allowed value, such as " + values.toList();
        } else if (keyword.equals("pattern") && value.isTextual()) {
            return patterns.get(argument.textValue()).find(value.textValue(), budget)
                    ? null
                    : "does not match the pattern " + JsonReader.describe(argument);
        } else if (keyword.equals("multipleOf") && value.isNumber()) {
            budget.spend(4 * digits(argument));
            return value.decimalValue().remainder(argument.decimalValue()).signum() == 0
                    ? null
                    : "must be a multiple of " + argument;
        } else if (keyword.equals("uniqueItems") && value.isArray()) {
            Set<String> seen = new HashSet<>();
            return value.valueStream().allMatch(item -> seen.add(canonical(item))) ? null : "the items must be unique";
        }
        return null;
    }

    private static long digits(JsonNode number) {
        return number.decimalValue().precision()
                + Math.abs((long) number.decimalValue().scale());
    }

    private String canonical(JsonNode value) {
        budget.spend(JsonReader.heapBytes(value) / TREE_BYTES_PER_STEP);
        return CanonicalJson.text(value);
    }

    private record MeteredKeyword(Keyword library) implements Keyword {
        @Override
        public String getValue() {
            return library.getValue();
        }

        @Override
        public KeywordValidator newValidator(
                SchemaLocation location, JsonNode argument, Schema parent, SchemaContext context) throws Exception {
            KeywordValidator validator = OWN_KEYWORDS.contains(getValue())
                    ? null
                    : library.newValidator(location, argument, parent, context);
            return new MeteredValidator(getValue(), argument, parent.getSchemaNode(), location, validator);
        }
    }

    private record MeteredValidator(
            String name,
            JsonNode argument,
            JsonNode schema,
            SchemaLocation location,
            @Nullable KeywordValidator library)
            implements KeywordValidator {
        @Override
        public void validate(ExecutionContext context, JsonNode value, JsonNode root, NodePath path) {
            ((Validation) context).run(this, value, root, path);
        }

        @Override
        public String getKeyword() {
            return name;
        }

        @Override
        public SchemaLocation getSchemaLocation() {
            return location;
        }
    }
}
