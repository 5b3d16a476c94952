package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster that start-cluster.sh grows keeps its settings. */
@Tag("process")
class GrowthScriptTest {
    private static final Map<String, String> SMALL_NODES =
            Map.of("FLOTILLA_HEAP", "256m", "FLOTILLA_OPTS", "-XX:TieredStopAtLevel=1");

    @TempDir
    Path folder;

    /** The first node runs either 1.1.0 or this build. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void monthOldRecordsStayOnTheAddedNode(boolean released) throws Exception {
        int port = FreePorts.takeConsecutive(14);
        Map<String, String> client = Map.of("bootstrap.servers", "127.0.0.1:" + port);
        Path creator = released ? Release.of(Release.SIXTH).directory().resolve("scripts") : Shell.SCRIPTS;
        String start = "/start-cluster.sh --timeout 240 --set log.retention.check.interval.ms=200 --dir " + folder;
        try {
            run(creator + start + " --nodes 1 --set log.retention.ms=-1 --base-port " + port);
            try (Admin admin = new Admin(client);
                    Producer producer = new Producer(client)) {
                admin.createTopics(List.of(new NewTopic("kept", 2, 1)));
                writeMonthOld(producer, "kept", 200);

                List<String> grown =
                        run(Shell.SCRIPTS + start + " --nodes 2").lines().toList();
                run("cd " + Shell.SCRIPTS.getParent() + "; " + grown.get(grown.size() - 1));

                assertThat(folder.resolve("node-2/server.properties")).content().doesNotContain("log.retention.ms");
                assertThat(leaders(admin, "kept")).containsExactlyInAnyOrder(1, 2);
                awaitRetentionOnBothNodes(admin, producer);
                assertThat(startOffsets(admin, "kept")).containsExactly(0L, 0L);
            }
        } finally {
            run(Shell.SCRIPTS + "/stop-cluster.sh --kill --dir " + folder);
        }
    }

    /** The first release creates the cluster, and this build restarts it at that feature level. */
    @Test
    void belowLevel17ALostNodeCanBeReplacedButNoneIsAdded() throws Exception {
        String start = "/start-cluster.sh --timeout 240 --dir " + folder + " --controllers 1 --brokers ";
        String inCheckout = "cd " + Shell.SCRIPTS.getParent() + "; ";
        Path released = Release.of(Release.FIRST).directory().resolve("scripts");
        try {
            run(released + start + "2 --base-port " + FreePorts.takeConsecutive(34));
            run(Shell.SCRIPTS + "/stop-cluster.sh --dir " + folder);
            run("cd " + folder + "; echo log.retention.ms=-1 | tee -a node-*/server.properties");
            Files.move(folder.resolve("node-2"), folder.resolve("lost"));

            Shell.Run refused = Shell.run(SMALL_NODES, Shell.SCRIPTS + start + 3);
            assertThat(refused.code()).as(refused.output()).isEqualTo(1);
            assertThat(refused.output()).contains("no node was added: the cluster is at feature level 2");
            assertThat(folder.resolve("node-2")).doesNotExist();
            assertThat(folder.resolve("node-4")).doesNotExist();

            run(inCheckout + line(refused.output(), "replace-node.sh").replace("--node ID", "--node 2"));
            assertThat(folder.resolve("node-2/server.properties")).content().contains("log.retention.ms=-1");
            run(inCheckout + line(refused.output(), "flotilla features"));

            assertThat(run(Shell.SCRIPTS + start + 3)).contains("added node 4");
        } finally {
            run(Shell.SCRIPTS + "/stop-cluster.sh --kill --dir " + folder);
        }
    }

    private static String line(String output, String words) {
        return output.lines().filter(line -> line.contains(words)).findFirst().orElseThrow();
    }

    @Test
    void startLeavesTheNodeItsJmxPortAndReportsASettingThatTakesNoEffect() throws Exception {
        int port = FreePorts.takeConsecutive(14);
        String jmx = "-Dcom.sun.management.jmxremote.";
        String options = "%sport=%d %1$shost=127.0.0.1 %1$sauthenticate=false %1$sssl=false".formatted(jmx, port + 4);
        String start = Shell.SCRIPTS + "/start-cluster.sh --timeout 240 --dir " + folder;
        try {
            assertThat(run("FLOTILLA_OPTS+=' " + options + "' " + start + " --nodes 1 --base-port " + port))
                    .contains("nodes ready");

            assertThat(run(start + " --nodes 2 --set log.cleanup.policy=compact"))
                    .contains("only once the file of node 1 has it too")
                    .contains("the file of node 2 has log.cleanup.policy=compact, but the cluster uses delete");
        } finally {
            run(Shell.SCRIPTS + "/stop-cluster.sh --kill --dir " + folder);
        }
    }

    /** Three deletions in a topic with a retention of its own enclose a whole pass over the logs. */
    private static void awaitRetentionOnBothNodes(Admin admin, Producer producer) {
        admin.createTopics(List.of(new NewTopic("expiring", 2, 1).withConfigs(Map.of("retention.ms", "86400000"))));
        assertThat(leaders(admin, "expiring")).containsExactlyInAnyOrder(1, 2);
        for (long round = 1; round <= 3; round++) {
            List<Long> ends = List.of(round, round);
            writeMonthOld(producer, "expiring", 1);
            Await.until(
                    "retention deletes a record on each node",
                    Duration.ofMinutes(2),
                    () -> List.copyOf(startOffsets(admin, "expiring")).equals(ends));
        }
    }

    private static void writeMonthOld(Producer producer, String topic, int perPartition) {
        long timestampMs = System.currentTimeMillis() - Duration.ofDays(30).toMillis();
        IntStream.range(0, 2 * perPartition)
                .mapToObj(
                        i -> producer.send(new ProducerRecord(topic, i % 2, timestampMs, null, new byte[9], List.of())))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static List<Integer> leaders(Admin admin, String topic) {
        return admin.describeTopics(List.of(topic)).values().stream()
                .flatMap(description -> description.partitions().stream())
                .map(partition -> partition.leader())
                .toList();
    }

    private static Collection<Long> startOffsets(Admin admin, String topic) {
        OffsetSpec earliest = OffsetSpec.earliest();
        return admin.listOffsets(Map.of(new TopicPartition(topic, 0), earliest, new TopicPartition(topic, 1), earliest))
                .values();
    }

    private static String run(String command) throws Exception {
        Shell.Run run = Shell.run(SMALL_NODES, command);
        assertThat(run.code()).as(run.output()).isZero();
        return run.output();
    }
}
