package io.flotilla.system.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.HttpApiConfig;
import io.flotilla.server.http.api.HttpApi;
import io.flotilla.system.support.HttpApiSpec;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubMember;
import io.flotilla.system.support.StubMembers;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The HTTP API on controller 1 and brokers 2 and 3. JSON responses are validated against the served OpenAPI file. */
@Tag("process")
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HttpApiTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofRoles(1, 2)
            .with(Map.of(
                    "http.api.enable", "true", "http.api.max.connections", "12", "http.api.allowed.hosts", "Proxy"));

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient CLIENT = HttpClient.newHttpClient();
    private static final String ONE_RECORD = "{'records':[{'value':'v'}]}";
    private static final long RECENT_MS = System.currentTimeMillis() - 60_000;
    private static HttpApiSpec spec;

    @BeforeAll
    static void loadSpec() throws Exception {
        spec = new HttpApiSpec(CLIENT.send(to(2, "/v1/openapi.yaml").build(), BodyHandlers.ofString())
                .body());
    }

    @Test
    void theOpenApiFileHasExactlyTheServedRoutes() throws Exception {
        Map<String, Set<String>> served = new TreeMap<>();
        var api = new HttpApi(new HttpApiConfig(true, Set.of(), 2), true, Runnable::run, new SystemClock());
        Stream.concat(api.routes().stream(), api.registryRoutes().stream())
                .forEach(route -> served.put(route.method() + " " + route.path(), Set.copyOf(route.parameters())));
        assertThat(spec.operations()).isEqualTo(served);

        JsonNode undocumented = json("{'topics':[],'surprise':1}");
        assertThatThrownBy(() -> spec.checkResponse("GET", "/v1/topics", 200, undocumented))
                .hasMessageContaining("surprise");
    }

    @Test
    void everyRouteRejectsOtherOriginsAndUnknownParameters() throws Exception {
        for (String operation : spec.operations().keySet()) {
            String[] parts = operation.replaceAll("[{}]", "").split(" ", 2);
            if (!parts[1].startsWith("/v1/")) {
                continue; // the schema registry ignores unknown parameters; see RegistryRestTest
            }
            var empty = BodyPublishers.noBody();
            call(403, to(2, parts[1]).method(parts[0], empty).header("Origin", "http://127.0.0.1:1"));
            call(400, to(2, parts[1] + "?unknown=1").method(parts[0], empty));
            call(421, to(1, parts[1]).method(parts[0], empty));
        }
        assertThat(status("GET /v1/topics", "other")).isEqualTo(403);
        assertThat(status("GET /v1/topics", "proxy:80")).isEqualTo(200);
        assertThat(status("GET /health/ready", "other")).isEqualTo(200);
        assertThat(status("DELETE /v1/topics", "localhost")).isEqualTo(405);
        assertThat(status("GET /v1/other", "localhost")).isEqualTo(404);
    }

    @Test
    void textBinaryAndNullSurviveARoundTrip() throws Exception {
        String path = topic("bytes", 1);
        long now = System.currentTimeMillis();
        String fields = "'partition':0,'timestamp_ms':" + now + ",'key':'é😀\\n\\u0000','value_base64':'/w==',"
                + "'headers':[{'key':'h','value':''},{'key':'h','value':null}]";
        post(200, 2, path, "{'records':[{" + fields + "}]}");
        post(200, 3, path + "?encoding=base64", "{'records':[{'value':'aGk=','timestamp_ms':" + (now + 1) + "}]}");

        JsonNode page = get(3, path);
        assertThat(page.at("/records/0")).isEqualTo(json("{'offset':0," + fields + "}"));
        assertThat(page.at("/records/1/key").isNull()).isTrue();
        assertThat(values(get(2, path + "?encoding=base64"))).containsExactly("/w==", "aGk=");
        assertThat(values(get(2, path + "?offset=1"))).containsExactly("hi");
        assertThat(values(get(2, path + "?timestamp_ms=" + (now + 1)))).containsExactly("hi");
        assertThat(values(get(2, path + "?position=latest"))).isEmpty();
    }

    @Test
    void aTopicIsCreatedDescribedAndDeleted() throws Exception {
        String body = "{'name':'managed','partitions':2,'configs':{'retention.ms':'60000'}}";
        assertThat(post(200, 2, "/v1/topics", body).get("partitions")).hasSize(2);
        post(409, 3, "/v1/topics", body);
        for (String invalid : List.of("", "[]", "{'name':'a b'}", "{'name':'x','other':1}", "[".repeat(100_000))) {
            post(400, 2, "/v1/topics", invalid);
        }
        post(400, 2, "/v1/topics", "{'name':'x'} {'name':'y'}");
        post(400, 2, "/v1/topics", "{'name':'x','name':'y'}");
        post(413, 2, "/v1/topics", " ".repeat(600_000));

        assertThat(get(2, "/v1/topics/managed/configs").get("configs"))
                .contains(json("{'key':'retention.ms','value':'60000','source':'DYNAMIC_TOPIC',"
                        + "'read_only':false,'synonyms':[],'inherited_value':'604800000'}"));
        assertThat(get(2, "/v1/topics/managed/explanation?partition=1").get("findings"))
                .isNotEmpty();
        call(404, to(2, "/v1/topics/managed/explanation?partition=2"));

        call(200, to(2, "/v1/topics/managed").DELETE());
        call(404, to(2, "/v1/topics/managed").DELETE());
        call(404, to(2, "/v1/topics/managed/configs"));
        call(404, to(2, "/v1/topics/managed/offsets"));
    }

    @Test
    void groupCanBeResetToListedOffsetsAndEveryBrokerReportsItsTrafficAndDisks() throws Exception {
        publish(topic("reset", 1), 0, 5, "");
        assertThat(get(3, "/v1/topics/reset/offsets").get("offsets")).isEqualTo(json("{'0':0}"));
        JsonNode latest = get(3, "/v1/topics/reset/offsets?position=latest");
        var reset = to(2, "/v1/groups/reset/offsets").POST(BodyPublishers.ofString(latest.toString()));
        Await.until(
                "the coordinator has loaded",
                TIMEOUT,
                () -> CLIENT.sendAsync(reset.build(), BodyHandlers.discarding())
                                .join()
                                .statusCode()
                        != 503);
        post(200, 2, "/v1/groups/reset/offsets", latest.toString());
        assertThat(get(3, "/v1/groups/reset").at("/offsets/0/offset").asLong()).isEqualTo(5);
        post(400, 2, "/v1/groups/reset/offsets", "{'topic':'reset'}");
        post(404, 2, "/v1/groups/reset/offsets", "{'topic':'reset','offsets':{'7':0}}");

        JsonNode traffic = get(2, "/v1/cluster/traffic");
        assertThat(traffic.findValuesAsText("broker_id")).containsExactly("2", "3");
        assertThat(traffic.findValues("messages_in")).anyMatch(count -> count.asLong() >= 5);
        assertThat(get(2, "/v1/cluster/log-dirs").findValues("free_bytes")).hasSize(2);
    }

    @Test
    void newestRecordsAreFoundAcrossPartitionsBackToTheLogStart() throws Exception {
        String records = topic("newest", 2);
        post(
                200,
                2,
                records,
                IntStream.range(0, 30)
                        .mapToObj(i -> "{'partition':%d,'timestamp_ms':%d,'value':'%d'}"
                                .formatted(i % 5 / 4, RECENT_MS + i, i))
                        .collect(Collectors.joining(",", "{'records':[", "]}")));
        CLUSTER.admin().deleteRecords(Map.of(new TopicPartition("newest", 0), 4L));

        JsonNode newest = get(3, "/v1/topics/newest/newest?max_records=3");
        assertThat(newest.get("at_start").asBoolean()).isFalse();
        post(200, 2, records, ONE_RECORD);
        assertThat(between(records, newest)).containsExactlyInAnyOrder("27", "28", "29");

        JsonNode older = get(
                2, "/v1/topics/newest/newest?end_cursor=" + newest.get("cursor").asText());
        assertThat(older.get("at_start").asBoolean()).isTrue();
        assertThat(between(records, older))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(4, 27).mapToObj(String::valueOf).toList());
        assertThat(between(records, get(2, "/v1/topics/newest/newest?partition=1&max_bytes=1")))
                .hasSize(1);
        call(400, to(2, "/v1/topics/newest/newest?max_records=10001"));
    }

    @Test
    void oldestRecordsAndRangesOfOffsetsFollowTheTimeAcrossPartitions() throws Exception {
        String records = topic("oldest", 2);
        post(
                200,
                2,
                records,
                IntStream.range(0, 30)
                        .mapToObj(i -> "{'partition':%d,'timestamp_ms':%d,'value':'%d'}"
                                .formatted(i % 5 / 4, RECENT_MS + i, i))
                        .collect(Collectors.joining(",", "{'records':[", "]}")));
        JsonNode first = get(3, "/v1/topics/oldest/oldest?max_records=2");
        CLUSTER.admin().deleteRecords(Map.of(new TopicPartition("oldest", 0), 3L));

        String after =
                "/v1/topics/oldest/oldest?cursor=" + first.get("end_cursor").asText();
        assertThat(between(records, get(2, after + "&max_records=3"))).containsExactlyInAnyOrder("3", "4", "5");
        JsonNode timed = get(3, "/v1/topics/oldest/oldest?max_records=3&timestamp_ms=" + (RECENT_MS + 13));
        assertThat(between(records, timed)).containsExactlyInAnyOrder("13", "14", "15");
        assertThat(timed.get("offsets_left").asInt()).isEqualTo(14);
        assertThat(timed.get("at_end").asBoolean()).isFalse();
        assertThat(get(3, after).get("at_end").asBoolean()).isTrue();

        assertThat(between(records, get(3, after + "&max_offsets=4")))
                .hasSizeBetween(2, 4)
                .contains("3", "4")
                .isSubsetOf("3", "4", "5", "6");
        assertThat(between(records, get(3, "/v1/topics/oldest/newest?max_offsets=4")))
                .contains("29", "28")
                .isSubsetOf("29", "28", "27", "26");
        call(400, to(2, after + "&max_offsets=4&max_records=4"));
        assertThat(call(400, to(2, "/v1/topics/oldest/oldest?partition=0&offset=99"))
                        .toString())
                .contains("use 3 to 24");
    }

    @Test
    void newestLargeRecordsAreEachFoundOnce() throws Exception {
        String records = topic("newest-large", 2);
        String padding = "x".repeat(900_000);
        for (int i = 0; i < 24; i++) {
            post(
                    200,
                    2,
                    records,
                    "{'records':[{'partition':%d,'timestamp_ms':%d,'value':'%02d%s'}]}"
                            .formatted(i % 2, RECENT_MS + i, i, padding));
        }

        String end = "";
        for (int i = 23; i >= 0; i--) {
            JsonNode newest = get(3, "/v1/topics/newest-large/newest?max_bytes=1" + end);
            assertThat(between(records, newest))
                    .extracting(value -> Integer.parseInt(value.substring(0, 2)))
                    .containsExactly(i);
            assertThat(newest.get("at_start").asBoolean()).isEqualTo(i == 0);
            end = "&end_cursor=" + newest.get("cursor").asText();
        }
    }

    private static List<String> between(String records, JsonNode range) throws Exception {
        JsonNode page = get(
                3,
                records + "?cursor=" + range.get("cursor").asText() + "&end_cursor="
                        + range.get("end_cursor").asText());
        assertThat(page.get("at_end").asBoolean()).isTrue();
        assertThat(values(page)).hasSize(range.get("records").asInt());
        return values(page);
    }

    @Test
    void searchReturnsEachMatchOnceAcrossPages() throws Exception {
        String records = topic("searched", 1);
        post(
                200,
                2,
                records,
                "{'records':[{'key':'A b'},{'value':'-'},{'value':'a a B'},"
                        + "{'headers':[{'key':'a b'}]},{'value':'ab'}]}");

        JsonNode first = get(3, records + "?contains=a%20b&max_records=2");
        assertThat(first.findValuesAsText("offset")).containsExactly("0", "2");
        JsonNode second = get(
                2,
                records + "?contains=a%20b&max_records=2&cursor="
                        + first.get("cursor").asText());
        assertThat(second.findValuesAsText("offset")).containsExactly("3");
        assertThat(second.get("scanned").asInt()).isEqualTo(2);
        assertThat(second.get("at_end").asBoolean()).isTrue();

        call(400, to(2, records + "?contains=" + "x".repeat(1_025)));
        call(400, to(2, records + "?contains=x").header("Accept", "text/event-stream"));
    }

    @Test
    void aFilterSelectsTheRecordsOfPagesAndTails() throws Exception {
        String records = topic("filtered", 1);
        publish(records, 0, 20, "");
        String filtered = records + "?filter=" + URLEncoder.encode("$key IN (3, 12, 13)", UTF_8);

        JsonNode first = get(3, filtered + "&max_records=2");
        assertThat(values(first)).containsExactly("3", "12");
        assertThat(first.get("skipped").asInt()).isEqualTo(11);
        JsonNode second = get(2, filtered + "&cursor=" + first.get("cursor").asText());
        assertThat(values(second)).containsExactly("13");
        assertThat(second.get("scanned").asInt()).isEqualTo(7);
        assertThat(second.get("at_end").asBoolean()).isTrue();
        assertThat(values(get(2, filtered + "&contains=3&max_records=2"))).containsExactly("3", "13");
        try (Tail tail = new Tail(2, filtered, first.get("cursor").asText())) {
            assertThat(values(tail.next())).isEmpty();
            JsonNode event = tail.next();
            assertThat(values(event)).containsExactly("13");
            assertThat(event.get("skipped").asInt()).isEqualTo(6);
        }

        assertThat(call(400, to(2, records + "?filter=a%3D")).toString()).contains("INVALID_REQUEST", "position 3");
        call(400, to(2, records + "?filter=").header("Accept", "text/event-stream"));
    }

    @Test
    void aTopicIsChangedAndReportsItsSizeAndConsumers() throws Exception {
        post(200, 2, topic("changed", 1), ONE_RECORD);
        post(200, 2, "/v1/topics/changed/configs", "{'changes':[{'key':'retention.ms','value':'86400000'}]}");
        assertThat(get(2, "/v1/topics/changed").at("/configs/retention.ms").asText())
                .isEqualTo("86400000");
        post(400, 2, "/v1/topics/changed/partitions", "{'count':2,'topic':'another'}");
        post(200, 2, "/v1/topics/changed/partitions", "{'count':2}");
        Await.until(
                "both leaders report",
                TIMEOUT,
                () -> uncheckedGet("/v1/topics/changed/size").get("complete").asBoolean());
        assertThat(get(2, "/v1/topics/changed/size").findValuesAsText("end_offset"))
                .containsExactly("1", "0");
        assertThat(get(2, "/v1/cluster/topic-sizes").findValuesAsText("name")).contains("changed");

        CLUSTER.createOffsetsTopic();
        post(200, 2, "/v1/groups/leaving/offsets", "{'topic':'changed','offsets':{'0':0}}");
        post(200, 2, "/v1/groups/working/receive", "{'topics':['changed'],'wait_ms':1000}");
        JsonNode consumers = get(2, "/v1/topics/changed/consumers");
        assertThat(consumers.at("/groups/0"))
                .isEqualTo(json("{'group':'leaving','type':'CONSUMER','members':0,'lag':1}"));
        assertThat(consumers.findValuesAsText("group")).containsExactly("leaving", "working");
        call(200, to(3, "/v1/groups/leaving").DELETE());
        call(404, to(3, "/v1/groups/leaving").DELETE());

        assertThat(get(2, "/v1/share-groups").findValuesAsText("group")).containsExactly("working");
        assertThat(get(2, "/v1/share-groups/working").get("dead_letter_topic").asText())
                .isEmpty();
        JsonNode redrive = post(200, 2, "/v1/share-groups/working/redrive", "{'topic':'changed','dry_run':true}");
        assertThat(redrive.get("skipped").asInt()).isEqualTo(1);
    }

    @Test
    void describesTransactionalIdsTheStoreAndTheCaller() throws Exception {
        topic("transacted", 1);
        post(
                200,
                2,
                "/v1/transactions",
                "{'transactional_id':'a/b','sequence':1,'topics':[{'topic':'transacted','records':[{}]}]}");
        assertThat(get(3, "/v1/transactional-ids").findValuesAsText("transactional_id"))
                .containsExactly("a/b");
        assertThat(get(3, "/v1/transactional-ids/a%2Fb").get("state").asText()).endsWith("Commit");
        JsonNode abort = call(200, to(3, "/v1/transactional-ids/a%2Fb/abort").POST(BodyPublishers.noBody()));
        assertThat(abort.get("aborted").asBoolean()).isFalse();
        call(404, to(3, "/v1/transactional-ids/unknown"));

        assertThat(get(2, "/v1/kv/store").get("keys").asInt()).isZero();
        assertThat(get(2, "/v1/cluster/reassignments").get("reassignments")).isEmpty();
        assertThat(get(2, "/v1/mirrors").get("mirrors")).isEmpty();
        assertThat(get(2, "/v1/users").get("credentials")).isEmpty();
        assertThat(get(2, "/v1/principal").get("principal").asText()).isEqualTo("User:ANONYMOUS");
    }

    private static JsonNode uncheckedGet(String path) {
        try {
            return get(2, path);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void everyNodeServesTheConsoleAndNoOtherResource() throws Exception {
        for (int node = 1; node <= 2; node++) {
            var page = CLIENT.send(
                    to(node, "/").header("Sec-Fetch-Site", "cross-site").build(), BodyHandlers.ofString());
            assertThat(page.body()).contains("console/main.js");
            assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
                    .contains("frame-ancestors 'none'");
        }
        assertThat(status("GET /console/..%2Flogback-server.xml", "localhost")).isEqualTo(404);
        assertThat(status("GET /console/missing.js", "localhost")).isEqualTo(404);
    }

    @Test
    void aRetryWithATokenStoresNothingTwice() throws Exception {
        String path = topic("retried", 2);
        JsonNode token = call(200, to(2, "/v1/topics/retried/producer-tokens").POST(BodyPublishers.noBody()));
        String body = "{'producer_token':" + token.get("producer_token") + ",'sequence':1,'records':[{'value':'v'}]}";
        assertThat(post(200, 2, path, body).at("/results/0/duplicate").asBoolean())
                .isFalse();
        assertThat(post(200, 3, path, body).at("/results/0/duplicate").asBoolean())
                .isTrue();
        assertThat(values(get(2, path))).containsExactly("v");
    }

    @Test
    void pageCursorCanBeUsedOnAnyBroker() throws Exception {
        String path = topic("paged", 3);
        List<String> sent = publish(path, 0, 250, "");
        JsonNode page = get(2, path);
        List<String> read = new ArrayList<>(values(page));
        assertThat(read).hasSize(100);
        for (int i = 0; !page.get("at_end").asBoolean(); i++) {
            page = get(
                    2 + i % 2,
                    path + "?max_records=37&cursor=" + page.get("cursor").asText());
            read.addAll(values(page));
        }
        assertThat(read).containsExactlyInAnyOrderElementsOf(sent);

        String cursor =
                get(2, path + "?partition=2&max_records=1").get("cursor").asText();
        assertThat(get(3, path + "?cursor=" + cursor).findValuesAsText("partition"))
                .containsOnly("2");
        call(400, to(2, path + "?partition=1&cursor=" + cursor));
    }

    @Test
    void eventStreamResumesOnAnotherBrokerWithoutGapsOrDuplicates() throws Exception {
        String path = topic("tailed", 3);
        post(200, 2, path, ONE_RECORD);
        try (Tail first = new Tail(2, path + "?position=latest&max_records=7", "")) {
            assertThat(values(first.next())).isEmpty();
            List<String> sent = publish(path, 0, 30, "");
            List<String> read = first.read(7);
            first.next();
            assertThat(first.fields).containsEntry("event", "end");
            try (Tail second = new Tail(3, path + "?position=latest", first.fields.get("id"))) {
                read.addAll(second.read(23));
                assertThat(read).containsExactlyInAnyOrderElementsOf(sent);
                CLUSTER.admin().deleteTopics(List.of("tailed"));
                assertThat(second.next().at("/error/reason").asText()).startsWith("UNKNOWN_TOPIC");
            }
        }
    }

    @Test
    void unreadEventStreamHoldsBoundedMemoryAndLosesNothing() throws Exception {
        String path = topic("stalled", 1);
        try (Tail tail = new Tail(2, path, "")) {
            tail.next();
            List<String> sent = new ArrayList<>();
            for (int from = 0; from < 400; from += 50) {
                sent.addAll(publish(path, from, from + 50, " ".repeat(100_000)));
            }
            assertThat(usedMemory()).isLessThan(20 << 20);
            assertThat(values(get(2, path)).size()).isBetween(1, 50);
            assertThat(tail.read(400)).isEqualTo(sent);
        }
        Await.until("memory is released", TIMEOUT, () -> usedMemory() < 100_000);
    }

    @Test
    void otherRequestsAreServedWhenTheEventStreamLimitIsReached() throws Exception {
        String path = topic("crowded", 1);
        List<Tail> tails = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            tails.add(new Tail(3, path, ""));
        }
        assertThat(call(429, to(3, path).header("Accept", "text/event-stream")).toString())
                .contains("9 event streams");
        assertThat(Scrape.get(CLUSTER.http(3), "/health/ready").status()).isEqualTo(200);
        post(200, 3, path, ONE_RECORD);
        for (Tail tail : tails) {
            assertThat(tail.read(1)).containsExactly("v");
            tail.close();
        }
        Awaitility.await().untilAsserted(() -> new Tail(3, path, "").close());
    }

    @Test
    void invalidRequestsStoreNothing() throws Exception {
        String path = topic("strict", 2);
        List<JsonNode> errors = new ArrayList<>(List.of(
                post(404, 2, "/v1/topics/missing/records", ONE_RECORD),
                post(404, 2, path, "{'records':[{},{'partition':2}]}"),
                post(413, 2, path, "{'records':[{},{'value':'" + "x".repeat(2 << 20) + "'}]}"),
                post(400, 2, path, "{'records':[{}," + "[".repeat(100_000)),
                post(400, 2, path, "{'records':[{}],'producer_token':'x','sequence':1}"),
                call(404, to(2, "/v1/topics/missing/records").header("Accept", "text/event-stream")),
                call(404, to(2, "/v1/groups/missing")),
                call(400, to(2, "/v1/groups/%ff"))));
        for (String query : List.of(
                "offset=0",
                "partition=0&offset=9",
                "offset=0&position=latest",
                "max_records=0",
                "max_records=10001",
                "partition=x",
                "partition=0&partition=1",
                "encoding=hex",
                "cursor=x")) {
            errors.add(call(400, to(2, path + "?" + query)));
        }
        assertThat(errors)
                .extracting(error -> error.at("/error/outcome").asText())
                .containsOnly("NOT_APPLIED");
        assertThat(values(get(2, path))).isEmpty();
    }

    @Test
    void describesTopicsGroupsAndTheCluster() throws Exception {
        publish(topic("described", 1), 0, 10, "");
        assertThat(get(2, "/v1/topics").findValuesAsText("name")).contains("described");
        assertThat(get(3, "/v1/topics/described").at("/partitions/0/isr")).hasSize(1);
        assertThat(get(3, "/v1/cluster").at("/quorum/leader_id").asInt()).isOne();

        String name = "a/b c+%?#é\"\n";
        try (StubMembers stubs = new StubMembers(List.of(CLUSTER.client(2)), "described")) {
            StubMember member = stubs.join(name, "m");
            Await.until("an assignment", TIMEOUT, () -> member.partitions().contains(0));
            CLUSTER.admin().deleteRecords(Map.of(new TopicPartition("described", 0), 3L));
            assertThat(get(2, "/v1/groups/a%2Fb%20c+%25%3F%23%C3%A9%22%0A")
                            .at("/uncommitted/0/lag/records")
                            .asInt())
                    .isEqualTo(7);
            assertThat(get(2, "/v1/topics/described/consumers")
                            .at("/groups/0/lag")
                            .asInt())
                    .isEqualTo(7);
            assertThat(get(2, "/v1/topics").get("topics"))
                    .filteredOn(topic -> topic.get("internal").asBoolean()
                            && topic.get("compacted").asBoolean())
                    .anyMatch(topic -> topic.get("name").asText().equals("__consumer_offsets"));
            member.commit(0, 4);
            JsonNode group = get(2, "/v1/groups/a%2Fb%20c+%25%3F%23%C3%A9%22%0A");
            assertThat(group.at("/members/0/assigned/0/topic").asText()).isEqualTo("described");
            assertThat(group.at("/offsets/0/lag/records").asInt()).isEqualTo(6);
            assertThat(group.get("uncommitted")).isEmpty();
            Awaitility.await()
                    .untilAsserted(() -> assertThat(get(3, "/v1/groups").findValuesAsText("group"))
                            .containsOnlyOnce(name));
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void aPartialFailureIsAnErrorWithEachRecordsOutcome() throws Exception {
        String path = topic("partial", 2);
        int live = CLUSTER.leader("partial", 0) == 2 ? 0 : 1;
        post(200, 2, path, "{'records':[{'partition':0},{'partition':1}]}");
        try (Tail idle = new Tail(2, path + "?position=latest&partition=" + (1 - live), "")) {
            idle.next();
            CLUSTER.node(3).kill();
            JsonNode response = post(503, 2, path, "{'timeout_ms':4000,'records':[{'partition':0},{'partition':1}]}");
            assertThat(response.at("/error/outcome").asText()).isEqualTo("UNKNOWN");
            assertThat(response.at("/results/" + live + "/offset").asInt()).isOne();
            assertThat(response.get("results").get(1 - live).has("error")).isTrue();

            assertThat(call(503, to(2, path)).at("/error/reason").asText()).isEqualTo("REQUEST_TIMED_OUT");
            assertThat(idle.lines.readLine()).isEqualTo(": keep-alive");
        }
    }

    private static String topic(String name, int partitions) {
        CLUSTER.createTopic(name, partitions, 1);
        return "/v1/topics/" + name + "/records";
    }

    private static List<String> publish(String path, int from, int to, String padding) throws Exception {
        List<String> values =
                IntStream.range(from, to).mapToObj(Integer::toString).toList();
        post(
                200,
                2,
                path,
                "{'records':"
                        + values.stream()
                                .map(v -> "{'key':'" + v + "','value':'" + v + padding + "'}")
                                .toList() + "}");
        return values;
    }

    private static List<String> values(JsonNode page) {
        return page.required("records")
                .valueStream()
                .map(record -> record.get("value").asText().trim())
                .toList();
    }

    private static double usedMemory() {
        return Scrape.of(CLUSTER.http(2)).value("flotilla_network_memory_bytes");
    }

    private static JsonNode json(String singleQuoted) throws IOException {
        return JSON.readTree(singleQuoted.replace('\'', '"'));
    }

    private static HttpRequest.Builder to(int node, String path) {
        return HttpRequest.newBuilder(URI.create("http://" + CLUSTER.http(node) + path));
    }

    private static JsonNode get(int node, String path) throws Exception {
        return call(200, to(node, path));
    }

    private static JsonNode post(int status, int node, String path, String body) throws Exception {
        if (status == 200) {
            spec.checkRequest(URI.create(path).getPath(), json(body));
        }
        return call(status, to(node, path).POST(BodyPublishers.ofString(body.replace('\'', '"'))));
    }

    private static JsonNode call(int status, HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response = CLIENT.send(request.build(), BodyHandlers.ofString());
        assertThat(response.statusCode()).as(() -> response + response.body()).isEqualTo(status);
        assertThat(response.headers().firstValue("X-Content-Type-Options")).contains("nosniff");
        assertThat(response.headers().firstValue("Retry-After").isPresent()).isEqualTo(status == 429 || status == 503);
        JsonNode body = JSON.readTree(response.body());
        spec.checkResponse(response.request().method(), response.uri().getRawPath(), status, body);
        return body;
    }

    private static BufferedReader send(int node, String request, String headers) throws IOException {
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(),
                Endpoint.parse(CLUSTER.http(node)).port());
        socket.getOutputStream().write((request + " HTTP/1.0\r\n" + headers + "\r\n\r\n").getBytes(UTF_8));
        return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    }

    private static int status(String request, String host) throws IOException {
        try (BufferedReader response = send(2, request, "Host: " + host)) {
            return Integer.parseInt(response.readLine().substring(9, 12));
        }
    }

    /** An event stream on a connection of its own, read only on demand. */
    private static final class Tail implements AutoCloseable {
        final BufferedReader lines;
        final Map<String, String> fields = new HashMap<>();

        Tail(int node, String path, String lastEventId) throws Exception {
            var request = to(node, path).header("Accept", "text/event-stream").header("Last-Event-ID", lastEventId);
            HttpResponse<InputStream> response = CLIENT.send(request.build(), BodyHandlers.ofInputStream());
            assertThat(response.statusCode()).isEqualTo(200);
            lines = new BufferedReader(new InputStreamReader(response.body(), UTF_8));
        }

        JsonNode next() throws IOException {
            for (String line = lines.readLine(); !line.isEmpty(); line = lines.readLine()) {
                String[] field = line.split(": ", 2);
                fields.put(field[0], field[1]);
            }
            return fields.containsKey("data") ? JSON.readTree(fields.remove("data")) : next();
        }

        List<String> read(int count) throws IOException {
            List<String> read = new ArrayList<>();
            while (read.size() < count) {
                read.addAll(values(next()));
            }
            return read;
        }

        @Override
        public void close() throws IOException {
            lines.close();
        }
    }
}
