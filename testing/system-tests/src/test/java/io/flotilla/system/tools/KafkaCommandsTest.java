package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.Main;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's command names, in a directory that is laid out like the package. */
@Tag("process")
class KafkaCommandsTest {
    @TempDir
    Path folder;

    @BeforeEach
    void layOutThePackage() throws Exception {
        run("mkdir bin; cp -P $SCRIPTS/{flotilla,lib.sh,kafka/*} bin; ln -s $SCRIPTS/../cli/target/flotilla/lib lib;"
                + " cp -R $SCRIPTS/../distribution/src/config .");
    }

    /** The node id is unique, so that kafka-server-stop.sh leaves the nodes of other tests alone. */
    @Test
    void quickstartOfKafkaWorks() throws Exception {
        int port = FreePorts.takeConsecutive(3);
        String server = " --bootstrap-server 127.0.0.1:" + port;
        run(("sed -i 's/:9092/:%d/; s/:9093/:%d/; s/:9095/:%d/; s/node.id=1/node.id=%1$d/; s,/tmp/,./,'"
                        + " config/kraft/server.properties")
                .formatted(port, port + 1, port + 2));
        String id = run("bin/kafka-storage.sh random-uuid").strip();
        run("bin/kafka-storage.sh format --standalone -t " + id + " -c config/server.properties");
        try {
            run("bin/kafka-server-start.sh -daemon config/server.properties");
            run("bin/kafka-topics.sh --create --topic quickstart-events" + server);
            run("echo first | bin/kafka-console-producer.sh --topic quickstart-events" + server);

            assertThat(run("bin/kafka-console-consumer.sh --topic quickstart-events --from-beginning --max-messages 1"
                            + server))
                    .contains("first");
            assertThat(run("bin/kafka-topics.sh --list --exclude-internal" + server))
                    .isEqualTo("quickstart-events\n");
            assertThat(run("bin/kafka-topics.sh --describe --at-min-isr-partitions" + server))
                    .contains("quickstart-events");
            assertThat(run("bin/kafka-broker-api-versions.sh" + server)).contains("(id: " + port + " rack: null)");
            assertThat(run("bin/kafka-metadata-quorum.sh" + server + " describe --status"))
                    .contains(id);
            assertThat(Scrape.get("127.0.0.1:" + (port + 2), "/health/safe-to-stop")
                            .body())
                    .contains("would lose their leader", "waiting does not help", "would lose its majority");
            assertThat(run("bin/kafka-server-stop.sh --node-id=" + port))
                    .contains("has stopped")
                    .hasLineCount(1);
        } finally {
            run("bin/flotilla server stop config/kraft/server.properties || true");
        }
    }

    @Test
    void zooKeeperFileIsRejectedWithTheCommandThatConvertsIt() throws Exception {
        Files.writeString(folder.resolve("old"), "broker.id=0\nzookeeper.connect = localhost:2181\n");

        assertThat(run("! bin/kafka-server-start.sh old")).contains("config migrate old > flotilla.properties");
    }

    @Test
    void everyNameRunsACommandOrSaysWhatToUse() throws Exception {
        String output =
                run("printf '#!/bin/sh\\necho $1' >bin/flotilla; for name in bin/*-*.sh; do $name x || true; done");

        assertThat(output.lines().filter(line -> !line.contains(".sh: Flotilla ")))
                .hasSizeGreaterThan(20)
                .allMatch(Main.commandLine().getSubcommands()::containsKey);
        assertThat(output).contains("kafka-replica-verification.sh: Flotilla has no such tool; use flotilla topics");
    }

    private String run(String command) throws Exception {
        Shell.Run run = Shell.run(
                Map.of("SCRIPTS", Shell.SCRIPTS.toString(), "KAFKA_HEAP_OPTS", "-Xmx256M"),
                "cd " + folder + "; " + command);
        assertThat(run.code()).as(run.output()).isZero();
        return run.output();
    }
}
