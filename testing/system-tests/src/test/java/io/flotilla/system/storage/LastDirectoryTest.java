package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node keeps running while it has a working log directory, and halts when the last one fails. */
@Tag("process")
class LastDirectoryTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int HALTED = 3;
    private static final int KEYS = 20;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodesWithLogDirs(1, 2);

    static {
        // By default the Raft log is in the first log directory, whose failure would then halt the node at once.
        CLUSTER.node(1)
                .setProperty(
                        "metadata.log.dir", CLUSTER.home(1).resolve("metadata").toString());
    }

    @Test
    void nodeHaltsWhenItsLastLogDirFails() throws IOException {
        NodeProcess node = CLUSTER.node(1);
        List<Path> dirs = node.logDirs();
        CLUSTER.createTopic("spread", 4, 1);
        try (Producer producer =
                new Producer(CLUSTER.config(Map.of("request.timeout.ms", "1000", "delivery.timeout.ms", "2000")))) {
            moveAway(dirs.get(0));
            Await.until("the directory is offline", TIMEOUT, () -> {
                write(producer);
                return node.output().contains("log directory " + dirs.get(0) + " failed and is offline");
            });
            assertThat(node.isRunning()).isTrue();

            moveAway(dirs.get(1));
            Await.until("the node has halted", TIMEOUT, () -> {
                write(producer);
                return !node.isRunning();
            });
        }
        assertThat(node.awaitExit(TIMEOUT)).isEqualTo(HALTED);
        assertThat(node.output()).contains("all log directories have failed");
    }

    private static void moveAway(Path dir) throws IOException {
        Files.move(dir, dir.resolveSibling(dir.getFileName() + ".away"));
    }

    /** Writes to every partition, ignoring failures. */
    private static void write(Producer producer) {
        for (int key = 0; key < KEYS; key++) {
            var unused = producer.send(ProducerRecord.of("spread", "key-" + key, "value"));
        }
        producer.flush();
    }
}
