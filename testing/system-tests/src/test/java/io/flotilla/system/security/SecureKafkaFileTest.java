package io.flotilla.system.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.SignedJWT;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.server.EmbeddedServer;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.common.message.MetadataRequestData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node started from a Kafka server.properties with a SASL_SSL listener admits the same clients as Kafka. */
@Tag("smoke")
class SecureKafkaFileTest {
    private static final String OAUTH = "org.apache.kafka.common.security.oauthbearer.";
    private static final String SCRAM = "SCRAM-SHA-256";
    private static final int RAFT_PORT_OFFSET = 1_000;

    /** Enough to contain two ports RAFT_PORT_OFFSET apart, even if the range wraps around. */
    private final List<Integer> ports = FreePorts.take(2 * RAFT_PORT_OFFSET + 20);

    private final String address = "127.0.0.1:" + ports.get(0);
    private final String http = "127.0.0.1:" + ports.get(1);

    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"", "listener.name.external."})
    void saslListenerAlwaysRequiresSaslAndHonorsSslClientAuthOnlyWithTheListenerPrefix(String prefix) throws Exception {
        var ca = new CertificateAuthority(folder.resolve("secrets"));
        var certified = new TlsClient(ca.ca(), ca.issueClient("bob", 1));
        var uncertified = new TlsClient(ca.ca(), null);
        Map<String, String> token = tokenClient(certified);
        try (var node = EmbeddedServer.start(config(ca, prefix + "ssl.client.auth=required"))) {
            try (var admin = new Admin(token)) {
                Await.until(
                        "the node has a quorum",
                        TlsClient.TIMEOUT,
                        () -> admin.listTopics().isEmpty());
                admin.security().setPassword("alice", "secret", 4_096);
                assertThat(admin.security().describeUsers()).isNotEmpty();
            }
            assertKafkasClientIsAdmitted(certified.config(address, SCRAM, "alice", "secret"));

            assertThatThrownBy(() -> listTopics(certified.config(address)))
                    .hasMessageContaining("a password or a token");
            assertThat(certified.https(http, "/metrics", "").status()).isEqualTo(401);
            try (Socket socket = certified.socket(address)) {
                assertThatThrownBy(() -> TlsClient.call(socket, new MetadataRequestData(), (short) 12))
                        .isInstanceOf(IOException.class);
            }

            Map<String, String> password = uncertified.config(address, SCRAM, "alice", "secret");
            if (prefix.isEmpty()) {
                assertKafkasClientIsAdmitted(password);
            } else {
                assertThatThrownBy(() -> listTopics(password)).hasMessageContaining("certificate");
            }
            assertThat(node.fault()).isEmpty();
        }
    }

    @Test
    void variablesAreResolvedInTheFileButNotInRequests() throws Exception {
        var ca = new CertificateAuthority(folder.resolve("secrets"));
        Map<String, String> token = tokenClient(new TlsClient(ca.ca(), null));
        Files.writeString(folder.resolve("value"), "east");
        String variable = "${dir:" + folder + ":value}";
        NodeConfig config = config(ca, """
                config.providers=dir
                config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
                broker.rack=""" + variable);
        assertThat(config.rack()).contains("east");

        try (var node = EmbeddedServer.start(config);
                var admin = new Admin(token)) {
            Await.until(
                    "the node has a quorum",
                    TlsClient.TIMEOUT,
                    () -> admin.listTopics().isEmpty());
            var topic = new NewTopic("orders", 1, 1).withConfigs(Map.of("retention.ms", variable));

            assertThatThrownBy(() -> admin.createTopics(List.of(topic)).get(0).orThrow())
                    .hasMessageContaining(variable);
            assertThat(node.fault()).isEmpty();
        }
    }

    /** A configuration with which both Kafka's client and Flotilla's read a token from a file. */
    private Map<String, String> tokenClient(TlsClient client) throws Exception {
        ECKey key = new ECKeyGenerator(Curve.P_256).keyID("test").generate();
        Files.writeString(folder.resolve("jwks.json"), new JWKSet(key).toString());
        var token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("test").build(),
                SecureCluster.claims("admin", Duration.ofHours(1)));
        token.sign(new ECDSASigner(key));
        Map<String, String> config = client.config(address);
        config.put("security.protocol", "SASL_SSL");
        config.put("sasl.mechanism", "OAUTHBEARER");
        config.put(
                "sasl.oauthbearer.token.endpoint.url",
                "file:" + Files.writeString(folder.resolve("token"), token.serialize() + "\n"));
        config.put("sasl.jaas.config", OAUTH + "OAuthBearerLoginModule required;");
        config.put("sasl.login.callback.handler.class", OAUTH + "OAuthBearerLoginCallbackHandler");
        return config;
    }

    private NodeConfig config(CertificateAuthority ca, String moreLines) throws Exception {
        String controller = "127.0.0.1:"
                + ports.stream()
                        .skip(2)
                        .filter(port -> ports.contains(port + RAFT_PORT_OFFSET))
                        .findFirst()
                        .orElseThrow();
        String text = String.join(
                "\n",
                "process.roles=broker,controller",
                "node.id=1",
                "log.dirs=" + folder.resolve("data"),
                "controller.quorum.bootstrap.servers=" + controller,
                "listeners=EXTERNAL://" + address + ",CONTROLLER://" + controller,
                "http.listener=" + http,
                "controller.listener.names=CONTROLLER",
                "inter.broker.listener.name=EXTERNAL",
                "listener.security.protocol.map=EXTERNAL:SASL_SSL,CONTROLLER:SSL",
                "sasl.enabled.mechanisms=SCRAM-SHA-256,OAUTHBEARER",
                "sasl.oauthbearer.jwks.endpoint.url=file:" + folder.resolve("jwks.json"),
                "sasl.oauthbearer.expected.issuer=https://issuer.invalid",
                "sasl.oauthbearer.expected.audience=flotilla",
                "ssl.keystore.type=PEM",
                "ssl.keystore.location=" + ca.issueNode(1, "127.0.0.1", 1),
                "ssl.truststore.type=PEM",
                "ssl.truststore.location=" + ca.ca(),
                moreLines);
        return NodeConfig.load(Files.writeString(folder.resolve("server.properties"), text, UTF_8), Map.of());
    }

    private static void assertKafkasClientIsAdmitted(Map<String, String> config) throws Exception {
        try (var admin = AdminClient.create(new HashMap<String, Object>(config))) {
            assertThat(admin.describeCluster().nodes().get()).hasSize(1);
        }
    }

    private static void listTopics(Map<String, String> config) {
        try (var admin = new Admin(config)) {
            admin.listTopics();
        }
    }
}
