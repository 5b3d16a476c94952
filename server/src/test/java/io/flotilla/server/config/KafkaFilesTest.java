package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.id.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaFilesTest {
    /** The settings of Kafka 4's config/server.properties. */
    private static final String STOCK = """
            process.roles=broker,controller
            node.id=1
            controller.quorum.bootstrap.servers=localhost:9093
            listeners=PLAINTEXT://:9092,CONTROLLER://:9093
            inter.broker.listener.name=PLAINTEXT
            advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL
            num.network.threads=3
            num.io.threads=8
            socket.send.buffer.bytes=102400
            socket.receive.buffer.bytes=102400
            socket.request.max.bytes=104857600
            num.partitions=1
            num.recovery.threads.per.data.dir=2
            offsets.topic.replication.factor=1
            share.coordinator.state.topic.replication.factor=1
            share.coordinator.state.topic.min.isr=1
            transaction.state.log.replication.factor=1
            transaction.state.log.min.isr=1
            log.retention.hours=168
            log.segment.bytes=1073741824
            log.retention.check.interval.ms=300000
            """;

    private static final String ZOOKEEPER = """
            broker.id=2 # differs on each host
            listeners=PLAINTEXT://b:9092
            num.partitions=4
            socket.receive.buffer.bytes=102400
            zookeeper.connect=z:2181
            """;

    @TempDir
    Path folder;

    @Test
    void kafkasDefaultFileGivesASingleVoterQuorum() throws Exception {
        NodeConfig config = load(STOCK);

        assertThat(config.quorum().voters()).containsExactly(Map.entry(1, new Endpoint("localhost", 10093)));
        assertThat(config.listeners().bound("PLAINTEXT")).isEqualTo(new Endpoint("0.0.0.0", 9092));
        assertThat(config.listeners().advertised()).containsEntry("INTERNAL", new Endpoint("localhost", 9093));
        assertThat(config.remarks())
                .anyMatch(remark -> remark.contains("line 13: socket.request.max.bytes has no effect"));
        assertThat(config.threads().io()).isEqualTo(8);
    }

    @Test
    void aBrokerDerivesItsInternalPortAndTheSameClusterIdAsItsController() throws Exception {
        NodeConfig broker =
                load(STOCK + "process.roles=broker\nnode.id=2\nlisteners=PLAINTEXT://b:9092\nadvertised.listeners=");

        assertThat(broker.listeners().bound("INTERNAL")).isEqualTo(new Endpoint("b", 10092));
        assertThat(broker.clusterId()).isEqualTo(load(STOCK).clusterId());
    }

    @Test
    void aBrokerIgnoresAnAdvertisedControllerListenerAsKafkaDoes() throws Exception {
        NodeConfig broker = load(STOCK + "process.roles=broker\nnode.id=2\nlisteners=PLAINTEXT://:9092");

        assertThat(broker.listeners().advertised()).containsEntry("INTERNAL", new Endpoint("localhost", 10092));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "listener.security.protocol.map=CONTROLLER:SSL,PLAINTEXT:PLAINTEXT",
                "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT",
                "super.users=User:admin",
                "sasl.enabled.mechanisms=PLAIN",
                "ssl.keystore.password=secret",
                "listener.name.plaintext.sasl.enabled.mechanisms=PLAIN",
                "create.topic.policy.class.name=x"
            })
    void aSecuritySettingThatWouldBeIgnoredIsRefused(String line) {
        assertThatThrownBy(() -> load(STOCK + line))
                .hasMessageContainingAll("1 problem", "never ignores a security setting")
                .hasMessageNotContaining("secret");
        assertThatThrownBy(() -> ConfigMigration.migrate(file(STOCK + line), ""))
                .hasMessageContaining("never ignores a security setting");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "num.io.thread=8",
                "listeners=PLAINTEXT:9092",
                "listeners=PLAINTEXT://:9092,CONTROLLER://:65000",
                "controller.quorum.voters=localhost:9093",
                "node.id=one"
            })
    void aMistakeIsReportedOnceWithItsLine(String line) {
        assertThatThrownBy(() -> load(STOCK + line)).hasMessageContainingAll("1 problem", "line 24: ");
    }

    @Test
    void tlsListenersAreTranslatedAndPasswordsAreHidden() throws Exception {
        NodeConfig config = load(STOCK + """
                listener.security.protocol.map=CONTROLLER:SSL,PLAINTEXT:SASL_SSL
                ssl.keystore.location=node.p12
                ssl.keystore.password=secret
                ssl.truststore.location=ca.p12""");

        assertThat(config.security().clients().values())
                .extracting(SecurityConfig.ListenerSecurity::protocol)
                .containsExactly(SecurityConfig.Protocol.SASL_SSL);
        assertThat(config.security().protocols().internal()).isEqualTo(SecurityConfig.Protocol.SSL);
        assertThat(config.toString()).doesNotContain("secret");
    }

    @Test
    void formatSuppliesTheClusterIdAndTheInitialControllers() throws Exception {
        Path file = file(STOCK + "controller.quorum.bootstrap.servers=localhost:9093,b:9093");
        assertThat(NodeConfig.load(file, Map.of()).joinsQuorum()).isTrue();
        String controllers = "1@localhost:9093:JEXY6aqzQY-32P5TStzaFg,2@b:9093:MvDxzVmcRsaTz33bUuRU6A";

        assertThat(StorageBootstrap.format(
                        file, Map.of(), "ours", new StorageBootstrap.Format(Optional.empty(), controllers, List.of())))
                .hasSize(1);

        assertThat(NodeConfig.load(file, Map.of()).clusterId()).isEqualTo("ours");
        assertThat(NodeConfig.load(file, Map.of()).quorum().voter(2)).isEqualTo(new Endpoint("b", 10093));
        assertThat(StorageBootstrap.format(
                        file, Map.of(), "ours", new StorageBootstrap.Format(Optional.empty(), "", List.of())))
                .isEmpty();
        assertThatThrownBy(() -> StorageBootstrap.format(
                        file, Map.of(), "other", new StorageBootstrap.Format(Optional.empty(), "", List.of())))
                .hasMessageContaining("cluster.id=ours, not other");
    }

    @Test
    void controllerFormattedToJoinNeverBootstrapsAQuorumEvenAfterMigration() throws Exception {
        StorageBootstrap.format(
                file(STOCK), Map.of(), "ours", new StorageBootstrap.Format(Optional.of(false), "", List.of()));

        assertThat(load(STOCK).joinsQuorum()).isTrue();
        assertThat(ConfigMigration.migrate(file(STOCK), ""))
                .contains("cluster.id=ours")
                .doesNotContain("voters=");
    }

    @Test
    void aZooKeeperFileIsRefusedUntilItIsMigrated() throws Exception {
        assertThatThrownBy(() -> load(ZOOKEEPER)).hasMessageContaining("flotilla config migrate");

        String migrated = ConfigMigration.migrate(file(ZOOKEEPER), "1@a:9093,2@b:9093,3@c:9093");

        assertThat(migrated).contains("# removed zookeeper.connect", "# renamed broker.id", "# removed socket.");
        NodeConfig config = load(migrated);
        assertThat(config.remarks()).isEmpty();
        assertThat(config.raftEndpoint()).isEqualTo(new Endpoint("b", 10093));
        assertThat(config.topicDefaults().partitions()).isEqualTo(4);
        assertThat(load(ConfigMigration.migrate(file(ZOOKEEPER), "")).quorum().voters())
                .containsOnlyKeys(2);
    }

    @Test
    void migrationRemovesAMisspelledKeyWithAWarningUnlessItIsAboutSecurity() throws Exception {
        String migrated = ConfigMigration.migrate(file(ZOOKEEPER + "auto.create.topic.enable=false"), "");

        assertThat(migrated)
                .contains(
                        "# warning: removed the unknown key auto.create.topic.enable",
                        "mean auto.create.topics.enable?");
        assertThat(load(migrated).kafka().autoCreateTopics())
                .as("as under Kafka, which ignored the key")
                .isTrue();
        assertThatThrownBy(() -> ConfigMigration.migrate(file(ZOOKEEPER + "authoriser.class.name=x"), ""))
                .hasMessageContaining("did you mean authorizer.class.name?");
    }

    @ParameterizedTest
    @ValueSource(strings = {"default", "offsets.topic", "transaction.state.log"})
    void migrationAndCheckWarnOfTwoReplicasUnlessOneInSyncIsEnough(String prefix) throws Exception {
        String key = prefix + ".replication.factor";
        String two = ZOOKEEPER + key + "=2\ntransaction.state.log.min.isr=1\n";

        String migrated = ConfigMigration.migrate(file(two), "");

        assertThat(migrated.lines().filter(line -> line.startsWith("# warning: " + key)))
                .singleElement()
                .asString()
                .contains("one broker that is down stops", "replication factor to 3", "min.insync.replicas=1");
        assertThat(load(migrated).remarks()).anyMatch(remark -> remark.startsWith(key));
        assertThat(ConfigMigration.migrate(file(two + "min.insync.replicas=1"), ""))
                .doesNotContain("# warning: " + key);
    }

    @Test
    void migrationKeepsTheReplicaSelector() throws Exception {
        String line = "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector";

        String migrated = ConfigMigration.migrate(file(ZOOKEEPER + line), "");

        assertThat(migrated.lines()).contains(line);
        assertThat(load(migrated).replication().followerFetching()).isTrue();
    }

    @Test
    void anEmptyReplicaSelectorKeepsConsumersOnTheLeaderAndAPluginIsRejected() throws Exception {
        assertThat(load(STOCK + "replica.selector.class=").replication().followerFetching())
                .isFalse();
        assertThatThrownBy(() -> load(STOCK + "replica.selector.class=com.example.Selector"))
                .hasMessageContainingAll("com.example.Selector", "RackAwareReplicaSelector");
    }

    @Test
    void migrationKeepsNodeTrafficOnTheInterBrokerInterface() throws Exception {
        String migrated = ConfigMigration.migrate(file(ZOOKEEPER + """
                listeners=EXT://0.0.0.0:9092,REPL://private:9094
                advertised.listeners=EXT://public:9092
                listener.security.protocol.map=EXT:PLAINTEXT,REPL:PLAINTEXT
                inter.broker.listener.name=REPL"""), "2@private:9093");

        assertThat(load(migrated).listeners().bound("INTERNAL")).isEqualTo(new Endpoint("private", 9093));
    }

    @ParameterizedTest
    @ValueSource(strings = {"compression.type=none", "fetch.max.bytes=0"})
    void anInvalidValueThatEarlierReleasesIgnoredGetsAWarning(String line) throws Exception {
        assertThat(load(STOCK + line).remarks()).anyMatch(remark -> remark.contains(line + " has no effect"));
    }

    @Test
    void boundsOfShareGroupConfigsAreIgnoredWithAWarning() throws Exception {
        assertThat(load(STOCK + "group.share.min.record.lock.duration.ms=1000").remarks())
                .anyMatch(remark -> remark.contains(
                        "group.share.min.record.lock.duration.ms has no effect: group configs have fixed ranges"));
    }

    @Test
    void defaultsOfShareGroupConfigsAreValidated() {
        assertThatThrownBy(() ->
                        load(STOCK + "group.share.record.lock.duration.ms=999\ngroup.share.session.timeout.ms=5000"))
                .hasMessageContaining("between 1000 and 43200000")
                .hasMessageContaining("must be less than group.share.session.timeout.ms=5000");
    }

    @Test
    void noServerKeyIsIgnored() {
        assertThat(ServerKey.values())
                .noneMatch(key -> ForeignKeys.ignoredBecause(key.key()).isPresent());
    }

    private NodeConfig load(String text) throws IOException, ConfigException {
        return NodeConfig.load(file(text), Map.of());
    }

    private Path file(String text) throws IOException {
        return Files.writeString(folder.resolve("server.properties"), text + "\nlog.dirs=" + folder.resolve("data"));
    }
}
