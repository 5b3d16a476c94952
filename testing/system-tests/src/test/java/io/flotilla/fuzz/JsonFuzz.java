package io.flotilla.fuzz;

import io.flotilla.schema.api.SchemaFormat;
import java.util.List;

/** Fuzzes JSON Schema's parser, comparison and validation, as {@link SchemaInput} describes. */
public final class JsonFuzz {
    private JsonFuzz() {}

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        SchemaInput.check(SchemaFormat.JSON, input);
    }

    static List<byte[]> seeds() {
        String tree = """
                {"$id":"urn:t","type":"object","required":["a"],"additionalProperties":false, /* tree */
                "properties":{"a":{"oneOf":[{"type":"null"},{"$ref":"#"}]},"b":{"$ref":"urn:t#/definitions/b"}},
                "patternProperties":{"^x\\\\d{1,3}":{"enum":[1,"é"]}},"definitions":{"b":{"maxLength":3}}}""";
        String tuple = """
                {"$schema":"http://json-schema.org/draft-04/schema#","uniqueItems":true,"additionalItems":false,
                "items":[{"minimum":1,"exclusiveMinimum":true,"multipleOf":0.5},{"dependencies":{"a":["b"]}}]}""";
        String modern = """
                {"$schema":"https://json-schema.org/draft/2020-12/schema","$ref":"#p","unevaluatedProperties":false,
                "$defs":{"p":{"$anchor":"p","properties":{"a":{"contains":{"const":1},"maxContains":1}}}},
                "if":{"not":{"minProperties":1}},"then":false,"propertyNames":{"pattern":"(?i)[a-c]|\\\\p{L}"}}""";
        return List.of(
                seed(tree, tree.replace(":3", ":4"), "{\"a\":{\"a\":null,\"x1\":1.0},\"b\":\"abc\"}"),
                seed(tuple, tuple.replace("0.5", "1"), "[1.5e0,{\"a\":1,\"b\":2}]"),
                seed(modern, "{\"anyOf\":[{\"const\":{}},{\"allOf\":[{\"type\":\"array\"}]}]}", "{\"a\":[1,2]}"));
    }

    private static byte[] seed(String schema, String other, String json) {
        return SchemaInput.seed(SchemaFormat.JSON, schema, other, json);
    }
}
