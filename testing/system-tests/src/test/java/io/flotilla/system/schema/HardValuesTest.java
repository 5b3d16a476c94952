package io.flotilla.system.schema;

import static io.flotilla.system.schema.ValueClients.Client.CONFLUENT_JAVA;
import static io.flotilla.system.schema.ValueClients.Client.CONFLUENT_NODE;
import static io.flotilla.system.schema.ValueClients.Client.CONFLUENT_PYTHON;
import static io.flotilla.system.schema.ValueClients.Client.CURL;
import static io.flotilla.system.schema.ValueClients.Client.JAVA;
import static io.flotilla.system.schema.ValueClients.Client.NODE;
import static io.flotilla.system.schema.ValueClients.Client.PYTHON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.flotilla.system.libraries.Interpreter;
import io.flotilla.system.schema.ValueClients.Client;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Every client writes each value of a table, and every client reads what each has written. */
@Tag("process")
class HardValuesTest {
    private static final String PROTO = """
            syntax = "proto3";
            package shop;
            import "google/protobuf/timestamp.proto";
            message Event {
              map<string, string> tags = 1;
              message Paid { int32 n = 1; }
              message Refunded { int32 n = 1; }
              int64 signed = 2;
              uint64 unsigned = 3;
              google.protobuf.Timestamp at = 4;
              oneof choice { Paid paid = 5; int32 zero = 6; }
            }
            """;
    private static final String DECIMAL = "{'type':'bytes','logicalType':'decimal','precision':38,'scale':9}";
    private static final String MICROS = "{'type':'long','logicalType':'timestamp-micros'}";

    private static final BiPredicate<Client, Client> COUNTING_TO_NODE =
            (from, to) -> to == CONFLUENT_NODE && (from == CONFLUENT_JAVA || from == CONFLUENT_PYTHON);

