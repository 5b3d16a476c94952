package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import com.google.common.util.concurrent.Futures;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import javax.security.auth.Subject;
import javax.security.auth.login.LoginContext;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** kcat and Kafka's Java client log in with tickets of a real KDC. */
@Tag("process")
class KerberosTest {
    private static final String KRB5_CONF = "java.security.krb5.conf";
    private static final String MODULE = "com.sun.security.auth.module.Krb5LoginModule";
    private static final String SERVICE = "kafka/localhost";
    private static final String ROTATED = "rotated/localhost";
    private static final String ADMIN = "carol/admin";

    @TempDir
    static Path folder;

    private static Kdc kdc;
    private static NodeProcess node;
    private static CertificateAuthority ca;

    /** SASL_PLAINTEXT, configured by the JAAS file. */
    private static String inside;

    /** SASL_SSL, configured by its own keys. */
    private static String outside;

    @BeforeAll
    static void start() throws Exception {
        kdc = new Kdc(folder);
        kdc.awaitReady();
        for (String principal : List.of(SERVICE, ROTATED, ADMIN, "other/localhost", "alice", "bob", "guest")) {
            kdc.create(principal);
        }
        System.setProperty(KRB5_CONF, kdc.config().toString());
        ca = new CertificateAuthority(folder.resolve("secrets"));
        Path jaas = Files.writeString(folder.resolve("jaas.conf"), "KafkaServer {\n" + jaas(SERVICE) + "\n};\n");
        // The broker needs no krb5.conf.
        node = new NodeProcess(folder.resolve("node"), properties())
                .withJvmOptions(List.of(
                        "-Djava.security.auth.login.config=" + jaas,
                        "-D" + KRB5_CONF + "=" + folder.resolve("absent")));
        node.start();
        try (var admin = admin(ADMIN, "kafka")) {
            Await.until(
                    "the node is ready",
                    ClientProcess.TIMEOUT,
                    () -> Scrape.get(node.property("http.listener"), "/health/ready")
                                    .status()
                            == 200);
            var orders = new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL);
            var alice = new AccessControlEntry("User:alice", "*", AclOperation.ALL, AclPermissionType.ALLOW);
            admin.createAcls(List.of(new AclBinding(orders, alice))).all().get();
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1)))
                    .all()
                    .get();
            Await.until(
                    "the broker has the topic",
                    TlsClient.TIMEOUT,
                    () -> topics(admin).contains("orders"));
        }
    }

    private static Map<String, String> properties() throws Exception {
        ClusterLayout layout = ClusterLayout.combined(1);
        inside = layout.client(1).replace("127.0.0.1", "localhost");
        outside = "localhost:" + layout.proxyPort(1);
        Map<String, String> keys = layout.properties(1, folder, false);
        keys.merge("listeners", ",OUTSIDE://127.0.0.1:" + layout.proxyPort(1), String::concat);
        keys.put("advertised.listeners", "CLIENT://" + inside + ",OUTSIDE://" + outside);
        keys.put("listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT,OUTSIDE:SASL_SSL");
        keys.put("ssl.keystore.type", "PEM");
        keys.put("ssl.keystore.location", ca.issueNode(1, "localhost", 1).toString());
        keys.put("sasl.enabled.mechanisms", "GSSAPI");
        keys.put("sasl.kerberos.service.name", "kafka");
        keys.put("sasl.kerberos.principal.to.local.rules", "RULE:[2:$2](admin),RULE:[1:$1](alice|bob)");
        keys.put("listener.name.outside.gssapi.sasl.jaas.config", jaas(ROTATED));
        keys.put("listener.name.outside.sasl.kerberos.service.name", "rotated");
        keys.put("listener.name.outside.sasl.kerberos.principal.to.local.rules", "DEFAULT");
        keys.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        keys.put("super.users", "User:admin");
        keys.put("connections.max.reauth.ms", "600000");
        return keys;
    }

    @AfterAll
    static void stop() {
        System.clearProperty(KRB5_CONF);
        Optional.ofNullable(node).ifPresent(NodeProcess::close);
        Optional.ofNullable(kdc).ifPresent(Kdc::close);
    }

    @Test
    void kcatWritesAndReads() throws Exception {
        kdc.kinit("alice");
        try (var producer = kcat("-P -t orders")) {
            producer.send("first");
            producer.finish();
        }
        try (var consumer = kcat("-C -c 1 -t orders")) {
            assertThat(consumer.finish()).containsExactly("first");
        }
    }

    @Test
    void aclsAndTheAuditLogUseTheMappedName() {
        try (var alice = admin("alice", "kafka");
                var bob = admin("bob", "kafka")) {
            assertThat(topics(alice)).containsExactly("orders");
            assertThatThrownBy(() -> bob.deleteTopics(List.of("orders")).all().get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
        node.awaitOutput("User:bob", "User:admin");
    }

    @ParameterizedTest
    @CsvSource({"alice, other, the Kerberos ticket was refused", "guest, kafka, maps guest@FLOTILLA.TEST to a user"})
    void aTicketForAnotherServiceOrOfAnUnmappedPrincipalIsRefused(String user, String service, String reason) {
        try (var admin = admin(user, service)) {
            assertThatThrownBy(() -> topics(admin))
                    .hasCauseInstanceOf(SaslAuthenticationException.class)
                    .hasMessageContaining(reason);
        }
        node.awaitOutput("authentication_failed", reason);
    }

    @Test
    void aNewKeyAppliesOnceItIsInTheKeytab() throws Exception {
        String list = "-L -b " + outside + " -X security.protocol=SASL_SSL -X sasl.kerberos.service.name=rotated"
                + " -X ssl.ca.location=" + ca.ca();
        Path next = folder.resolve("next.keytab");
        kdc.changeKey(ROTATED, next);
        kdc.kinit("alice");
        try (var refused = kcat(list)) {
            Await.untilNoneMissing(
                    TlsClient.TIMEOUT, () -> refused.errors().contains("ticket was refused") ? "" : refused.toString());
        }

        Files.move(next, kdc.keytab(ROTATED), StandardCopyOption.ATOMIC_MOVE);

        try (var accepted = kcat(list)) {
            assertThat(accepted.finish()).anyMatch(line -> line.contains("\"orders\""));
        }
    }

    @Test
    void reauthenticationMustKeepThePrincipal() throws Exception {
        try (var socket = new KafkaSocket(inside)) {
            for (int login = 0; login < 2; login++) {
                assertThat(logIn(socket, "alice").sessionLifetimeMs()).isEqualTo(600_000);
                assertThat(topics(socket)).containsExactly("orders");
            }
            assertThat(logIn(socket, "bob").errorMessage()).contains("cannot change the principal");
        }
    }

    @Test
    void aReplayedTicketClosesTheConnectionAndAMalformedOneIsRefused() throws Exception {
        byte[] ticket = as("alice", () -> client().evaluateChallenge(new byte[0]));
        try (var first = new KafkaSocket(inside);
                var replay = new KafkaSocket(inside);
                var malformed = new KafkaSocket(inside)) {
            handshake(first, 1);
            assertThat(authenticate(first, ticket).errorCode()).isZero();
            handshake(replay, 1);
            assertThatThrownBy(() -> authenticate(replay, ticket)).isInstanceOf(IOException.class);
            handshake(malformed, 1);
            assertThat(authenticate(malformed, Arrays.copyOf(ticket, 40)).errorMessage())
                    .contains("ticket was refused");
        }
        node.awaitOutput("Request is a replay");
    }

    @Test
    void clientWithABadTicketDoesNotAffectOthersAtItsAddress() throws Exception {
        byte[] ticket = Arrays.copyOf(as("bob", () -> client().evaluateChallenge(new byte[0])), 40);
        for (int attempt = 0; attempt < 300; attempt++) {
            try (var socket = new KafkaSocket(inside)) {
                handshake(socket, 1);
                assertThat(authenticate(socket, ticket).errorMessage()).contains("ticket was refused");
            }
        }

        try (var socket = new KafkaSocket(inside)) {
            logIn(socket, "alice");
            assertThat(topics(socket)).containsExactly("orders");
        }
    }

    /** kafka-python logs in this way. */
    @Test
    void withoutRequestHeadersTheLastTokenGetsNoResponse() throws Exception {
        try (var socket = new KafkaSocket(inside)) {
            handshake(socket, 0);
            List<String> topics = as("alice", () -> {
                SaslClient client = client();
                for (boolean first = true; !client.isComplete(); first = false) {
                    byte[] token = respond(client, first ? new byte[0] : Utils.toArray(socket.readFrame()));
                    socket.write(Bytes.concat(Ints.toByteArray(token.length), token));
                }
                return topics(socket);
            });
            assertThat(topics).containsExactly("orders");
        }
    }

    private static SaslAuthenticateResponseData logIn(KafkaSocket socket, String user) throws Exception {
        handshake(socket, 1);
        return as(user, () -> {
            SaslClient client = client();
            var response = new SaslAuthenticateResponseData();
            while (!client.isComplete()) {
                response = authenticate(socket, respond(client, response.authBytes()));
            }
            return response;
        });
    }

    private static void handshake(KafkaSocket socket, int version) throws IOException {
        var request = new SaslHandshakeRequestData().setMechanism("GSSAPI");
        assertThat(socket.call(request, version, SaslHandshakeResponseData.class)
                        .errorCode())
                .isZero();
    }

    private static SaslAuthenticateResponseData authenticate(KafkaSocket socket, byte[] token) throws IOException {
        return socket.call(
                new SaslAuthenticateRequestData().setAuthBytes(token), 2, SaslAuthenticateResponseData.class);
    }

    /** Asks for mutual authentication, and for the administrator's authorization id, which must have no effect. */
    private static SaslClient client() throws IOException {
        return Sasl.createSaslClient(
                new String[] {"GSSAPI"},
                ADMIN + "@" + Kdc.REALM,
                "kafka",
                "localhost",
                Map.of(Sasl.SERVER_AUTH, "true"),
                null);
    }

    private static byte[] respond(SaslClient client, byte[] challenge) throws IOException {
        return Objects.requireNonNullElse(client.evaluateChallenge(challenge), new byte[0]);
    }

    private static <T> T as(String user, Callable<T> action) throws Exception {
        var context = JaasContext.loadClientContext(Map.of("sasl.jaas.config", new Password(jaas(user))));
        var login = new LoginContext(context.name(), null, null, context.configuration());
        login.login();
        return Subject.callAs(login.getSubject(), action);
    }

    private static List<String> topics(KafkaSocket socket) throws IOException {
        return socket.call(new MetadataRequestData().setTopics(null), 12, MetadataResponseData.class).topics().stream()
                .map(topic -> topic.name())
                .toList();
    }

    private static Set<String> topics(AdminClient admin) {
        return Futures.getUnchecked(admin.listTopics().names());
    }

    private static AdminClient admin(String user, String service) {
        return AdminClient.create(Map.of(
                "bootstrap.servers",
                inside,
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.kerberos.service.name",
                service,
                "sasl.jaas.config",
                jaas(user)));
    }

    private static ClientProcess kcat(String options) throws IOException {
        return kdc.start(
                "alice",
                "kcat -m 60 -b " + inside + " -X security.protocol=SASL_PLAINTEXT -X broker.address.family=v4"
                        + " -X sasl.kerberos.min.time.before.relogin=0 " + options);
    }

    private static String jaas(String principal) {
        return "%s required useKeyTab=true storeKey=true refreshKrb5Config=true keyTab=\"%s\" principal=\"%s@%s\";"
                .formatted(MODULE, kdc.keytab(principal), principal, Kdc.REALM);
    }
}
