package io.flotilla.system.gateway;

import static io.flotilla.system.gateway.QueueClient.record;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.client.NewTopic;
import io.flotilla.model.id.Endpoint;
import io.flotilla.system.support.HttpApiSpec;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.FlotillaCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The queue routes of the HTTP API. JSON bodies are validated against the served OpenAPI file. */
@Timeout(120)
class QueueHttpTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess()
            .withConfig("offsets.topic.num.partitions", "1")
            .withConfig("http.api.enable", "true")
            .withConfig("http.api.max.connections", "12");

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient CLIENT = HttpClient.newHttpClient();
    private static HttpApiSpec spec;

    @BeforeAll
    static void loadSpec() throws IOException {
        spec = new HttpApiSpec(
                Scrape.get(CLUSTER.httpAddress(1), "/v1/openapi.yaml").body());
    }

    @Test
    @Tag("smoke")
    void recordsAreReceivedAndEachReceiptGetsItsResult() throws Exception {
        CLUSTER.createTopic("jobs", 1);
        post(200, "/v1/topics/jobs/records", "{'records':[{'key':'k','value':'é'},{'value_base64':'/w=='}]}");

        JsonNode records = post(200, "/v1/groups/g/receive", "{'topics':['jobs'],'max_records':9,'lock_ms':600000}")
                .get("records");
        assertThat(records.at("/0/value").asText()).isEqualTo("é");
        assertThat(records.at("/1/value_base64").asText()).isEqualTo("/w==");
        assertThat(records.findValuesAsText("topic")).containsExactly("jobs", "jobs");
        String accept = "{'receipt':" + records.at("/0/receipt") + "}";
        String release = "{'receipt':" + records.at("/1/receipt") + ",'type':'RELEASE','delay_ms':0,'reason':'busy'}";
        assertThat(acknowledge(200, accept + "," + release).get("results").toString())
                .isEqualTo("[{},{}]");

        JsonNode again = post(200, "/v1/groups/g/receive?encoding=base64", "{'topics':['jobs'],'max_records':9}");
        assertThat(again.findValuesAsText("value")).containsExactly("/w==");
        assertThat(again.at("/records/0/delivery_count").asInt()).isEqualTo(2);
        acknowledge(200, "{'receipt':" + again.at("/records/0/receipt") + ",'type':'POSTPONE','delay_ms':600000}");
        JsonNode partial = acknowledge(409, accept + "," + release);
        assertThat(partial.at("/results/0").isEmpty()).isTrue();
        assertThat(partial.at("/results/1/error/reason").asText()).isEqualTo("INVALID_RECORD_STATE");
        assertThat(post(200, "/v1/groups/g/receive", "{'topics':['jobs']}").get("records"))
                .isEmpty();
    }

    @Test
    void queueIsAdministeredAndItsWorkerNamesNoTopic() throws Exception {
        String queue = "/v1/queues/mail";
        assertThat(post(200, "/v1/queues", "{'name':'mail'}").get("created").asBoolean())
                .isTrue();
        post(409, "/v1/queues", "{'name':'mail','partitions':7}");
        post(200, queue + "/alter", "{'changes':[{'key':'share.ordering','value':'key'}]}");
        post(200, "/v1/topics/mail.dlq/records", "{'records':[{'value':'v'}]}");
        assertThat(send(200, "GET", "/v1/queues", "").findValuesAsText("name"))
                .containsOnlyOnce("mail")
                .doesNotContain("mail.dlq");
        assertThat(send(200, "GET", queue, "").get("dead_letters").asInt()).isEqualTo(1);
        assertThat(post(200, queue + "/redrive", "{}").get("redriven").asInt()).isEqualTo(1);
        assertThat(post(200, "/v1/groups/mail/receive", "{'wait_ms':20000}").findValuesAsText("value"))
                .containsExactly("v");
        post(400, queue + "/purge", "{'dead_leters':true}");
        assertThat(post(200, queue + "/purge", "{}").get("purged").asInt()).isEqualTo(1);
        post(200, "/v1/topics/mail.dlq/records", "{'records':[{'value':'w'}]}");
        JsonNode details = send(200, "GET", queue + "?details=true", "");
        assertThat(details.findValuesAsText("protocol")).containsExactly("HTTP");
        assertThat(post(
                                200,
                                queue + "/redrive-dead-letter",
                                details.at("/oldest_dead_letters/0").toString())
                        .get("redriven")
                        .asBoolean())
                .isTrue();
        post(400, queue + "/cancel", "{}");
        assertThat(post(200, queue + "/cancel", "{'offset':1}").get("cancelled").asBoolean())
                .isTrue();
        assertThat(send(200, "DELETE", queue, "").get("deleted").asBoolean()).isTrue();
        send(404, "GET", queue, "");
    }

    @Test
    void workerOfTwoQueuesGetsTheUrgentJobFirstAndFinishesBoth() throws Exception {
        for (String queue : List.of("low", "high")) {
            post(200, "/v1/queues", "{'name':'" + queue + "','partitions':1}");
            post(200, "/v1/topics/" + queue + "/records", "{'records':[{'value':'v'}]}");
        }
        for (String queue : List.of("high", "low")) {
            JsonNode received = post(200, "/v1/receive", "{'queues':['high','low'],'wait_ms':20000}");
            assertThat(received.findValuesAsText("topic")).containsExactly(queue);
            assertThat(received.has("warnings")).isFalse();
            post(
                    200,
                    "/v1/acknowledge",
                    "{'acknowledgements':[{'receipt':" + received.at("/records/0/receipt") + "}]}");
            assertThat(send(200, "GET", "/v1/queues/" + queue, "").get("depth").asInt())
                    .isZero();
        }
        assertThat(post(400, "/v1/receive", "{}").toString()).contains("queues");
    }

    @Test
    void receiveFromATopicThatIsNoQueueWarns() throws Exception {
        CLUSTER.createTopic("plain", 1);

        assertThat(post(200, "/v1/groups/plain/receive", "{}").at("/warnings/0").asText())
                .contains(
                        "'plain' is not a queue",
                        "there is no dead-letter topic",
                        "flotilla queues --create --queue plain --adopt");
    }

    @Test
    void jobThatAQueuesGroupFailedInAnotherTopicIsRedrivenByTheCommandThatTheErrorNames() throws Exception {
        String group = "/v1/groups/first";
        String both = "{'topics':['first','second'],'wait_ms':20000}";
        List<String> queues = List.of("first", "second");
        for (String queue : queues) {
            post(200, "/v1/queues", "{'name':'" + queue + "','partitions':1}");
        }
        assertThat(post(400, "/v1/share-groups/first/redrive", "{'topic':'first.dlq'}")
                        .toString())
                .contains("flotilla queues --redrive");
        for (String queue : queues) {
            post(200, "/v1/topics/" + queue + "/records", "{'records':[{'value':'v'}]}");
            JsonNode receipt = post(200, group + "/receive", both).at("/records/0/receipt");
            post(200, group + "/acknowledge", "{'acknowledgements':[{'type':'REJECT','receipt':" + receipt + "}]}");
        }
        Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(send(200, "GET", "/v1/share-groups/first", "")
                                .get("partitions")
                                .findValuesAsText("dead_lettered"))
                        .containsExactly("1", "1"));
        post(200, "/v1/queues/first/redrive", "{}");
        assertThat(post(400, "/v1/queues/first/redrive", "{}").toString()).contains("share-groups --redrive");

        JsonNode redriven = post(200, "/v1/share-groups/first/redrive", "{'topic':'first.dlq'}");

        assertThat(redriven.get("reopened").asInt()).isOne();
        assertThat(redriven.path("gone_offsets")).isEmpty();
        for (String queue : queues) {
            assertThat(post(200, group + "/receive", both).findValuesAsText("topic"))
                    .containsExactly(queue);
        }
    }

    @Test
    void recordAboveTheDefaultGrpcLimitIsStreamed() throws Exception {
        CLUSTER.createTopic(new NewTopic("large", 1, 1).withConfigs(Map.of("max.message.bytes", "8000000")));
        post(200, "/v1/topics/large/records", "{'records':[{'value':'" + "x".repeat(5_000_000) + "'}]}");

        JsonNode record =
                post(200, "/v1/groups/g/receive", "{'topics':['large']}").at("/records/0");

        assertThat(record.get("value").asText().length()).isEqualTo(5_000_000);
        acknowledge(200, "{'receipt':" + record.get("receipt") + "}");
    }

    @Test
    void invalidRequestsNameTheFieldAndTheRemedy() throws Exception {
        String receive = "/v1/groups/g/receive";
        assertThat(post(400, receive, "").toString()).contains("the body is empty");
        assertThat(post(400, receive, "{'topic':'t'}").toString()).contains("unknown field; use topics");
        assertThat(post(400, receive, "{'topics':'t'}").toString()).contains("use an array");
        assertThat(post(400, receive, "{'topics':['t'],'wait_ms':20001}").toString())
                .contains("use 0 to 20000");
        assertThat(post(404, receive, "{'topics':['missing']}").toString()).contains("missing");
        assertThat(acknowledge(400, "").toString()).contains("use 1 to 10000");
        assertThat(acknowledge(400, "{'receipt':'x'}").toString()).contains("malformed");
        assertThat(acknowledge(400, "{'receipt':'x','type':'NACK'}").toString())
                .contains("'NACK'; use ACCEPT, RELEASE");
    }

    @Test
    void waitingRequestsLeaveConnectionsFreeAndEndWhenTheirClientsDisconnect() throws Exception {
        CLUSTER.createTopic("idle", 1);
        String path = "/v1/groups/g/receive";
        post(200, path, "{'topics':['idle']}");
        String body = "{\"topics\":[\"idle\"],\"wait_ms\":20000}";
        String request =
                "POST " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        List<Socket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < 10; i++) {
                var socket = new Socket(
                        InetAddress.getLoopbackAddress(),
                        Endpoint.parse(CLUSTER.httpAddress(1)).port());
                sockets.add(socket);
                socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            }
            Awaitility.await()
                    .atMost(Duration.ofSeconds(15))
                    .untilAsserted(() -> assertThat(sockets)
                            .anySatisfy(
                                    socket -> assertThat(socket.getInputStream().available())
                                            .isPositive()));
            assertThat(post(429, path, body).toString()).contains("9 event streams and waiting receive requests");
            post(200, path, "{'topics':['idle']}");
            for (Socket socket : sockets) {
                socket.shutdownOutput();
                socket.getInputStream().readAllBytes(); // until the broker has closed its side
            }
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }

        post(200, "/v1/topics/idle/records", "{'records':[{'value':'v'}]}");

        assertThat(post(200, path, body).findValuesAsText("delivery_count")).containsExactly("1");
    }

    private static JsonNode acknowledge(int status, String acknowledgements) throws Exception {
        return post(status, "/v1/groups/g/acknowledge", "{'acknowledgements':[" + acknowledgements + "]}");
    }

    private static JsonNode post(int status, String path, String singleQuoted) throws Exception {
        return send(status, "POST", path, singleQuoted);
    }

    private static JsonNode send(int status, String method, String path, String singleQuoted) throws Exception {
        String body = singleQuoted.replace('\'', '"');
        URI uri = URI.create("http://" + CLUSTER.httpAddress(1) + path);
        if (status == 200 && !body.isEmpty()) {
            spec.checkRequest(uri.getPath(), JSON.readTree(body));
        }
        HttpResponse<String> response = CLIENT.send(
                HttpRequest.newBuilder(uri)
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response::body).isEqualTo(status);
        JsonNode json = JSON.readTree(response.body());
        spec.checkResponse(method, uri.getPath(), status, json);
        return json;
    }
}
