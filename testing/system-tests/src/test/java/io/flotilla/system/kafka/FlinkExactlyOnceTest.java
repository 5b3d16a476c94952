package io.flotilla.system.kafka;

import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Flink's exactly-once Kafka sink through kill -9 of the whole job, with both of its strategies for transactional ids.
 * The job is src/test/clients/apache-flink/FlinkCopy.java. scripts/test.sh --all downloads Flink.
 */
@Tag("process")
class FlinkExactlyOnceTest {
    private static final List<String> OUTPUTS = List.of("INCREMENTING", "POOLING");

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1, Map.of("transaction.state.log.num.partitions", "3"));

    @TempDir
    Path folder;

    @BeforeEach
    void compileTheJob() throws IOException {
        assumeTrue(
                Files.isDirectory(Repository.ROOT.resolve("target/flink")) || System.getenv("CI") != null,
                "Flink's jars are missing; scripts/test.sh --all downloads them");
        String command = "javac -Xlint:all,-path,-classfile -Werror -proc:none -cp 'target/flink/*' -d " + folder
                + " testing/system-tests/src/test/clients/apache-flink/FlinkCopy.java";
        try (var javac = new ClientProcess(command, folder.resolve("javac.out"))) {
            javac.finish();
        }
    }

    @Test
    void aRestoredJobCommitsTheTransactionOfItsSnapshotAndAbortsTheLaterOne() throws Exception {
        CLUSTER.createTopic("input", 1, 1);
        OUTPUTS.forEach(topic -> CLUSTER.createTopic(topic, 1, 1));

        String checkpoint;
        try (var job = start("")) {
            send("one");
            awaitOutputs(job, READ_UNCOMMITTED, "one");
            checkpoint = take(job, "checkpoint");
            awaitOutputs(job, READ_COMMITTED, "one");
            send("two");
            awaitOutputs(job, READ_UNCOMMITTED, "one", "two");
        }

        // A savepoint commits nothing, so this kill is like one between a checkpoint and its commit.
        String savepoint;
        try (var job = start(checkpoint)) {
            awaitOutputs(job, READ_UNCOMMITTED, "one", "two", "two");
            assertThat(job.errors())
                    .as("the pooling sink finds its open transaction with DescribeProducers and ListTransactions")
                    .contains("Found 1 open transactions for subtask 0: [POOLING-0-1]");
            savepoint = take(job, "savepoint");
            send("three");
            awaitOutputs(job, READ_UNCOMMITTED, "one", "two", "two", "three");
            awaitOutputs(job, READ_COMMITTED, "one");
        }

        try (var job = start(savepoint)) {
            awaitOutputs(job, READ_COMMITTED, "one", "two");
            awaitOutputs(job, READ_UNCOMMITTED, "one", "two", "two", "three", "three");
            take(job, "checkpoint");
            awaitOutputs(job, READ_COMMITTED, "one", "two", "three");
        }
    }

    private ClientProcess start(String snapshot) throws IOException {
        String command = ApacheKafka.JAVA + " -Xmx512m -Dorg.slf4j.simpleLogger.defaultLogLevel=warn"
                + " -Djava.io.tmpdir=%1$s -cp '%1$s:target/flink/*' FlinkCopy %2$s file:%1$s %3$s"
                        .formatted(folder, CLUSTER.client(1), snapshot);
        return new ClientProcess(command, Files.createTempFile(folder, "flink", ".out"));
    }

    /** Takes the job's only snapshot, and returns its path. */
    private static String take(ClientProcess job, String snapshotType) throws IOException {
        job.send(snapshotType);
        Await.untilNoneMissing(TopicReader.TIMEOUT, () -> {
            job.assertRunning();
            return job.output().isEmpty() ? "no " + snapshotType + " yet: " + job : "";
        });
        return job.output().get(0);
    }

    private static void send(String value) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", CLUSTER.client(1));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("input", value)).get();
        }
    }

    private static void awaitOutputs(ClientProcess job, IsolationLevel isolation, String... values) {
        for (String topic : OUTPUTS) {
            try (var reader = new TopicReader(CLUSTER, topic, isolation, new StringDeserializer())) {
                reader.awaitValues(job, values);
            }
        }
    }
}
