package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishResult;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Compaction, a topic's codec and producer tokens, through a full-stop upgrade from 0.3.0 and to feature level 15. */
@Tag("process")
class RewrittenBatchesUpgradeTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
                    2, Map.of("http.api.enable", "true", "offsets.topic.num.partitions", "1"))
            .with(Map.of("log.cleaner.backoff.ms", "100", "auto.leader.rebalance.enable", "false"))
            .running(Release.THIRD);

    private static final String COMPACTED = "compacted";
    private static final String RETRIED = "retried";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final TokenPublisher publisher = new TokenPublisher(CLUSTER.layout().bootstrapServers(), RETRIED);

    /** By sequence, the results of the first request. */
    private final List<List<PublishResult>> originals = new ArrayList<>();

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void everyClientReadsEqualRecordsAndRetriesAreStoredOnce() throws Exception {
        assertThat(CLUSTER.admin().describeFeatures().level()).isEqualTo(14);
        CLUSTER.createTopic(new NewTopic(COMPACTED, 1, 2)
                .withConfigs(Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1")));
        CLUSTER.createTopic(new NewTopic(RETRIED, 2, 2)
                .withConfigs(Map.of("compression.type", "zstd", "max.message.bytes", "20000")));
        CLUSTER.createOffsetsTopic();
        var readers = new EveryReader(CLUSTER, List.of(Release.THIRD));
        try (var writer = new MixedWriter(CLUSTER.layout().bootstrapServers(), COMPACTED)) {
            compactAndRead(writer, readers);
            retryAllAndPublish();
            CLUSTER.upgradeAll(NodeProcess.distribution());
            CLUSTER.awaitFullIsr();
            compactAndRead(writer, readers);
            retryAllAndPublish();
            assertThat(readers.compactedFormats(COMPACTED)).isEqualTo(EveryReader.formats("protobuf"));
            assertThat(readers.storedFormats(RETRIED)).containsExactly("protobuf NONE");

            CLUSTER.admin().upgradeFeatures(15);

            Await.until("a published batch is Kafka-encoded and compressed", TIMEOUT, () -> {
                retryAllAndPublish();
                return readers.storedFormats(RETRIED).contains("kafka ZSTD");
            });
            retryAllAndPublish();
            Await.until("compacted batches have both encodings with every codec", TIMEOUT, () -> {
                writer.writeKeyedEdgeCases();
                writer.awaitCompaction();
                return readers.compactedFormats(COMPACTED).equals(EveryReader.formats("kafka", "protobuf"));
            });
            compactAndRead(writer, readers);
            CLUSTER.awaitEqualReplicas(RETRIED);
        }
    }

    private static void compactAndRead(MixedWriter writer, EveryReader readers) throws Exception {
        writer.writeKeyedEdgeCases();
        var survivors = writer.awaitCompaction();
        readers.awaitLeader(COMPACTED);
        readers.assertAllRead(COMPACTED, survivors);
        CLUSTER.awaitEqualReplicas(COMPACTED);
    }

    /** The new request's offsets show that no retry has stored a record. */
    private void retryAllAndPublish() {
        for (int sequence = 0; sequence < originals.size(); sequence++) {
            assertThat(positions(publisher.publish(sequence, records(sequence))))
                    .isEqualTo(positions(originals.get(sequence)));
        }
        originals.add(publisher.publish(originals.size(), records(originals.size())));
        long[] next = new long[2];
        originals.stream()
                .flatMap(List::stream)
                .forEach(result -> assertThat(result.getOffset()).isEqualTo(next[result.getPartition()]++));
    }

    private static List<String> positions(List<PublishResult> results) {
        return results.stream()
                .map(result -> result.getPartition() + "@" + result.getOffset())
                .toList();
    }

    /** Several batches per partition, which every version must split alike. The broker sets the timestamps. */
    private static List<PublishRecord> records(int sequence) {
        var random = new Random(sequence);
        List<PublishRecord> records = new ArrayList<>();
        for (int i = 0; i < 2_000; i++) {
            var record = PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("v".repeat(random.nextInt(200))));
            if (random.nextBoolean()) {
                record.setKey(ByteString.copyFromUtf8("key " + i));
            }
            if (random.nextBoolean()) {
                record.addHeadersBuilder().setKey("caffè").setValue(record.getKey());
            }
            records.add(record.build());
        }
        return records;
    }
}
