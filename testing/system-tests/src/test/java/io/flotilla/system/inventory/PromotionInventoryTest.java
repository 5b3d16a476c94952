package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.RepointedAddress;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves a lived-in cluster of three nodes, and its running clients. It is a process test because of kcat. */
@Tag("process")
class PromotionInventoryTest {
    private static final int NODES = 3;

    @TempDir
    Path folder;

    private final RepointedAddress address = new RepointedAddress();
    private final Bootstrap clients = new Bootstrap(address.servers());
    private final StringBuilder printed = new StringBuilder();
    private int clusters;

    @BeforeAll
    static void assumeKcat() throws Exception {
        KcatApplication.assumeInstalled();
    }

    @AfterEach
    void stopClusters() {
        address.close();
    }

    @Test
    void plannedPromotionLosesOnlyWhatItNames() throws Exception {
        InProcessCluster source = startCluster();
        address.pointAt(source);
        try (var livedIn = new LivedInCluster(clients)) {
            livedIn.fill();
            livedIn.commitOpenTransaction();

            promoteAsPlanned(source, startCluster());
        }
    }

    @Test
    void forcedPromotionAndFailBackLoseOnlyWhatTheyName() throws Exception {
        InProcessCluster source = startCluster();
        address.pointAt(source);
        try (var livedIn = new LivedInCluster(clients)) {
            livedIn.fill();
            InProcessCluster standby = startCluster();

            promoteByForce(source, standby);
            promoteAsPlanned(standby, startCluster());
        }
    }

    private void promoteAsPlanned(InProcessCluster source, InProcessCluster target) throws Exception {
        Inventory before = Inventory.take(clients);
        assertThat(before.facts()).containsKey(BindingHistory.SKIPPED);
        try (var check = InventoryCheck.begin(clients, folder, before)) {
            createMirror(source, target);
            check.awaitProgress();

            address.cutOffDuringSend(source);
            Instant cutOff = Instant.now();
            // It refuses until the sessions and locks of the clients have expired.
            Await.untilNoneMissing(Bootstrap.TIMEOUT, () -> tryMirror(target, "--name old --promote"));
            address.destroy(source);
            new PromotionOutput(printed.toString()).explain(check, before, cutOff);

            moveClients(check, target);
        }
    }

    private void promoteByForce(InProcessCluster source, InProcessCluster target) throws Exception {
        Inventory before = Inventory.take(clients);
        try (var check = InventoryCheck.begin(clients, folder, before)) {
            createMirror(source, target);
            check.awaitProgress();
            mirror(target, "--name old --pause");
            check.awaitProgress(); // this work is lost

            address.cutOff();
            Instant cutOff = Instant.now();
            address.destroy(source);
            mirror(target, "--name old --promote --force");
            var output = new PromotionOutput(printed.toString());
            output.explain(check, before, cutOff);
            check.awaitKcatReports();
            check.printedLossSince(output.lastCopied());
            assertThat(output.text()).contains("payments-0: the copy lacks at least");
            check.printed("record payments payment=open", Inventory.ABSENT);

            moveClients(check, target);
        }
    }

    private void moveClients(InventoryCheck check, InProcessCluster target) throws Exception {
        mirror(target, "--name old --delete");
        address.pointAt(target);
        assertThat(check.differences()).as("%s", printed).isEmpty();
    }

    /** Returns once the standby has an offset that the running Java consumer committed after the topics were copied. */
    private void createMirror(InProcessCluster source, InProcessCluster target) {
        printed.setLength(0);
        String settings = " --copy-acls --source-bootstrap-server "
                + source.layout().bootstrapServers() + " --source-registry http://"
                + source.layout().http(source.layout().ids().get(0));
        mirror(target, "--check" + settings);
        mirror(target, "--create --name old" + settings);
        Await.untilNoneMissing(Bootstrap.TIMEOUT, () -> {
            var mirror =
                    target.admin().mirrors().describeMirrors("old", List.of()).get(0);
            return mirror.getTopicsCount() > 0
                            && mirror.getTopicsList().stream()
                                    .allMatch(topic -> topic.getLag() >= 0 && topic.getLag() < 5)
                    ? ""
                    : mirror.toString();
        });
        try (var there = observer(source);
                var here = observer(target)) {
            for (int pass = 0; pass < 2; pass++) { // the second shows that the first has ended
                long committed = committed(there);
                Await.until("the offsets are copied", Bootstrap.TIMEOUT, () -> committed(here) > committed);
            }
        }
    }

    private static KafkaConsumer<String, String> observer(InProcessCluster cluster) {
        return new Bootstrap(cluster.layout().bootstrapServers()).consumer(Map.of("group.id", JavaApplication.NAME));
    }

    private static long committed(KafkaConsumer<String, String> observer) {
        return observer.committed(Set.copyOf(LivedInCluster.partitions(LivedInCluster.PLAIN))).values().stream()
                .mapToLong(found -> found == null ? 0 : found.offset())
                .sum();
    }

    /** With ids of its own, or librdkafka 2.0 may keep the old address of a coordinator with the same id. */
    private InProcessCluster startCluster() throws IOException {
        int first = 10 * clusters++ + 1;
        List<Integer> ids = IntStream.range(first, first + NODES).boxed().toList();
        Map<String, String> properties = LivedInCluster.serverProperties(Files.createTempDirectory(folder, "bucket"));
        properties.put("http.api.enable", "true");
        return address.start(new ClusterLayout(ids, ids, ids, false), properties);
    }

    private void mirror(InProcessCluster target, String arguments) {
        assertThat(tryMirror(target, arguments)).isEmpty();
    }

    /** Returns the output of a failure. Only that of a success can explain a difference. */
    private String tryMirror(InProcessCluster target, String arguments) {
        var result = InProcessCommand.run("mirror", target.layout().bootstrapServers(), arguments.split(" "));
        if (result.code() != 0) {
            return arguments + ": " + result.output();
        }
        printed.append(result.output());
        return "";
    }
}
