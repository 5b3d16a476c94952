package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes whose Netty can unpack neither BoringSSL nor epoll, as when the temporary directory is mounted noexec. */
@Tag("process")
class NoNativeLibrariesTest {
    @Test
    void votersConnectAndServeClientsWithTheTlsOfTheJdk(@TempDir Path folder) throws Exception {
        var ca = new CertificateAuthority(folder.resolve("secrets"));
        var layout = new ClusterLayout(List.of(1, 2), List.of(1, 2), List.of(1), false);
        try (var cluster = new TlsCluster(layout, folder.resolve("nodes"))) {
            cluster.useClientConfig(new TlsClient(ca.ca(), null).config(layout.bootstrapServers()));
            for (int id : layout.ids()) {
                Map<String, String> keys = layout.properties(id, cluster.home(id), false);
                keys.put("listener.security.protocol.map", "CLIENT:SSL,INTERNAL:SSL");
                keys.put("ssl.keystore.type", "PEM");
                keys.put(
                        "ssl.keystore.location",
                        ca.issueNode(id, "127.0.0.1", 2).toString());
                keys.put("ssl.truststore.type", "PEM");
                keys.put("ssl.truststore.location", ca.ca().toString());
                cluster.put(
                        id,
                        new NodeProcess(cluster.home(id), keys)
                                .withJvmOptions(List.of(
                                        "-Xmx256m",
                                        "-Dio.netty.native.workdir=/dev/null",
                                        "-Dorg.apache.ratis.thirdparty.io.netty.native.workdir=/dev/null")));
                cluster.node(id).start();
            }
            for (NodeProcess node : cluster.nodes()) {
                Await.until(
                        "it starts or exits",
                        Duration.ofMinutes(2),
                        () -> !node.isRunning() || node.output().contains("INTERNAL listener on"));
                assertThat(node.isRunning()).as(node::tail).isTrue();
            }
            cluster.awaitReady(1);
            cluster.createTopic(new NewTopic("orders", 1, 1));

            try (AckedLoad load = AckedLoad.on(cluster, "orders").atMost(100)) {
                load.awaitMore(20);
                load.verify().assertIntact();
            }
            assertThat(cluster.node(1).output()).contains("using the JDK's slower TLS");
        }
    }
}
