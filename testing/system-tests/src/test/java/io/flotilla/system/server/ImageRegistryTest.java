package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When the image's entry point opens port 8081. A script that prints its variable stands in for the node. */
@Tag("unit")
class ImageRegistryTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0.0.0.0:8081 | FLOTILLA_NODE_ID=1
            0.0.0.0:8081 | KAFKA_LISTENERS=A://:9092 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=A:PLAINTEXT,SSL:SSL
            none         | FLOTILLA_SCHEMA_REGISTRY_LISTENER=none
            unset        | FLOTILLA_HTTP_LISTENER=127.0.0.1:9095
            unset        | KAFKA_LISTENERS=PLAINTEXT://:8081
            unset        | KAFKA_LISTENERS=PLAINTEXT://localhost:9092,CONTROLLER://127.0.0.1:9093
            unset        | KAFKA_LISTENERS=PLAINTEXT://10.0.0.5:9092,CONTROLLER://[fd00::5]:9093
            0.0.0.0:8081 | KAFKA_LISTENERS=PLAINTEXT://[::]:9092,CONTROLLER://10.0.0.5:9093
            0.0.0.0:8081 | KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9092,CONTROLLER://10.0.0.5:9093
            0.0.0.0:8081 | KAFKA_LISTENERS=PLAINTEXT://broker:9092,CONTROLLER://broker:9093
            unset        | FLOTILLA_LISTENER_SECURITY_PROTOCOL_MAP=INTERNAL:SSL
            unset        | KAFKA_ADVERTISED_LISTENERS=SASL_SSL://broker:9092
            unset        | KAFKA_LISTENERS=A://:1,B://:2 KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=A:PLAINTEXT,b:sasl_ssl
            unset        | FLOTILLA_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SSL,HTTP:PLAINTEXT
            """)
    void registryListensOnlyWhereClientsNeedNoLogin(String expected, String variables, @TempDir Path folder)
            throws Exception {
        Files.copy(Repository.ROOT.resolve("docker/entrypoint.sh"), folder.resolve("entrypoint.sh"));
        Files.writeString(folder.resolve("flotilla"), "echo \"at ${FLOTILLA_SCHEMA_REGISTRY_LISTENER:-unset}\"\n");

        Shell.Run run = Shell.run(
                Map.of("FLOTILLA_PROPERTIES", "file", "FLOTILLA_LOG_DIRS", "data"),
                "cd '" + folder + "'; chmod +x flotilla; " + variables + " ./entrypoint.sh server");

        assertThat(run.output()).contains("at " + expected);
    }
}
