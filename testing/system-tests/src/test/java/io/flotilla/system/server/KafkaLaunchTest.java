package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a cluster as a Kafka operator would: from KRaft files, with format, -daemon and --override. */
@Tag("process")
class KafkaLaunchTest {
    @TempDir
    Path folder;

    @Test
    void threeNodesRunFromOneKraftFileAndStop() throws Exception {
        Files.writeString(folder.resolve("server.properties"), """
                process.roles=broker,controller
                controller.quorum.voters=1@127.0.0.1:17093,2@127.0.0.1:17095,3@127.0.0.1:17097
                inter.broker.listener.name=PLAINTEXT
                controller.listener.names=CONTROLLER
                num.io.threads=8
                queued.max.requests=500
                delete.topic.enable=false
                node.id=1
                log.dirs=data-1
                listeners=PLAINTEXT://127.0.0.1:17092,CONTROLLER://127.0.0.1:17093
                """);
        Files.writeString(folder.resolve("producer.properties"), "acks=all");
        String id = flotilla(0, "storage random-uuid").strip();
        flotilla(0, "storage format -c server.properties -t " + id);
        try {
            for (int node = 1; node <= 3; node++) {
                int port = 17090 + 2 * node;
                String overrides = " --override node.id=%d --override log.dirs=data-%1$d --override cluster.id=%s"
                        + " --override listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d";
                flotilla(
                        0,
                        "server -daemon server.properties"
                                + (node == 1 ? "" : overrides.formatted(node, id, port, port + 1)));
            }
            assertThat(flotilla(0, "server status server.properties").lines()).hasSize(3);
            String topic = " --topic t --bootstrap-server 127.0.0.1:17094";
            flotilla(0, "topics --create --replication-factor 1" + topic);
            flotilla(
                    0,
                    "console-producer --topic t --broker-list 127.0.0.1:17092"
                            + " --producer.config producer.properties <<<hello");
            assertThat(flotilla(1, "topics --delete" + topic)).contains("delete.topic.enable=false");
            assertThat(flotilla(2, "topics --list --zookeeper localhost:2181")).contains("use --bootstrap-server");
            assertThat(flotilla(1, "topics --list --zookeeper localhost:2181" + topic))
                    .contains("needs no ZooKeeper");
            assertThat(flotilla(1, "server -daemon server.properties")).contains("the node exited");
            assertThat(flotilla(0, "server stop server.properties --override node.id=3")
                            .lines())
                    .hasSize(1);
        } finally {
            run("server stop server.properties");
        }
        flotilla(3, "server status server.properties");
        assertThat(Files.readString(folder.resolve("logs/server-1.log")))
                .contains("of cluster " + id, "queued.max.requests has no effect", "node 1 stopped");
    }

    private String flotilla(int code, String arguments) throws Exception {
        Shell.Run run = run(arguments);
        assertThat(run.code()).as(run.output()).isEqualTo(code);
        return run.output();
    }

    private Shell.Run run(String arguments) throws Exception {
        return Shell.run(
                Map.of("FLOTILLA_HEAP", "256m", "FLOTILLA_OPTS", "-XX:TieredStopAtLevel=1", "LOG_DIR", "logs"),
                "cd '" + folder + "'; '" + Shell.SCRIPTS.resolve("flotilla") + "' " + arguments);
    }
}
