package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JaasUsersTest {
    private static final String OPTION = "-Djava.security.auth.login.config=";
    private static final String USERS = "KafkaServer { Plain required user_bob=\"secret\"; };";

    @TempDir
    private Path folder;

    @ParameterizedTest
    @CsvSource({"KAFKA_OPTS, ''", "FLOTILLA_OPTS, =", "JAVA_TOOL_OPTIONS, file:", "JDK_JAVA_OPTIONS, file://"})
    void usersStopANodeOnAHost(String variable, String prefix) {
        assertThatThrownBy(() -> load("SASL_PLAINTEXT", variable, prefix + jaas(USERS)))
                .hasMessageContainingAll(variable + ": ", "jaas.conf lists users", "flotilla users")
                .hasMessageNotContaining("secret");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "outside.KafkaServer{\nPlain required\n\"user_bob@example.com\" = \"a\";\n};",
                "KafkaClient { A required; }; KafkaServer { Plain required password=\"}//\\\"/*\" user_bob=a; };"
            })
    void usersAreFoundInAnySyntax(String text) {
        assertThatThrownBy(() -> load("SASL_PLAINTEXT", "KAFKA_OPTS", jaas(text)))
                .hasMessageContaining("lists users");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "KafkaServer { Scram required /* user_bob=\"a\"\n */; // user_eve=\"b\"\n };",
                "KafkaServer { Scram required username=\"user_bob\" password=\"user_a=b\"; };",
                "KafkaServer { Scram required; }; Server { ZooKeeperDigest required user_kafka=\"a\"; };"
            })
    void otherTextIsNoUser(String text) {
        assertThatCode(() -> load("SASL_PLAINTEXT", "KAFKA_OPTS", jaas(text))).doesNotThrowAnyException();
    }

    @Test
    void fileIsIrrelevantWithoutSasl() {
        assertThatCode(() -> load("PLAINTEXT", "KAFKA_OPTS", jaas(USERS))).doesNotThrowAnyException();
    }

    @Test
    void unreadableFileMayListUsers() {
        assertThatThrownBy(() -> load("SASL_PLAINTEXT", "KAFKA_OPTS", folder.toString()))
                .hasMessageContainingAll("KAFKA_OPTS: ", folder.toString());
    }

    private String jaas(String text) throws IOException {
        return Files.writeString(folder.resolve("jaas.conf"), text).toString();
    }

    private void load(String protocol, String variable, String file) throws IOException, ConfigException {
        Path properties = Files.writeString(folder.resolve("server.properties"), """
                node.id=1
                process.roles=broker,controller
                controller.quorum.voters=1@127.0.0.1:9093
                controller.listener.names=CONTROLLER
                listeners=OUTSIDE://127.0.0.1:9092,PLAINTEXT://127.0.0.1:9192,CONTROLLER://127.0.0.1:9093
                listener.security.protocol.map=CONTROLLER:PLAINTEXT,OUTSIDE:%s
                log.dirs=%s
                """.formatted(protocol, folder));
        NodeConfig.load(properties, Map.of(variable, OPTION + "overridden -ea " + OPTION + file));
    }
}
