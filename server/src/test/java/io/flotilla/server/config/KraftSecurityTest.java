package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Iterables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each security key of a Kafka file either keeps its meaning or fails startup. */
class KraftSecurityTest {
    private static final String SECURE = """
            process.roles=broker,controller
            node.id=1
            controller.quorum.bootstrap.servers=localhost:9093
            listeners=EXTERNAL://localhost:9092,CONTROLLER://localhost:9093
            inter.broker.listener.name=EXTERNAL
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=CONTROLLER:SSL,EXTERNAL:SASL_SSL,ELSEWHERE:SSL
            sasl.enabled.mechanisms=SCRAM-SHA-512
            ssl.keystore.location=node.p12
            ssl.truststore.location=ca.p12
            """;

    private static final String PLAINTEXT_PEERS = """
            listeners=EXTERNAL://localhost:9092,CONTROLLER://localhost:9093,PEERS://localhost:9094
            inter.broker.listener.name=PEERS
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,PEERS:PLAINTEXT,EXTERNAL:SASL_SSL
            """;

    private static final String PACKAGE = "org.apache.kafka.common.security.";

    @TempDir
    Path folder;

    @Test
    void aSaslListenerIgnoresTheUnprefixedClientAuth() throws Exception {
        NodeConfig config = load(SECURE + "ssl.client.auth=required");

        assertThat(client(config.security()).clientAuth()).isEqualTo("none");
        assertThat(config.security().certificateLogin()).isFalse();
        assertThat(config.remarks()).anyMatch(remark -> remark.contains("listener.name.external.ssl.client.auth"));
    }

    @Test
    void nodesUseTheCipherSuitesThatBothOfTheirListenersAllow() throws Exception {
        String both = "TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384";
        String external = SECURE + "listener.name.external.ssl.cipher.suites=" + both;

        assertThat(ConfigMigration.migrate(file(external), "")).contains("\nssl.cipher.suites=" + both + "\n");
        assertThat(ConfigMigration.migrate(file(external + "\nssl.cipher.suites=TLS_AES_256_GCM_SHA384"), ""))
                .contains("\nssl.cipher.suites=TLS_AES_256_GCM_SHA384\n", "external.ssl.cipher.suites=" + both);
        assertThatThrownBy(() -> load(SECURE + "ssl.cipher.suites=TLS_AES_256_GCM_SHA348"))
                .hasMessageContaining("did you mean TLS_AES_256_GCM_SHA384?");
    }

    @Test
    void thePrefixedClientAuthRequiresACertificateBesidesSaslEvenAfterMigration() throws Exception {
        String kafka = SECURE + "listener.name.external.ssl.client.auth=required";

        for (String text : new String[] {kafka, ConfigMigration.migrate(file(kafka), "")}) {
            assertThat(client(load(text).security()).clientAuth()).isEqualTo("required");
            assertThat(load(text).security().certificateLogin()).isFalse();
        }
    }

    @Test
    void anSslListenerTakesTheUnprefixedClientAuthUnlessItHasItsOwn() throws Exception {
        String ssl = SECURE.replace("SASL_SSL", "SSL").replace("sasl.", "#") + "ssl.client.auth=requested\n";

        assertThat(client(load(ssl + "listener.name.controller.ssl.client.auth=none")
                                .security())
                        .clientAuth())
                .isEqualTo("requested");
        assertThat(client(load(ssl + "listener.name.external.ssl.client.auth=required")
                                .security())
                        .clientAuth())
                .isEqualTo("required");
    }

    @Test
    void commandLineOverridesCanEnableCertificateLoginForAKafkaFile() throws Exception {
        var overrides = Map.of("sasl.certificate.login.enable", "true", "ssl.client.auth", "requested");
        SecurityConfig security =
                NodeConfig.load(file(SECURE), overrides, Map.of()).security();

        assertThat(client(security).clientAuth()).isEqualTo("requested");
        assertThat(security.certificateLogin()).isTrue();
    }

    @Test
    void flotillasOwnFileAcceptsACertificateInPlaceOfSasl() throws Exception {
        SecurityConfig security = load("""
                process.roles=broker
                node.id=1
                cluster.id=own
                listeners=CLIENT://localhost:9092,INTERNAL://localhost:9093
                controller.quorum.bootstrap.servers=localhost:19093
                listener.security.protocol.map=CLIENT:SASL_SSL,INTERNAL:SSL
                ssl.keystore.location=node.p12
                ssl.truststore.location=ca.p12
                ssl.client.auth=required""").security();

        assertThat(client(security).clientAuth()).isEqualTo("required");
        assertThat(security.certificateLogin()).isTrue();
    }

