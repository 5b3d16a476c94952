package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.security.ScramUser;
import io.flotilla.server.EmbeddedServer;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** ssl.principal.mapping.rules names the clients of gRPC, HTTP and Kafka's protocol. */
@Tag("smoke")
class PrincipalMappingTest {
    private final ClusterLayout layout = ClusterLayout.combined(1);

    @TempDir
    Path folder;

    @Test
    void everyProtocolUsesTheMappedNameWhichIsNeverANodes() throws Exception {
        var ca = new CertificateAuthority(folder.resolve("secrets"));
        try (var node = EmbeddedServer.start(config(ca))) {
            var admin = new TlsClient(ca.ca(), ca.issueClient("app-admin", 1));
            Await.until(
                    "the node is ready",
                    TlsClient.TIMEOUT,
                    () -> admin.https(layout.http(1), "/health/ready", "").status() == 200);
            assertThat(httpStatus(admin)).isEqualTo(200);
            assertThat(kafkaError(admin)).isEqualTo(Errors.NONE);
            assertThat(grpcUsers(admin)).isEmpty();

            var namesake = new TlsClient(ca.ca(), ca.issueClient("app-" + CallContext.INTERNAL, 1));
            assertThat(httpStatus(namesake)).isEqualTo(403);
            assertThat(kafkaError(namesake)).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
            assertThatThrownBy(() -> grpcUsers(namesake)).hasMessageContaining("User:flotilla is not allowed");

            for (String name : List.of("unmapped", "app-ANONYMOUS", "app-")) {
                var refused = new TlsClient(ca.ca(), ca.issueClient(name, 1));
                assertThat(httpStatus(refused)).isEqualTo(401);
                assertThatThrownBy(() -> kafkaError(refused)).isInstanceOf(IOException.class);
                assertThatThrownBy(() -> grpcUsers(refused)).hasMessageContaining("mapping.rules maps CN=" + name);
            }
            assertThat(node.fault()).isEmpty();
        }
    }

    /** No rule matches the node's own certificate. */
    private NodeConfig config(CertificateAuthority ca) throws Exception {
        Map<String, String> keys = layout.properties(1, folder, false);
        keys.put("listener.security.protocol.map", "CLIENT:SSL,INTERNAL:SSL");
        keys.put("ssl.client.auth", "required");
        keys.put("ssl.keystore.type", "PEM");
        keys.put("ssl.keystore.location", ca.issueNode(1, "127.0.0.1", 1).toString());
        keys.put("ssl.truststore.type", "PEM");
        keys.put("ssl.truststore.location", ca.ca().toString());
        keys.put("ssl.principal.mapping.rules", "RULE:^CN=unmapped$/admin/");
        keys.put("listener.name.client.ssl.principal.mapping.rules", "RULE:^CN=app-(.*)$/$1/");
        keys.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        keys.put("super.users", "User:admin;User:ANONYMOUS");
        return NodeConfig.of("test", ServerProperties.of("test", keys, Map.of()));
    }

    private int httpStatus(TlsClient client) {
        return client.https(layout.http(1), "/metrics", "").status();
    }

    private Errors kafkaError(TlsClient client) throws IOException {
        try (Socket socket = client.socket(layout.client(1))) {
            var response = TlsClient.call(socket, new DescribeUserScramCredentialsRequestData(), (short) 0);
            return Errors.forCode(((DescribeUserScramCredentialsResponseData) response).errorCode());
        }
    }

    private Map<ScramUser, Integer> grpcUsers(TlsClient client) {
        try (var admin = new Admin(client.config(layout.client(1)))) {
            return admin.security().describeUsers();
        }
    }
}
