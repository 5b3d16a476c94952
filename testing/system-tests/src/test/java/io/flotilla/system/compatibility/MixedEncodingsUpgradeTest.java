package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Producers of both protocols write throughout a full-stop upgrade from 0.2.0 to 1.1.0, a rolling upgrade to this
 * build, the feature upgrade and a crash.
 */
@Tag("process")
class MixedEncodingsUpgradeTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
                    3, Map.of("http.api.enable", "true", "offsets.topic.num.partitions", "1"))
            .running(Release.SECOND);

    private static final String TOPIC = "mixed";
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** One more than two writeEdgeCases calls write, so that waiting for this many covers a whole new call. */
    private static final int TWO_ROUNDS_RECORDS = 155;

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void kafkaBatchesAreStoredOnlyFromLevel9AndEveryClientReadsEqualRecordsThroughout() throws Exception {
        assertThat(CLUSTER.admin().describeFeatures().level()).isEqualTo(7);
        CLUSTER.createTopic(TOPIC, 1, 3);
        CLUSTER.createOffsetsTopic();
        Path previous = Release.of(Release.SIXTH).lib();
        ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
        var readers = new EveryReader(CLUSTER, List.of(Release.SECOND));
        try (var writer = new MixedWriter(CLUSTER.layout().bootstrapServers(), TOPIC)) {
            Future<?> load = executor.scheduleWithFixedDelay(writer::writeEdgeCases, 0, 800, TimeUnit.MILLISECONDS);
            awaitMoreRecords(writer, load);

            CLUSTER.upgradeAll(previous);
            CLUSTER.awaitFullIsr();
            for (int id : CLUSTER.layout().ids()) {
                CLUSTER.upgrade(id);
                awaitMoreRecords(writer, load);
                readers.awaitLeader(TOPIC);
                assertThat(readers.storedFormats(TOPIC)).isEqualTo(EveryReader.formats("protobuf"));
                if (id == 1) {
                    readers.assertAllRead(TOPIC, writer.written());
                }
            }

            assertThat(CLUSTER.admin().upgradeFeatures(FeatureRange.KAFKA_BATCHES))
                    .isEqualTo(FeatureRange.KAFKA_BATCHES);
            Await.until(
                    "the log holds both encodings with every codec",
                    TIMEOUT,
                    () -> readers.storedFormats(TOPIC).equals(EveryReader.formats("kafka", "protobuf")));
            awaitMoreRecords(writer, load);
            readers.assertAllRead(TOPIC, writer.written());

            crashAllNodes();
            awaitMoreRecords(writer, load);
            load.cancel(false);
            executor.submit(writer::writeUniqueKeys).get();
            CLUSTER.awaitEqualReplicas(TOPIC);
            readers.awaitLeader(TOPIC);
            var log = writer.written();
            assertThat(readers.storedFormats(TOPIC)).isEqualTo(EveryReader.formats("kafka", "protobuf"));
            readers.assertAllRead(TOPIC, log);
            readers.assertAllReadFrom(
                    TOPIC, log.get(log.size() - TWO_ROUNDS_RECORDS).timestampMs(), log);
        } finally {
            executor.shutdownNow();
        }
    }

    private static void crashAllNodes() {
        CLUSTER.nodes().forEach(NodeProcess::sendKill);
        CLUSTER.nodes().forEach(NodeProcess::kill);
        CLUSTER.nodes().forEach(NodeProcess::start);
        CLUSTER.layout().ids().forEach(CLUSTER::awaitNodeReady);
        CLUSTER.awaitFullIsr();
    }

    private static void awaitMoreRecords(MixedWriter writer, Future<?> load) throws Exception {
        int wanted = writer.written().size() + TWO_ROUNDS_RECORDS;
        Await.until(
                "every producer has written",
                TIMEOUT,
                () -> load.isDone() || writer.written().size() >= wanted);
        if (load.isDone()) {
            load.get(); // throws the producer's failure
        }
    }
}
