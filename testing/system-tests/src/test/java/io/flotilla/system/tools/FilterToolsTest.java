package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.cli.Main;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.HttpApiSpec;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sets and shows a share group's filter through each interface. */
class FilterToolsTest {
    private static final String KEY = "share.filter";
    private static final String REFUSAL = "the other jobs would be lost";
    private static final ObjectMapper JSON = new ObjectMapper();

    @RegisterExtension
    static final InProcessCluster NODE =
            InProcessCluster.ofNodes(1, Map.of("http.api.enable", "true", "offsets.topic.num.partitions", "1"));

    @TempDir
    Path folder;

    static Stream<String> filters() {
        return Stream.of(
                "type IN ('paid', 'refunded') AND region LIKE 'eu-%'",
                "$value.total <= 10 OR \"a,b]\" = 'it''s'",
                "a = '],share.ordering=key,b=['",
                "a IN ('[', 'x,y', ']', '(', '\"')",
                "a = ',share.filter=b = 1'",
                "\"größe\" = '大 😀'",
                "path LIKE 'C:\\\\temp\\_%' ESCAPE '\\'",
                "a = '" + "x".repeat(1_018) + "'");
    }

    @ParameterizedTest
    @MethodSource("filters")
    void commandStoresTheFilterAsTyped(String filter) throws Exception {
        for (String value : List.of("[" + filter + "]", filter)) {
            configs(
                    0,
                    "typed",
                    "--alter",
                    "--add-config",
                    "share.retry.backoff.ms=1," + KEY + "=" + value + ",share.record.ttl.ms=2");
            assertThat(overrides("typed"))
                    .isEqualTo(Map.of(KEY, filter, "share.retry.backoff.ms", "1", "share.record.ttl.ms", "2"));
            assertThat(configs(0, "typed", "--describe")).contains(filter);
            configs(0, "typed", "--alter", "--delete-config", KEY);
            assertThat(overrides("typed")).doesNotContainKey(KEY);
        }

        Path file = Files.writeString(folder.resolve("configs"), KEY + "=" + filter.replace("\\", "\\\\") + "\n");
        assertThat(configs(0, "filed", "--alter", "--add-config-file", file.toString()))
                .doesNotContain("warning");
        assertThat(overrides("filed")).isEqualTo(Map.of(KEY, filter));
    }

    @ParameterizedTest
    @MethodSource("filters")
    void kafkaAdminAndHttpStoreTheFilterAsGiven(String filter) throws Exception {
        var group = new org.apache.kafka.common.config.ConfigResource(
                org.apache.kafka.common.config.ConfigResource.Type.GROUP, "kafka");
        var change = new AlterConfigOp(
                new org.apache.kafka.clients.admin.ConfigEntry(KEY, filter), AlterConfigOp.OpType.SET);
        try (Admin kafka = Admin.create(Map.of("bootstrap.servers", NODE.address(1)))) {
            kafka.incrementalAlterConfigs(Map.of(group, List.of(change))).all().get();
            assertThat(kafka.describeConfigs(List.of(group))
                            .all()
                            .get()
                            .get(group)
                            .get(KEY)
                            .value())
                    .isEqualTo(filter);
        }

        String body = JSON.writeValueAsString(Map.of("changes", List.of(Map.of("key", KEY, "value", filter))));
        var request = HttpRequest.newBuilder(
                        URI.create("http://" + NODE.layout().http(1) + "/v1/groups/http/configs"))
                .POST(HttpRequest.BodyPublishers.ofString(body));
        var response = HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        assertThat(overrides("http")).isEqualTo(Map.of(KEY, filter));
        assertThat(get("/v1/groups/http/configs").findValuesAsText("value")).contains(filter);
    }

    @Test
    void filterThatCannotBeStoredAsTypedIsRefused() throws Exception {
        assertThat(configs(1, "refused", "--alter", "--add-config", KEY + "=[a = 'gr\uFFFDn']"))
                .contains("LC_ALL");
        assertThat(configs(1, "refused", "--alter", "--add-config", KEY + "=[a = 'x],share.ordering=key"))
                .contains("invalid filter at position");
        assertThat(configs(1, "refused", "--alter", "--add-config", KEY + "=[a = '" + "x".repeat(1_019) + "']"))
                .containsPattern("1,?024");
        Path file = Files.writeString(folder.resolve("configs"), "\n" + KEY + "=path = 'C:\\temp'\n");
        assertThat(configs(1, "refused", "--alter", "--add-config-file", file.toString()))
                .contains("line 2: a backslash");
        assertThat(overrides("refused")).isEmpty();
    }

