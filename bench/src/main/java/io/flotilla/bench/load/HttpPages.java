package io.flotilla.bench.load;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Reads a topic through the HTTP API, 100 records a request, on one connection. Used by one thread. */
public final class HttpPages implements LoadConsumer {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final OffsetLedger offsets = new OffsetLedger();
    private final String firstPage;
    private String nextPage;

    public HttpPages(String endpoint, String topic) {
        this.firstPage = "http://" + endpoint + "/v1/topics/" + topic + "/records?max_records=100";
        this.nextPage = firstPage;
    }

    @Override
    public Polled poll() {
        JsonNode page = get(nextPage);
        nextPage = firstPage + "&cursor="
                + URLEncoder.encode(page.required("cursor").asText(), StandardCharsets.UTF_8);
        JsonNode records = page.required("records");
        long bytes = 0;
        for (JsonNode record : records) {
            offsets.receive(
                    record.required("partition").asInt(),
                    record.required("offset").asLong());
            bytes += record.required("value").asText().length();
        }
        return new Polled(records.size(), bytes);
    }

    private JsonNode get(String url) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .timeout(Duration.ofMinutes(1))
                .build();
        try {
            HttpResponse<byte[]> response = client.send(request, HttpResponse.BodyHandlers.ofByteArray());
            JsonNode body = JSON.readTree(response.body());
            if (response.statusCode() != 200) {
                throw new IllegalStateException(url + " returned " + response.statusCode() + ": " + body);
            }
            return body;
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException("GET " + url + " failed", e);
        }
    }

    @Override
    public void toBeginning() {
        nextPage = firstPage;
        offsets.clear();
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}
