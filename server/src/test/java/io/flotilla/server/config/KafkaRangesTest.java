package io.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Resources;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.TopicConfigKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Compares the keys and their ranges with those of Kafka 4.4, which kafka-configs.txt lists. */
class KafkaRangesTest {
    /** No heap holds this many partitions, and a count cannot be lowered once its topic exists. */
    private static final Set<String> PARTITION_COUNTS =
            Set.of("num.partitions", "offsets.topic.num.partitions", "transaction.state.log.num.partitions");

    /** Kafka refuses these values too, after its ConfigDef has passed them. */
    private static final Set<String> LOWER_BOUND_CHECKED_LATER =
            Set.of("log.roll.ms", "log.cleaner.dedupe.buffer.size");

    private record KafkaKey(String name, List<String> bounds) {}

    @Test
    void aServerKeyAcceptsBothEndsOfKafkasRange() throws IOException {
        List<String> problems = new ArrayList<>();
        for (KafkaKey key : kafkas("server")) {
            if (ServerKey.named(key.name()).isPresent() && !key.bounds().isEmpty()) {
                int from = LOWER_BOUND_CHECKED_LATER.contains(key.name()) ? 1 : 0;
                int to = PARTITION_COUNTS.contains(key.name()) ? 1 : 2;
                key.bounds().subList(from, to).forEach(value -> problems.addAll(problems(key.name(), value)));
            }
        }
        assertThat(problems).isEmpty();
    }

    @Test
    void everyOtherServerKeyIsIgnoredOrRefusedWithAReason() throws IOException {
        assertThat(kafkas("server"))
                .extracting(KafkaKey::name)
                .filteredOn(key -> ServerKey.named(key).isEmpty()
                        && BrokerConfigKey.named(key).isEmpty()
                        && !KraftFile.KEYS.contains(key)
                        && ForeignKeys.ignoredBecause(key).isEmpty()
                        && ForeignKeys.unsupported(key).isEmpty()
                        && ForeignKeys.advice(key).isEmpty())
                .isSubsetOf("broker.id", "log.dir", "config.providers");
    }

    @Test
    void keysOfStreamsGroupsAndClientMetricsAreRefusedAsSuch() {
        assertThat(problems("group.streams.max.size", "1").toString()).contains("group.protocol=streams");
        assertThat(problems("telemetry.max.bytes", "1").toString()).contains("client metrics");
        assertThat(List.of("group.streams.max.size", "telemetry.max.bytes", "log.cleaner.enable"))
                .as("a migration still drops them")
                .allMatch(ConfigMigration::isSafeToDrop);
    }

    @Test
    void anUnsupportedKeyIsIgnoredOnlyWithKafkasDefault() {
        assertThat(problems("log.cleaner.enable", "true")).isEmpty();
        assertThat(problems("log.cleaner.enable", "false").toString()).contains("log.cleaner.threads=0");
    }

    @Test
    void everyTopicKeyExistsWithKafkasRange() throws IOException {
        for (KafkaKey key : kafkas("topic")) {
            assertThat(TopicConfigKey.named(key.name())).as(key.name()).isPresent();
            for (String value : key.bounds()) {
                assertThat(TopicConfigKey.validate(FeatureRange.CLUSTER_SETTINGS, key.name(), value, Map.of()))
                        .isEmpty();
            }
        }
    }

    /** Kafka's broker keys cap the share group's locks and deliveries, far below our limits. */
    @Test
    void everyGroupKeyExistsWithKafkasRangeOrIsForStreams() throws IOException {
        Map<String, String> caps = Map.of(
                "share.record.lock.duration.ms", "3600000",
                "share.delivery.count.limit", "25",
                "share.partition.max.record.locks", "10000");
        for (KafkaKey key : kafkas("group")) {
            if (GroupConfigKey.named(key.name()).isEmpty()) {
                assertThat(GroupConfigKey.validate(key.name(), Optional.of("1")).orElseThrow())
                        .contains("group.protocol=streams");
            } else if (!key.bounds().isEmpty()) {
                assertThat(List.of(
                                key.bounds().get(0),
                                caps.getOrDefault(key.name(), key.bounds().get(1))))
                        .allMatch(value -> GroupConfigKey.validate(key.name(), Optional.of(value))
                                .isEmpty());
            }
        }
    }

    @Test
    void aValueBeyondWhatTheNodeSupportsIsReplacedWithAWarning() throws ConfigException {
        NodeConfig config = config(Map.of("log.segment.bytes", "2147483647", "log.retention.hours", "-5"));

        assertThat(config.storage().logs().segmentBytes()).isEqualTo(1 << 30);
        assertThat(config.storage().logs().retentionMs()).isEqualTo(-1);
        assertThat(config.remarks()).anyMatch(remark -> remark.matches(".*log.segment.bytes=2147483647.* 1073741824"));
    }

    @Test
    void timingsThatSuitKafkasDefaultsStillFitTogether() throws ConfigException {
        NodeConfig config = config(Map.of(
                "broker.heartbeat.interval.ms", "2000",
                "group.consumer.min.session.timeout.ms", "45000",
                "group.consumer.heartbeat.interval.ms", "15000"));

        assertThat(config.replication().heartbeatIntervalMs()).isEqualTo(1_500);
        assertThat(config.groups().coordinator().sessionTimeoutMs()).isEqualTo(45_000);
        assertThat(config.groups().coordinator().heartbeatIntervalMs()).isEqualTo(15_000);
    }

    @Test
    void anEmptyCleanupPolicyKeepsEveryRecord() throws ConfigException {
        var policy = config(Map.of("log.cleanup.policy", ""))
                .storage()
                .logs()
                .compaction()
                .policy();

        assertThat(List.of(policy.deletes(), policy.compacts())).containsOnly(false);
    }

    private static List<KafkaKey> kafkas(String resource) throws IOException {
        return Resources.readLines(Resources.getResource("kafka-configs.txt"), StandardCharsets.UTF_8).stream()
                .map(line -> List.of(line.split(" ", -1)))
                .filter(words -> words.get(0).equals(resource))
                .map(words -> new KafkaKey(words.get(1), words.subList(2, words.size())))
                .toList();
    }

    private static List<String> problems(String key, String value) {
        return properties(Map.of(key, value)).problemsWith(List.of());
    }

    private static NodeConfig config(Map<String, String> given) throws ConfigException {
        return NodeConfig.of("test", properties(given));
    }

    private static ServerProperties properties(Map<String, String> given) {
        Map<String, String> entries = new TreeMap<>(Map.of(
                "node.id", "1",
                "cluster.id", "test",
                "log.dirs", "data",
                "controller.quorum.voters", "1@127.0.0.1:9094",
                "controller.quorum.bootstrap.servers", "127.0.0.1:9093"));
        entries.putAll(given);
        return ServerProperties.of("test", entries, Map.of());
    }
}