    @Test
    void filterAndSkippedRecordsAreShown() throws Exception {
        String filter = "$value = 'wanted'\nOR $key = '\u001B[2J<b>'";
        String escaped = filter.replace("\n", "\\" + "u000A").replace("\u001B", "\\" + "u001B");
        try (var topic = new StubQueue(NODE, "parcels")) {
            configs(0, "picky", "--alter", "--add-config", KEY + "=[" + filter + "],share.auto.offset.reset=earliest");
            topic.publish("other", "another", "wanted");
            assertThat(StubQueue.describe(topic.receive("picky", 20_000))).containsExactly("wanted#1");
            assertThat(topic.receive("parcels", 20_000)).isNotEmpty();
        }
        Await.until(
                "the leader stores its scan",
                StubQueue.TIMEOUT,
                () -> NODE.admin().shareGroups().describeShareGroup("picky").partitions().values().stream()
                        .anyMatch(partition -> partition.skipped() == 2));
        var out = new StringWriter();
        var err = new StringWriter();
        Main.commandLine()
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute("share-groups", "--bootstrap-server", NODE.address(1), "--describe", "--group", "picky");

        assertThat(out.toString().lines().map(line -> List.of(line.split(" +"))))
                .satisfiesExactly(
                        heads -> assertThat(heads).hasSize(10).endsWith("SKIPPED"),
                        row -> assertThat(row).hasSize(10).endsWith("2"));
        assertThat(err.toString().lines()).contains("group 'picky' has the filter: " + escaped);
        assertThat(configs(0, "picky", "--describe")).contains(escaped);
        assertThat(run(0, "share-groups", "--describe", "--group", "picky", "--verbose"))
                .containsPattern("PURGED +SKIPPED\n.* 0 +2\n");
        assertThat(run(0, "share-groups", "--describe", "--group", "parcels", "--verbose"))
                .doesNotContain("SKIPPED", "filter");
        JsonNode row = JSON.readTree(run(0, "share-groups", "--describe", "--group", "picky", "--output", "json"))
                .get(0);
        assertThat(row.get("filter").asText()).isEqualTo(filter);
        assertThat(row.get("skipped").asLong()).isEqualTo(2);
        JsonNode group = get("/v1/share-groups/picky");
        assertThat(group.get("filter").asText()).isEqualTo(filter);
        assertThat(group.at("/partitions/0/skipped").asLong()).isEqualTo(2);
        String metric = "flotilla_share_group_skipped_total{group=\"picky\",partition=\"0\",topic=\"parcels\"}";
        Await.until(
                "the metric appears",
                StubQueue.TIMEOUT,
                () -> Scrape.of(NODE.layout().http(1)).has(metric));
        assertThat(Scrape.of(NODE.layout().http(1)).value(metric)).isEqualTo(2);
    }

    @Test
    void groupsOfAQueueRefuseAFilter() {
        assertThat(run(1, "queues", "--create", "--queue", "jobs", "--config", KEY + "=a = 1"))
                .contains(REFUSAL);
        assertThat(NODE.admin().listTopics()).doesNotContain("jobs", "jobs.dlq");
        run(0, "queues", "--create", "--queue", "jobs");

        assertThat(run(1, "queues", "--alter", "--queue", "jobs", "--config", KEY + "=a = 1"))
                .contains(REFUSAL);
        for (String group : List.of("jobs", "jobs.dlq")) {
            assertThat(configs(1, group, "--alter", "--add-config", KEY + "=a = 1"))
                    .contains(REFUSAL);
            assertThat(overrides(group)).doesNotContainKey(KEY);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"own", "letters.dlq"})
    void queueIsNeitherCreatedNorAdoptedOverAGroupWithAFilter(String group) {
        String queue = group.replace(".dlq", "");
        configs(0, group, "--alter", "--add-config", KEY + "=a = 1");

        assertThat(run(1, "queues", "--create", "--queue", queue)).contains(REFUSAL);
        assertThat(NODE.admin().listTopics()).doesNotContain(queue);
        NODE.createTopic(new NewTopic(queue, 1, 1));
        assertThat(run(1, "queues", "--create", "--queue", queue, "--adopt")).contains(REFUSAL);

        assertThat(NODE.admin().listTopics()).doesNotContain(queue + ".dlq");
        assertThat(overrides(group)).isEqualTo(Map.of(KEY, "a = 1"));
        assertThat(overrides(queue).keySet()).isSubsetOf(KEY);
    }

    @Test
    void topicIsRetainedFor64GroupsWithOrdinaryNames() {
        String groups =
                IntStream.range(0, 64).mapToObj(n -> "orders-of-region-" + n).collect(Collectors.joining(","));

        NODE.createTopic(new NewTopic("routed", 1, 1).withConfigs(Map.of("retention.share.groups", groups)));

        assertThat(run(0, "configs", "--describe", "--topic", "routed")).contains(groups);
    }

    private static JsonNode get(String path) throws Exception {
        JsonNode json = JSON.readTree(Scrape.get(NODE.layout().http(1), path).body());
        new HttpApiSpec(Scrape.get(NODE.layout().http(1), "/v1/openapi.yaml").body())
                .checkResponse("GET", path, 200, json);
        return json;
    }

    private static Map<String, String> overrides(String group) {
        return NODE.admin().describeConfigs(ConfigResource.group(group)).stream()
                .filter(entry -> entry.source() == ConfigEntry.Source.DYNAMIC_GROUP_CONFIG)
                .collect(Collectors.toMap(ConfigEntry::key, ConfigEntry::value));
    }

    private static String configs(int code, String group, String... arguments) {
        var entity = Stream.of("--entity-type", "groups", "--entity-name", group);
        return run(code, "configs", Stream.concat(entity, Stream.of(arguments)).toArray(String[]::new));
    }

    private static String run(int code, String command, String... arguments) {
        var result = InProcessCommand.run(command, NODE.address(1), arguments);
        assertThat(result.code()).as("%s", result.output()).isEqualTo(code);
        return result.output();
    }
}
