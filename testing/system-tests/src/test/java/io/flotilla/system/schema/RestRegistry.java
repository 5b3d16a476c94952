package io.flotilla.system.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Calls the schema registry's REST API at a node's host:port. A body is sent as its toString. */
record RestRegistry(String address) {
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final JsonMapper JSON =
            JsonMapper.builder().enable(JsonReadFeature.ALLOW_SINGLE_QUOTES).build();

    /** Accepts single quotes. */
    static JsonNode json(String text) {
        try {
            return JSON.readTree(text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static ObjectNode schema(String type, String text) {
        return JSON.createObjectNode().put("schemaType", type).put("schema", text);
    }

    /** Registers an Avro schema, and returns its id. */
    int register(String subject, String text) {
        return ok("POST", "/subjects/" + subject + "/versions", schema("AVRO", text))
                .get("id")
                .asInt();
    }

    JsonNode get(String path) {
        return ok("GET", path, "");
    }

    JsonNode ok(String method, String path, Object body) {
        HttpResponse<String> response = send(method, path, body);
        assertThat(response.statusCode()).as(response::body).isEqualTo(200);
        return json(response.body());
    }

    /** Expects an error with this code, whose first three digits are the status, and returns its message. */
    String fails(int code, String method, String path, Object body, String... headers) {
        HttpResponse<String> response = send(method, path, body, headers);
        JsonNode error = json(response.body());
        assertThat(error.path("error_code").asInt())
                .as("%s %s: %s", method, path, error)
                .isEqualTo(code);
        assertThat(Integer.toString(code)).startsWith(Integer.toString(response.statusCode()));
        return error.get("message").asText();
    }

    /** @param headers names and values, in turn */
    HttpResponse<String> send(String method, String path, Object body, String... headers) {
        var request = HttpRequest.newBuilder(URI.create("http://" + address + path))
                .timeout(Duration.ofSeconds(60))
                .method(method, HttpRequest.BodyPublishers.ofString(body.toString()));
        for (int i = 0; i < headers.length; i += 2) {
            request.header(headers[i], headers[i + 1]);
        }
        try {
            return CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
