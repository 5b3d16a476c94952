package io.flotilla.schema.json;

import static io.flotilla.schema.json.JsonValidationTest.parse;
import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.text.JsonReader;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the rewriting and the comparison against an unmodified validator, on small random schemas and values. */
class RandomSchemasTest {
    private static final long SEED = Long.getLong("flotilla.fuzz.seed", 1);
    private static final int SCHEMAS = Integer.getInteger("flotilla.fuzz.inputs", 60);

    /**
     * S stands for a schema, R for a schema or a recursion, V for a value and N for a small number. The library wrongly
     * applies uniqueItems to objects, and the keywords of the last line to draft 7.
     */
    private static final String KEYWORDS = """
            "type":"object"|"type":"array"|"type":"integer"|"type":["number","null"]|"type":"string"|"enum":[V,V]
            "const":V|"minimum":N|"exclusiveMaximum":N.5|"exclusiveMinimum":N|"maximum":N|"multipleOf":2
            "multipleOf":0.5|"minLength":N|"maxLength":N|"pattern":"^a"|"minItems":N|"maxItems":N|"items":R
            "anyOf":[{"type":"array","uniqueItems":true},S]|"contains":S|"required":["a"]|"required":["a","b"]
            "minProperties":N|"maxProperties":N|"properties":{"a":R}|"properties":{"a":S,"b":S}
            "patternProperties":{"^a":S}|"patternProperties":{"b":S}|"additionalProperties":R|"propertyNames":S
            "additionalProperties":false|"allOf":[S,S]|"anyOf":[S,S]|"oneOf":[S,S]|"oneOf":[S,S,S]|"not":S
            "if":S,"then":S|"if":S,"else":S|"dependentRequired":{"a":["b"]}|"dependentSchemas":{"a":S}
            "prefixItems":[S,S]|"unevaluatedProperties":S|"unevaluatedItems":S
            "contains":S,"maxContains":2|"contains":S,"minContains":N
            """;

    private static final String DRAFT_7_KEYWORDS = """
            "items":[S,S]|"items":[S],"additionalItems":S|"dependencies":{"a":["b"],"b":S}""";

    private List<String> templates;
    private final Random random = new Random(SEED);

    @ParameterizedTest
    @CsvSource({"DRAFT_7, $schema", "DRAFT_2020_12, $schema", "DRAFT_2020_12, title"})
    void readerThatPassesAcceptsEveryValueOfTheWriter(SpecificationVersion draft, String draftKeyword) {
        String all = draft == SpecificationVersion.DRAFT_7
                ? KEYWORDS.replaceFirst(".*maxContains.*\n", DRAFT_7_KEYWORDS)
                : KEYWORDS;
        templates = List.of(all.split("[|\n]"));
        List<String> values =
                Stream.generate(() -> value(2)).limit(300).distinct().toList();
        int compatible = 0;
        for (int i = 0; i < SCHEMAS; i++) {
            String first = "{\"" + draftKeyword + "\":\"" + draft.getDialectId() + "\"," + keywords(2, 3) + "}";
            List<String> texts = List.of(first, changed(first), changed(first), changed(changed(first)));
            List<ParsedSchema> schemas =
                    texts.stream().map(JsonValidationTest::parse).toList();
            List<BitSet> accepted =
                    texts.stream().map(text -> accepted(draft, text, values)).toList();
            assertThat(schemas.get(0).checkReads(parse(first))).as(first).isEmpty();
            for (int pair = 0; pair < 16; pair++) {
                if (schemas.get(pair / 4).checkReads(schemas.get(pair % 4)).isEmpty()) {
                    BitSet reader = accepted.get(pair / 4);
                    BitSet writer = accepted.get(pair % 4);
                    assertThat(writer.stream()
                                    .filter(value -> !reader.get(value))
                                    .mapToObj(values::get))
                            .as("seed %d: %s reads %s", SEED, texts.get(pair / 4), texts.get(pair % 4))
                            .isEmpty();
                    compatible += reader.equals(writer) ? 0 : 1;
                }
            }
        }
        assertThat(compatible).isGreaterThan(SCHEMAS / 4);
    }

    private static BitSet accepted(SpecificationVersion draft, String text, List<String> values) {
        ParsedSchema ours = parse(text);
        Schema library = SchemaRegistry.withDefaultDialect(draft).getSchema(JsonReader.readSchema(text));
        BitSet accepted = new BitSet();
        for (int i = 0; i < values.size(); i++) {
            try {
                ours.encode(values.get(i), "");
                accepted.set(i);
            } catch (SchemaException e) {
                accepted.clear(i);
            }
            assertThat(accepted.get(i))
                    .as("seed %d: %s accepts %s", SEED, text, values.get(i))
                    .isEqualTo(library.validate(JsonReader.readValue(values.get(i)))
                            .isEmpty());
        }
        return accepted;
    }

    /** Adds a keyword to one subschema, or replaces one: the last of two equal keys counts. */
    private String changed(String schema) {
        int[] ends = IntStream.range(0, schema.length())
                .filter(i -> schema.startsWith(" }", i) || i == schema.length() - 1)
                .toArray();
        int at = ends[random.nextInt(ends.length)];
        return schema.substring(0, at) + "," + keywords(1, 1) + schema.substring(at);
    }

    private String schema(int depth) {
        return depth < 0 || random.nextInt(6) == 0
                ? String.valueOf(random.nextInt(3) > 0)
                : "{" + keywords(depth, 2) + " }";
    }

    private String keywords(int depth, int countMax) {
        String template = IntStream.rangeClosed(0, random.nextInt(countMax))
                .mapToObj(i -> templates.get(random.nextInt(templates.size())))
                .collect(Collectors.joining(","));
        return Pattern.compile("\\b[SRVN]\\b")
                .matcher(template)
                .replaceAll(match -> Matcher.quoteReplacement(
                        switch (match.group()) {
                            case "N" -> String.valueOf(random.nextInt(3));
                            case "V" -> value(1);
                            case "R" -> random.nextInt(4) == 0 ? "{\"$ref\":\"#\"}" : schema(depth - 1);
                            default -> schema(depth - 1);
                        }));
    }

    private String value(int depth) {
        List<String> scalars = List.of("null", "true", "0", "1", "2", "3", "0.5", "2.25", "\"\"", "\"a\"", "\"bab\"");
        return switch (depth == 0 ? 0 : random.nextInt(4)) {
            case 0 -> scalars.get(random.nextInt(scalars.size()));
            case 1 ->
                Stream.generate(() -> value(depth - 1))
                        .limit(random.nextInt(4))
                        .collect(Collectors.joining(",", "[", "]"));
            default ->
                Stream.of("a", "b", "ab", "c")
                        .filter(name -> random.nextInt(3) == 0)
                        .map(name -> '"' + name + "\":" + value(depth - 1))
                        .collect(Collectors.joining(",", "{", "}"));
        };
    }
}
