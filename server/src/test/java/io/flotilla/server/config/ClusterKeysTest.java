package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.kv.core.KvSettings;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each cluster key reaches a component of the broker. A new key fails here until {@link #inputs} has its reader. */
class ClusterKeysTest {
    private static final TopicImage TOPIC = TopicImage.empty("orders", new TopicId(new UUID(1, 1)));

    static Stream<BrokerConfigKey> keys() {
        return ClusterSettings.KEYS.stream()
                .filter(key -> key.owner() != BrokerConfigKey.Owner.CONTROLLERS && !key.isSecurityKey());
    }

    @ParameterizedTest
    @MethodSource("keys")
    void theClustersValueAppliesAndTheFilesDoesNot(BrokerConfigKey key) throws ConfigException {
        Map<String, String> other = Map.of(key.key(), otherValue(key));
        List<?> builtIn = inputs(Map.of(), stored(Map.of()));

        assertThat(inputs(Map.of(), stored(other))).isNotEqualTo(builtIn);
        assertThat(inputs(other, stored(Map.of()))).isEqualTo(builtIn);
        assertThat(inputs(other, stored(other))).isEqualTo(inputs(Map.of(), stored(other)));
    }

    @ParameterizedTest
    @MethodSource("keys")
    void aBareFileAndTheClusterHaveTheSameDefault(BrokerConfigKey key) throws ConfigException {
        assertThat(config(Map.of()).storage().logs().ofTopics())
                .filteredOn(setting -> key.topicKey()
                        .filter(topicKey -> topicKey.key().equals(setting.key()))
                        .isPresent())
                .allMatch(setting -> setting.value().equals(key.defaultValue()));
        assertThat(ServerKey.named(key.key()).orElseThrow().defaultValue().orElse(""))
                .isIn(key.defaultValue(), "");
    }

    @Test
    void beforeTheClusterHasSettingsTheFileApplies() throws ConfigException {
        MetadataImage image = MetadataImage.EMPTY.withFeatureLevel(FeatureRange.CLUSTER_SETTINGS - 1);
        var values = new EffectiveConfig(config(Map.of("offsets.retention.minutes", "2"))).at(image);

        assertThat(values.groups().coordinator().offsetsRetentionMs()).isEqualTo(120_000);
        assertThat(TOPIC.onBroker(image, 1).settings().log().retentionMs()).isEmpty();
        assertThat(ClusterSettings.onBroker(image, 1, BrokerConfigKey.BACKUP_RETENTION_MS))
                .isEmpty();
    }

    @Test
    void contradictoryTimeoutsStillAdmitMembers() throws ConfigException {
        MetadataImage image = stored(Map.of(
                "group.consumer.session.timeout.ms", "2000",
                "group.consumer.max.session.timeout.ms", "1000",
                "group.max.session.timeout.ms", "1000",
                "group.share.session.timeout.ms", "1000"));
        GroupSettings groups =
                new EffectiveConfig(config(Map.of())).at(image).groups().coordinator();

        assertThat(groups.sessionTimeoutMs())
                .isEqualTo(2_000)
                .isBetween(groups.sessionTimeoutMsMin(), groups.sessionTimeoutMsMax());
        assertThat(groups.heartbeatIntervalMs()).isEqualTo(1_000);
        assertThat(groups.classic().sessionTimeoutMsMin())
                .isLessThan(groups.classic().sessionTimeoutMsMax());
        assertThat(image.shareGroupConfig("workers").heartbeatIntervalMs()).isEqualTo(500);
    }

    @Test
    void theStoreTakesAtMostAQuarterOfTheHeapUnlessTheBrokersFileAllowsMore() {
        KvConfig cluster = kv(200 << 20);

        assertThat(cluster.fitting(kv(32 << 20)).store().bytesMax()).isEqualTo(64 << 20);
        assertThat(cluster.fitting(kv(200 << 20))).isEqualTo(cluster);
    }

    private static KvConfig kv(long bytesMax) {
        return new KvConfig(new KvSettings(bytesMax, 1 << 20, 256 << 20), 0);
    }

    /** What the components of broker 1 are given. */
    private static List<?> inputs(Map<String, String> file, MetadataImage image) throws ConfigException {
        NodeConfig config = config(file);
        EffectiveConfig.Values values = new EffectiveConfig(config).at(image);
        Map<String, String> log = new TreeMap<>();
        config.storage().logs().ofTopics().forEach(setting -> log.put(setting.key(), setting.value()));
        log.putAll(image.topics()
                .with(TOPIC)
                .named("orders")
                .orElseThrow()
                .onBroker(image, 1)
                .effectiveConfigs());
        return List.of(
                log,
                values.groups().coordinator(),
                values.groups().offsets().topic(),
                image.shareGroupConfig("workers"),
                values.transactions(),
                values.kv(),
                values.schemas(),
                values.kafka(),
                ClusterSettings.onBroker(image, 1, BrokerConfigKey.PRODUCER_ID_EXPIRATION_MS)
                        .orElseThrow(),
                ClusterSettings.onBroker(image, 1, BrokerConfigKey.BACKUP_RETENTION_MS)
                        .orElseThrow(),
                ClusterSettings.onBroker(image, 1, BrokerConfigKey.ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE)
                        .orElseThrow(),
                ClusterSettings.onBroker(image, 1, BrokerConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX)
                        .orElseThrow(),
                ClusterSettings.onBroker(image, 1, BrokerConfigKey.DELETE_TOPIC_ENABLE)
                        .orElseThrow());
    }

    private static String otherValue(BrokerConfigKey key) {
        Long number = Longs.tryParse(key.defaultValue());
        return Stream.concat(
                        Stream.ofNullable(number)
                                .flatMap(n -> Stream.of(n + 1, n - 1, 1L).map(Object::toString)),
                        Stream.of("true", "false", "compact", "0.25", "LogAppendTime", "gzip"))
                .filter(value -> key.validValues().contains(value) && !value.equals(key.defaultValue()))
                .findFirst()
                .orElseThrow();
    }

    private static MetadataImage stored(Map<String, String> values) {
        var configs = BrokerConfigsImage.EMPTY.with(BrokerConfigsImage.FILES, "1.roles", Optional.of("broker"));
        for (var value : values.entrySet()) {
            configs = configs.with(BrokerConfigsImage.STATIC_CONTROLLER, value.getKey(), Optional.of(value.getValue()));
        }
        return MetadataImage.EMPTY
                .withFeatureLevel(FeatureRange.CLUSTER_SETTINGS)
                .withBrokerConfigs(configs);
    }

    private static NodeConfig config(Map<String, String> file) throws ConfigException {
        Map<String, String> entries = new TreeMap<>(Map.of(
                "node.id", "1",
                "cluster.id", "test",
                "controller.quorum.voters", "1@127.0.0.1:9094",
                "controller.quorum.bootstrap.servers", "127.0.0.1:9093",
                "log.dirs", "/data",
                "remote.storage.uri", "file:///bucket"));
        entries.putAll(file);
        return NodeConfig.of("test", ServerProperties.of("test", entries, Map.of()));
    }
}