    /** Compares numbers by their exact values. */
    private static final Comparator<JsonNode> EXACT =
            (a, b) -> a.isNumber() && b.isNumber() ? a.decimalValue().compareTo(b.decimalValue()) : a.equals(b) ? 0 : 1;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1, Map.of("http.api.enable", "true"));

    @TempDir
    static Path folder;

    private static ValueClients clients;
    private static String descriptors;

    private final RestRegistry registry = new RestRegistry(CLUSTER.http(1));
    private final String topic = UUID.randomUUID().toString();

    /**
     * A value arrives equal between all pairs of clients, except as stated.
     *
     * @param refusing the writers that fail
     * @param failing the readers that fail
     * @param changing the writers and readers between which it changes because of a client of Confluent's, as it does
     *     with Confluent's registry
     */
    private record Row(
            String type,
            String schema,
            String message,
            String json,
            List<Client> refusing,
            List<Client> failing,
            BiPredicate<Client, Client> changing) {
        Row(String type, String schema, String message, String json) {
            this(
                    type,
                    JsonClient.json(schema),
                    message,
                    JsonClient.json(json),
                    List.of(),
                    List.of(),
                    (from, to) -> false);
        }

        Row refusedBy(Client... writers) {
            return new Row(type, schema, message, json, List.of(writers), failing, changing);
        }

        Row unreadableBy(Client... readers) {
            return new Row(type, schema, message, json, refusing, List.of(readers), changing);
        }

        Row changedBetween(BiPredicate<Client, Client> pairs) {
            return new Row(type, schema, message, json, refusing, failing, pairs);
        }

        @Override
        public String toString() {
            return type + " " + message + " " + json;
        }
    }

    static Stream<Row> table() {
        return Stream.of(
                avro("'long'", "9223372036854775807").refusedBy(CONFLUENT_NODE).unreadableBy(CONFLUENT_NODE),
                avro("'long'", "-9223372036854775808").refusedBy(CONFLUENT_NODE).unreadableBy(CONFLUENT_NODE),
                avro(DECIMAL, "'-12345678901234567890123456789.123456789'"),
                avro(MICROS, "'1969-12-31T23:59:59.999999Z'"),
                avro(MICROS, "'9999-12-31T23:59:59.999999Z'")
                        .refusedBy(CONFLUENT_NODE)
                        .unreadableBy(CONFLUENT_NODE),
                avro("['null','long']", "9007199254740993")
                        .refusedBy(CONFLUENT_NODE)
                        .unreadableBy(CONFLUENT_NODE),
                avro("['null','long']", "null"),
                avro("['long','string']", "'7'"),
                avro("['int','double']", "0.1"),
                // Python's serializer rounds the number before it writes it.
                avro("['int','double']", "9007199254740993")
                        .refusedBy(CONFLUENT_JAVA, CONFLUENT_NODE, JAVA, PYTHON, NODE, CURL)
                        .changedBetween((from, to) -> from == CONFLUENT_PYTHON),
                new Row("AVRO", avro("'int'", "0").schema(), "", "null"),
                protobuf("Event", "{'signed':'-9223372036854775808','unsigned':'18446744073709551615'}"),
                protobuf("Event", "{'at':'1969-12-31T23:59:59.999999999Z'}"),
                protobuf("Event", "{'zero':0}"),
                protobuf("Event", "{'tags':{'a':''},'paid':{'n':-1}}"),
                // Node's deserializer never counts a map's entry towards an index, and these two serializers do.
                protobuf("Event.Paid", "{'n':1}").changedBetween(COUNTING_TO_NODE),
                protobuf("Event", "null"),
                // These deserializers parse a JSON number as a double.
                json("{'v':9223372036854775807}")
                        .refusedBy(CONFLUENT_NODE)
                        .changedBetween((from, to) -> to == CONFLUENT_NODE),
                json("{'v':0.1234567890123456789}")
                        .refusedBy(CONFLUENT_PYTHON)
                        .changedBetween((from, to) -> to == CONFLUENT_NODE || to == CONFLUENT_PYTHON),
                json("{'v':[null,'7',{'v':-0.5}]}"),
                json("null"));
    }

    @BeforeAll
    static void startClients() throws IOException {
        Interpreter.requireAll();
        boolean ready = Stream.of(
                        SerializerProgramsTest.PYTHON_TOOLS, SerializerProgramsTest.NODE_MODULES, "target/confluent")
                .allMatch(path -> Files.exists(Repository.ROOT.resolve(path)));
        assumeTrue(ready || System.getenv("CI") != null, "run scripts/test.sh --all first");
        clients = new ValueClients(CLUSTER, folder);
        Path set = folder.resolve("event.pb");
        String protoc = SerializerProgramsTest.PYTHON_TOOLS + "protoc --include_imports -I " + folder + " -o " + set;
        Path source = Files.writeString(folder.resolve("event.proto"), PROTO);
        try (var process = new ClientProcess(protoc + " " + source, folder.resolve("protoc.out"))) {
            process.finish();
        }
        descriptors = Base64.getEncoder().encodeToString(Files.readAllBytes(set));
    }

    @AfterAll
    static void stopClients() {
        if (clients != null) {
            clients.close();
        }
    }

    @ParameterizedTest
    @MethodSource("table")
    void aValueArrivesEqualOrFailsLoudly(Row row) throws IOException {
        ObjectNode request = createTopic(row);
        registry.ok("POST", "/subjects/" + topic + "-value/versions", RestRegistry.schema(row.type(), row.schema()));
        var softly = new SoftAssertions();
        List<Client> writers = new ArrayList<>();
        // Ours come first, because Confluent's serializers may register further versions.
        for (Client writer : List.of(Client.values()).reversed()) {
            String error = clients.write(writer, request);
            softly.assertThat(!error.isEmpty())
                    .as("%s refuses: %s", writer, error)
                    .isEqualTo(row.refusing().contains(writer));
            if (error.isEmpty()) {
                writers.add(writer);
            }
        }
        assertReads(row, request, writers, softly);
    }

    /** The first case is confluentinc/schema-registry#2359. The registrar also writes a record, unless it is curl. */
    @ParameterizedTest
    @CsvSource({
        "CONFLUENT_JAVA, , normalize.schemas",
        "CONFLUENT_JAVA, CURL, use.latest.version",
        "CONFLUENT_JAVA, CONFLUENT_PYTHON, use.latest.version",
        "CONFLUENT_JAVA, CONFLUENT_PYTHON, use.latest.version normalize.schemas",
        "CONFLUENT_JAVA, CURL, normalize.schemas -auto.register.schemas",
        "CONFLUENT_PYTHON, , normalize.schemas",
        "CONFLUENT_NODE, CURL, use.latest.version"
    })
    void aNestedMessageKeepsItsTypeWithOtherSettings(Client writer, Client registrar, String settings)
            throws IOException {
        Row row = protobuf("Event.Paid", "{'n':1}");
        ObjectNode request = createTopic(row);
        List<Client> writers = new ArrayList<>();
        if (registrar == CURL) {
            registry.ok("POST", "/subjects/" + topic + "-value/versions", RestRegistry.schema("PROTOBUF", PROTO));
        } else if (registrar != null) {
            assertThat(clients.write(registrar, request)).isEmpty();
            writers.add(registrar);
        }
        ObjectNode config = request.putObject("config").put("auto.register.schemas", !settings.contains("latest"));
        Stream.of(settings.split(" ", -1)).forEach(name -> config.put(name.replace("-", ""), !name.startsWith("-")));

        assertThat(clients.write(writer, request)).isEmpty();

        writers.add(writer);
        boolean countsEntries = writers.contains(CONFLUENT_PYTHON);
        assertReads(
                row.changedBetween((from, to) -> countsEntries && to == CONFLUENT_NODE),
                request,
                writers,
                new SoftAssertions());
    }

    @Test
    void aRunningConsoleProducerUsesAFieldOfANewVersion() throws IOException {
        CLUSTER.createTopic(topic, 1, 1);
        String schema = JsonClient.json("{'type':'record','name':'Value','fields':[%s]}");
        registry.register(topic + "-value", schema.formatted(""));
        String command = "scripts/flotilla console-producer --encode --sync --topic " + topic;
        String records = "/v1/topics/" + topic + "/records?decode=true";
        try (var producer =
                new ClientProcess(command + " --bootstrap-server " + CLUSTER.client(1), folder.resolve(topic))) {
            producer.send("{}");
            Await.until(
                    "the first record is stored",
                    ClientProcess.TIMEOUT,
                    () -> !registry.get(records).get("records").isEmpty());
            registry.register(
                    topic + "-value", schema.formatted(JsonClient.json("{'name':'v','type':'int','default':0}")));
            producer.send("{\"v\":7}");
            producer.finish();
        }

        assertThat(registry.get(records).findValues("value_json")).hasToString("[{}, {\"v\":7}]");
    }

    @Test
    void aRunningConsoleProducerUsesAFloatThatHasBecomeADouble() throws IOException {
        CLUSTER.createTopic(topic, 1, 1);
        registry.register(topic + "-value", "float");
        String command = "scripts/flotilla console-producer --encode --sync --topic " + topic;
        try (var producer =
                new ClientProcess(command + " --bootstrap-server " + CLUSTER.client(1), folder.resolve(topic))) {
            sendUntilStoredAs(producer, 1.0 / 3, "0.33333334");
            registry.register(topic + "-value", "double");

            sendUntilStoredAs(producer, 1.0 / 3, "0.3333333333333333");
            producer.finish();
        }
    }

    @Test
    void aRunningConsoleProducerReturnsToItsFloatForAFieldThatTheVersionWithADoubleLacks() throws IOException {
        CLUSTER.createTopic(topic, 1, 1);
        String schema = JsonClient.json("{'type':'record','name':'Value','fields':[{'name':'v','type':'%s'}%s]}");
        String note = JsonClient.json(",{'name':'note','type':'string','default':''}");
        registry.register(topic + "-value", schema.formatted("float", note));
        String command = "scripts/flotilla console-producer --encode --sync --topic " + topic;
        String third = "{\"v\":0.3333333333333333}";
        try (var producer =
                new ClientProcess(command + " --bootstrap-server " + CLUSTER.client(1), folder.resolve(topic))) {
            sendUntilStoredAs(producer, third, "{\"v\":0.33333334,\"note\":\"\"}");
            registry.register(topic + "-value", schema.formatted("double", ""));
            sendUntilStoredAs(producer, third, third);

            producer.send("{\"v\":1,\"note\":\"n\"}");
            producer.finish();
        }

        try (var client = new JsonClient(CLUSTER.client(1))) {
            assertThat(client.read(topic, true).getLast().getValueJson()).contains("\"note\":\"n\"");
        }
    }

    private void sendUntilStoredAs(ClientProcess producer, Object line, String stored) {
        try (var client = new JsonClient(CLUSTER.client(1))) {
            Awaitility.await("a third is stored as " + stored)
                    .atMost(ClientProcess.TIMEOUT)
                    .until(() -> {
                        producer.send(line);
                        return client.read(topic, true).stream()
                                .anyMatch(record -> record.getValueJson().equals(stored));
                    });
        }
    }

    private void assertReads(Row row, ObjectNode request, List<Client> writers, SoftAssertions softly)
            throws IOException {
        JsonNode written = ValueClients.JSON.readTree(row.json());
        for (Client reader : Client.values()) {
            List<JsonNode> responses = clients.read(reader, request);
            assertThat(responses).hasSameSizeAs(writers);
            for (int i = 0; i < writers.size(); i++) {
                JsonNode response = responses.get(i);
                boolean equal = !response.has("error")
                        && written.equals(
                                EXACT, withoutDefaults(response.get("json").asText()))
                        && (written.isNull()
                                || response.path("message").asText("").equals(row.message()));
                String expected = row.failing().contains(reader)
                        ? "fails"
                        : row.changing().test(writers.get(i), reader) ? "differs" : "equal";
                softly.assertThat(response.has("error") ? "fails" : equal ? "equal" : "differs")
                        .as("%s to %s: %s", writers.get(i), reader, response)
                        .isEqualTo(expected);
            }
        }
        softly.assertAll();
    }

    /** The broker also prints the Protobuf fields that cannot be absent. */
    private static JsonNode withoutDefaults(String json) throws IOException {
        JsonNode value = ValueClients.JSON.readTree(json);
        RestRegistry.json("{'tags':{},'signed':'0','unsigned':'0'}").forEachEntry((name, byDefault) -> {
            if (byDefault.equals(value.get(name))) {
                ((ObjectNode) value).remove(name);
            }
        });
        return value;
    }

    private ObjectNode createTopic(Row row) {
        CLUSTER.createTopic(topic, 1, 1);
        ObjectNode request = RestRegistry.schema(row.type(), row.schema())
                .put("topic", topic)
                .put("message", row.message())
                .put("descriptors", descriptors)
                .put("json", row.json());
        request.putObject("config");
        return request;
    }

    private static Row avro(String type, String value) {
        String schema = "{'type':'record','name':'Value','fields':[{'name':'v','type':" + type + "}]}";
        return new Row("AVRO", schema, "", "{'v':" + value + "}");
    }

    private static Row protobuf(String message, String json) {
        return new Row("PROTOBUF", PROTO, "shop." + message, json);
    }

    private static Row json(String json) {
        return new Row("JSON", "{'title':'Value','type':'object'}", "", json);
    }
}
