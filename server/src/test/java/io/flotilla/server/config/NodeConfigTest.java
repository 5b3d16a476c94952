package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.id.Endpoint;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class NodeConfigTest {
    @Test
    void theOpenFileLimitIsDerivedUnlessSet() throws ConfigException {
        assertThat(config(Map.of()).storage().openFilesMax()).isZero();
        assertThat(config(Map.of("log.open.files.max", "100")).storage().openFilesMax())
                .isEqualTo(100);
    }

    @Test
    void aMinimalFileGetsSafeDefaults() throws ConfigException {
        NodeConfig config = config(Map.of());

        assertThat(config.broker()).isTrue();
        assertThat(config.controller()).isTrue();
        assertThat(config.topicDefaults().configs()).containsEntry("durability", "synced");
        assertThat(config.topicDefaults().configs()).containsEntry("min.insync.replicas", "2");
        assertThat(config.replication().sessionTimeoutMs()).isEqualTo(3000);
        assertThat(config.quorum().metadataDir()).isEqualTo(Path.of("/data/a/__metadata"));
        assertThat(config.listeners().advertised()).containsEntry("CLIENT", new Endpoint("127.0.0.1", 9092));
    }

    @Test
    void fullProducerStateKeepsAProducerBeyondTheDefaultDeliveryTimeout() throws ConfigException {
        assertThat(config(Map.of()).storage().memory().producers().idleMinMs()).isGreaterThan(120_000);
    }

    @Test
    void httpListenerDefaultsToTheInternalPortPlusTwo() throws ConfigException {
        assertThat(config(Map.of()).listeners().http()).contains(new Endpoint("127.0.0.1", 9095));
        String listeners = "CLIENT://0.0.0.0:9102,INTERNAL://0.0.0.0:9103";
        Map<String, String> more =
                Map.of("listeners", listeners, "advertised.listeners", "CLIENT://a:9102,INTERNAL://a:9103");
        assertThat(config(more).listeners().http()).contains(new Endpoint("0.0.0.0", 9105));
        assertThat(config(Map.of("http.listener", "10.0.0.1:80")).listeners().http())
                .contains(new Endpoint("10.0.0.1", 80));
        assertThat(config(Map.of("http.listener", "none")).listeners().http()).isEmpty();
    }

    @Test
    void theHttpApiIsOffByDefaultAndTakesBareHostNames() throws ConfigException {
        HttpApiConfig api =
                config(Map.of("http.api.allowed.hosts", "Proxy, [::2]")).httpApi();
        assertThat(api.enabled()).isFalse();
        assertThat(api.hosts()).containsOnly("127.0.0.1", "proxy", "[::2]");
        for (String host : List.of("proxy:80", "http://proxy", "*")) {
            assertThat(problems(Map.of("http.api.allowed.hosts", host)).toString())
                    .contains("without scheme, port or wildcard");
        }
    }

    @Test
    void registryListenerIsOffByDefaultAndNeedsADistinctPort() throws ConfigException {
        assertThat(config(Map.of()).listeners().registry()).isEmpty();
        assertThat(problems(Map.of("http.listener", "a:8081", "schema.registry.listener", "b:8081"))
                        .toString())
                .contains("schema.registry.listener has port 8081 of another listener");
    }

    @Test
    void httpListenerNeedsAHostAndADistinctPort() {
        assertThat(problems(Map.of("http.listener", "9095")))
                .singleElement()
                .asString()
                .contains("http.listener=9095", "host:port or none");
        assertThat(problems(Map.of("http.listener", "127.0.0.1:9094")))
                .singleElement()
                .asString()
                .contains("port 9094 of the RAFT listener", "none");
        assertThat(problems(Map.of("listeners", "CLIENT://127.0.0.1:9095,INTERNAL://127.0.0.1:9093")))
                .singleElement()
                .asString()
                .contains("http.listener is not set", "port 9095 of the CLIENT listener");
    }

    @Test
    void mistypedKeyIsRejectedWithASuggestion() {
        assertThat(problems(Map.of("log.dir_s", "/x")))
                .singleElement()
                .asString()
                .contains("did you mean log.dirs");
    }

    @Test
    void zooKeeperConnectIsRefusedAndTheErrorNamesItsReplacement() {
        assertThat(problems(Map.of("zookeeper.connect", "z:2181")))
                .singleElement()
                .asString()
                .contains("controller.quorum.voters");
    }

    @Test
    void allProblemsAreReportedTogether() {
        assertThat(problems(Map.of("num.partitions", "none", "log.durability", "maybe", "nonsense.key", "1")))
                .hasSize(3);
    }

    @Test
    void kafkaConsumersGetKafkasSessionTimeoutUnlessOneIsConfigured() throws ConfigException {
        assertThat(config(Map.of()).groups().sessions().kafkaTimeoutMs()).isEqualTo(45_000);
        for (String key : List.of("group.consumer.session.timeout.ms", "group.consumer.max.session.timeout.ms")) {
            assertThat(config(Map.of(key, "20000")).groups().sessions().kafkaTimeoutMs())
                    .isEqualTo(20_000);
        }
    }

    @Test
    void inconsistentGroupSessionSettingsAreRejected() {
        assertThat(problems(Map.of("group.consumer.session.timeout.ms", "70000")))
                .singleElement()
                .asString()
                .contains("group.consumer.max.session.timeout.ms=60000");
        assertThat(problems(Map.of("group.consumer.heartbeat.interval.ms", "45000")))
                .singleElement()
                .asString()
                .contains("at most half of group.consumer.session.timeout.ms=45000");
    }

    @Test
    void anInvalidValueCausesNoFollowOnErrors() {
        List<ServerKey> formerlyIgnored = List.of(
                ServerKey.COMPRESSION_TYPE,
                ServerKey.FETCH_MAX_BYTES,
                ServerKey.REPLICA_FETCH_MAX_BYTES,
                ServerKey.REPLICA_FETCH_RESPONSE_MAX_BYTES,
                ServerKey.NUM_REPLICA_FETCHERS,
                ServerKey.NUM_NETWORK_THREADS,
                ServerKey.NUM_IO_THREADS,
                ServerKey.BACKGROUND_THREADS,
                ServerKey.GROUP_COORDINATOR_THREADS,
                ServerKey.REMOTE_LOG_MANAGER_COPY_MAX_BYTES_PER_SECOND);
        for (ServerKey key : ServerKey.values()) {
            if (formerlyIgnored.contains(key)) { // only a warning
                assertThat(problems(Map.of(key.key(), "x\0y", "message.max.bytes", "-1")))
                        .singleElement()
                        .asString()
                        .startsWith("message.max.bytes");
            } else if (key.defect("x\0y").isPresent()) {
                assertThat(problems(Map.of(key.key(), "x\0y")))
                        .singleElement()
                        .asString()
                        .startsWith(key.key());
            }
        }
    }

    @Test
    void twoVotersOnOneEndpointGetAWarning() throws ConfigException {
        assertThat(config(Map.of("controller.quorum.voters", "1@a:9094,2@a:9094"))
                        .remarks())
                .singleElement()
                .asString()
                .contains("two voters");
    }

    @Test
    void aMissingKeyIsNamed() {
        TreeMap<String, String> entries = minimal();
        entries.remove("node.id");
        assertThatThrownBy(() -> NodeConfig.of("test", ServerProperties.of("test", entries, Map.of())))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("node.id is not set");
    }

    @Test
    void brokerIdIsAnAliasOfNodeId() throws ConfigException {
        TreeMap<String, String> entries = minimal();
        entries.remove("node.id");
        entries.put("broker.id", "1");
        assertThat(NodeConfig.of("test", ServerProperties.of("test", entries, Map.of()))
                        .nodeId())
                .isEqualTo(1);
    }

    @Test
    void theEnvironmentOverridesTheFile() throws ConfigException {
        ServerProperties properties = ServerProperties.of("test", minimal(), Map.of("FLOTILLA_LOG_DIRS", "/elsewhere"));
        assertThat(properties.text(ServerKey.LOG_DIRS)).isEqualTo("/elsewhere");
    }

    @Test
    void aControllerMustBeAVoter() {
        assertThat(problems(Map.of("node.id", "9"))).singleElement().asString().contains("not among");
    }

    @Test
    void wildcardAddressIsNotAdvertised() {
        assertThat(problems(Map.of("listeners", "CLIENT://0.0.0.0:9092,INTERNAL://127.0.0.1:9093")))
                .singleElement()
                .asString()
                .contains("advertised.listeners");
    }

    @Test
    void aHeartbeatIntervalThatReachesTheSessionTimeoutIsRefused() {
        assertThat(problems(Map.of("broker.heartbeat.interval.ms", "3000", "broker.session.timeout.ms", "3000")))
                .singleElement()
                .asString()
                .contains("broker.session.timeout.ms=3000");
    }

    @Test
    void configuredSessionTimeoutDisablesOnlyTheDefaultProbeTimeout() throws ConfigException {
        String session = "broker.session.timeout.ms";
        assertThat(config(Map.of()).replication().probeTimeoutMs()).isEqualTo(800);
        assertThat(config(Map.of(session, "500", "broker.heartbeat.interval.ms", "100"))
                        .replication()
                        .probeTimeoutMs())
                .isZero();
        assertThat(config(Map.of(session, "9000", "broker.probe.timeout.ms", "4000"))
                        .replication()
                        .probeTimeoutMs())
                .isEqualTo(4000);
    }

    @Test
    void probeTimeoutOutsideItsRangeIsRefused() {
        for (String value : List.of("199", "3000")) {
            assertThat(problems(Map.of("broker.probe.timeout.ms", value)))
                    .singleElement()
                    .asString()
                    .contains(value, "at least 200", "broker.session.timeout.ms=3000");
        }
    }

    @Test
    void finestRetentionUnitTakesPrecedence() throws ConfigException {
        assertThat(config(Map.of()).storage().logs().retentionMs()).isEqualTo(604_800_000);
        assertThat(config(Map.of("log.retention.hours", "2")).storage().logs().retentionMs())
                .isEqualTo(7_200_000);
        assertThat(config(Map.of("log.retention.hours", "2", "log.retention.minutes", "3"))
                        .storage()
                        .logs()
                        .retentionMs())
                .isEqualTo(180_000);
        assertThat(config(Map.of("log.retention.minutes", "3", "log.retention.ms", "-1"))
                        .storage()
                        .logs()
                        .retentionMs())
                .isEqualTo(-1);
        assertThat(config(Map.of("log.roll.hours", "1")).storage().logs().segmentMs())
                .isEqualTo(3_600_000);
        assertThat(config(Map.of("log.roll.ms", "5")).storage().logs().segmentMs())
                .isEqualTo(5);
    }

    @Test
    void logSettingsBecomeTopicConfigDefaults() throws ConfigException {
        assertThat(config(Map.of("log.retention.hours", "2")).storage().logs().ofTopics())
                .contains(
                        new NodeConfig.Setting("retention.ms", "7200000", true),
                        new NodeConfig.Setting("segment.bytes", "134217728", false));
    }

    @Test
    void zeroRetentionAndRollTimesAreRejected() {
        assertThat(problems(Map.of("log.retention.ms", "0", "log.retention.minutes", "0", "log.roll.ms", "0")))
                .hasSize(3)
                .anySatisfy(problem -> assertThat(problem).contains("log.retention.ms=0", "or -1 for no limit"));
    }

    @Test
    void brokerOnlyNodeNeedsNoVoters() throws ConfigException {
        TreeMap<String, String> entries = minimal();
        entries.put("process.roles", "broker");
        entries.remove("controller.quorum.voters");
        NodeConfig config = NodeConfig.of("test", ServerProperties.of("test", entries, Map.of()));
        assertThat(config.broker()).isTrue();
        assertThat(config.controller()).isFalse();
        assertThat(config.remarks()).isEmpty();
    }

    @Test
    void controllerKeysOnABrokerOnlyNodeGetAWarning() throws ConfigException {
        NodeConfig config = config(Map.of(
                "process.roles",
                "broker",
                "controller.quorum.voters",
                "",
                "log.durability",
                "replicated",
                "min.insync.replicas",
                "3",
                "message.max.bytes",
                "2048"));

        assertThat(config.remarks())
                .containsExactly(
                        "log.durability has no effect on a node that is only a broker",
                        "min.insync.replicas has no effect on a node that is only a broker");
    }

    @Test
    void brokerOnlyNodeMustNotBeAVoter() {
        assertThat(problems(Map.of("process.roles", "broker")))
                .singleElement()
                .asString()
                .contains("node.id=1 is among controller.quorum.voters [1]", "add the role");
    }

    @Test
    void brokerNeedsBootstrapServersAndLogDirs() {
        TreeMap<String, String> entries = minimal();
        entries.remove("controller.quorum.bootstrap.servers");
        entries.remove("log.dirs");
        assertThatThrownBy(() -> NodeConfig.of("test", ServerProperties.of("test", entries, Map.of())))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("controller.quorum.bootstrap.servers is not set")
                .hasMessageContaining("log.dirs is not set");
    }

    @Test
    void controllerOnlyNodeNeedsOnlyAMetadataDirectory() throws ConfigException {
        NodeConfig config = controllerOnly(Map.of("metadata.log.dir", "/quorum"));
        assertThat(config.broker()).isFalse();
        assertThat(config.quorum().metadataDir()).isEqualTo(Path.of("/quorum"));
        assertThat(controllerOnly(Map.of("log.dirs", "/data")).quorum().metadataDir())
                .isEqualTo(Path.of("/data/__metadata"));
    }

    @Test
    void controllerWithoutVotersJoinsAnExistingQuorum() throws ConfigException {
        NodeConfig config = config(Map.of(
                "controller.quorum.voters", "",
                "listeners", "CLIENT://127.0.0.1:9092,INTERNAL://127.0.0.1:9093,RAFT://127.0.0.1:9094"));

        assertThat(config.joinsQuorum()).isTrue();
        assertThat(config.raftListener()).isEqualTo(new Endpoint("127.0.0.1", 9094));
        assertThat(config.raftEndpoint()).isEqualTo(new Endpoint("127.0.0.1", 9094));
        assertThat(config(Map.of()).joinsQuorum()).isFalse();
    }

    @Test
    void joiningControllerNeedsARaftListenerAndBootstrapServers() {
        assertThat(problems(Map.of("controller.quorum.voters", "")))
                .singleElement()
                .asString()
                .contains("listeners needs RAFT://host:port");
        assertThat(problems(Map.of("controller.quorum.voters", "", "controller.quorum.bootstrap.servers", "")))
                .anyMatch(problem -> problem.contains("controller.quorum.voters is not set"));
    }

    @Test
    void aControllerWithoutAnyDirectoryIsRefused() {
        assertThatThrownBy(() -> controllerOnly(Map.of()))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("neither metadata.log.dir nor log.dirs is set");
    }

    @Test
    void controllerOnlyNodeRejectsAClientListener() {
        assertThat(problems(Map.of("process.roles", "controller", "listeners", "CLIENT://a:9092,INTERNAL://a:9093")))
                .singleElement()
                .asString()
                .contains("remove CLIENT");
    }

    @Test
    void onlyANodeThatIsNoControllerAppliesItsOwnPartitionCount() throws ConfigException {
        NodeConfig broker =
                config(Map.of("process.roles", "broker", "controller.quorum.voters", "", "num.partitions", "3"));
        NodeConfig combined = config(Map.of("num.partitions", "3"));

        assertThat(new StaticConfigs(broker).autoCreatePartitions()).isEqualTo(3);
        assertThat(broker.remarks()).singleElement().asString().contains("only to automatically created topics");
        assertThat(new StaticConfigs(combined).autoCreatePartitions()).isZero();
        assertThat(combined.remarks()).isEmpty();
    }

    @Test
    void brokerKeyOnAControllerOnlyNodeGetsAWarning() throws ConfigException {
        assertThat(controllerOnly(Map.of("log.dirs", "/data", "broker.rack", "r1", "num.partitions", "3"))
                        .remarks())
                .containsExactly("broker.rack has no effect on a node that is only a controller");
    }

    @Test
    void producerExpirationIsABrokerKeyAndMetadataFreeSpaceAControllerKey() throws ConfigException {
        assertThat(controllerOnly(Map.of("log.dirs", "/data", "producer.id.expiration.ms", "700000"))
                        .remarks())
                .containsExactly("producer.id.expiration.ms has no effect on a node that is only a controller");
        assertThat(config(Map.of(
                                "process.roles", "broker",
                                "controller.quorum.voters", "",
                                "metadata.log.free.bytes.min", "1"))
                        .remarks())
                .containsExactly("metadata.log.free.bytes.min has no effect on a node that is only a broker");
    }

    @Test
    void oneOfSeveralVotersWithoutBootstrapServersGetsAWarning() throws ConfigException {
        TreeMap<String, String> entries = minimal();
        entries.put("process.roles", "controller");
        entries.put("controller.quorum.voters", "1@127.0.0.1:9094,2@127.0.0.1:9104");
        entries.remove("controller.quorum.bootstrap.servers");

        assertThat(NodeConfig.of("test", ServerProperties.of("test", entries, Map.of()))
                        .remarks())
                .singleElement()
                .asString()
                .contains("controller.quorum.bootstrap.servers is not set");
        assertThat(config(Map.of("controller.quorum.voters", "1@127.0.0.1:9094,2@127.0.0.1:9104"))
                        .remarks())
                .isEmpty();
    }

    @Test
    void wildcardVotersAndBootstrapServersAreRejected() {
        assertThat(problems(Map.of(
                        "controller.quorum.voters", "1@0.0.0.0:9094",
                        "controller.quorum.bootstrap.servers", "0.0.0.0:9093")))
                .hasSize(2)
                .allSatisfy(problem -> assertThat(problem).contains("cannot connect to wildcard address 0.0.0.0"));
    }

    @Test
    void raftBindsAWildcardAddressIfTheInternalListenerDoes() throws ConfigException {
        assertThat(config(Map.of()).raftListener()).isEqualTo(new Endpoint("127.0.0.1", 9094));
        assertThat(config(Map.of(
                                "listeners", "CLIENT://0.0.0.0:9092,INTERNAL://0.0.0.0:9093",
                                "advertised.listeners", "CLIENT://a:9092,INTERNAL://a:9093",
                                "controller.quorum.voters", "1@a:9094"))
                        .raftListener())
                .isEqualTo(new Endpoint("0.0.0.0", 9094));
    }

    /** A controller-only config without any broker key, plus the given entries. */
    private static NodeConfig controllerOnly(Map<String, String> more) throws ConfigException {
        TreeMap<String, String> entries = new TreeMap<>(more);
        entries.put("process.roles", "controller");
        entries.put("node.id", "1");
        entries.put("cluster.id", "test");
        entries.put("listeners", "INTERNAL://127.0.0.1:9093");
        entries.put("controller.quorum.voters", "1@127.0.0.1:9094");
        return NodeConfig.of("test", ServerProperties.of("test", entries, Map.of()));
    }

    private static List<String> problems(Map<String, String> changes) {
        try {
            config(changes);
        } catch (ConfigException e) {
            return e.problems();
        }
        throw new AssertionError("accepted " + changes);
    }

    private static NodeConfig config(Map<String, String> changes) throws ConfigException {
        TreeMap<String, String> entries = minimal();
        entries.putAll(changes);
        return NodeConfig.of("test", ServerProperties.of("test", entries, Map.of()));
    }

    private static TreeMap<String, String> minimal() {
        return new TreeMap<>(Map.of(
                "node.id", "1",
                "cluster.id", "test",
                "controller.quorum.voters", "1@127.0.0.1:9094",
                "controller.quorum.bootstrap.servers", "127.0.0.1:9093",
                "log.dirs", "/data/a,/data/b"));
    }
}
