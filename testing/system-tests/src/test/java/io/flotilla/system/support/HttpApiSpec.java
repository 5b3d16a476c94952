package io.flotilla.system.support;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.dialect.Dialects;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks HTTP traffic against the OpenAPI file. Unlike a client, it also rejects fields that the file lacks. */
public final class HttpApiSpec {
    private static final String LOCATION = "memory:/openapi.json";
    private static final String JSON_SCHEMA = "/content/application~1json/schema";

    private final JsonNode document;
    private final SchemaRegistry schemas;

    public HttpApiSpec(String yaml) throws IOException {
        document = new YAMLMapper().readTree(yaml);
        document.findParents("properties").forEach(schema -> ((ObjectNode) schema).put("additionalProperties", false));
        schemas = SchemaRegistry.withDialect(
                Dialects.getOpenApi31(), registry -> registry.schemas(Map.of(LOCATION, document.toString())));
    }

    /** The query parameters of each operation, by "METHOD path". */
    public Map<String, Set<String>> operations() {
        Map<String, Set<String>> operations = new TreeMap<>();
        document.get("paths")
                .forEachEntry((path, item) -> item.forEachEntry((method, operation) -> {
                    if (!method.equals("parameters")) {
                        operations.put(
                                method.toUpperCase(Locale.ROOT) + " " + path,
                                Stream.of(item, operation)
                                        .flatMap(node -> node.path("parameters").valueStream())
                                        .map(parameter -> parameter.has("$ref")
                                                ? document.at(parameter
                                                        .get("$ref")
                                                        .asText()
                                                        .substring(1))
                                                : parameter)
                                        .filter(parameter ->
                                                parameter.path("in").asText().equals("query"))
                                        .map(parameter -> parameter.get("name").asText())
                                        .collect(Collectors.toSet()));
                    }
                }));
        return operations;
    }

    public void checkRequest(String path, JsonNode body) {
        check(operation("POST", path) + "/requestBody", body);
    }

    public void checkResponse(String method, String path, int status, JsonNode body) {
        String response = operation(method, path) + "/responses/" + (status == 200 ? "200" : "default");
        check(document.at(response + "/$ref").asText("#" + response).substring(1), body);
    }

    private String operation(String method, String path) {
        String template =
                path.replaceFirst("^(/v1/(?:share-|transactional-)?(topic|group|id|queue)s)/[^/]+", "$1/{$2}");
        return "/paths/" + template.replace("/", "~1") + "/" + method.toLowerCase(Locale.ROOT);
    }

    private void check(String pointer, JsonNode body) {
        assertThat(schemas.getSchema(SchemaLocation.of(LOCATION + "#" + pointer + JSON_SCHEMA))
                        .validate(body))
                .as(pointer)
                .isEmpty();
    }
}
