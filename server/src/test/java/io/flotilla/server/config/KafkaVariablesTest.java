package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.Endpoint;
import io.flotilla.server.config.StorageBootstrap.Format;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaVariablesTest {
    private static final String ONE_NODE = """
            KAFKA_NODE_ID=1
            KAFKA_PROCESS_ROLES=broker,controller
            KAFKA_CONTROLLER_QUORUM_VOTERS=1@broker:29093
            KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
            KAFKA_LISTENERS=CONTROLLER://:29093,OUT_SIDE://:9092,PLAINTEXT://:19092
            KAFKA_ADVERTISED_LISTENERS=OUT_SIDE://localhost:9092,PLAINTEXT://broker:19092
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,OUT_SIDE:PLAINTEXT,PLAINTEXT:PLAINTEXT
            """;

    private static final String TLS = ONE_NODE + """
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,OUT_SIDE:SSL,PLAINTEXT:PLAINTEXT
            KAFKA_SSL_KEYSTORE_FILENAME=broker.jks
            KAFKA_SSL_KEYSTORE_CREDENTIALS=password
            KAFKA_SSL_TRUSTSTORE_FILENAME=trust.jks
            """;

    private static final String DYNAMIC_QUORUM = ONE_NODE.replaceFirst(".*_VOTERS=.*\n", "") + """
            KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=broker:29093,other:29093
            KAFKA_ADVERTISED_LISTENERS=OUT_SIDE://localhost:9092,PLAINTEXT://broker:19092,CONTROLLER://broker:29093
            """;

    private static final Format STANDALONE = new Format(Optional.of(true), "", List.of());

    @TempDir
    private Path root;

    @Test
    void defaultsAreThoseOfKafkasImages() throws Exception {
        NodeConfig config = load(ONE_NODE);

        assertThat(config.clusterId()).isEqualTo("5L6g3nShT-eMCtK--X86sw");
        assertThat(config.storage().logDirs()).containsExactly(root.resolve("var/lib/kafka/data"));
        assertThat(config.listeners().advertised())
                .containsEntry("OUT_SIDE", new Endpoint("localhost", 9092))
                .containsEntry("PLAINTEXT", new Endpoint("broker", 19092));
        assertThat(config.listeners().http()).contains(new Endpoint("0.0.0.0", 9095));
        assertThat(config.httpApi().enabled()).isFalse();
    }

    @Test
    void variablesOverrideTheMountedFileAndFlotillasOverrideBoth() throws Exception {
        write("mnt/shared/config/server.properties", """
                broker.id=7
                broker.rack=file
                num.partitions=2
                default.replication.factor=1
                some.plugin=x
                """);

        NodeConfig config = load(ONE_NODE + """
                CLUSTER_ID=given
                KAFKA_NUM_PARTITIONS=3
                KAFKA_BROKER_RACK=kafka
                FLOTILLA_BROKER_RACK=flotilla""");

        assertThat(config.nodeId()).isEqualTo(1);
        assertThat(config.clusterId()).isEqualTo("given");
        assertThat(config.topicDefaults().replicationFactor()).isEqualTo(1);
        assertThat(config.topicDefaults().partitions()).isEqualTo(3);
        assertThat(config.rack()).contains("flotilla");
        assertThat(config.remarks())
                .anyMatch(remark -> remark.contains("line 5: ignoring the unknown key some.plugin"));
    }

    @Test
    void brokerListensOnItsAdvertisedPortsAndServesClientsOnAll() throws Exception {
        NodeConfig config = load(ONE_NODE + "KAFKA_NODE_ID=4\nKAFKA_PROCESS_ROLES=broker\nKAFKA_LISTENERS=");

        assertThat(config.listeners().clients()).map(ClientListener::name).containsExactly("OUT_SIDE", "PLAINTEXT");
        assertThat(config.listeners().bound("PLAINTEXT")).isEqualTo(new Endpoint("0.0.0.0", 19092));
    }

    @Test
    void controllerNeedsNoAdvertisedListener() throws Exception {
        NodeConfig config = load(ONE_NODE + """
                KAFKA_PROCESS_ROLES=controller
                KAFKA_LISTENERS=CONTROLLER://:29093
                KAFKA_ADVERTISED_LISTENERS=
                KAFKA_INTER_BROKER_LISTENER_NAME=PLAINTEXT""");

        assertThat(config.listeners().advertised()).containsEntry("INTERNAL", new Endpoint("broker", 29093));
    }

    @Test
    void httpLeavesAPortThatIsTaken() throws Exception {
        String onThatPort = ONE_NODE.replace(":9092", ":9095");

        assertThat(load(onThatPort).listeners().http()).contains(new Endpoint("0.0.0.0", 31093));
        assertThat(KafkaVariables.load(variables(ONE_NODE), Format.NONE, root, port -> false)
                        .listeners()
                        .http())
                .contains(new Endpoint("0.0.0.0", 31093));
    }

    @Test
    void variablesOfKubernetesAndOfTheLauncherAreNoKeys() throws Exception {
        assertThat(load(ONE_NODE + """
                        KAFKA_PORT=tcp://127.0.0.1:9092
                        KAFKA_PORT_9092_TCP_ADDR=127.0.0.1
                        KAFKA_SSL_SERVICE_HOST=127.0.0.1
                        KAFKA_SSL_SERVICE_PORT_TLS=9093
                        FLOTILLA_PORT=tcp://127.0.0.1:9092
                        FLOTILLA_LIB=/lib
                        KAFKA_HEAP_OPTS=-Xmx1g
                        KAFKA_JVM_PERFORMANCE_OPTS=-server
                        KAFKA_GC_LOG_OPTS=-Xlog:gc
                        KAFKA_JMX_HOSTNAME=localhost""").remarks()).isEqualTo(load(ONE_NODE).remarks());
    }

    @ParameterizedTest
    @CsvSource({
        "KAFKA_A_B__C___D=1, KAFKA_A_B__C___D: ignoring the unknown key a.b_c-d",
        "KAFKA_NUM_PARTITION=3, did you mean num.partitions?",
        "KAFKA_ADVERTISED_HOST_NAME=a, KAFKA_ADVERTISED_HOST_NAME: advertised.host.name has no effect",
        "KAFKA_ZOOKEEPER_CONNECT=unused:2181, KAFKA_ZOOKEEPER_CONNECT: zookeeper.connect has no effect"
    })
    void keyThatKafkaIgnoresOnlyWarns(String variable, String warning) throws Exception {
        assertThat(load(ONE_NODE + variable).remarks()).anyMatch(remark -> remark.contains(warning));
    }

    @ParameterizedTest
    @CsvSource({
        "KAFKA_NUM_PARTITIONS=many, KAFKA_NUM_PARTITIONS: num.partitions=many",
        "FLOTILLA_NUM_PARTITION=3, FLOTILLA_NUM_PARTITION: unknown key",
        "KAFKA_AUTHORIZER_CLASS_NAME=com.example.Own, KAFKA_AUTHORIZER_CLASS_NAME: authorizer.class.name",
        "KAFKA_CREATE_TOPIC_POLICY_CLASS_NAME=com.example.Own, never ignores a security setting",
        "KAFKA_SSL_KEY_CREDENTIALS=missing, KAFKA_SSL_KEY_CREDENTIALS: must name a readable file",
        "KAFKA_CFG_NODE_ID=1, rename them to KAFKA_NODE_ID",
        "KAFKA_CONTROLLER_LISTENER_NAMES=, KAFKA_CONTROLLER_LISTENER_NAMES is not set"
    })
    void problemNamesItsVariable(String variable, String problem) {
        assertThatThrownBy(() -> load(ONE_NODE + variable)).hasMessageContaining(problem);
    }

    @Test
    void valuesAreReadAsInAPropertiesFile() throws Exception {
        Map<String, String> variables = variables(ONE_NODE);
        variables.put("KAFKA_BROKER_RACK", " a\\\\b\\u0063\\:\\\n    d\n");
        assertThat(load(variables).rack()).contains("a\\bc:d");

        variables.put("FLOTILLA_BROKER_RACK", "a\\b");
        assertThat(load(variables).rack()).contains("a\\b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3cret\\u12", "s3cret\nnum.partitions=3", "s3cret\\", "s3cret\\\n"})
    void valueThatIsNotOnePropertyIsRefused(String value) {
        Map<String, String> variables = variables(ONE_NODE);
        variables.put("KAFKA_BROKER_RACK", value);

        assertThatThrownBy(() -> load(variables))
                .hasMessageContainingAll("KAFKA_BROKER_RACK: ", "backslash")
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void passwordFileIsReadAsInAPropertiesFile() throws Exception {
        write("etc/kafka/secrets/password", "a\\\\b\n");

        assertThat(load(TLS).security().stores().keyStore().password().value()).isEqualTo("a\\b");
    }

    @Test
    void firstFormatOutlivesTheVariable() throws Exception {
        var both = new Format(Optional.empty(), "1@broker:29093:AAAAAAAAAAAAAAAAAAAAAQ,2@other:29093", List.of());

        assertThat(load(DYNAMIC_QUORUM, both).quorum().voters()).containsOnlyKeys(1, 2);
        assertThat(load(DYNAMIC_QUORUM, both).quorum().voters()).containsOnlyKeys(1, 2);
        assertThat(load(DYNAMIC_QUORUM, STANDALONE).quorum().voters()).containsOnlyKeys(1, 2);
        assertThat(load(DYNAMIC_QUORUM).quorum().voters()).containsOnlyKeys(1, 2);
    }

    @Test
    void standaloneControllerIsTheOnlyVoter() throws Exception {
        assertThat(load(DYNAMIC_QUORUM, STANDALONE).quorum().voters()).containsOnlyKeys(1);
    }

    @Test
    void controllerThatHasRunNeverBecomesStandalone() throws Exception {
        write("var/lib/kafka/data/meta.properties", "");

        NodeConfig config = load(DYNAMIC_QUORUM, STANDALONE);

        assertThat(config.joinsQuorum()).isTrue();
        assertThat(config.remarks()).anyMatch(remark -> remark.contains("STORAGE_FORMAT_ARGS has no effect"));
    }

    @Test
    void rejectedFormatIsNotRecorded() throws Exception {
        var withoutThisNode = new Format(Optional.empty(), "2@other:29093", List.of());

        assertThatThrownBy(() -> load(ONE_NODE, STANDALONE)).hasMessageContaining("STORAGE_FORMAT_ARGS: --standalone");
        assertThatThrownBy(() -> load(DYNAMIC_QUORUM, withoutThisNode)).hasMessageContaining("is not among");
        assertThat(load(DYNAMIC_QUORUM).joinsQuorum()).isTrue();
    }

    @Test
    void mountedLogConfigurationIsReported() throws Exception {
        write("mnt/shared/config/log4j2.yaml", "");

        assertThat(load(ONE_NODE).remarks()).anyMatch(remark -> remark.contains("log4j2.yaml has no effect"));
    }

    @Test
    void brokerOfZooKeeperIsRefusedWithTheVariablesToUse() {
        assertThatThrownBy(() -> load("KAFKA_ZOOKEEPER_CONNECT=zk:2181\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:9092"))
                .hasMessageContainingAll("KAFKA_ZOOKEEPER_CONNECT: ", "KAFKA_CONTROLLER_QUORUM_VOTERS=");
    }

    @Test
    void storesAndPasswordsComeFromTheSecretsDirectory() throws Exception {
        write("etc/kafka/secrets/password", "s3cret\n");

        NodeConfig config = load(TLS + "KAFKA_LISTENER_NAME_OUT__SIDE_SSL_CLIENT_AUTH=required");

        assertThat(config.security().stores().keyStore().password().value()).isEqualTo("s3cret");
        assertThat(config.settings())
                .map(setting -> setting.key() + "=" + setting.value())
                .contains(
                        "ssl.keystore.location=" + root.resolve("etc/kafka/secrets/broker.jks"),
                        "listener.name.out_side.ssl.client.auth=required");
        assertThat(config.listeners().clients()).hasSize(2);
    }

    @Test
    void tlsBetweenBrokersNeedsTlsForTheController() throws Exception {
        write("etc/kafka/secrets/password", "s3cret");

        assertThatThrownBy(() -> load(TLS + "KAFKA_INTER_BROKER_LISTENER_NAME=OUT_SIDE"))
                .hasMessageContainingAll("KAFKA_LISTENERS: ", "give both TLS");
    }

    @ParameterizedTest
    @CsvSource({
        "/tmp/kafka-logs, tmp/kafka-logs",
        "/tmp/kraft-combined-logs, tmp/kraft-combined-logs",
        "/tmp, var/lib/kafka/data",
        "/tmp /tmp/kraft-combined-logs, tmp/kraft-combined-logs",
        "/tmp /var/lib/kafka, var/lib/kafka/data",
        "/var/lib/flotilla /var/lib/kafka, var/lib/kafka/data",
        "/var/lib/flotilla /tmp/kafka-logs, tmp/kafka-logs",
        "/var/lib/flotilla, var/lib/flotilla/kafka"
    })
    void volumeAtOneOfKafkasPathsIsUsed(String volumes, String logDir) throws Exception {
        mount(volumes);

        NodeConfig config = load(ONE_NODE);

        assertThat(config.storage().logDirs()).containsExactly(root.resolve(logDir));
        assertThat(config.remarks()).noneMatch(warning -> warning.contains("volume"));
    }

    @Test
    void unusedVolumeIsReported() throws Exception {
        mount("/var/lib/kafka/data");

        assertThat(load(ONE_NODE + "KAFKA_LOG_DIRS=" + root.resolve("tmp/kraft-combined-logs"))
                        .remarks())
                .anyMatch(warning -> warning.contains("var/lib/kafka/data is not used"));
    }

    @Test
    void usersOfAJaasFileAreRefusedIfAListenerHasSasl() throws Exception {
        Path jaas = write("jaas.conf", "KafkaServer { PlainLoginModule required\n user_bob = \"secret\"; };");
        String variables = ONE_NODE + "KAFKA_OPTS=-ea -Djava.security.auth.login.config=" + jaas + "\n";

        assertThat(load(variables).remarks()).noneMatch(warning -> warning.contains("jaas"));
        String unusedSasl = variables.replace("OUT_SIDE:PLAINTEXT", "OUT_SIDE:PLAINTEXT,SASL_SSL:SASL_SSL");
        assertThat(load(unusedSasl).remarks()).noneMatch(warning -> warning.contains("jaas"));
        assertThatThrownBy(() -> load(variables.replace("OUT_SIDE:PLAINTEXT", "OUT_SIDE:SASL_PLAINTEXT")))
                .hasMessageContainingAll("jaas.conf lists users", "flotilla users")
                .hasMessageNotContaining("secret");
    }

    @ParameterizedTest
    @CsvSource({
        "var/lib/flotilla/data/meta.properties, holds a node's data",
        "var/lib/flotilla/data/__metadata/meta.properties, holds a node's data",
        "var/lib/kafka/data/__cluster_metadata-0/00000000000000000000.log, flotilla mirror",
        "var/lib/kafka/data/replication-offset-checkpoint, flotilla mirror",
        "var/lib/kafka, is not writable"
    })
    void nodeNeverStartsEmptyBesideData(String file, String problem) throws Exception {
        write(file, "");

        assertThatThrownBy(() -> load(ONE_NODE)).hasMessageContaining(problem);
    }

    @Test
    void flotillasOwnDirectoryMayBeNamed() throws Exception {
        Path own = write("var/lib/flotilla/data/meta.properties", "").getParent();

        assertThat(load(ONE_NODE + "KAFKA_LOG_DIR=" + own).storage().logDirs()).containsExactly(own);
    }

    @Test
    void mountedFileThatCannotBeExaminedIsNotIgnored() throws Exception {
        Path folder = Files.createDirectories(root.resolve("mnt/shared"));
        Files.createSymbolicLink(folder.resolve("config"), Path.of("config"));

        assertThatThrownBy(() -> load(ONE_NODE))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("mnt/shared/config");
    }

    private NodeConfig load(String lines) throws ConfigException {
        return load(variables(lines));
    }

    private NodeConfig load(Map<String, String> variables) throws ConfigException {
        return KafkaVariables.load(variables, Format.NONE, root, port -> true);
    }

    private NodeConfig load(String lines, Format format) throws ConfigException {
        return KafkaVariables.load(variables(lines), format, root, port -> true);
    }

    private static Map<String, String> variables(String lines) {
        Map<String, String> variables = new TreeMap<>();
        lines.lines().map(line -> line.split("=", 2)).forEach(parts -> variables.put(parts[0], parts[1]));
        return variables;
    }

    private void mount(String volumes) throws IOException {
        write(
                "proc/self/mountinfo",
                ("/ " + volumes).replaceAll("(\\S+) ?", "36 35 98:0 /data $1 rw - ext4 /dev/a rw\n"));
    }

    private Path write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        return Files.writeString(root.resolve(file), text);
    }
}