    @Test
    void theClientListenersKeysOverrideTheUnprefixedOnes() throws Exception {
        SecurityConfig security = load(SECURE + """
                listener.name.external.sasl.enabled.mechanisms=OAUTHBEARER
                listener.name.controller.sasl.enabled.mechanisms=PLAIN
                listener.name.external.oauthbearer.sasl.oauthbearer.expected.audience=mechanism
                listener.name.external.sasl.oauthbearer.expected.audience=listener
                sasl.oauthbearer.expected.audience=broker
                listener.name.external.sasl.oauthbearer.expected.issuer=issuer
                listener.name.external.oauthbearer.sasl.oauthbearer.jwks.endpoint.url=file:/jwks.json
                listener.name.external.ssl.keystore.location=both.p12
                listener.name.controller.ssl.keystore.location=both.p12""").security();

        assertThat(client(security).mechanisms()).containsExactly("OAUTHBEARER");
        assertThat(security.jwks().orElseThrow().audiences()).containsExactly("mechanism");
        assertThat(security.stores().keyStore().location()).isEqualTo("both.p12");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512",
                "sasl.mechanism.controller.protocol=PLAIN",
                "ssl.enabled.protocols=TLSv1.2,TLSv1.3",
                "ssl.endpoint.identification.algorithm=",
                "ssl.principal.mapping.rules=DEFAULT",
                "sasl.oauthbearer.jwks.endpoint.refresh.ms=3600000",
                "listener.name.elsewhere.ssl.truststore.location=other.p12",
                "listener.name.controller.plain.sasl.jaas.config=M required user_node=\"secret\";",
                "listener.name.external.scram-sha-512.sasl.jaas.config=" + PACKAGE
                        + "scram.ScramLoginModule required username=\"node\" password=\"secret;\";",
                "listener.name.external.oauthbearer.sasl.server.callback.handler.class=" + PACKAGE
                        + "oauthbearer.OAuthBearerValidatorCallbackHandler"
            })
    void keyThatIsSafeToIgnoreGetsAWarning(String line) throws Exception {
        assertThat(load(SECURE + line).remarks())
                .anyMatch(remark -> remark.contains(line.split("=", 2)[0] + " has no effect"))
                .noneMatch(remark -> remark.contains("secret"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ssl.enabled.protocols=TLSv1.3",
                "principal.builder.class=com.example.Principals",
                "sasl.kerberos.service.name=kafka",
                "sasl.oauthbearer.jwks.endpoint.refresh.ms=60000",
                "delegation.token.secret.key=secret",
                "listener.name.controller.ssl.truststore.location=nodes.p12",
                "ssl.cipher.suites=TLS_AES_128_GCM_SHA256\n"
                        + "listener.name.controller.ssl.cipher.suites=TLS_AES_256_GCM_SHA384",
                "listener.name.external.ssl.keystore.password=secret",
                "listener.name.EXTERNAL.ssl.client.auth=required",
                "listener.name.extrenal.ssl.client.auth=required",
                "listener.name.external.plain.sasl.server.callback.handler.class=com.example.Ldap",
                "listener.name.external.plain.sasl.jaas.config=com.example.LdapLoginModule required;",
                "listener.name.external.plain.sasl.jaas.config=" + PACKAGE
                        + "plain.PlainLoginModule required user_alice=\"secret\";",
                "listener.name.external.oauthbearer.sasl.jaas.config=" + PACKAGE
                        + "oauthbearer.OAuthBearerLoginModule required ssl.truststore.location=\"issuer.p12\";",
                PLAINTEXT_PEERS + "listener.name.peers.ssl.client.auth=required",
                // Kafka refuses these two files; here they would open INTERNAL in plaintext.
                PLAINTEXT_PEERS + "listener.security.protocol.map=PEERS:PLAINTEXT,EXTERNAL:SASL_SSL",
                PLAINTEXT_PEERS + "listeners=EXTERNAL://localhost:9092,CONTROLLER://localhost:9093",
                // Kafka applies ACLs to plaintext inter-broker and controller listeners; Flotilla does not.
                PLAINTEXT_PEERS + "authorizer.class.name=" + SecurityConfig.AUTHORIZER
            })
    void keyThatIsUnsafeToIgnoreFailsStartup(String lines) {
        assertThatThrownBy(() -> load(SECURE + "sasl.mechanism.inter.broker.protocol=PLAIN\n" + lines))
                .hasMessageContainingAll("1 problem", "never ignores a security setting")
                .hasMessageNotContaining("=secret")
                .hasMessageNotContaining("\"secret");
    }

    @Test
    void aListenersMappingRulesOverrideTheSharedOnesEvenAfterMigration() throws Exception {
        String kafka = SECURE + """
                listeners=EXTERNAL://localhost:9092,CONTROLLER://localhost:9093,ELSEWHERE://localhost:9094
                inter.broker.listener.clients.enable=true
                ssl.principal.mapping.rules=RULE:^CN=(\\\\w+),.*$/$1/L,DEFAULT
                listener.name.controller.ssl.principal.mapping.rules=RULE:.*/node/
                listener.name.external.ssl.principal.mapping.rules=DEFAULT""";

        for (String text : new String[] {kafka, ConfigMigration.migrate(file(kafka), "")}) {
            assertThat(load(text).security().clients().values())
                    .extracting(SecurityConfig.ListenerSecurity::subjectRules)
                    .containsExactly("RULE:^CN=(\\w+),.*$/$1/L,DEFAULT", "DEFAULT");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "default", "RULE:^CN=(.*)$/$1", "RULE:^CN=(.*$/$1/"})
    void anInvalidMappingRuleFailsStartup(String rules) {
        assertThatThrownBy(() -> load(SECURE + "ssl.principal.mapping.rules=" + rules))
                .hasMessageContainingAll("1 problem", "line 11: ssl.principal.mapping.rules=" + rules + ": must");
    }

    @Test
    void theShortestReauthIntervalOfAnyMechanismAppliesToAll() throws Exception {
        NodeConfig config = load(SECURE + """
                connections.max.reauth.ms=9000
                listener.name.external.plain.connections.max.reauth.ms=5000
                listener.name.external.scram-sha-512.connections.max.reauth.ms=7000
                listener.name.external.oauthbearer.connections.max.reauth.ms=0""");

        assertThat(config.network().reauthMs()).isEqualTo(5_000);
    }

    @Test
    void aclsWithPlaintextInternalListenersAreAcceptedIfAnonymousIsASuperUser() throws Exception {
        SecurityConfig security = load(SECURE + PLAINTEXT_PEERS + "super.users=User:admin; User:ANONYMOUS\n"
                        + "authorizer.class.name=" + SecurityConfig.AUTHORIZER)
                .security();

        assertThat(security.acls().enabled()).isTrue();
        assertThat(security.protocols().internal()).isEqualTo(SecurityConfig.Protocol.PLAINTEXT);
    }

    @Test
    void aclsWithPlaintextInternalListenersOnlyWarnIfEveryoneIsAllowedByDefault() throws Exception {
        NodeConfig config = load(SECURE + PLAINTEXT_PEERS + "allow.everyone.if.no.acl.found=true\n"
                + "authorizer.class.name=" + SecurityConfig.AUTHORIZER);

        assertThat(config.security().acls().enabled()).isTrue();
        assertThat(config.remarks()).anyMatch(remark -> remark.contains("ACLs do not apply to plaintext"));
    }

    @Test
    void aPrefixedPasswordIsRefusedOnTheCommandLine() {
        var overrides = Map.of(
                "listener.name.external.ssl.key.password", "secret",
                "listener.name.controller.ssl.key.password", "secret");

        assertThatThrownBy(() -> NodeConfig.load(file(SECURE), overrides, Map.of()))
                .hasMessageContaining("every user can read ssl.key.password");
    }

    @ParameterizedTest
    @ValueSource(strings = {"SSL", "PLAINTEXT"})
    void migrationGivesTheNewControllersTheInterBrokerProtocol(String protocol) throws Exception {
        String migrated = ConfigMigration.migrate(file("""
                broker.id=1
                listeners=SASL_SSL://localhost:9092,%s://localhost:9093
                security.inter.broker.protocol=%s
                ssl.keystore.location=node.p12
                ssl.truststore.location=ca.p12""".formatted(protocol, protocol)), "");

        assertThat(load(migrated).security().protocols().internal()).hasToString(protocol);
    }

    private static SecurityConfig.ListenerSecurity client(SecurityConfig security) {
        return Iterables.getOnlyElement(security.clients().values());
    }

    private NodeConfig load(String text) throws IOException, ConfigException {
        return NodeConfig.load(file(text), Map.of());
    }

    private Path file(String text) throws IOException {
        return Files.writeString(folder.resolve("server.properties"), text + "\nlog.dirs=" + folder.resolve("data"));
    }
}
