package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.system.support.InProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Values of {@code log.dirs} with which a node must start. */
class LogDirsConfigTest {
    private final InProcessCluster cluster = InProcessCluster.ofNodes(1);

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void newFirstEntryKeepsTheMetadataAndTheRecords() {
        cluster.start().createTopic(new NewTopic("orders", 1, 1));
        produce();
        cluster.stop(1);

        Map<String, String> properties = cluster.layout().properties(1, cluster.home(1), false);
        properties.put("log.dirs", cluster.home(1).resolve("added") + "," + cluster.data(1));
        cluster.put(1, InProcessCluster.newNode(properties));
        cluster.startInOrder(1);

        assertThat(produce()).isEqualTo(1);
    }

    @Test
    void directoryWithTheOutputOfADaemonIsFormatted() throws IOException {
        for (String name : List.of("server-1.log", "server-1.log.1", "server-1.out")) {
            Files.writeString(Files.createDirectories(cluster.data(1)).resolve(name), "starting");
        }

        cluster.start();

        assertThat(cluster.data(1).resolve("server-1.log")).hasContent("starting");
    }

    private long produce() {
        try (var producer = new Producer(cluster.config(Map.of()))) {
            return producer.send(ProducerRecord.of("orders", "key", "value"))
                    .join()
                    .offset();
        }
    }
}
