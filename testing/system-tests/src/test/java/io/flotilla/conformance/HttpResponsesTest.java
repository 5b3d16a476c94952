package io.flotilla.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every HTTP request gets a response, under memory pressure and at shutdown. The budget fits a 512 MiB heap. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HttpResponsesTest {
    @RegisterExtension
    static final InProcessCluster NODE =
            InProcessCluster.ofNodes(1, Map.of("http.api.enable", "true", "network.memory.max.bytes", "134217728"));

    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final int PUBLISHES = 60;

    /** In both cases the request body is about 1.3 MB. */
    @ParameterizedTest
    @CsvSource({"records, 10000, 117, 0", "headers, 1, 0, 100000"})
    void everyConcurrentPublishGetsAResponse(String topic, int records, int valueBytes, int headers) throws Exception {
        NODE.createTopic(new NewTopic(topic, 1, 1));
        String record = headers == 0
                ? "{\"value\":\"" + "v".repeat(valueBytes) + "\"}"
                : "{\"headers\":[" + String.join(",", Collections.nCopies(headers, "{\"key\":\"hh\"}")) + "]}";
        String body = "{\"records\":[" + String.join(",", Collections.nCopies(records, record)) + "]}";
        HttpRequest publish =
                to(topic + "/records").POST(BodyPublishers.ofString(body)).build();

        List<Integer> statuses = Stream.generate(() -> CLIENT.sendAsync(publish, BodyHandlers.discarding())
                        .thenApply(HttpResponse::statusCode)
                        .exceptionally(noResponse -> 0))
                .limit(PUBLISHES)
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();

        assertThat(statuses).contains(200).isSubsetOf(200, 429);
        assertThat(CLIENT.send(to(topic + "/offsets?position=latest").build(), BodyHandlers.ofString())
                        .body())
                .contains("{\"0\":" + Collections.frequency(statuses, 200) * records + "}");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void shutdownFailsAnOpenRequestWith503AndEndsAnEventStreamWithAnErrorEvent() throws Exception {
        NODE.createTopic(new NewTopic("tailed", 1, 1));
        HttpResponse<Stream<String>> tail = CLIENT.send(
                to("tailed/records").header("Accept", "text/event-stream").build(), BodyHandlers.ofLines());

        URI publish = to("tailed/records").build().uri();
        try (Socket open = new Socket(publish.getHost(), publish.getPort())) {
            open.getOutputStream()
                    .write(("POST " + publish.getPath() + " HTTP/1.1\r\nHost: " + publish.getAuthority()
                                    + "\r\nContent-Length: 100\r\nExpect: 100-continue\r\n\r\n")
                            .getBytes(UTF_8));
            var response = new BufferedReader(new InputStreamReader(open.getInputStream(), UTF_8));
            assertThat(response.readLine()).startsWith("HTTP/1.1 100");

            NODE.node(1).shutDown();

            assertThat(String.join("\n", response.lines().toList()))
                    .contains("HTTP/1.1 503", "LEADER_NOT_AVAILABLE", "this broker is stopping");
        }
        assertThat(String.join("\n", tail.body().toList()))
                .containsPattern("event: error\ndata: [^\n]*LEADER_NOT_AVAILABLE[^\n]*\n$");
        assertThat(tail.headers().firstValue("X-Accel-Buffering")).contains("no");
    }

    private static HttpRequest.Builder to(String path) {
        return HttpRequest.newBuilder(URI.create("http://" + NODE.layout().http(1) + "/v1/topics/" + path));
    }
}
