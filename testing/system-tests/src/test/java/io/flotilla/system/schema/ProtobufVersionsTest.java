package io.flotilla.system.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which Protobuf message a record is stored and read as. HardValuesTest runs the real serializers. */
class ProtobufVersionsTest {
    private static final String NESTED = "message Paid { int32 n = 1; } message Refunded { int32 n = 1; } }";
    private static final String WITH_MAP = "message Event { map<string, string> tags = 1; " + NESTED;
    private static final String WITH_ENTRY = "message Event { repeated TagsEntry tags = 1;"
            + " message TagsEntry { option map_entry = true; string key = 1; string value = 2; } " + NESTED;

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1, Map.of("http.api.enable", "true"));

    private final RestRegistry registry = new RestRegistry(CLUSTER.layout().http(1));
    private final String topic = UUID.randomUUID().toString();
    private final String subject = "/subjects/" + topic + "-value";

    @BeforeEach
    void createTopic() {
        CLUSTER.createTopic(new NewTopic(topic, 1, 1));
    }

    @ParameterizedTest
    @CsvSource({
        "false, false, java/8.1, 0",
        "true, false, java/8.1, 1",
        "true, true, java/8.1, 0",
        "false, false, go/2.14, 1",
        "true, true, python/2.14, 1",
        "true, false, javascript/1.10, 0"
    })
    void theBrokerAndTheServedTextHaveTheIndexesOfTheClientThatRegistered(
            boolean declaresEntry, boolean normalize, String client, int indexOfPaid) {
        ObjectNode schema = schema(declaresEntry ? WITH_ENTRY : WITH_MAP);
        String query = "?normalize=" + normalize;

        int id = idOf(subject + "/versions" + query, schema, client);

        assertPaidHasIndex(id, indexOfPaid);
        assertThat(idOf(subject + query, schema, client)).isEqualTo(id);
        JsonNode served = registry.get("/schemas/ids/" + id);
        assertThat(idOf(subject + "/versions", served, "")).isEqualTo(id);
        assertThat(served.get("schema").asText()).contains("map<string, string> tags");
    }

    @Test
    void aClientThatCountsEntriesFindsATextOnlyIfItNormalizes() {
        int id = idOf(subject + "/versions", schema(WITH_MAP), "");

        registry.fails(40403, "POST", subject, schema(WITH_ENTRY));
        assertThat(idOf(subject + "?normalize=true", schema(WITH_ENTRY), "python/2.14"))
                .isEqualTo(id);
    }

    @Test
    void aClientFindsItsOwnIndexesAmongVersionsWithProperties() {
        ObjectNode owned = schema(WITH_MAP);
        owned.putObject("metadata").putObject("properties").put("owner", "shop");
        int id = idOf(subject + "/versions", owned, "go/2.14");
        assertThat(idOf(subject + "/versions", owned, "javascript/1.10")).isNotEqualTo(id);
        ObjectNode later = schema(WITH_MAP + " message Other {}");
        later.putObject("metadata");
        idOf(subject + "/versions", later, "");

        assertThat(idOf(subject, owned, "go/2.14")).isEqualTo(id);
    }

    @ParameterizedTest
    @CsvSource({"false, 71, 0", "true, 72, 1"})
    void anImportKeepsTheIndexesOfConfluentsRegistry(boolean declaresEntry, int id, int indexOfPaid) {
        registry.ok("PUT", "/mode/" + topic + "-value", "{\"mode\":\"IMPORT\"}");

        registry.ok(
                "POST",
                subject + "/versions",
                schema(declaresEntry ? WITH_ENTRY : WITH_MAP).put("id", id));

        assertPaidHasIndex(id, indexOfPaid);
    }

    /** The properties come from the latest version, and the text from a deleted one that release 1.1.0 stored. */
    @Test
    void aCopyOfAnAmbiguousTextWithPropertiesKeepsItsIndexes() {
        String messages = WITH_MAP + " message Copied {}";
        String guid = registry.get("/schemas/ids/" + idOf(subject + "-go/versions", schema(messages), "go/2.14"))
                .get("guid")
                .asText();
        registry.ok("PUT", "/mode/" + topic + "-value", "{\"mode\":\"IMPORT\"}");
        registry.ok(
                "POST", subject + "/versions", schema(messages).put("id", 73).put("guid", guid));
        registry.ok("PUT", "/mode/" + topic + "-value", "{\"mode\":\"READWRITE\"}");
        ObjectNode owned = schema(WITH_MAP + " message Copied { int32 n = 1; }");
        owned.putObject("metadata").putObject("properties").put("owner", "shop");
        registry.ok("POST", subject + "/versions", owned);
        registry.ok("DELETE", subject + "/versions/1", "");
        ObjectNode source =
                (ObjectNode) registry.get("/schemas/ids/" + idOf(subject + "/versions", schema(messages), ""));

        registry.ok("PUT", "/mode/" + topic + "-copy", "{\"mode\":\"IMPORT\"}");
        registry.ok("POST", "/subjects/" + topic + "-copy/versions", source.put("id", 74));

        assertThat(registry.get("/schemas/ids/74").get("schema")).isEqualTo(source.get("schema"));
    }

    @Test
    void aVersionThatChangesTheDefaultMessageOfJsonIsRefused() {
        String paid = "message Paid { int32 n = 1; }";
        String refunded = "message Refunded { int32 n = 1; }";
        registry.ok("POST", subject + "/versions", schema(paid));

        assertThat(registry.fails(409, "POST", subject + "/versions", schema(refunded + paid)))
                .contains("keep Paid first");
        for (String versions : List.of("/versions", "/versions/latest")) {
            assertThat(registry.ok("POST", "/compatibility" + subject + versions, schema(refunded + paid)))
                    .hasToString("{\"is_compatible\":false}");
        }
        registry.ok("POST", subject + "/versions", schema(paid + refunded));
        assertThat(publishAndRead("\"value_json\":{\"n\":1}")).isEqualTo("Paid");
    }

    @Test
    void aChangeOfTheFirstMessageThatWasAllowedBlocksNoLaterVersion() {
        registry.ok("POST", subject + "/versions", schema("message A {} message B {}"));
        registry.ok("PUT", "/config/" + topic + "-value", "{\"compatibility\":\"NONE\"}");
        registry.ok("POST", subject + "/versions", schema("message B {} message A {}"));
        registry.ok("PUT", "/config/" + topic + "-value", "{\"compatibility\":\"BACKWARD_TRANSITIVE\"}");

        registry.ok("POST", subject + "/versions", schema("message B {} message A {} message C {}"));
    }

    private void assertPaidHasIndex(int id, int index) {
        byte[] record = ByteBuffer.allocate(8)
                .put((byte) 0)
                .putInt(id)
                .put(new byte[] {4, 0, (byte) (2 * index)})
                .array();
        assertThat(publishAndRead("\"value_base64\":\"" + Base64.getEncoder().encodeToString(record) + "\""))
                .isEqualTo("Event.Paid");
        // Confluent's Java client counts the messages that the text declares.
        List<String> declared = Pattern.compile("message (\\w+) \\{")
                .matcher(registry.get("/schemas/ids/" + id).get("schema").asText())
                .results()
                .map(match -> match.group(1))
                .toList();
        assertThat(declared.get(1 + index)).isEqualTo("Paid");
    }

    /** Returns the message that the broker decodes the topic's only record as. */
    private String publishAndRead(String fields) {
        String records = "/v1/topics/" + topic + "/records";
        registry.ok("POST", records, "{\"records\":[{" + fields + "}]}");
        return registry.get(records + "?decode=true")
                .at("/records/0/message_name")
                .asText();
    }

    private int idOf(String path, JsonNode schema, String client) {
        var response = registry.send("POST", path, schema, "Confluent-Client-Version", client);
        assertThat(response.statusCode()).as(response::body).isEqualTo(200);
        return RestRegistry.json(response.body()).get("id").asInt();
    }

    private static ObjectNode schema(String messages) {
        return RestRegistry.schema("PROTOBUF", "syntax = \"proto3\"; " + messages);
    }
}
