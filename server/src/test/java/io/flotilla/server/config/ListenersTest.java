package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.id.ClientListener;
import io.flotilla.server.config.SecurityConfig.ListenerSecurity;
import io.flotilla.server.config.SecurityConfig.Protocol;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Several client listeners, in Flotilla's own files and in Kafka's. */
class ListenersTest {
    private static final String OWN = """
            process.roles=broker
            node.id=1
            cluster.id=test
            controller.quorum.bootstrap.servers=c:9093
            listeners=INSIDE://0.0.0.0:9092,INTERNAL://a:9093,OUTSIDE://0.0.0.0:9192
            advertised.listeners=INSIDE://a:9092,OUTSIDE://public:443
            listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:SASL_PLAINTEXT
            """;

    /** The usual file of Kafka in a container. */
    private static final String KAFKA = """
            process.roles=broker,controller
            node.id=1
            controller.quorum.voters=1@kafka:9093
            listeners=INTERNAL://:29092,EXTERNAL://:9092,CONTROLLER://:9093
            advertised.listeners=INTERNAL://kafka:29092,EXTERNAL://localhost:9092
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT
            inter.broker.listener.name=INTERNAL
            controller.listener.names=CONTROLLER
            """;

    private static final String MAP = "listener.security.protocol.map=";

    @TempDir
    Path folder;

    @Test
    void theDefaultListenerIsAlsoRegisteredAsClient() throws Exception {
        assertThat(load(OWN).listeners().registered().toString())
                .isEqualTo("{CLIENT=a:9092, INSIDE=a:9092, INTERNAL=a:9093, OUTSIDE=public:443}");
        assertThat(load(OWN.replace("OUTSIDE", "CLIENT")).listeners().clients())
                .containsExactly(new ClientListener("CLIENT", true, false), new ClientListener("INSIDE", false, false));
    }

