package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A cluster of 1.0.0, with a controller-only node, moves its settings into the quorum. */
@Tag("process")
class SettingsUpgradeTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofRoles(1, 2)
            .with(Map.of(
                    "log.retention.hours", "2000",
                    "log.cleanup.policy", "compact, delete",
                    "message.max.bytes", "3000000",
                    "min.insync.replicas", "1",
                    "num.partitions", "4",
                    "offsets.retention.minutes", "129600",
                    "delete.topic.enable", "false",
                    "group.share.delivery.count.limit", "7"))
            .running(Release.FIFTH);

    @Test
    void filesThatDisagreeAreNamedAndFilesThatAgreeKeepEverySetting() {
        CLUSTER.createTopic("orders", 1, 2);
        Map<String, String> released = effectiveSettings();
        released.replace("group workers share.retry.backoff.ms", "0", ""); // its default has changed since
        CLUSTER.node(3).setProperty("log.retention.hours", "1");
        CLUSTER.upgradeAll(NodeProcess.distribution());

        Command refused = upgrade();
        assertThat(refused.code()).isEqualTo(1);
        assertThat(refused.output()).contains("log.retention.ms is 7200000000 on nodes [2], 3600000 on nodes [3]");
        assertThat(CLUSTER.admin().describeFeatures().level()).isEqualTo(16);

        CLUSTER.node(3).setProperty("log.retention.hours", "2000");
        CLUSTER.upgrade(3);
        assertThat(upgrade().output()).contains("feature level " + FeatureRange.CURRENT.max());
        assertThat(effectiveSettings()).containsAllEntriesOf(released);
        assertThat(CLUSTER.createTopic("payments", 0, 2).partitions()).hasSize(4);
    }

    private static Command upgrade() {
        return Command.run("features", "--bootstrap-server", CLUSTER.client(2), "--upgrade");
    }

    /** Without the keys that the files give in a coarser unit, which the cluster stores in milliseconds. */
    private static Map<String, String> effectiveSettings() {
        Map<String, String> settings = new TreeMap<>();
        for (ConfigResource resource : List.of(
                ConfigResource.topic("orders"),
                ConfigResource.group("workers"),
                ConfigResource.broker(2),
                ConfigResource.broker(3))) {
            for (ConfigEntry entry : CLUSTER.admin().describeConfigs(resource)) {
                if (!entry.key().matches("log\\.retention\\.(ms|hours)")) {
                    settings.put(resource + " " + entry.key(), entry.value().replace(" ", ""));
                }
            }
        }
        assertThat(settings).containsValue("7200000000");
        return settings;
    }
}
