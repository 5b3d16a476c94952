package io.flotilla.schema.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonValidationTest {
    /** Frozen: ids are derived from it. */
    @Test
    void canonicalFormIsPinned() {
        ParsedSchema schema = parse("""
                {"title":"é \\"😀\\"\\n/",
                "enum":[1.0,-0.0,1e2,0.15,1e19,12345678901234567890,null,true],"B":{},"a":[]}""");
        assertThat(schema.canonicalForm())
                .asString(UTF_8)
                .isEqualTo("{\"B\":{},\"a\":[],\"enum\":[1,0,100,15e-2,1e19,12345678901234567890,null,true],"
                        + "\"title\":\"\\u00e9 \\u0022\\ud83d\\ude00\\u0022\\u000a/\"}");
    }

    @Test
    void savedFormsAreOneSchema() {
        ParsedSchema saved =
                parse("\uFEFF// order\r\n{ \"type\" : \"string\", /* a */\r\n \"title\": \"a // b\" }\r\n// end");
        assertThat(saved.text()).isEqualTo("{\"type\":\"string\",\"title\":\"a // b\"}");
        assertThat(saved.canonicalForm())
                .isEqualTo(parse("{\"title\":\"\\u0061 // b\",\"type\":\"string\"}")
                        .canonicalForm());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"properties":{"a":{"items":{"type":"integer"}}}} | {"a":[1.0]} | {"a":[1,"x"]} | $.a[1]: string found
            {"required":["a"]} | {"a":1} | {} | $: required property 'a'
            {"additionalProperties":false} | {} | {"b":1} | property 'b'
            {"enum":[1,{"a":[2]}]} | {"a":[2.0]} | 3 | 3 is not an allowed value
            {"const":"a","enum":["a","b"]} | "a" | "b" | not an allowed value
            {"multipleOf":2} | 9007199254740994 | 9007199254740993 | multiple of 2
            {"multipleOf":0.01} | 19.99 | 1e999999999 | exceeds the limit of 400
            {"uniqueItems":true} | [1,"1"] | [{"a":1},{"a":1.0}] | unique
            {"pattern":"^\\\\u00e9+$"} | "é" | "e" | does not match
            {"pattern":"^(a+)+$"} | "a" | "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!" | does not match
            {"pattern":"^(?!a)"} | "b" | "a" | does not match
            {"pattern":"(?x) a"} | 1 | "a" | use the syntax of ECMA-262
            {"patternProperties":{"^(?!x-)":false}} | {"x-a":1} | {"a":1} | $.a
            {"patternProperties":{"^(?!x-)":true},"additionalProperties":false} | {"a":1} | {"x-a":1} | 'x-a'
            {"pattern":"((a{999}){999}){999}"} | 1 | "b" | does not match
            {"pattern":"(?i)[\\u1c80-\\u1c88]"} | "\\u1c80" | "b" | does not match
            {"format":"email","maxLength":1} | "x" | "xx" | at most 1
            {"minimum":1,"exclusiveMinimum":true} | 2 | 1 | exclusive minimum
            {"items":[{"type":"null"}],"additionalItems":false} | [null] | [null,1] | $
            {"items":[],"additionalItems":false} | [] | [1] | $
            {"items":{"$id":"b","$ref":"#/c"},"c":{"type":"null"}} | [null] | [1] | null expected
            {"dependencies":{"a":["b"]}} | {"b":1} | {"a":1} | 'b'
            {"$ref":"#/definitions/a%20b","type":"null","definitions":{"a b":{"type":"string"}}} | "a" | null | string
            {"$ref":"#a","definitions":{"x":{"$id":"#a","type":"string"}}} | "a" | 1 | string expected
            {"$ref":"http://json-schema.org/draft-07/schema#"} | {} | 1 | object
            {"oneOf":[{"type":"null"},{"items":{"type":"null"}}]} | [] | [1] | $[0]: integer found
            {"$schema":"urn:unknown","type":"null"} | null | 1 | null expected
            {"$schema":"https://json-schema.org/draft/2020-12/schema","$ref":"#/$defs/a","unevaluatedProperties":false,\
                "$defs":{"a":{"properties":{"a":true}}}} | {"a":1} | {"a":1,"b":1} | 'b'
            {"$schema":"https://json-schema.org/draft/2020-12/schema","contains":true,"maxContains":0} | 1 | [1] | $
            {"prefixItems":[{"type":"integer"},{"type":"string"}]} | [1,"a"] | [1,2] | $[1]: integer found
            {"prefixItems":[{"type":"integer"}],"items":{"type":"string"}} | [1,"a"] | [1,2] | $[1]: integer found
            {"prefixItems":[{"minimum":1}],"items":[{"maximum":1}]} | [1] | [0] | minimum
            {"prefixItems":[true],"unevaluatedItems":false} | [1] | [1,2] | $
            {"$schema":"http://json-schema.org/schema#","prefixItems":[false]} | [] | [1] | $[0]
            {"$schema":"http://json-schema.org/draft-07/schema#","prefixItems":[false],"maxItems":1} | [1] | [1,2] | 1
            {"dependentRequired":{"a":["b"]},"dependencies":{"a":["c"]}} | {"a":1,"b":1,"c":1} | {"a":1,"c":1} | 'b'
            {"dependentSchemas":{"a":{"required":["b"]}}} | {"b":1} | {"a":1} | 'b'
            {"contains":{"const":1},"minContains":2,"maxContains":2} | [1,1] | [1] | $
            {"allOf":[{"properties":{"a":true}}],"unevaluatedProperties":false} | {"a":1} | {"b":1} | 'b'
            {"$ref":"#/$defs/a","maximum":1,"$defs":{"a":{"type":"integer"}}} | 1 | 2 | maximum
            {"type":"array","items":{"$recursiveRef":"#"}} | [[]] | [1] | array expected
            {"items":{"$dynamicRef":"#a"},"$defs":{"a":{"$dynamicAnchor":"a","type":"null"}}} | [null] | [1] | null
            {"anyOf":[{"type":"null"},{"$ref":"#"}]} | null | 1 | deeper than the limit
            """)
    void valuesAreValidated(String schema, String valid, String invalid, String message) {
        assertThat(parse(schema).encode(valid, "")).asString(UTF_8).isEqualTo(valid);
        assertThatThrownBy(() -> parse(schema).encode(invalid, ""))
                .isInstanceOf(SchemaException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            [] | #: expected a schema
            {"type":"object" | invalid JSON at line 1
            {"properties":{"a":{"type":"text"}}} | #/properties/a/type: expected null, boolean
            {"properties":{"a":{"required":true}}} | #/properties/a/required: expected an array
            {"anyOf":[]} | #/anyOf: expected at least one schema
            {"multipleOf":0} | a number above 0
            {"pattern":"(a"} | the regular expression is invalid
            {"$ref":"#"} | remove the cycle
            {"$ref":"#/definitions/a"} | is never fetched
            {"$ref":"classpath:draft-07/schema"} | is never fetched
            {"$ref":"customer.json"} | add a reference with this name
            """)
    void invalidSchemaIsRefused(String schema, String message) {
        assertThatThrownBy(() -> parse(schema))
                .isInstanceOf(SchemaException.class)
                .hasMessageContaining(message);
    }

    @Test
    void refToAnExistingFileOrServerIsNotOpened(@TempDir Path dir) throws Exception {
        var file = Files.writeString(dir.resolve("a.json"), "{}");
        try (var server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress("127.0.0.1", 0)).configureBlocking(false);
            String url = "http://127.0.0.1:" + server.socket().getLocalPort() + "/a.json";
            for (String uri : List.of(url, file.toUri().toString())) {
                assertThatThrownBy(() -> parse("{\"$ref\":\"" + uri + "\"}")).hasMessageContaining("never fetched");
                assertThat(parse("{\"$schema\":\"" + uri + "\"}").encode("1", ""))
                        .asString(UTF_8)
                        .isEqualTo("1");
            }
            assertThat(server.accept()).isNull();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "id.json, id.json",
        "id.json, ./id.json#",
        "id.json, urn:shop:id",
        "https://shop.example/s/id.json, id.json",
        "id.json, https://shop.example/s/id.json#/definitions/id",
        "my id, my id"
    })
    void referencesResolveByNameOrId(String name, String ref) {
        ParsedSchema id = parse("""
                {"$id":"urn:shop:id","allOf":[{"$ref":"#/definitions/id"}],"definitions":{"id":{"$ref":"int"}}}
                """, new Reference("int", parse("{\"type\":\"integer\"}")));
        ParsedSchema order = parse(
                "{\"$id\":\"https://shop.example/s/order.json\",\"items\":{\"$ref\":\"" + ref + "\"}}",
                new Reference(name, id));
        assertThat(order.encode("[ 1 ]", "")).asString(UTF_8).isEqualTo("[1]");
        assertThatThrownBy(() -> order.encode("[true]", "")).hasMessageContaining("$[0]: boolean found");
    }

    @Test
    void referenceThatNamesNoDraftKeepsItsKeywords() {
        ParsedSchema schema = parse(
                "{\"$schema\":\"http://json-schema.org/draft-07/schema#\",\"$ref\":\"pair\"}",
                new Reference("pair", parse("{\"prefixItems\":[{\"type\":\"null\"}]}")));
        assertThatThrownBy(() -> schema.encode("[1]", "")).hasMessageContaining("null expected");
    }

    @Test
    void exponentialSchemaEndsAtTheStepLimit() {
        String definitions = IntStream.range(0, 60)
                .mapToObj(i -> "\"d%d\":{\"allOf\":[{\"$ref\":\"#/d%d\"},{\"$ref\":\"#/d%2$d\"}]}".formatted(i, i + 1))
                .collect(Collectors.joining(","));
        ParsedSchema schema = parse("{\"$ref\":\"#/d0\"," + definitions + ",\"d60\":{}}");
        assertThatThrownBy(() -> schema.encode("1", "")).hasMessageContaining("steps");
    }

    @Test
    void valueAtTheDepthLimitIsValidated() {
        ParsedSchema tree = parse("{\"anyOf\":[{\"type\":\"null\"},{\"type\":\"array\",\"items\":{\"$ref\":\"#\"}}]}");
        assertThat(tree.encode("[".repeat(100) + "]".repeat(100), "")).hasSize(200);
        assertThatThrownBy(() -> tree.encode("[".repeat(1000) + "]".repeat(1000), ""))
                .hasMessageContaining("limit of 100");
    }

    @Test
    void oversizedSchemaIsRefused() {
        assertThatThrownBy(() -> parse("{\"not\":".repeat(101) + "{}" + "}".repeat(101)))
                .hasMessageContaining("limit of 100");
        assertThatThrownBy(() -> parse("{\"not\":".repeat(100_000))).hasMessageContaining("limit of 100");
        assertThatThrownBy(() -> parse("{\"allOf\":[" + "{},".repeat(190_000) + "{}]}"))
                .hasMessageContaining("20000 subschemas");
    }

    @Test
    void decodingGivesOneLineOfJson() {
        ParsedSchema schema = parse("false");
        ByteBuffer payload = ByteBuffer.wrap("{\n \"a b\": 1.50\n}\n".getBytes(UTF_8));
        assertThat(schema.decode(payload, 12)).asString(UTF_8).isEqualTo("{\"a b\":1.50}");
        assertThatThrownBy(() -> schema.decode(payload, 11)).hasMessageContaining("the limit is 11");
        assertThatThrownBy(() -> schema.decode(ByteBuffer.wrap(new byte[] {'"', -1, '"'}), 9))
                .hasMessageContaining("UTF-8");
        assertThatThrownBy(() -> schema.decode(ByteBuffer.wrap("1,2".getBytes(UTF_8)), 9))
                .hasMessageContaining("invalid JSON");
    }

    static ParsedSchema parse(String schema, Reference... references) {
        return Schemas.parse(SchemaFormat.JSON, schema, List.of(references));
    }
}
