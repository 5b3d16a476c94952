package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Kafka Connect's exactly-once source (KIP-618) through kill -9 of its worker. */
@Tag("process")
class ConnectExactlyOnceTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            1, Map.of("offsets.topic.num.partitions", "1", "transaction.state.log.num.partitions", "3"));

    @TempDir
    Path folder;

    @Test
    void aFileSourceRepeatsNoLineAfterItsWorkerIsKilledInATransaction() throws IOException {
        CLUSTER.createTopic("lines", 1, 1);
        Path file = Files.writeString(folder.resolve("source.txt"), "one\n");
        try (var committed = reader(IsolationLevel.READ_COMMITTED);
                var uncommitted = reader(IsolationLevel.READ_UNCOMMITTED)) {
            try (var worker = startWorker(Duration.ofDays(1))) {
                worker.addConnector(
                        "FileStreamSource",
                        file,
                        Map.of(
                                "topic",
                                "lines",
                                "exactly.once.support",
                                "required",
                                "transaction.boundary",
                                "interval"));
                uncommitted.awaitValues(worker.process(), "one");
                worker.restartTask("FileStreamSource"); // a task commits when it stops
                committed.awaitValues(worker.process(), "one");

                Files.writeString(file, "two\n", StandardOpenOption.APPEND);
                uncommitted.awaitValues(worker.process(), "one", "two");
            }
            assertThat(committed.values()).containsExactly("one");

            Files.writeString(file, "three\n", StandardOpenOption.APPEND);
            try (var worker = startWorker(Duration.ofMillis(100))) {
                committed.awaitValues(worker.process(), "one", "two", "three");
            }
            assertThat(uncommitted.values()).containsExactly("one", "two", "two", "three");
        }
    }

    /** Transactions outlast the test, so only the next worker can abort one. */
    private ConnectWorker startWorker(Duration commitInterval) throws IOException {
        return new ConnectWorker(folder, CLUSTER.client(1), """
                exactly.once.source.support=enabled
                offset.flush.interval.ms=%d
                producer.transaction.timeout.ms=900000
                task.shutdown.graceful.timeout.ms=60000
                scheduled.rebalance.max.delay.ms=0
                offset.storage.partitions=1
                status.storage.partitions=1
                """.formatted(commitInterval.toMillis()));
    }

    private static TopicReader reader(IsolationLevel isolation) {
        return new TopicReader(CLUSTER, "lines", isolation, new StringDeserializer());
    }
}
