package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.Shell;
import io.flotilla.system.support.TestCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The tools in a shell under LC_ALL=C, with raw bytes, pipes and files from other systems. */
@Tag("process")
class ToolInputTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1, Map.of("group.initial.rebalance.delay.ms", "0"));

    @TempDir
    Path folder;

    @BeforeAll
    static void createOrders() {
        createWithThreeBatches("orders");
    }

    @Test
    void bytesPassUnchangedAndTimestampsCarryTheirType() throws Exception {
        CLUSTER.createTopic(new NewTopic("raw", 1, 1).withConfigs(Map.of("message.timestamp.type", "LogAppendTime")));

        run(
                0,
                "printf '\\xef\\xbb\\xbfk\\xc2\\xa7\\xff\\r\\n\\xc2\\xa7v' | tool console-producer --topic raw"
                        + " --property parse.key=true --property key.separator=$'\\xc2\\xa7'");
        run(
                0,
                "tool console-consumer --topic raw --from-beginning --max-messages 2"
                        + " --property print.key=true --property print.timestamp=true >out");

        assertThat(Files.readString(folder.resolve("out"), StandardCharsets.ISO_8859_1))
                .matches("LogAppendTime:\\d+\tk\t\\xff\nLogAppendTime:\\d+\t\tv\n");
    }

    @Test
    void anEndlessLineIsRefused() throws Exception {
        assertThat(run(1, "tool console-producer --topic orders </dev/zero"))
                .contains("0 records were acknowledged", "line 1 is longer than max.request.size=1048576");
    }

    @Test
    void recordsThatTheLeaderRejectsFailTheCommandWithAcksZero() throws Exception {
        CLUSTER.createTopic(new NewTopic("keyed", 1, 1).withConfigs(Map.of("cleanup.policy", "compact")));
        String options = " --topic keyed --command-property acks=0";

        assertThat(run(1, "seq 3 | tool console-producer" + options)).contains("3 records failed", "acks=1");
        assertThat(run(1, "tool producer-perf-test --num-records 3 --record-size 1 --throughput -1" + options))
                .contains("3 records failed");
    }

    @Test
    void consumerAcceptsACommandConfigThatAlsoHasProducerSettings() throws Exception {
        Files.writeString(folder.resolve("client"), """
                auto.offset.reset=earliest
                max.poll.records=1
                enable.auto.commit=true
                security.protocol=PLAINTEXT
                acks=all
                """, StandardCharsets.UTF_16);

        assertThat(run(0, "tool console-consumer --topic orders --max-messages 3 --command-config <(cat client)"))
                .contains("first\nsecond\nthird\n");
    }

    @Test
    void flagsOverrideTheCommandConfigWithAWarning() throws Exception {
        Files.writeString(folder.resolve("client"), "auto.offset.reset=latest\ngroup.id=file\n");

        assertThat(run(
                        0,
                        "tool console-consumer --topic orders --max-messages 1 --command-config client"
                                + " --group flag --from-beginning"))
                .contains("first\n", "--group overrides group.id=file", "overrides auto.offset.reset=latest");
    }

    @Test
    void groupIdPropertyJoinsTheGroupAndMinusOneDisablesMaxMessagesAndTimeout() throws Exception {
        Process consumer = Command.start(("console-consumer --topic orders --from-beginning --max-messages -1"
                        + " --timeout-ms -1 --consumer-property group.id=g --bootstrap-server " + CLUSTER.client(1))
                .split(" "));
        try {
            assertThat(consumer.inputReader().lines().anyMatch("third"::equals)).isTrue();
            assertThat(CLUSTER.admin()
                            .groups()
                            .describeConsumerGroups(List.of("g"))
                            .get(0)
                            .members())
                    .hasSize(1);
        } finally {
            consumer.destroyForcibly().waitFor();
        }
    }

    @Test
    void aSpreadsheetExportResetsSeveralGroupsThroughAPipe() throws Exception {
        Files.writeString(folder.resolve("csv"), "\uFEFFTopic;Partition;Offset\r\norders;0;2\r\n");

        assertThat(run(0, "tool consumer-groups --reset-offsets --group a --group b --export --from-file <(cat csv)"))
                .contains("a,orders,0,2\nb,orders,0,2\n");
    }

    @Test
    void reassignmentPlanWithAByteOrderMarkIsReadFromAPipe() throws Exception {
        Files.writeString(
                folder.resolve("plan"),
                "\uFEFF{\"partitions\": [{\"topic\": \"orders\", \"partition\": 0, \"replicas\": [1]}]}");

        assertThat(run(0, "tool reassign-partitions --verify --reassignment-json-file <(cat plan)"))
                .contains("orders-0");
    }

    @Test
    void chaosErrorsNameTheirCause() throws Exception {
        assertThat(run(1, Shell.SCRIPTS + "/flotilla chaos check missing")).contains("missing: there is no such file");
    }

    @Test
    void aStoredCorruptBatchStopsTheConsumerUnlessItIsSkipped() throws Exception {
        createWithThreeBatches("corrupt");
        overwriteSecondPayload(Segments.of(CLUSTER.node(1), "corrupt-0").get(0));
        String consume = "tool console-consumer --topic corrupt --from-beginning --max-messages 2";

        assertThat(run(0, consume + " --skip-message-on-error"))
                .containsSubsequence("first\n", "skipped corrupt-0 offsets 1 to 1", "third\n");
        assertThat(run(1, consume)).contains("first\n", "offset 1", "--skip-message-on-error");
    }

    /** Replaces the second batch's records with garbage under a valid CRC, which only the consumer can detect. */
    private static void overwriteSecondPayload(Path segment) throws IOException {
        CLUSTER.node(1).stop();
        byte[] bytes = Files.readAllBytes(segment);
        ByteBuffer log = ByteBuffer.wrap(bytes);
        BatchView batch = BatchView.at(log, BatchView.at(log, 0).end());
        Arrays.fill(bytes, batch.payloadPosition(), batch.end(), (byte) 0xff);
        int start = batch.bodyPosition() + BatchLayout.CRC_START;
        CRC32C crc = new CRC32C();
        crc.update(bytes, start, batch.end() - start);
        log.order(ByteOrder.LITTLE_ENDIAN).putInt(batch.bodyPosition() + BatchLayout.CRC, (int) crc.getValue());
        Files.write(segment, bytes);
        CLUSTER.node(1).start();
        CLUSTER.awaitReady(1);
    }

    private static void createWithThreeBatches(String topic) {
        CLUSTER.createTopic(topic, 1, 1);
        try (Producer producer = new Producer(CLUSTER.config(Map.of()))) {
            for (String value : List.of("first", "second", "third")) {
                producer.send(new ProducerRecord(
                                topic, 0, null, null, value.getBytes(StandardCharsets.UTF_8), List.of()))
                        .join();
            }
        }
    }

    private String run(int exitCode, String script) throws Exception {
        String tool = "tool() { timeout 120 " + Shell.SCRIPTS + "/flotilla \"$@\" --bootstrap-server "
                + CLUSTER.client(1) + "; }";
        Shell.Run run = Shell.run(Map.of("LC_ALL", "C"), tool + "; cd " + folder + "; " + script);

        assertThat(run.code()).as(run.output()).isEqualTo(exitCode);
        assertThat(run.output()).doesNotContain("Exception");
        return run.output();
    }
}
