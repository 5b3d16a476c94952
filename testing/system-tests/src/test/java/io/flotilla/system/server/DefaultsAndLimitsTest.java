package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigEntry.Source;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Defaults and limits that are set in the server.properties of a controller-only or a broker-only node. */
@Tag("process")
class DefaultsAndLimitsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int CONTROLLER = 1;
    private static final int BROKER = 2;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofRoles(1, 1);

    static {
        CLUSTER.node(CONTROLLER).setProperty("min.insync.replicas", "1");
        CLUSTER.node(BROKER).setProperty("min.insync.replicas", "3");
        CLUSTER.node(BROKER).setProperty("message.max.bytes", "2048");
        CLUSTER.node(BROKER).setProperty("offsets.topic.num.partitions", "2");
        CLUSTER.node(CONTROLLER).setProperty("max.broker.partitions", "20");
        CLUSTER.node(BROKER).setProperty("group.coordinator.max.groups", "1");
    }

    @Test
    void staticMessageMaxBytesOfTheBrokerAppliesUntilADynamicDefaultOverridesIt() {
        CLUSTER.createTopic("sized", 1, 1);
        assertThat(produce("sized", 4_000).output()).contains("2048");
        assertConfig("sized", "max.message.bytes", "2048", Source.STATIC_BROKER_CONFIG);

        CLUSTER.admin()
                .alterConfigs(
                        Map.of(ConfigResource.allBrokers(), List.of(ConfigChange.set("message.max.bytes", "8192"))));

        assertThat(produce("sized", 4_000).code()).isZero();
        assertConfig("sized", "max.message.bytes", "8192", Source.DYNAMIC_DEFAULT_BROKER_CONFIG);
        assertThat(CLUSTER.admin().describeTopics().get("sized").configs()).containsEntry("max.message.bytes", "8192");
    }

    @Test
    void existingTopicInheritsAChangedStaticDefaultAfterTheControllerRestarts() {
        String key = "unclean.leader.election.enable";
        CLUSTER.createTopic("existing", 1, 1);
        assertConfig("existing", key, "false", Source.DEFAULT_CONFIG);

        CLUSTER.node(CONTROLLER).stop();
        CLUSTER.node(CONTROLLER).setProperty(key, "true");
        CLUSTER.node(CONTROLLER).start();

        Await.until(
                "the topic inherits the new value",
                TIMEOUT,
                () -> CLUSTER.admin()
                        .describeConfigs(ConfigResource.topic("existing"))
                        .contains(new ConfigEntry(key, "true", Source.STATIC_BROKER_CONFIG, false)));
    }

    @Test
    void brokerReportsTheControllersMinIsrAndWarnsThatItsOwnIsIgnored() {
        assertThat(CLUSTER.admin().describeConfigs(ConfigResource.broker(BROKER)))
                .contains(new ConfigEntry("min.insync.replicas", "1", Source.STATIC_BROKER_CONFIG, false));
        Await.until(
                "the broker warns",
                TIMEOUT,
                () -> CLUSTER.node(BROKER).output().contains("has min.insync.replicas=3, but the cluster uses 1"));
    }

    @Test
    void partitionLimitIsEnforcedAndReported() {
        var result = CLUSTER.admin()
                .createTopics(List.of(new NewTopic("wide", 21, 1)))
                .get(0);

        assertThat(result.error())
                .hasValueSatisfying(error -> assertThat(error.message()).contains("max.broker.partitions=20"));
        assertThat(Scrape.of(CLUSTER.http(BROKER)).value("flotilla_partition_limit"))
                .isEqualTo(20);
    }

    @Test
    void groupLimitIsEnforcedAndReported() {
        CLUSTER.createTopic("consumed", 1, 1);
        Map<TopicPartition, Long> offsets = Map.of(new TopicPartition("consumed", 0), 0L);
        Await.until(
                "the first group is stored",
                TIMEOUT,
                () -> CLUSTER.admin()
                        .groups()
                        .alterConsumerGroupOffsets("first", offsets)
                        .get(0)
                        .error()
                        .isEmpty());

        assertThatThrownBy(() -> CLUSTER.admin().groups().alterConsumerGroupOffsets("second", offsets))
                .hasMessageContaining("group.coordinator.max.groups=1");
        Scrape metrics = Scrape.of(CLUSTER.http(BROKER));
        assertThat(metrics.value("flotilla_group_count")).isEqualTo(1);
        assertThat(metrics.value("flotilla_group_offsets_limit_bytes")).isEqualTo(32 << 20);
    }

    private static Command produce(String topic, int bytes) {
        return Command.runWithInput(
                "x".repeat(bytes) + "\n",
                "console-producer",
                "--bootstrap-server",
                CLUSTER.client(BROKER),
                "--topic",
                topic);
    }

    private static void assertConfig(String topic, String key, String value, Source source) {
        assertThat(CLUSTER.admin().describeConfigs(ConfigResource.topic(topic)))
                .contains(new ConfigEntry(key, value, source, false));
    }
}
