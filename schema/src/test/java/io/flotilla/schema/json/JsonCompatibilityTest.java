package io.flotilla.schema.json;

import static io.flotilla.schema.json.JsonValidationTest.parse;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.schema.api.Incompatibility;
import io.flotilla.schema.api.Reference;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonCompatibilityTest {
    /** Each row has a wider schema, a narrower one, and why the narrower cannot read the wider. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"type":"number"} | {"type":"integer"} | $: the writer allows number
            {"type":["string","null"]} | {"type":"string"} | the writer allows null
            true | false | the reader forbids it
            {"maximum":2} | {"exclusiveMaximum":2} | exclusiveMaximum of 2
            {"minimum":1} | {"type":"integer","exclusiveMinimum":0} | the writer allows
            {"minLength":1} | {"minLength":2} | minLength of 2
            {"maxItems":3} | {"maxItems":2} | maxItems of 2
            {"multipleOf":0.5} | {"multipleOf":1.5} | multipleOf of 1.5
            {} | {"pattern":"a"} | 'pattern'
            {"pattern":"^(?!a)"} | {"enum":["b"]} | 'enum'
            {"uniqueItems":false} | {"uniqueItems":true} | 'uniqueItems'
            {"enum":["a","b"]} | {"const":"a"} | rejects the writer's value "b"
            {"type":"string","maxLength":2} | {"enum":["a","bb"]} | 'enum'
            {"required":["a"]} | {"required":["b","a"]} | $.b: the reader requires it
            {} | {"additionalProperties":false} | leave the model open
            {"properties":{"a":{}},"additionalProperties":false} | {"additionalProperties":false} | $.a: the reader forb
            {"additionalProperties":{"type":"number"}} | \
                {"properties":{"a":{"type":"integer"}},"additionalProperties":{"type":"number"}} | $.a: the writer
            {"patternProperties":{"^a":{"type":"number"}}} | {"patternProperties":{"^a":{"type":"integer"}}} | $./^a/
            {"propertyNames":{"maxLength":3}} | {"propertyNames":{"maxLength":2}} | $.(name)
            {"dependencies":{"a":["b"]}} | {"dependencies":{"a":["b","c"]}} | $.c
            {"items":{"type":"number"}} | {"items":{"type":"integer"}} | $[]: the writer
            {"items":[{},{}],"additionalItems":false} | {"items":[{}],"additionalItems":false} | $[1]
            {"prefixItems":[{"type":"number"}]} | {"prefixItems":[{"type":"integer"}]} | $[0]: the writer
            {"dependentRequired":{"a":["b"]}} | {"dependentRequired":{"a":["b","c"]}} | $.c
            {} | {"unevaluatedProperties":false} | leave the model open
            {"$ref":"#/$defs/a","$defs":{"a":{}}} | {"$ref":"#/$defs/a","maximum":1,"$defs":{"a":{}}} | maximum of 1
            {"anyOf":[{"type":"null"},{"type":"string"}]} | {"type":"string"} | the writer allows null
            {"oneOf":[{"type":"null"},{"type":"array","maxItems":2}]} | \
                {"oneOf":[{"type":"array","maxItems":1},{"type":"null"}]} | maxItems of 1
            {"type":"object","required":["k"],"oneOf":[{"properties":{"k":{"const":1}}},\
                {"properties":{"k":{"const":2}}}]} | \
                {"type":"object","required":["k"],"oneOf":[{"properties":{"k":{"const":1}}}]} | no branch
            {"allOf":[{"type":"string"}]} | {"allOf":[{"maxLength":1},{"type":"string"}]} | maxLength
            {"not":{"const":1},"if":{"minimum":1},"then":{"maximum":3}} | \
                {"not":{"const":1},"if":{"minimum":1},"then":{"maximum":3},"type":"integer"} | the writer allows
            {"properties":{"a":{"$ref":"#"},"b":{"type":"number"}}} | \
                {"properties":{"a":{"$ref":"#"},"b":{"type":"integer"}}} | $.b: the writer
            """)
    void onlyTheWiderSchemaReadsTheOther(String wide, String narrow, String problem) {
        assertThat(check(wide, narrow)).isEmpty();
        assertThat(check(narrow, wide).toString()).contains(problem);
    }

    /** confluentinc/schema-registry#2927 */
    @Test
    void propertyAddedToAnOpenModelGetsARemedyThatWorks() {
        String open = "{\"type\":\"object\",\"properties\":{\"id\":{\"type\":\"integer\"}%s}%s}";
        String note = ",\"note\":{\"type\":\"string\"}";
        String closed = ",\"additionalProperties\":false";

        assertThat(check(open.formatted(note, ""), open.formatted("", "")))
                .singleElement()
                .satisfies(found -> {
                    assertThat(found.path()).isEqualTo("$.note");
                    assertThat(found.problem()).contains("open model");
                    assertThat(found.remedy()).contains("\"additionalProperties\": false", "as {}");
                });
        assertThat(check(open.formatted(note, closed), open.formatted("", closed)))
                .isEmpty();
        assertThat(check(open.formatted(",\"note\":{}", ""), open.formatted("", "")))
                .isEmpty();
    }

    @Test
    void annotationsAndPlacesOfDefinitionsDoNotCount() {
        assertThat(check(
                        "{\"not\":{\"$ref\":\"#/a\"},\"a\":{\"pattern\":\"(?=a)\",\"title\":\"a\"}}",
                        "{\"description\":\"b\",\"not\":{\"pattern\":\"(?=a)\",\"default\":1,"
                                + "\"x-pii\":true},\"type\":\"string\"}"))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"^(?!x)", "(?x) a"})
    void unchangedPatternThatRe2LacksDoesNotBlockOtherChanges(String pattern) {
        String schema = "{\"patternProperties\":{\"" + pattern
                + "\":{\"type\":\"number\"}},\"properties\":{\"a\":{\"maximum\":%d}}}";
        assertThat(check(schema.formatted(2), schema.formatted(1))).isEmpty();
        assertThat(check(schema.formatted(1), schema.formatted(2))).isNotEmpty();
    }

    /** Aiven-Open/karapace#1329, confluentinc/schema-registry#3779, Apicurio/apicurio-registry#6031 */
    @ParameterizedTest
    @CsvSource({"draft-07/schema#, $ref", "draft/2019-09/schema, $recursiveRef", "draft/2020-12/schema, $ref"})
    void recursiveSchemasAreCompared(String draft, String ref) {
        String tree = """
                {"$schema":"https://json-schema.org/%s","$defs":{"children":{"items":{"%s":"#"}}},
                 "properties":{"children":{"$ref":"#/$defs/children"},"size":{"type":"%s"}}}""";
        String integers = tree.formatted(draft, ref, "integer");
        assertThat(check(integers, integers)).isEmpty();
        assertThat(check(tree.formatted(draft, ref, "number"), integers)).isEmpty();
        assertThat(check(integers, tree.formatted(draft, ref, "number")))
                .extracting(Incompatibility::path)
                .containsExactly("$.size");
    }

    @Test
    void overlappingBranchAddedToOneOfIsRejected() {
        assertThat(check("{\"oneOf\":[{\"type\":\"integer\"},{\"type\":\"number\"}]}", "{\"type\":\"integer\"}")
                        .toString())
                .contains("several branches");
    }

    @Test
    void changeInAReferenceIsFound() {
        String order = "{\"properties\":{\"id\":{\"$ref\":\"id\"}}}";
        var reader = parse(order, new Reference("id", parse("{\"type\":\"string\"}")));
        var writer = parse(order, new Reference("id", parse("{\"type\":\"integer\"}")));
        assertThat(reader.checkReads(writer)).extracting(Incompatibility::path).containsExactly("$.id");
    }

    @Test
    void sharedDefinitionsAreComparedOnce() {
        assertThat(check(chain(60, "number"), chain(60, "integer"))).isEmpty();
        assertThat(check(chain(60, "integer"), chain(60, "number"))).hasSize(1);
    }

    @Test
    void longChainPassesUnchangedAndIsOtherwiseUndecided() {
        assertThat(check(chain(5_000, "number"), chain(5_000, "number"))).isEmpty();
        assertThat(check(chain(5_000, "number"), chain(5_000, "integer")).toString())
                .contains("cannot be compared");
    }

    private static String chain(int length, String last) {
        return IntStream.range(0, length)
                .mapToObj(i -> "\"d%d\":{\"properties\":{\"a\":{\"$ref\":\"#/d%d\"},\"b\":{\"$ref\":\"#/d%2$d\"}}},"
                        .formatted(i, i + 1))
                .collect(Collectors.joining(
                        "", "{\"$ref\":\"#/d0\",", "\"d" + length + "\":{\"type\":\"" + last + "\"}}"));
    }

    private static List<Incompatibility> check(String reader, String writer) {
        return parse(reader).checkReads(parse(writer));
    }
}
