package io.flotilla.system.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.TestCluster;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The same registrations, publishes and reads on release 1.1.0, and on its data after an upgrade. */
@Tag("process")
@Tag("ci")
class SchemaRecordsUpgradeTest {
    private static final String NESTED = "message Paid { int64 n = 1; } message Refunded { int64 n = 1; } }";

    private static final ObjectNode DELETED =
            RestRegistry.schema("PROTOBUF", "syntax = \"proto3\"; message Old { map<int32, int32> m = 1; " + NESTED);

    /** Each topic has its schema for both keys and values. */
    private static final List<Topic> TOPICS = List.of(
            new Topic(
                    "map",
                    "PROTOBUF",
                    "syntax = 'proto3'; message Event { map<string, string> tags = 1; " + NESTED,
                    "Paid",
                    List.of("{'n':1}", "{'n':'-9223372036854775808'}")),
            new Topic(
                    "entry",
                    "PROTOBUF",
                    "syntax = 'proto3'; message Other { repeated TagsEntry tags = 1; message TagsEntry {"
                            + " option map_entry = true; string key = 1; string value = 2; } " + NESTED,
                    "Refunded",
                    List.of("{'n':1}", "{'n':2}")),
            new Topic(
                    "avro",
                    "AVRO",
                    "['null','int','double',{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}]",
                    "",
                    List.of("7", "{'double':0.1}", "'-12.30'")),
            new Topic(
                    "json",
                    "JSON",
                    "{'type':'object'}",
                    "",
                    List.of("{'b':1, 'a':1.10}", "{'a':9007199254740993}", "{'a':'\\u00e9'}")));

    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(1, Map.of("http.api.enable", "true")).running(Release.SIXTH);

    private final RestRegistry http = new RestRegistry(CLUSTER.http(1));

    private record Topic(String name, String type, String text, String message, List<String> values) {
        ObjectNode schema() {
            return RestRegistry.schema(type, JsonClient.json(text));
        }

        String records() {
            return "/v1/topics/" + name + "/records";
        }
    }

    @Test
    void idsTextsRecordsAndKeysKeepTheirMeaning() {
        TOPICS.forEach(topic -> CLUSTER.createTopic(topic.name(), 16, 1));
        List<JsonNode> registered = register();
        TOPICS.forEach(this::publish);
        List<List<JsonNode>> stored = read("");
        List<List<JsonNode>> decoded = read("&decode=true");
        assertThat(decoded.getFirst())
                .allMatch(record -> record.path("message_name").asText().equals("Event.Paid"));

        JsonNode deleted = http.ok("POST", "/subjects/deleted/versions", DELETED);
        http.ok("DELETE", "/subjects/deleted", "");

        assertTheToolNamesTheLevelThatTheReleaseLacks();
        CLUSTER.upgrade(1);
        CLUSTER.admin()
                .upgradeFeatures(
                        CLUSTER.admin().describeFeatures().brokers().getFirst().maxLevel());

        assertThat(register()).isEqualTo(registered);
        assertThat(read("&decode=true")).isEqualTo(decoded);
        TOPICS.forEach(this::publish);
        List<List<JsonNode>> twice = read("");
        for (int i = 0; i < TOPICS.size(); i++) {
            assertThat(stored.get(i)).hasSameSizeAs(TOPICS.get(i).values());
            assertThat(twice.get(i)).hasSize(2 * stored.get(i).size()).hasSameElementsAs(stored.get(i));
        }
        assertCopyOfAVersionKeepsItsId(registered.getFirst());
        assertAll(
                () -> assertNormalizingProducerKeepsItsId(registered.get(2)),
                () -> assertAnotherSubjectKeepsTheText(deleted));
    }

    private static void assertTheToolNamesTheLevelThatTheReleaseLacks() {
        CLUSTER.admin().queues().createQueue("jobs");
        var upgrade = InProcessCommand.run("features", CLUSTER.client(1), "--upgrade");
        var pause = InProcessCommand.run("queues", CLUSTER.client(1), "--pause", "--queue", "jobs");
        assertAll(
                () -> assertThat(upgrade.code()).isZero(),
                () -> assertThat(upgrade.output()).contains("runs at feature level 17", "has level 18"),
                () -> assertThat(pause.output()).contains("needs feature level 18", "features --upgrade"));
    }

    /** Java's serializer sends the text of its generated class, which declares the entries. */
    private void assertNormalizingProducerKeepsItsId(JsonNode version) {
        for (String path : List.of("/subjects/entry-key/versions", "/subjects/entry-key")) {
            assertThat(http.ok("POST", path + "?normalize=true", TOPICS.get(1).schema())
                            .get("id"))
                    .isEqualTo(version.get("id"));
        }
    }

    /** The records of a soft-deleted version are still read, and Java counts their indexes in the text. */
    private void assertAnotherSubjectKeepsTheText(JsonNode version) {
        var response = http.send("POST", "/subjects/other/versions", DELETED, "Confluent-Client-Version", "go/2.14");
        assertThat(RestRegistry.json(response.body()).get("id")).isEqualTo(version.get("id"));
        assertThat(http.get("/schemas/ids/" + version.get("id")).get("schema")).isEqualTo(DELETED.get("schema"));
    }

    /** As a mirror of the release, or restore-topic, imports it. */
    private void assertCopyOfAVersionKeepsItsId(JsonNode version) {
        http.ok("PUT", "/mode/copy", "{\"mode\":\"IMPORT\"}");
        ObjectNode copy = TOPICS.getFirst()
                .schema()
                .put("id", 5)
                .put("guid", version.get("guid").asText());
        http.ok("POST", "/subjects/copy/versions", copy);
        assertThat(http.get("/schemas/ids/5").get("schema")).isEqualTo(version.get("schema"));
    }

    /** Returns each version as a look-up finds it, with its id and text. */
    private List<JsonNode> register() {
        List<JsonNode> versions = new ArrayList<>();
        for (Topic topic : TOPICS) {
            for (String part : List.of("-key", "-value")) {
                String subject = "/subjects/" + topic.name() + part;
                http.ok("POST", subject + "/versions", topic.schema());
                versions.add(http.ok("POST", subject, topic.schema()));
            }
        }
        return versions;
    }

    private void publish(Topic topic) {
        String template = "{'key_json':%1$s,'key_message_name':'%2$s','value_json':%1$s,'message_name':'%2$s'}";
        String records = topic.values().stream()
                .map(value -> template.formatted(value, topic.message()))
                .collect(Collectors.joining(","));
        http.ok("POST", topic.records(), JsonClient.json("{'records':[" + records + "]}"));
    }

    /** Returns each topic's records with their partitions, without the fields that differ by time or release. */
    private List<List<JsonNode>> read(String query) {
        return TOPICS.stream()
                .map(topic -> http.get(topic.records() + "?max_records=100" + query)
                        .get("records")
                        .valueStream()
                        .sorted(Comparator.comparing(
                                record -> record.get("partition").asInt()))
                        .<JsonNode>map(record ->
                                ((ObjectNode) record).remove(List.of("offset", "timestamp_ms", "stored_key_base64")))
                        .toList())
                .toList();
    }
}
