package io.flotilla.kafka.api.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.FeatureRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class IgnoredConfigsTest {
    private static final String THROTTLED = "leader.replication.throttled.replicas";

    private final List<String> warnings = new ArrayList<>();

    @Test
    void belowItsFeatureLevelANoOpConfigIsDroppedUnlessItIsInvalidOrRequestsFsync() {
        var configs =
                Map.of("compression.type", "lz4", "flush.ms", "1", "remote.storage.enable", "true", "segment.ms", "1");

        assertThat(IgnoredConfigs.filterTopic("orders", configs, FeatureRange.SECURITY, warnings::add))
                .containsOnlyKeys("flush.ms", "remote.storage.enable", "segment.ms");
        assertThat(warnings).singleElement().asString().contains("[compression.type] of 'orders'");
    }

    @Test
    void aThrottleListThatIsTooLongToStoreDeletesThePreviousOne() {
        var configs = Map.of(THROTTLED, "0:1,".repeat(3_000), "message.format.version", "2.8");

        assertThat(IgnoredConfigs.filterTopic("orders", configs, FeatureRange.KAFKA_PARITY, warnings::add))
                .containsOnlyKeys(THROTTLED)
                .containsEntry(THROTTLED, null);
    }
}
