package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.InProcessCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Kafka's transactional clients and kafka-transactions.sh as separate processes, against three nodes. */
@Tag("process")
class KafkaTransactionProgramsTest {
    private static final String JAVA = ApacheKafka.JAVA
            + " -Xmx128m -cp 'testing/system-tests/target/test-classes:%starget/kafka/lib/*' "
            + KafkaTransactor.class.getName();
    private static final String SOURCES = " testing/system-tests/src/test/clients/";

    @RegisterExtension
    static final InProcessCluster CLUSTER =
            InProcessCluster.ofNodes(3, Map.of("transaction.state.log.num.partitions", "3"));

    @TempDir
    Path folder;

    @BeforeAll
    static void downloaded() {
        ApacheKafka.assumeDownloaded();
    }

    static List<Arguments> clients() {
        return List.of(
                Arguments.of("java-3.9", JAVA.formatted("target/kafka/old/*:")),
                Arguments.of("java-4.4", JAVA.formatted("")),
                Arguments.of(
                        "confluent-kafka",
                        "target/python-confluent-kafka/bin/python" + SOURCES + "transactions_confluent_kafka.py"),
                Arguments.of("kafkajs", "node" + SOURCES + "transactions_kafkajs.cjs"));
    }

    /**
     * Each client writes this log, and commits offset 1 in the first transaction and offset 2 in the second:
     *
     * <pre>
     * 0 committed, 1 COMMIT, 2 aborted, 3 ABORT, 4 zombie, 5 ABORT by the successor, 6 successor, 7 COMMIT,
     * 8 aborted last, 9 open (another producer's), 10 ABORT, 11 COMMIT
     * </pre>
     *
     * It reads to the end twice: before offset 11 is written, when its log ends in aborted data, and then past two
     * markers.
     */
    @ParameterizedTest(name = "{0}")
    @MethodSource("clients")
    void clientCommitsAbortsFencesAndReadsOnlyCommittedRecords(String name, String command) throws Exception {
        createTopic(name);
        try (var client = new ClientProcess(command + " " + CLUSTER.address(1) + " " + name, folder.resolve(name))) {
            assertThat(client.finish())
                    .containsExactly("fenced", "offset 1", "committed", "successor", "end", "open", "end");
        }
    }

    @Test
    void kafkasToolShowsAnOpenTransactionAndAbortsIt() throws Exception {
        createTopic("tool");
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                CLUSTER.address(1),
                "transactional.id",
                "stuck",
                "transaction.timeout.ms",
                600_000);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("tool", "open")).get();

            assertThat(tool("list --transactional-id-pattern 'st.*'"))
                    .containsPattern("stuck\\s+[123]\\s+\\d{16}\\s+Ongoing");
            assertThat(tool("describe --transactional-id stuck"))
                    .containsPattern("Ongoing\\s+600000\\s+\\d+\\s+\\d+\\s+tool-0");
            assertThat(tool("describe-producers --topic tool --partition 0 --broker-id 2"))
                    .as("a follower")
                    .containsPattern("\\d{16}\\s+0\\s+-1\\s+0\\s+\\d{13}\\s+0");
            assertThat(tool("find-hanging --broker-id 2 --max-transaction-timeout 0")
                            .lines())
                    .singleElement()
                    .asString()
                    .startsWith("Topic");

            tool("abort --topic tool --partition 0 --start-offset 0");

            assertThat(tool("describe --transactional-id stuck")).contains("CompleteAbort");
            tool("forceTerminateTransaction --transactionalId stuck");

            assertThatThrownBy(producer::commitTransaction).isInstanceOf(ProducerFencedException.class);
            assertThat(tool("describe-producers --topic tool --partition 0")).containsPattern("\\d{13}\\s+None");
        }
    }

    private String tool(String arguments) throws Exception {
        return ApacheKafka.tool(folder, command(arguments));
    }

    private static String command(String arguments) {
        return "TransactionsCommand --bootstrap-server " + CLUSTER.address(1) + " " + arguments;
    }

    /** Broker 1 leads, and broker 2 follows. */
    private static void createTopic(String name) throws Exception {
        try (var admin = Admin.create(Map.of("bootstrap.servers", CLUSTER.address(1)))) {
            admin.createTopics(List.of(new NewTopic(name, Map.of(0, List.of(1, 2, 3)))))
                    .all()
                    .get();
        }
    }
}
