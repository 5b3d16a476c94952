package io.flotilla.system.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;

/**
 * Writes and reads values with every kind of client. The test closes it.
 *
 * <p>The programs answer each line of JSON with one. A request has topic, schemaType and schema, and for Protobuf
 * message and descriptors. One with json and config writes that value; Confluent's serializers return its bytes
 * instead. Another reads the record with the given offset and bytes, and returns json and message. A failure returns
 * error.
 */
final class ValueClients implements AutoCloseable {
    static final JsonMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .build();

    private static final String SOURCES = " testing/system-tests/src/test/clients/";

    private final TestCluster cluster;
    private final Path folder;
    private final JsonClient stubs;
    private final Map<Client, ClientProcess> programs = new EnumMap<>(Client.class);

    enum Client {
        CONFLUENT_JAVA,
        CONFLUENT_PYTHON,
        CONFLUENT_NODE,
        /** The Java client exchanges only bytes, so the console tools stand for it. They convert by themselves. */
        JAVA,
        PYTHON,
        NODE,
        CURL
    }

    ValueClients(TestCluster cluster, Path folder) throws IOException {
        this.cluster = cluster;
        this.folder = folder;
        this.stubs = new JsonClient(cluster.client(1));
        String url = " http://" + cluster.http(1);
        String servers = " " + cluster.client(1);
        String node = "node" + SOURCES + "values.cjs";
        start(Client.CONFLUENT_JAVA, "java -cp 'target/confluent/*'" + SOURCES + "confluent/Values.java" + url);
        start(
                Client.CONFLUENT_PYTHON,
                SerializerProgramsTest.PYTHON_TOOLS + "python" + SOURCES + "values_confluent.py" + url);
        start(
                Client.CONFLUENT_NODE,
                "env NODE_PATH=" + SerializerProgramsTest.NODE_MODULES + " " + node + " confluent" + url);
        start(Client.PYTHON, "target/python-grpcio/bin/python" + SOURCES + "values_library.py" + servers);
        start(Client.NODE, node + " library" + servers);
    }

    private void start(Client client, String command) throws IOException {
        programs.put(client, new ClientProcess(command, folder.resolve(client.name())));
    }

    /** Appends one record to the request's topic, and returns ""; or appends none, and returns the error. */
    String write(Client client, ObjectNode request) throws IOException {
        String topic = request.get("topic").asText();
        String json = request.get("json").asText();
        String message = request.get("message").asText();
        if (client == Client.JAVA) {
            Command result = console(
                    json,
                    "console-producer --encode --property null.marker=null --topic " + topic
                            + (message.isEmpty() ? "" : " --message-name " + message));
            return result.code() == 0 ? "" : result.output();
        } else if (client == Client.CURL) {
            String fields = json.equals("null")
                    ? "\"value\":null"
                    : "\"message_name\":\"" + message + "\",\"value_json\":" + json;
            Path body = Files.writeString(folder.resolve("body"), "{\"records\":[{" + fields + "}]}");
            JsonNode response = curl(topic + "/records -d @" + body);
            return response.has("error") ? response.toString() : "";
        }
        JsonNode response = ask(client, List.of(request)).getFirst();
        if (response.has("bytes")) {
            var record = PublishRecord.newBuilder();
            JsonNode bytes = response.get("bytes");
            stubs.publish(topic, bytes.isNull() ? record : record.setValue(ByteString.copyFrom(bytes.binaryValue())));
        }
        return response.path("error").asText();
    }

    /** Returns a response for each record of the request's topic. */
    List<JsonNode> read(Client client, ObjectNode request) throws IOException {
        String topic = request.get("topic").asText();
        List<ConsumedRecord> records = stubs.read(topic, false);
        List<JsonNode> responses = new ArrayList<>();
        if (client == Client.JAVA) {
            String command = "console-consumer --decode --output json --partition 0 --offset 0 --timeout-ms 30000";
            Command result = console("", command + " --topic " + topic + " --max-messages " + records.size());
            for (String line :
                    result.output().lines().filter(each -> each.startsWith("{")).toList()) {
                responses.add(response(JSON.readTree(line), "value", "valueMessageName"));
            }
        } else if (client == Client.CURL) {
            curl(topic + "/records?decode=true")
                    .get("records")
                    .forEach(record -> responses.add(response(record, "value_json", "message_name")));
        } else {
            responses.addAll(ask(
                    client,
                    records.stream().map(record -> toRead(request, record)).toList()));
        }
        assertThat(responses).as("read by %s", client).hasSameSizeAs(records);
        return responses;
    }

    private static ObjectNode toRead(ObjectNode request, ConsumedRecord record) {
        ObjectNode read = request.deepCopy().put("offset", record.getOffset()).without("json");
        return read.put(
                "bytes",
                record.hasValue()
                        ? Base64.getEncoder().encodeToString(record.getValue().toByteArray())
                        : null);
    }

    private static JsonNode response(JsonNode record, String value, String message) {
        return record.has("decode_error")
                ? JSON.createObjectNode().set("error", record.get("decode_error"))
                : JSON.createObjectNode()
                        .put("json", String.valueOf(record.has(value) ? record.get(value) : record.get("value")))
                        .put("message", record.path(message).asText());
    }

    private List<JsonNode> ask(Client client, List<ObjectNode> requests) throws IOException {
        ClientProcess program = programs.get(client);
        int before = program.output().size();
        for (ObjectNode request : requests) {
            program.send(request);
        }
        return Awaitility.await()
                .atMost(ClientProcess.TIMEOUT)
                .pollInterval(Duration.ofMillis(5))
                .failFast(program::assertRunning)
                .until(
                        program::output,
                        lines -> lines.size() == before + requests.size()
                                && lines.getLast().endsWith("}"))
                .stream()
                .skip(before)
                .map(RestRegistry::json)
                .toList();
    }

    private Command console(String input, String command) {
        return Command.runWithInput(input, (command + " --bootstrap-server " + cluster.client(1)).split(" ", -1));
    }

    private JsonNode curl(String path) throws IOException {
        String command = "curl -sS http://" + cluster.http(1) + "/v1/topics/" + path;
        try (var curl = new ClientProcess(command, Files.createTempFile(folder, "curl", ".out"))) {
            return JSON.readTree(String.join("\n", curl.finish()));
        }
    }

    @Override
    public void close() {
        programs.values().forEach(ClientProcess::close);
        stubs.close();
    }
}
