package io.flotilla.system.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Confluent's serializers for Python and Node.js, kafkajs's registry client and curl, against three nodes. */
@Tag("process")
class SerializerProgramsTest {
    private static final List<String> TYPES = List.of("AVRO", "JSON", "PROTOBUF");
    static final String PYTHON_TOOLS = "target/python-schema-registry/bin/";
    static final String NODE_MODULES = "target/node-schema-registry/node_modules";
    private static final String SOURCES = " testing/system-tests/src/test/clients/";

    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(3, Map.of("http.api.enable", "true", "offsets.topic.num.partitions", "1"));

    @TempDir
    Path folder;

    /** By name, which starts the names of their topics. */
    private final Map<String, ClientProcess> clients = new TreeMap<>();

    @BeforeAll
    static void installed() {
        boolean ready = Files.exists(Repository.ROOT.resolve(PYTHON_TOOLS))
                && Files.exists(Repository.ROOT.resolve(NODE_MODULES));
        assumeTrue(ready || System.getenv("CI") != null, "run scripts/dev/check-examples.sh first");
    }

    @AfterEach
    void stopClients() {
        clients.values().forEach(ClientProcess::close);
    }

    @Test
    void clientsRegisterAndRoundTripEveryFormatThroughAKillOfTheCoordinator() throws Exception {
        CLUSTER.createOffsetsTopic();
        registry(1).register("creates-the-topic", "\"string\"");
        CLUSTER.awaitFullIsr();
        int coordinator = CLUSTER.leader(InternalTopics.SCHEMAS, 0);
        int survivor = coordinator % 3 + 1;
        for (String client : List.of("python", "confluent", "kafkajs")) {
            TYPES.forEach(type -> CLUSTER.createTopic(client + "-" + type, 1, 3));
        }
        startPython(url(coordinator) + "," + url(survivor));
        startNode("confluent", url(coordinator) + "," + url(survivor));
        startNode("kafkajs", url(survivor)); // it takes only one address
        awaitOutput(writeEverywhere(1));

        List<JsonNode> records = writeEverywhere(2); // in flight during the kill
        CLUSTER.node(coordinator).kill();
        records.addAll(writeEverywhere(3));
        awaitOutput(records);

        // kafkajs sends Protobuf as text, and the others as a descriptor.
        for (String type : TYPES) {
            List<Integer> ids = ids(survivor, "python-" + type);
            assertThat(ids).as(type).hasSize(3).doesNotHaveDuplicates();
            assertThat(ids(survivor, "confluent-" + type)).as(type).isEqualTo(ids);
            assertThat(ids(survivor, "kafkajs-" + type)).as(type).isEqualTo(ids);
        }
        CLUSTER.node(coordinator).start();
        CLUSTER.awaitFullIsr();
    }

    /** The header has the schema's GUID, as in Aiven-Open/karapace#1318. */
    @Test
    void curlReadsWhatASerializerWroteWithAPrefixOrAHeaderAndTheReverse() throws Exception {
        ClientProcess python = startPython(url(1));
        for (String type : TYPES) {
            String topic = "curl-" + type;
            CLUSTER.createTopic(topic, 1, 3);
            List<JsonNode> records = List.of(order(topic, 1), order(topic, 2), order(topic, 3));
            python.send(request(topic, type, 1).set("record", records.get(0)));
            python.send(request(topic, type, 1).put("header", true).set("record", records.get(1)));
            awaitOutput(records.subList(0, 2));

            String path = url(2) + "/v1/topics/" + topic + "/records";
            JsonNode read = curl(path + "?decode=true").get("records");
            assertThat(read.findValues("value_json")).as("%s", read).isEqualTo(records.subList(0, 2));
            assertThat(read.get(1).get("headers")).isEmpty();
            assertThat(curl(path).at("/records/1/headers").toString()).contains("__value_schema_id");

            String message = type.equals("PROTOBUF") ? "'message_name':'shop.Order'," : "";
            JsonNode publish = RestRegistry.json("{'records':[{" + message + "'value_json':" + records.get(2) + "}]}");
            Path body = Files.writeString(folder.resolve("body"), publish.toString());
            curl(path + " -d @" + body);
            python.send(request(topic, type, 1));
            awaitOutput(records);
        }
    }

    /** confluentinc/schema-registry#3279 and #3477: a schema with maps or a Struct, registered as text by a build. */
    @Test
    void aSerializerThatMayNotRegisterFindsTheSchemaThatWasRegisteredAsText() throws Exception {
        String text = """
                syntax = "proto3";
                package shop;
                import "google/protobuf/struct.proto";
                message Order {
                  int64 placed_at_ms = 1;
                  map<string, int64> pages = 2;
                  map<string, int64> platforms = 3;
                  google.protobuf.Struct details = 4;
                }
                """;
        CLUSTER.createTopic("built", 1, 3);
        registry(1).ok("POST", "/subjects/built-value/versions", RestRegistry.schema("PROTOBUF", text));

        JsonNode record = RestRegistry.json("{'pages':{'home':'3'},'details':{'gift':true}}");
        ObjectNode request = RestRegistry.schema("PROTOBUF", text).put("descriptors", compile(text));
        startPython(url(2))
                .send(request.put("topic", "built").put("lookUp", true).set("record", record));

        awaitOutput(List.of(record));
    }

