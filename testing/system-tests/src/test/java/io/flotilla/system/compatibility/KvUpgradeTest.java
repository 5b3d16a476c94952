package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Kv;
import io.flotilla.client.NewTopic;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.FeatureRange;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The key-value store on a released node's data, before and after the feature level is raised. */
@Tag("process")
class KvUpgradeTest {
    @Test
    void theStoreNeedsLevel12WhichNeedsItsTopicName(@TempDir Path home) throws Exception {
        ReleasedData.tar("-xzf", "src/test/resources/released/fc2caed/" + ReleasedData.ARCHIVE, "-C", home.toString());
        try (var data = new ReleasedData(home, Map.of());
                var kv = new Kv(data.config(Map.of()))) {
            data.awaitReady();
            data.admin().upgradeFeatures(FeatureRange.KV - 1);
            assertThatThrownBy(() -> kv.put("/a", "1")).hasMessageContaining("needs feature level 12");
            data.admin()
                    .createTopics(List.of(new NewTopic(InternalTopics.KV, 2, 1)))
                    .get(0)
                    .orThrow();
            assertThatThrownBy(() -> data.admin().upgradeFeatures(FeatureRange.KV))
                    .hasMessageContaining("reserves its name for the key-value store");

            data.admin().deleteTopics(List.of(InternalTopics.KV)).get(0).orThrow();
            data.admin().upgradeFeatures(FeatureRange.KV);

            Awaitility.await()
                    .atMost(ReleasedData.TIMEOUT)
                    .ignoreException(FlotillaException.class)
                    .untilAsserted(() -> assertThat(kv.add("/n", 1)).isEqualTo(1));
        }
    }
}
