package io.flotilla.mirror.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.MirrorFinding;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigMappingTest {
    private final Findings findings = new Findings();

    @ParameterizedTest
    @CsvSource({
        "retention.ms, 604800000, DEFAULT_CONFIG, 604800000, 0",
        "cleanup.policy, compact, STATIC_BROKER_CONFIG, compact, 0",
        "segment.bytes, 1073741824, DEFAULT_CONFIG, , 0",
        "segment.bytes, 100, DYNAMIC_TOPIC_CONFIG, , 1",
        "retention.ms, -7, DYNAMIC_TOPIC_CONFIG, -1, 1",
        "cleanup.policy, archive, DYNAMIC_TOPIC_CONFIG, '', 1",
        "min.insync.replicas, 3, DYNAMIC_TOPIC_CONFIG, , 1",
        "min.insync.replicas, 2, DYNAMIC_TOPIC_CONFIG, , 0",
        "durability, replicated, DEFAULT_CONFIG, , 1",
        "durability, synced, DEFAULT_CONFIG, , 0",
        "vendor.key, 1, DYNAMIC_TOPIC_CONFIG, , 1",
        "vendor.key, 1, DEFAULT_CONFIG, , 0"
    })
    void topicConfigIsCopiedOrReported(String key, String value, ConfigSource source, String expected, int reported) {
        var image = MetadataImage.EMPTY.withFeatureLevel(FeatureRange.MIRRORS);

        assertThat(ConfigMapping.topic("orders", config(key, value, source), image, findings)
                        .get(key))
                .isEqualTo(expected);
        assertThat(findings.list())
                .hasSize(reported)
                .allMatch(finding -> finding.getProblem().contains(key));
    }

    @ParameterizedTest
    @CsvSource({"9223372036854775807, DEFAULT_CONFIG, ", "5, STATIC_BROKER_CONFIG, 5", "5, DYNAMIC_TOPIC_CONFIG, 5"})
    void timestampBoundOfAnOldSourceReplacesThisClustersDefault(String value, ConfigSource source, String expected) {
        String difference = "message.timestamp.difference.max.ms";
        String after = "message.timestamp.after.max.ms";
        var image = MetadataImage.EMPTY
                .withFeatureLevel(FeatureRange.TIMESTAMP_DIFFERENCE)
                .withBrokerConfigs(
                        BrokerConfigsImage.EMPTY.with(BrokerConfigsImage.ALL, "log." + after, Optional.of("1")));

        Map<String, String> configs = ConfigMapping.topic("orders", config(difference, value, source), image, findings);

        assertThat(configs.get(difference)).isEqualTo(expected);
        assertThat(configs)
                .containsEntry(after, "" + Long.MAX_VALUE)
                .doesNotContainKey("message.timestamp.before.max.ms");
    }

    @ParameterizedTest
    @CsvSource({
        "TopicNameStrategy, 17, true, 0",
        "RecordNameStrategy, 17, , 1",
        "RecordNameStrategy, 18, true, 0",
        "OwnStrategy, 18, , 2"
    })
    void schemaValidationIsCopiedOnlyWithItsStrategy(String strategy, int level, String expected, int reported) {
        String key = "confluent.value.schema.validation";
        String name = "io.confluent.kafka.serializers.subject." + strategy;
        var source = new Config(List.of(
                config(key, "true", ConfigSource.DYNAMIC_TOPIC_CONFIG).get(key),
                new ConfigEntry("confluent.value.subject.name.strategy", name)));
        var image = MetadataImage.EMPTY.withFeatureLevel(level);

        Map<String, String> copied = ConfigMapping.topic("orders", source, image, findings);
        assertThat(copied.get(key)).isEqualTo(expected);
        assertThat(copied.get("confluent.value.subject.name.strategy"))
                .isEqualTo(expected == null || level == 17 ? null : name);
        assertThat(findings.list())
                .hasSize(reported)
                .allMatch(finding -> finding.getProblem().contains(name));
    }

    @Test
    void deadLetterTopicMustBeMirrored() {
        Config config = config("errors.deadletterqueue.topic.name", "dead", ConfigSource.DYNAMIC_GROUP_CONFIG);

        assertThat(ConfigMapping.shareGroup("jobs", config, Set.of("dead"), FeatureRange.FILTERS, findings))
                .containsValue("dead");
        assertThat(ConfigMapping.shareGroup("jobs", config, Set.of("jobs"), FeatureRange.FILTERS, findings))
                .isEmpty();
        assertThat(findings.list()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({
        "share.isolation.level, read_uncommitted, read_uncommitted",
        "share.isolation.level, read_committed, ",
        "errors.deadletterqueue.copy.record.enable, false, false",
        "share.auto.offset.reset, latest, "
    })
    void shareGroupKeepsADefaultThatDiffersHere(String key, String value, String expected) {
        Config config = config(key, value, ConfigSource.DEFAULT_CONFIG);

        assertThat(ConfigMapping.shareGroup("jobs", config, Set.of(), FeatureRange.FILTERS, findings)
                        .get(key))
                .isEqualTo(expected);
    }

    @Test
    void filterIsCopiedFromItsFeatureLevelAndADifferenceBelow() {
        Config config = config("share.filter", "region = 'eu'", ConfigSource.DYNAMIC_GROUP_CONFIG);
        assertThat(ConfigMapping.shareGroup("eu", config, Set.of(), FeatureRange.FILTERS, findings))
                .isEqualTo(Map.of("share.filter", "region = 'eu'"));
        assertThat(findings.list()).isEmpty();

        assertThat(ConfigMapping.shareGroup("eu", config, Set.of(), FeatureRange.FILTERS - 1, findings))
                .isEmpty();

        assertThat(findings.differences()).singleElement().satisfies(finding -> {
            assertThat(finding.getDifference()).isEqualTo("config:eu");
            assertThat(finding.getProblem()).contains("feature level 17", "every record");
        });
    }

    /** Without its source, a filter can be stored only if the group is not a queue's here. */
    @ParameterizedTest
    @CsvSource({
        "18, orders eu, share.filter share.source.topic, ",
        "18, eu, '', add that topic to the mirror",
        "18, orders, share.filter share.source.topic, add topic eu to the mirror",
        "17, orders eu, '', flotilla features --upgrade",
        "17, orders, share.filter, flotilla features --upgrade"
    })
    void bindingNeedsItsTopicsAndItsFeatureLevel(int level, String mirrored, String copied, String remedy) {
        Config config = new Config(List.of(
                config("share.filter", "a = 1", ConfigSource.DYNAMIC_GROUP_CONFIG)
                        .get("share.filter"),
                config("share.source.topic", "orders", ConfigSource.DYNAMIC_GROUP_CONFIG)
                        .get("share.source.topic")));

        var configs = ConfigMapping.shareGroup("eu", config, Set.of(mirrored.split(" ")), level, findings);

        assertThat(String.join(" ", configs.keySet())).isEqualTo(copied);
        assertThat(findings.differences())
                .hasSize(remedy == null ? 0 : 1)
                .allMatch(finding -> finding.getDifference().equals("config:eu")
                        && finding.getRemedy().contains(remedy));
    }

    @ParameterizedTest
    @CsvSource({"18, true, true, 0", "17, true, , 1", "17, false, , 0"})
    void pauseNeedsItsFeatureLevel(int level, String value, String copied, int differences) {
        Config config = config("share.paused", value, ConfigSource.DYNAMIC_GROUP_CONFIG);

        assertThat(ConfigMapping.shareGroup("jobs", config, Set.of(), level, findings)
                        .get("share.paused"))
                .isEqualTo(copied);
        assertThat(findings.differences()).hasSize(differences);
    }

    @Test
    void filterOnAKeyFieldIsADifferenceBelowItsFeatureLevel() {
        Config config = config("share.filter", "$key.id = 1", ConfigSource.DYNAMIC_GROUP_CONFIG);

        assertThat(ConfigMapping.shareGroup("eu", config, Set.of(), FeatureRange.BOUND_QUEUES, findings))
                .containsKey("share.filter");
        assertThat(ConfigMapping.shareGroup("eu", config, Set.of(), FeatureRange.FILTERS, findings))
                .isEmpty();
        assertThat(findings.differences())
                .singleElement()
                .satisfies(finding -> assertThat(finding.getProblem()).contains("feature level 18"));
    }

    @Test
    void retainingGroupsThatCannotBeCopiedAreADifference() {
        String groups = IntStream.range(0, 17).mapToObj(n -> "g" + n).collect(Collectors.joining(","));
        Config config = config("retention.share.groups", groups, ConfigSource.DYNAMIC_TOPIC_CONFIG);

        ConfigMapping.topic("orders", config, MetadataImage.EMPTY.withFeatureLevel(FeatureRange.FILTERS - 1), findings);

        assertThat(findings.differences()).map(MirrorFinding::getDifference).containsExactly("config:orders");
    }

    @ParameterizedTest
    @CsvSource({"$value.total > 1, 1", "total > 1, 0", "'', 0"})
    void filterOnFieldsIsNamedIfNoSchemasAreCopied(String filter, int notes) {
        ConfigMapping.checkFilterWithoutSchemas("large", Map.of("share.filter", filter), findings);

        assertThat(findings.list()).hasSize(notes);
    }

    private static Config config(String key, String value, ConfigSource source) {
        return new Config(List.of(
                new ConfigEntry(key, value, source, false, false, List.of(), ConfigEntry.ConfigType.STRING, "")));
    }
}
