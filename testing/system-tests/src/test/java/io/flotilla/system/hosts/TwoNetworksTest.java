package io.flotilla.system.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two brokers in one network namespace, and clients in two others. Each client namespace has a route only to the
 * addresses of its own listener, so a client fails on any address of the other.
 */
@Tag("process")
class TwoNetworksTest {
    private static final String INSIDE = "10.78.1.1";
    private static final String OUTSIDE = "10.78.2.1";

    private final String prefix = "flotilla-" + UUID.randomUUID().toString().substring(0, 6) + "-";
    private final List<ClientProcess> brokers = new ArrayList<>();

    @TempDir
    Path folder;

    @BeforeEach
    void createNetworks() throws Exception {
        Shell.Run created = Shell.run(Map.of(), """
                command -v kcat
                ip netns add %1$sbrokers
                ip -n %1$sbrokers link set lo up
                net=0
                for side in inside outside; do
                  net=$((net + 1))
                  ip netns add %1$s$side
                  ip link add eth0 netns %1$s$side type veth peer name $side netns %1$sbrokers
                  ip -n %1$sbrokers addr add 10.78.$net.1/24 dev $side
                  ip -n %1$sbrokers link set $side up
                  ip -n %1$s$side addr add 10.78.$net.2/24 dev eth0
                  ip -n %1$s$side link set eth0 up
                done
                """.formatted(prefix));
        assumeTrue(created.code() == 0 || System.getenv("CI") != null, "needs root and kcat: " + created.output());
        assertThat(created.code()).as(created.output()).isZero();
    }

    @AfterEach
    void deleteNetworks() throws Exception {
        brokers.forEach(ClientProcess::close);
        brokers.forEach(ClientProcess::awaitExit);
        Shell.run(Map.of(), "for side in brokers inside outside; do ip netns del " + prefix + "$side || true; done");
    }

    @Test
    void kcatAStubAndTheJavaClientWorkThroughBothListeners() throws Exception {
        startBroker(1);
        startBroker(2);
        for (ClientProcess broker : brokers) {
            Await.until("the broker listens", ClientProcess.TIMEOUT, () -> {
                broker.assertRunning();
                return (broker.output() + broker.errors()).contains("OUTSIDE listener on");
            });
        }

        runClients("inside", INSIDE + ":9112", "", "");
        runClients(
                "outside",
                OUTSIDE + ":9116",
                ListenerClients.PASSWORD,
                " -X security.protocol=SASL_PLAINTEXT -X sasl.mechanisms=SCRAM-SHA-512 -X sasl.username="
                        + ListenerClients.USER + " -X sasl.password=" + ListenerClients.PASSWORD);
    }

    private void runClients(String side, String bootstrap, String password, String kcatLogin) throws IOException {
        String java = "java -cp " + System.getProperty("java.class.path") + " " + ListenerClients.class.getName();
        assertThat(run(side, String.join(" ", java, side, bootstrap, password)))
                .contains("kv-1", "java-0", "java-1", "stub-1", "stub-2");

        String kcat = "kcat -b " + bootstrap + kcatLogin;
        run(side, kcat + " -P -p 1 -t " + side + " <<<kcat");
        assertThat(run(side, kcat + " -e -q -X auto.offset.reset=earliest -G kcat-" + side + " " + side))
                .containsExactlyInAnyOrder("java-0", "java-1", "stub-1", "stub-2", "kcat");
    }

    private void startBroker(int id) throws IOException {
        Path file = Files.writeString(folder.resolve(id + ".properties"), """
                node.id=%1$d
                cluster.id=test
                process.roles=%2$s
                listeners=INSIDE://0.0.0.0:91%1$d2,OUTSIDE://0.0.0.0:91%1$d6,INTERNAL://127.0.0.1:91%1$d3
                advertised.listeners=INSIDE://%3$s:91%1$d2,OUTSIDE://%4$s:91%1$d6
                listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:SASL_PLAINTEXT
                listener.name.outside.sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN
                controller.quorum.voters=1@127.0.0.1:9114
                controller.quorum.bootstrap.servers=127.0.0.1:9113
                offsets.topic.num.partitions=2
                transaction.state.log.num.partitions=2
                group.initial.rebalance.delay.ms=0
                log.free.bytes.min=0
                metadata.log.free.bytes.min=0
                log.dirs=%5$s
                """.formatted(
                        id, id == 1 ? "broker,controller" : "broker", INSIDE, OUTSIDE, folder.resolve("data-" + id)));
        brokers.add(new ClientProcess(
                "ip netns exec " + prefix + "brokers env FLOTILLA_HEAP=256m scripts/flotilla server " + file,
                folder.resolve(id + ".log")));
    }

    private List<String> run(String side, String command) throws IOException {
        try (var client = new ClientProcess(
                "ip netns exec " + prefix + side + " " + command, Files.createTempFile(folder, side, ".out"))) {
            return client.finish();
        }
    }
}
