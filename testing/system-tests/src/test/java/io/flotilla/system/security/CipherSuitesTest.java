package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.ClusterLayout;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every port of a cluster, and the clients, negotiate only the suites of ssl.cipher.suites. */
class CipherSuitesTest {
    private static final String AES_128 = "TLS_AES_128_GCM_SHA256";
    private static final String AES_256 = "TLS_AES_256_GCM_SHA384";
    private static final String CHACHA = "TLS_CHACHA20_POLY1305_SHA256";
    private static final String TLS_12 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";

    @TempDir
    Path folder;

    @Test
    void onlyTheListedSuitesAreNegotiated() throws Exception {
        var ca = new CertificateAuthority(folder);
        var client = new TlsClient(ca.ca(), ca.issueNode(1, "127.0.0.1", 1));
        Map<String, String> keys = client.config("");
        keys.keySet().removeIf(key -> !key.startsWith("ssl."));
        keys.put("listener.security.protocol.map", "CLIENT:SSL,INTERNAL:SSL");
        keys.put("ssl.cipher.suites", AES_256);
        keys.put("listener.name.client.ssl.cipher.suites", CHACHA + ", " + TLS_12);
        ClusterLayout layout = ClusterLayout.combined(2);

        try (var cluster = InProcessCluster.of(layout, keys)) {
            var first = CompletableFuture.runAsync(cluster.node(1)::start);
            cluster.node(2).start();
            first.join();
            Map<String, String> config = client.config(layout.client(1));
            for (String suite : List.of(CHACHA, TLS_12)) {
                config.put("ssl.cipher.suites", suite);
                try (var ours = new Admin(config);
                        var kafkas = AdminClient.create(new HashMap<String, Object>(config))) {
                    assertThat(ours.listTopics()).isEmpty();
                    assertThat(kafkas.listTopics().names().get()).isEmpty();
                }
            }
            assertThat(accepted(client, layout.client(1))).containsExactly(CHACHA, TLS_12);
            assertThat(accepted(client, layout.http(1))).containsExactly(CHACHA, TLS_12);
            assertThat(accepted(client, layout.internal(1))).containsExactly(AES_256);
            assertThat(accepted(client, "127.0.0.1:" + layout.raftPort(1))).containsExactly(AES_256);

            config.put("ssl.cipher.suites", AES_128);
            try (var admin = new Admin(config)) {
                assertThatThrownBy(admin::listTopics).hasMessageContaining("ssl.cipher.suites");
            }
        }
    }

    private static List<String> accepted(TlsClient client, String address) {
        return Stream.of(AES_128, AES_256, CHACHA, TLS_12)
                .filter(suite -> client.negotiates(address, suite))
                .toList();
    }
}
