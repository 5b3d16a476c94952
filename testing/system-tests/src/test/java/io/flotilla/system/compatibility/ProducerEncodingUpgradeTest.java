package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The same Java producers write before and after a full-stop upgrade from 0.4.0. */
@Tag("process")
class ProducerEncodingUpgradeTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
                    1, Map.of("http.api.enable", "true", "offsets.topic.num.partitions", "1"))
            .running(Release.FOURTH);

    private static final String TOPIC = "events";

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void compressedBatchesGetKafkasEncodingAtTheFeatureLevelAndEveryClientReadsThem() throws Exception {
        CLUSTER.createTopic(TOPIC, 1, 1);
        CLUSTER.createOffsetsTopic();
        var readers = new EveryReader(CLUSTER, List.of(Release.FOURTH));
        try (var writer = new MixedWriter(CLUSTER.layout().bootstrapServers(), TOPIC)) {
            writer.writeWithJavaProducers();
            CLUSTER.upgradeAll(NodeProcess.distribution());
            CLUSTER.awaitFullIsr();
            writer.writeWithJavaProducers();
            readers.awaitLeader(TOPIC);
            assertThat(readers.storedFormats(TOPIC)).isEqualTo(EveryReader.formats("protobuf"));

            CLUSTER.admin().upgradeFeatures(FeatureRange.KAFKA_PRODUCE);

            var expected = EveryReader.formats("kafka", "protobuf");
            expected.remove("kafka NONE");
            Await.until("every codec has Kafka's encoding", Duration.ofMinutes(2), () -> {
                writer.writeWithJavaProducers();
                return readers.storedFormats(TOPIC).equals(expected);
            });
            readers.assertAllRead(TOPIC, writer.written());
        }
    }
}
