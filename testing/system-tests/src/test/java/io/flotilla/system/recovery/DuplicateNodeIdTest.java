package io.flotilla.system.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.FreePorts;
import io.flotilla.testkit.internal.InProcessNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A second node starts with the id of a running broker, as when a configuration is copied to another host. */
class DuplicateNodeIdTest {
    @TempDir
    Path folder;

    @Test
    void duplicateNodeRefusesToStartUntilTheOperatorDeletesItsMarkerFile() throws IOException {
        try (InProcessCluster cluster = InProcessCluster.ofBrokers(1, 2);
                InProcessNode copy = copyOf(cluster, 2)) {
            cluster.startInOrder(1, 2);
            Path marker = folder.resolve("copy/data/duplicate-node-id");

            assertThat(InProcessCluster.startupFailure(copy))
                    .contains("node.id 2 is in use", cluster.layout().internal(2));

            cluster.stop(2);
            assertThat(InProcessCluster.startupFailure(copy))
                    .as("a supervisor restarts the copy while the broker restarts")
                    .contains("node.id 2", marker.toString());
            cluster.startInOrder(2);

            cluster.stop(2);
            Files.delete(marker);
            copy.start();
            cluster.awaitReady(2);
        }
    }

    private InProcessNode copyOf(InProcessCluster cluster, int id) {
        Map<String, String> properties = cluster.layout().properties(id, folder.resolve("copy"), false);
        List<Integer> ports = FreePorts.take(3);
        properties.put(
                "listeners", "CLIENT://127.0.0.1:%d,INTERNAL://127.0.0.1:%d".formatted(ports.get(0), ports.get(1)));
        properties.put("http.listener", "127.0.0.1:" + ports.get(2));
        return InProcessCluster.newNode(properties);
    }
}