    @Test
    void saslPlaintextOffersPlainOnlyIfTheFileNamesIt() throws Exception {
        assertThat(listener(OWN, "OUTSIDE").mechanisms()).containsExactly("SCRAM-SHA-256", "SCRAM-SHA-512");

        String plain = OWN + "listener.name.outside.sasl.enabled.mechanisms=PLAIN";
        assertThat(listener(plain, "OUTSIDE").mechanisms()).containsExactly("PLAIN");
        NodeConfig config = load(plain);
        assertThat(config.security().warnings(config.listeners()))
                .anyMatch(warning -> warning.matches("OUTSIDE.*passwords.*clear text"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            listener.security.protocol.map=INSIDE:PLAINTEXT | no protocol for listener OUTSIDE
            listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:TLS | must be NAME:PROTOCOL
            listener.security.protocol.map=INSIDE,OUTSIDE:SSL | must be NAME:PROTOCOL
            listener.security.protocol.map=INSIDE:SSL,inside:PLAINTEXT | INSIDE is listed twice
            listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CLIENT:SSL | maps CLIENT, but
            listener.security.protocol.map=INTERNAL:SASL_PLAINTEXT | INTERNAL is PLAINTEXT or SSL
            listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:SSL | ssl.keystore.location must be set
            listeners=INSIDE://a:9092,INTERNAL://a:9093,OUTSIDE://a:9092 | INSIDE and OUTSIDE both bind port 9092
            listeners=HTTP://a:9092,INTERNAL://a:9093 | the name HTTP is reserved
            advertised.listeners=INSIDE://a:9092 | wildcard address OUTSIDE
            listener.name.outside.ssl.client.auth=required | needs a client listener OUTSIDE with TLS
            listener.name.inside.sasl.enabled.mechanisms=PLAIN | needs a client listener INSIDE with SASL
            listener.name.outsdie.sasl.enabled.mechanisms=PLAIN | needs a client listener OUTSDIE
            listener.name.outside.sasl.enabled.mechanisms=NTLM | line 8: listener.name.outside.sasl
            """)
    void aBadListenerSettingIsRefusedWithItsCause(String line, String cause) {
        assertThatThrownBy(() -> load(OWN + line)).hasMessageContainingAll("1 problem", cause);
    }

    @Test
    void theNumberOfClientListenersIsLimited() {
        String many = IntStream.range(0, 17)
                .mapToObj(n -> "L" + n + "://a:" + (100 + n))
                .collect(Collectors.joining(","));

        assertThatThrownBy(() -> load(OWN + "listeners=INTERNAL://a:9093," + many))
                .hasMessageContaining("17 client listeners exceed the limit of 16");
    }

    @Test
    void kafkasListenersAllServeClientsBeforeAndAfterMigration() throws Exception {
        for (String text : List.of(KAFKA, ConfigMigration.migrate(file(KAFKA), ""))) {
            assertThat(load(text).listeners().registered().toString())
                    .isEqualTo("{CLIENT=localhost:9092, EXTERNAL=localhost:9092, INTERNAL=kafka:9093,"
                            + " KAFKA_INTERNAL=kafka:29092, RAFT=kafka:10093}");
        }
    }

    @Test
    void httpBesideAPlaintextAndASecureListenerFollowsItsOwnEntryOrIsWarnedAbout() throws Exception {
        String mixed = KAFKA + "listeners=LOCAL://127.0.0.1:9092,EXTERNAL://:9094,BROKER://:9091,CONTROLLER://:9093\n"
                + "advertised.listeners=LOCAL://127.0.0.1:9092,EXTERNAL://a:9094,BROKER://a:9091\n"
                + "inter.broker.listener.name=BROKER\nssl.keystore.location=k\nssl.truststore.location=t\n"
                + MAP + "LOCAL:PLAINTEXT,EXTERNAL:SSL,BROKER:SSL,CONTROLLER:SSL";
        NodeConfig open = load(mixed);
        NodeConfig secured = load(mixed + ",HTTP:SSL");

        assertThat(open.security().warnings(open.listeners())).anyMatch(warning -> warning.contains("HTTP://"));
        assertThat(secured.security().warnings(secured.listeners())).isEmpty();
        assertThat(secured.security().http().protocol().isTls()).isTrue();
        NodeConfig registry = load(mixed + "\nhttp.listener=127.0.0.1:9095\nschema.registry.listener=0.0.0.0:8081");
        assertThat(registry.security().warnings(registry.listeners())).anyMatch(warning -> warning.contains(":8081"));
    }

    @Test
    void anInterBrokerListenerThatWasClosedToClientsStaysClosedUntilEnabled() throws Exception {
        String tls = KAFKA + MAP + "CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,EXTERNAL:SSL\nssl.keystore.location=k\n";
        String brokerOnly = KAFKA + "process.roles=broker\nnode.id=2\nlisteners=INTERNAL://:29092,EXTERNAL://:9092\n";

        for (String text : List.of(tls, brokerOnly)) {
            assertThat(load(text).listeners().clients())
                    .extracting(ClientListener::name)
                    .containsExactly("EXTERNAL");
            assertThat(load(text + "inter.broker.listener.clients.enable=true")
                            .listeners()
                            .clients())
                    .hasSize(2);
        }
        assertThat(load(brokerOnly).listeners().bound("INTERNAL").port()).isEqualTo(29092);
    }

    @Test
    void eachOfKafkasListenersKeepsItsOwnSecurity() throws Exception {
        String kafka = KAFKA + """
                listeners=INTERNAL://:29092,EXTERNAL://:9092,LEGACY://kafka:9094,CONTROLLER://:9093
                listener.security.protocol.map=CONTROLLER:SSL,INTERNAL:SSL,EXTERNAL:SASL_SSL,LEGACY:SASL_PLAINTEXT
                ssl.keystore.location=node.p12
                ssl.truststore.location=ca.p12
                ssl.client.auth=required
                sasl.enabled.mechanisms=SCRAM-SHA-512
                listener.name.external.sasl.enabled.mechanisms=PLAIN
                listener.name.external.ssl.keystore.location=public.p12
                listener.name.external.ssl.keystore.password=hunter2
                """;

        for (String text : List.of(kafka, ConfigMigration.migrate(file(kafka), ""))) {
            ListenerSecurity external = listener(text, "EXTERNAL");
            assertThat(external.stores().keyStore().location()).isEqualTo("public.p12");
            assertThat(external.clientAuth()).isEqualTo("none");
            assertThat(external.mechanisms()).containsExactly("PLAIN");
            assertThat(listener(text, "KAFKA_INTERNAL").clientAuth()).isEqualTo("required");
            assertThat(listener(text, "LEGACY").protocol()).isEqualTo(Protocol.SASL_PLAINTEXT);
            assertThat(listener(text, "LEGACY").mechanisms()).containsExactly("SCRAM-SHA-512");
            assertThat(load(text).security().stores().keyStore().location()).isEqualTo("node.p12");
            assertThat(load(text).toString()).doesNotContain("hunter2");
        }
    }

    @Test
    void listenersThatDisagreeOnTheTokenIssuerAreRefused() {
        assertThatThrownBy(() -> load(KAFKA + """
                listener.security.protocol.map=CONTROLLER:SSL,INTERNAL:SASL_SSL,EXTERNAL:SASL_SSL
                inter.broker.listener.clients.enable=true
                ssl.keystore.location=node.p12
                listener.name.internal.sasl.oauthbearer.expected.issuer=a
                listener.name.external.sasl.oauthbearer.expected.issuer=b
                """))
                .hasMessageContaining("expected.issuer differs between the SASL listeners");
    }

    private ListenerSecurity listener(String text, String name) throws Exception {
        return load(text).security().clients().entrySet().stream()
                .filter(client -> client.getKey().name().equals(name))
                .findFirst()
                .orElseThrow()
                .getValue();
    }

    private NodeConfig load(String text) throws IOException, ConfigException {
        return NodeConfig.load(file(text), Map.of());
    }

    private Path file(String text) throws IOException {
        return Files.writeString(folder.resolve("server.properties"), text + "\nlog.dirs=" + folder.resolve("data"));
    }
}
