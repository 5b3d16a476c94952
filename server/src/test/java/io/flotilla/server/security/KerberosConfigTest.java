package io.flotilla.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Throwables;
import com.google.common.io.ByteStreams;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.ConfigMigration;
import io.flotilla.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.security.auth.login.Configuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A Kafka broker's Kerberos settings either keep their meaning, or fail startup with their cause. */
class KerberosConfigTest {
    private static final String JAAS_FILE = "java.security.auth.login.config";
    private static final String ENTRY = "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true"
            + " keyTab=\"FOLDER/kafka.keytab\" principal=\"kafka/localhost@FLOTILLA.TEST\";";
    private static final String INLINE = "listener.name.internal.gssapi.sasl.jaas.config=" + ENTRY + "\n";
    private static final String KAFKA = """
            process.roles=broker,controller
            node.id=1
            log.dirs=FOLDER/data
            controller.quorum.bootstrap.servers=localhost:9093
            listeners=INTERNAL://localhost:9092,CONTROLLER://localhost:9093,PEERS://localhost:9094
            inter.broker.listener.name=PEERS
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,PEERS:PLAINTEXT,INTERNAL:SASL_PLAINTEXT
            sasl.kerberos.service.name=kafka
            sasl.kerberos.ticket.renew.jitter=0.05
            listener.name.internal.sasl.kerberos.principal.to.local.rules=RULE:[1:$1@$0](.*@AD)s/@.*///L, DEFAULT
            """;

    @TempDir
    Path folder;

    /** One AES-128 key, in MIT's format. */
    @BeforeEach
    void writeKeytab() throws IOException {
        var entry = ByteStreams.newDataOutput();
        entry.writeShort(2);
        List.of("FLOTILLA.TEST", "kafka", "localhost").forEach(entry::writeUTF);
        entry.write(new byte[] {0, 0, 0, 1, 0, 0, 0, 0, 1, 0, 17}); // name type, timestamp, key version, key type
        entry.writeUTF("sixteen-byte-key");
        byte[] bytes = entry.toByteArray();
        Files.write(
                folder.resolve("kafka.keytab"), Bytes.concat(new byte[] {5, 2}, Ints.toByteArray(bytes.length), bytes));
    }

    @AfterEach
    void forgetJaasFile() {
        System.clearProperty(JAAS_FILE);
        Configuration.setConfiguration(null);
    }

    @Test
    void gssapiIsTheDefaultOfAFileWithKerberosKeysEvenAfterMigration() throws Exception {
        for (String text : List.of(KAFKA + INLINE, ConfigMigration.migrate(write("old", KAFKA + INLINE), ""))) {
            Authenticator authenticator = start(text);

            assertThat(authenticator.mechanisms()).containsExactly("GSSAPI");
            assertThat(authenticator.ofTicket("Alice@AD").principal()).isEqualTo("User:alice");
            assertThatThrownBy(() -> authenticator.ofTicket("alice@OTHER")).hasMessageContaining("no rule");
            assertThat(load(text).toString()).doesNotContain("kafka.keytab");
        }
    }

    @Test
    void aListenerWithOnlyGssapiChecksNoPassword() throws Exception {
        assertThatThrownBy(start(KAFKA + INLINE).ofHeader("Basic YTpi", "127.0.0.1")::join)
                .hasMessageContaining("which only Kafka's clients have");
    }

    @Test
    void theSectionWithKafkasNameOfTheListenerOverridesKafkaServer() throws Exception {
        useJaasFile("KafkaServer { M required; }; internal.KafkaServer { M required; " + ENTRY + " };");

        assertThat(start(KAFKA).kerberos().newExchange().getMechanismName()).isEqualTo("GSSAPI");
    }

    @ParameterizedTest
    @CsvSource({"name=kafka, name=other", "useKeyTab=true, serviceName=other"})
    void theServiceNameNeedNotMatchThePrincipal(String matching, String other) throws Exception {
        Authenticator authenticator = start((KAFKA + INLINE).replace(matching, other));

        assertThat(authenticator.kerberos().newExchange().getMechanismName()).isEqualTo("GSSAPI");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            kafka.keytab                  | absent            | absent is missing
            kafka.keytab                  | server.properties | has no usable key
            kafka/localhost               | kafka/other       | has no usable key for kafka/other@FLOTILLA.TEST
            kafka/localhost               | kafka             | must be SERVICE/HOST@REALM
            useKeyTab=true                | hunter2           | jaas.config is invalid: write it as
            keyTab=                       | hunter2=          | needs a keyTab and a principal
            listener.name.internal.gssapi | !                 | set listener.name.internal.gssapi.sasl.jaas.config
            RULE:[1:                      | RULE:[            | must be a list of RULE:[n:format]
            kerberos.service.name=kafka   | enabled.mechanisms=PLAIN | KAFKA_INTERNAL with GSSAPI
            """)
    void aWrongSettingNamesItsCause(String right, String wrong, String cause) {
        assertThatThrownBy(() -> start((KAFKA + INLINE).replace(right, wrong)))
                .hasMessageContaining(cause)
                .hasMessageNotContaining("hunter2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            KafkaServer { M required password "hunter2"; }; | syntax error on line 1
            KafkaServer { M required password="hunter2";    | incomplete
            KafkaClient { M required password="hunter2"; }; | has no usable section
            KafkaServer { M required password="hunter2"; }; | section KafkaServer needs a keyTab
            """)
    void aWrongJaasFileIsReportedWithoutItsPasswords(String text, String cause) throws IOException {
        useJaasFile(text);

        assertThatThrownBy(() -> start(KAFKA))
                .hasMessageContaining(cause)
                .extracting(Throwables::getStackTraceAsString)
                .asString()
                .doesNotContain("hunter2");
    }

    private void useJaasFile(String text) throws IOException {
        System.setProperty(JAAS_FILE, write("jaas.conf", text).toString());
        Configuration.setConfiguration(null);
    }

    private Authenticator start(String text) throws Exception {
        NodeConfig config = load(text);
        var security = new NodeSecurity(config.security(), Runnable::run, new SystemClock());
        security.follow(() -> Optional.of(MetadataImage.EMPTY));
        return security.clients(config.listeners().clients().get(0)).authenticator();
    }

    private NodeConfig load(String text) throws Exception {
        return NodeConfig.load(write("server.properties", text), Map.of());
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(folder.resolve(name), text.replace("FOLDER", folder.toString()));
    }
}
