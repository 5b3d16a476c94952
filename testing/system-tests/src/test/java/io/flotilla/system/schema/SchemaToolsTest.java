package io.flotilla.system.schema;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.SchemaAdmin;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.proto.v1.CheckCompatibilityRequest;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Subjects;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** flotilla schemas, and the console tools with schemas. */
class SchemaToolsTest {
    private static final String ORDER = """
            {"type": "record", "name": "Order", "doc": "Größe",
             "fields": [{"name": "id", "type": "long"}%s]}
            """;
    private static final String V1 = ORDER.formatted("");
    private static final String V2 = ORDER.formatted(", {\"name\": \"note\", \"type\": \"string\", \"default\": \"\"}");
    private static final String BREAKING = ORDER.formatted(", {\"name\": \"total\", \"type\": \"int\"}");

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1, Map.of());

    @TempDir
    Path folder;

    @Test
    void subjectIsRegisteredDescribedAndDeleted() throws IOException {
        int first = register("life", V1);
        int second = register("life", V2);

        assertThat(ok("", "schemas --list")).containsPattern("life +2 +0 +2 +" + second);
        assertThat(ok("", "schemas --describe --subject life"))
                .containsPattern("life +BACKWARD +READWRITE")
                .containsPattern("1 +" + first + " +false");
        assertThat(ok("", "schemas --describe --subject life --version latest"))
                .contains("AVRO schema " + second, "version 2 of life", "\"note\"");
        JsonNode described = json("", "schemas --describe --id " + first);
        assertThat(described.at("/versions").findValuesAsText("subject")).contains("life");
        assertThat(json("", "schemas --describe --id " + described.get("guid").asText()))
                .isEqualTo(described);

        assertThat(exits(1, "", "schemas --delete --subject life --permanent")).contains("SCHEMA_NOT_SOFT_DELETED");
        assertThat(ok("", "schemas --delete --subject life --version 2")).containsPattern("2 +soft-deleted");
        assertThat(ok("", "schemas --list")).containsPattern("life +1 +1 +1 +" + first);
        ok("", "schemas --delete --subject life");
        ok("", "schemas --delete --subject life --permanent");
        assertThat(exits(1, "", "schemas --describe --subject life")).contains("does not exist");
    }

    @Test
    void breakingChangeIsRefusedUntilTheLevelAllowsIt() throws IOException {
        String subject = " --subject breaking --type avro --file -";
        register("breaking", V1);

        assertThat(ok(V2, "schemas --check" + subject)).isEqualTo("compatible\n");
        assertThat(exits(1, BREAKING, "schemas --check" + subject)).contains("incompatible: ", "total");
        assertThat(exits(1, BREAKING, "schemas --register" + subject)).contains("INCOMPATIBLE_SCHEMA", "total");

        assertThat(ok("", "schemas --alter --subject breaking --compatibility none --mode readonly"))
                .containsPattern("NONE +READONLY");
        assertThat(exits(1, BREAKING, "schemas --register" + subject)).contains("SCHEMA_CHANGE_NOT_PERMITTED");
        assertThat(ok("", "schemas --alter --subject breaking --mode default")).containsPattern("NONE +READWRITE");
        assertThat(ok(BREAKING, "schemas --register" + subject)).contains("registered");
        assertThat(json("", "schemas --describe").get("compatibility").asText()).isEqualTo("BACKWARD");
    }

    @Test
    void refusalNamesACommandThatAdmitsTheSchema() throws IOException {
        String decimal = "{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":9,\"scale\":%d}";
        String register = "schemas --register --subject rescaled --type avro --file -";
        ok(decimal.formatted(2), register);

        String refusal = exits(1, decimal.formatted(4), register);

        assertThat(refusal).contains("the reader's unit is 10^-4", "run 'flotilla ");
        ok("", refusal.replaceFirst("(?s).*run 'flotilla (.*?)'.*", "$1"));
        assertThat(ok(decimal.formatted(4), register)).contains("registered");
    }

    @Test
    void checkFailsForAMisspeltSubject() {
        String check = "schemas --check --subject paymnets-value --type avro --file -";

        assertThat(exits(1, V1, check)).contains("'paymnets-value' has no versions", "--force");
        assertThat(ok(V1, check + " --force")).isEqualTo("compatible\n");
    }

    @Test
    void fileIsTheSameSchemaHoweverItWasSaved() throws IOException {
        register("saved", V1);
        Path file = folder.resolve("ORDER.AVSC");
        String windows = "\uFEFF" + V1.replace("\n", "\r\n");

        for (byte[] content : List.of(windows.getBytes(UTF_8), windows.getBytes(UTF_16LE))) {
            Files.write(file, content);
            assertThat(ok("", "schemas --register --subject saved --file " + file))
                    .contains("exists");
        }
        Files.write(file, V1.getBytes(ISO_8859_1));
        assertThat(exits(1, "", "schemas --register --subject saved --file " + file))
                .contains("line 1: not valid UTF-8");
        assertThat(exits(1, V1, "schemas --register --subject saved --file -")).contains("add --type");
    }

    @Test
    void errorDoesNotPrintTheControlCharactersOfASchema() {
        String colored = V1.replace("Order", "\\u001b[32mOrder");

        assertThat(exits(1, colored, "schemas --register --subject colored --type avro --file -"))
                .contains("INVALID_SCHEMA")
                .doesNotContain("\033");
    }

    @Test
    void optionThatWouldWidenOrMissItsTargetIsAUsageError() {
        assertThat(exits(2, "", "schemas --delete --subject s --version=")).contains("neither latest nor");
        assertThat(exits(2, "", "schemas --delete --subject s --version 0")).contains("neither latest nor");
        assertThat(exits(2, "", "schemas --delete --subject s --id 7")).contains("--id requires --describe");
        assertThat(exits(2, "", "schemas --alter --subject= --mode readonly")).contains("specify --subject");
        assertThat(exits(2, "", "console-producer --topic t --encode-key")).contains("parse.key=true");
    }

    @Test
    void linesAreEncodedUpToTheFirstMismatch() throws IOException {
        CLUSTER.createTopic(new NewTopic("lines", 1, 1));
        register("lines-value", V1);
        int id = register("lines-value", V2);

        String lines = "{\"id\":9007199254740993}\r\n\r\n{\"id\":\"x\"}\n{\"id\":4}\n";
        assertThat(exits(1, lines, "console-producer --topic lines --encode"))
                .contains("1 records were acknowledged", "line 3: cannot encode the value: ", "id");
        assertThat(consume("lines", 1, "")).startsWith("{\"id\":9007199254740993,\"note\":\"\"}\n");
        assertThat(consume("lines", 1, " --output json"))
                .contains("\"value\":{\"id\":9007199254740993,\"note\":\"\"},\"valueSchemaId\":" + id + "}");
    }

    @Test
    void copiedHeaderCannotNameAnotherSchemaThanTheEncodedValue() throws IOException {
        CLUSTER.createTopic(new NewTopic("copied", 1, 1));
        register("copied-value", V1);

        ok(
                "trace:t,__value_schema_id:\0\0\0\0\7\t{\"id\":1}\n",
                "console-producer --topic copied --encode --property parse.headers=true");

        assertThat(consume("copied", 1, " --property print.headers=true")).startsWith("trace:t\t{\"id\":1}\n");
    }

    @Test
    void importedSchemaWithAnInvalidNameConvertsRecords() {
        CLUSTER.createTopic(new NewTopic("legacy", 1, 1));
        new Subjects(CLUSTER.admin().schemas())
                .importAs("legacy-value", 43, Subjects.avro(V1.replace("\"id\"", "\"order-id\"")));

        ok("{\"order-id\":7}\n", "console-producer --topic legacy --encode");

        assertThat(consume("legacy", 1, "")).startsWith("{\"order-id\":7}\n");
        assertThat(ok("", "schemas --describe --id 43")).contains("order-id");
        try (var client = new JsonClient(CLUSTER.address(1))) {
            assertThat(client.read("legacy", /* decode= */ true).getFirst().getValueJson())
                    .isEqualTo("{\"order-id\":7}");
        }
    }

    @Test
    void keysMessagesReferencesAndTombstonesRoundTrip() throws IOException {
        CLUSTER.createTopic(new NewTopic("proto", 1, 1));
        String register = "schemas --register --file - --type ";
        ok("{\"type\": \"integer\"}", register + "json --subject proto-key");
        ok("syntax = \"proto3\"; message Money { int32 cents = 1; }", register + "protobuf --subject money");
        JsonNode registered = json(
                "syntax = \"proto3\"; import \"money.proto\"; message Order {} message Refund { Money sum = 1; }",
                register + "protobuf --subject payments --reference money.proto=money:1");

        String lines = "1\t{\"sum\":{\"cents\":250}}\n2\tnull\n";
        ok(
                lines,
                "console-producer --topic proto --property parse.key=true --property null.marker=null --encode-key"
                        + " --message-name Refund --schema-id " + registered.get("id"));

        assertThat(consume("proto", 2, " --property print.key=true")).startsWith(lines);
        assertThat(consume("proto", 1, " --output json"))
                .contains("\"valueMessageName\":\"Refund\"")
                .doesNotContain("keyMessageName");
    }

    @Test
    void keysUseTheOldestVersionThatIsNotDeleted() throws IOException {
        CLUSTER.createTopic(new NewTopic("keyed", 1, 1));
        int first = register("keyed-key", V1);
        int second = register("keyed-key", V2);
        String produce = "console-producer --topic keyed --property parse.key=true --encode-key";

        ok("{\"id\":1}\tv\n", produce);
        var oldest = DeleteSchemasRequest.newBuilder().setSubject("keyed-key").setVersion(1);
        assertThatThrownBy(() -> CLUSTER.admin().schemas().delete(oldest.build()))
                .hasMessageContaining("would change their bytes");
        ok("", "schemas --delete --subject keyed-key");
        register("keyed-key", V2);
        ok("{\"id\":1}\tv\n", produce);

        assertThat(consume("keyed", 2, " --output json --property print.key=true"))
                .containsSubsequence("\"keySchemaId\":" + first, "\"keySchemaId\":" + second);
    }

    @Test
    void onlyAReadCanNameTheOldestVersion() throws IOException {
        register("oldest", V1);
        SchemaAdmin schemas = CLUSTER.admin().schemas();
        var delete = DeleteSchemasRequest.newBuilder().setSubject("oldest").setVersion(-2);
        var check = CheckCompatibilityRequest.newBuilder().setSubject("oldest").setSchema(Subjects.avro(V1));
        var referring = Subjects.avro("'int'", Subjects.reference("Order", "oldest", -2));

        assertThatThrownBy(() -> schemas.delete(delete.build())).hasMessageContaining("version -2 must be");
        assertThatThrownBy(() -> schemas.check(check.setVersion(-2).build()))
                .hasMessageContaining("version -2 must be");
        assertThatThrownBy(() -> new Subjects(schemas).register("referring", referring))
                .hasMessageContaining("version -2 must be");
    }

    @Test
    void undecodableRecordIsPrintedAsItIsAndTheStreamGoesOn() throws IOException {
        CLUSTER.createTopic(new NewTopic("mixed", 1, 1));
        int id = register("mixed-value", V1);
        String guid = json("", "schemas --describe --id " + id).get("guid").asText();
        var header = new RecordHeader(SchemaKey.VALUE_HEADER, ByteBuffer.wrap(hex("01" + guid.replace("-", ""))));
        try (var producer = new Producer(CLUSTER.config(Map.of()))) {
            for (String value : List.of("6869", "000000000741", "00%08x".formatted(id), "00%08x0e".formatted(id))) {
                producer.send(new ProducerRecord("mixed", "k".getBytes(UTF_8), hex(value)))
                        .join();
            }
            producer.send(new ProducerRecord("mixed", null, null, null, hex("10"), List.of(header)))
                    .join();
        }

        assertThat(consume("mixed", 5, " --property print.key=true"))
                .contains("k\thi\n", "k\t\0\0\0\0\7A\n", "k\t{\"id\":7}\n", "null\t{\"id\":8}\n")
                .contains("offset 0: the value is not decoded: it has no schema id")
                .contains("offset 1: the value is not decoded: SCHEMA_NOT_FOUND", "offset 2: the value is not decoded")
                .doesNotContain("the key is not decoded");
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    private static int register(String subject, String avro) throws IOException {
        return json(avro, "schemas --register --type avro --file - --subject " + subject)
                .get("id")
                .asInt();
    }

    private static String consume(String topic, int count, String options) {
        String command = "console-consumer --decode --from-beginning --timeout-ms 30000 --topic ";
        return ok("", command + topic + " --max-messages " + count + options);
    }

    private static JsonNode json(String input, String command) throws IOException {
        return new ObjectMapper().readTree(ok(input, command + " --output json"));
    }

    private static String ok(String input, String command) {
        return exits(0, input, command);
    }

    private static String exits(int code, String input, String command) {
        List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
        words.add("--bootstrap-server=" + CLUSTER.address(1));
        Command result = Command.runWithInput(input, words.toArray(String[]::new));
        assertThat(result.code()).as(result.output()).isEqualTo(code);
        return result.output();
    }
}