    private ClientProcess startPython(String urls) throws IOException {
        return start("python", PYTHON_TOOLS + "python" + SOURCES + "with_schema_registry.py", urls);
    }

    private void startNode(String library, String urls) throws IOException {
        start(library, "env NODE_PATH=" + NODE_MODULES + " node" + SOURCES + "schema_registry.cjs " + library, urls);
    }

    private ClientProcess start(String name, String program, String urls) throws IOException {
        var client = new ClientProcess(
                program + " " + CLUSTER.layout().bootstrapServers() + " " + urls, folder.resolve(name));
        clients.put(name, client);
        return client;
    }

    /** Has each client write a record in each format, with this version of the schema. */
    private List<JsonNode> writeEverywhere(int version) throws IOException {
        List<JsonNode> records = new ArrayList<>();
        for (String type : TYPES) {
            ObjectNode request = request("", type, version).set("record", order(type, version));
            records.add(request.get("record"));
            for (var client : clients.entrySet()) {
                client.getValue().send(request.put("topic", client.getKey() + "-" + type));
            }
        }
        return records;
    }

    private void awaitOutput(List<JsonNode> records) {
        clients.values()
                .forEach(client -> Awaitility.await()
                        .atMost(ClientProcess.TIMEOUT)
                        .failFast(client::assertRunning)
                        .untilAsserted(() -> assertThat(client.output().stream().map(RestRegistry::json))
                                .as("%s", client)
                                .containsAll(records)));
    }

    private static JsonNode order(String note, int id) {
        return RestRegistry.json(
                "{'id':%d,'note':'%s \u00e9\u6f22','tags':{'a':'b'},'item':{'name':'pen'}}".formatted(id, note));
    }

    private ObjectNode request(String topic, String type, int version) throws IOException {
        String added = IntStream.range(1, version)
                .mapToObj(field -> "int32 added_" + field + " = " + (4 + field) + ";")
                .collect(Collectors.joining(" "));
        String schema = switch (type) {
            case "AVRO" -> """
                    {"type":"record","name":"Order","namespace":"shop","doc":"version %d","fields":[
                      {"name":"id","type":"int"},{"name":"note","type":["null","string"],"default":null},
                      {"name":"tags","type":{"type":"map","values":"string"}},
                      {"name":"item","type":{"type":"record","name":"Item",
                        "fields":[{"name":"name","type":"string"}]}}]}
                    """.formatted(version);
            case "JSON" -> """
                    {"title":"Order","description":"version %d","type":"object","required":["id"],"properties":{
                      "id":{"type":"integer"},"note":{"type":"string"},
                      "tags":{"type":"object"},"item":{"type":"object"}}}
                    """.formatted(version);
            default -> """
                    syntax = "proto3";
                    package shop;
                    message Item { string name = 1; }
                    message Order { int32 id = 1; string note = 2; map<string, string> tags = 3; Item item = 4; %s }
                    """.formatted(added);
        };
        ObjectNode request = RestRegistry.schema(type, schema).put("topic", topic);
        return type.equals("PROTOBUF") ? request.put("descriptors", compile(schema)) : request;
    }

    /** Returns protoc's FileDescriptorSet, in Base64. */
    private String compile(String text) throws IOException {
        Path source = Files.writeString(folder.resolve("order.proto"), text);
        Path set = folder.resolve("order.pb");
        run(PYTHON_TOOLS + "protoc --include_imports -I " + folder + " -o " + set + " " + source);
        return Base64.getEncoder().encodeToString(Files.readAllBytes(set));
    }

    private JsonNode curl(String arguments) throws IOException {
        return RestRegistry.json(run("curl -sS --fail-with-body " + arguments));
    }

    private String run(String command) throws IOException {
        try (var process = new ClientProcess(command, Files.createTempFile(folder, "command", ".out"))) {
            assertThat(process.awaitExit())
                    .as("%s%s", process, process.output())
                    .isZero();
            return String.join("\n", process.output());
        }
    }

    private static List<Integer> ids(int node, String topic) {
        return registry(node)
                .get("/schemas?subjectPrefix=" + topic + "-value")
                .valueStream()
                .map(version -> version.get("id").asInt())
                .toList();
    }

    private static RestRegistry registry(int node) {
        return new RestRegistry(CLUSTER.http(node));
    }

    private static String url(int node) {
        return "http://" + CLUSTER.http(node);
    }
}
