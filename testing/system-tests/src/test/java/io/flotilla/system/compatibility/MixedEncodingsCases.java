package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.RecordMetadata;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.record.Codec;
import io.flotilla.system.compatibility.MixedWriter.Written;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every protocol reads the same records from a log that mixes Kafka and protobuf batches of every codec. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class MixedEncodingsCases {
    @RegisterExtension
    final InProcessCluster cluster = InProcessCluster.ofNodes(
            2,
            Map.of(
                    "http.api.enable",
                    "true",
                    "log.cleaner.backoff.ms",
                    "100",
                    "transaction.state.log.num.partitions",
                    "1",
                    "offsets.topic.replication.factor",
                    "1"));

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private EveryReader readers;

    /** The releases whose Java clients read too. */
    abstract List<String> releases();

    @BeforeAll
    void openReaders() throws Exception {
        readers = new EveryReader(cluster, releases());
    }

    @Test
    void everyClientReadsTheSameRecordsBothBeforeAndAfterCompaction() throws Exception {
        createTopic("compacted", Map.of());
        try (var writer = writer("compacted")) {
            writer.writeEdgeCases();
            writer.writeUniqueKeys();
            List<Written> log = writer.written();
            assertHoldsEveryFormat("compacted");
            readers.assertAllRead("compacted", log);
            // The fourth record of the second Kafka batch, which compaction removes.
            long withinKafkaBatchMs = log.get(17).timestampMs();
            readers.assertAllReadFrom("compacted", withinKafkaBatchMs, log);

            var compact = List.of(
                    ConfigChange.set("cleanup.policy", "compact"), ConfigChange.set("max.compaction.lag.ms", "1"));
            cluster.admin()
                    .alterConfigs(Map.of(ConfigResource.topic("compacted"), compact))
                    .forEach(OperationResult::orThrow);
            List<Written> survivors = writer.awaitCompaction();
            assertThat(survivors).doesNotContain(log.get(17));

            assertHoldsEveryFormat("compacted");
            assertThat(readers.compactedFormats("compacted")).isEqualTo(EveryReader.formats("kafka", "protobuf"));
            readers.assertAllRead("compacted", survivors);
            readers.assertShareGroupsReceive("compacted", survivors);
            readers.assertAllReadFrom("compacted", withinKafkaBatchMs, survivors);
        }
    }

    @Test
    void everyClientReadsTheSameRecordsWithLogAppendTime() throws Exception {
        long startMs = System.currentTimeMillis();
        List<Written> log = write("stamped", Map.of("message.timestamp.type", "LogAppendTime"));

        assertThat(log).allMatch(record -> record.timestampMs() >= startMs);
        readers.assertAllRead("stamped", log);
        readers.assertAllReadFrom("stamped", log.get(17).timestampMs(), log);
    }

    @ParameterizedTest
    @CsvSource({"zstd, ZSTD, CreateTime", "snappy, SNAPPY, LogAppendTime"})
    void everyClientReadsTheSameRecordsAfterRecompressionAndCompaction(String type, Codec codec, String timestampType)
            throws Exception {
        String topic = "recompressed-" + type;
        createTopic(
                topic,
                Map.of(
                        "compression.type",
                        type,
                        "message.timestamp.type",
                        timestampType,
                        "cleanup.policy",
                        "compact",
                        "max.compaction.lag.ms",
                        "1"));
        try (var writer = writer(topic)) {
            writer.writeKeyedEdgeCases();

            readers.assertAllRead(topic, writer.awaitCompaction());

            assertThat(readers.storedFormats(topic)).containsExactly("kafka " + codec, "protobuf " + codec);
        }
    }

    @Test
    void everyClientReadsTheSameRecordsAfterReassignment() throws Exception {
        List<Written> log = write("moved", Map.of());

        cluster.admin()
                .alterPartitionReassignments(Map.of(new TopicPartition("moved", 0), List.of(2)))
                .forEach(OperationResult::orThrow);
        Await.until(
                "only broker 2 has the partition",
                TIMEOUT,
                () -> cluster.awaitLeader("moved", 0).replicas().equals(List.of(2)));
        readers.awaitLeader("moved");

        assertHoldsEveryFormat("moved");
        readers.assertAllRead("moved", log);
        readers.assertAllReadFrom("moved", log.get(17).timestampMs(), log);
    }

    @Test
    void noClientReadsAnAbortedRecordOrAMarker() throws Exception {
        createTopic("transactional", Map.of());
        List<Written> committed = new ArrayList<>();
        try (var producer = new Producer(
                Map.of("bootstrap.servers", cluster.layout().bootstrapServers(), "transactional.id", "writer"))) {
            producer.initTransactions();
            for (int i = 0; i < 4; i++) {
                var record = ProducerRecord.of("transactional", null, "value " + i);
                producer.beginTransaction();
                RecordMetadata at = producer.send(record).join();
                if (i % 2 == 0) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                    String text = RecordText.of(at.offset(), at.timestampMs(), null, record.value(), List.of());
                    committed.add(new Written(at.offset(), at.timestampMs(), RecordText.hex(null), text));
                }
            }
        }
        readers.assertAllRead("transactional", committed);
    }

    private MixedWriter writer(String topic) {
        return new MixedWriter(cluster.layout().bootstrapServers(), topic).withProduceStub(cluster.address(1));
    }

    private void createTopic(String topic, Map<String, String> configs) {
        cluster.createTopic(new NewTopic(topic, 0, 0, configs, Map.of(0, List.of(1))));
    }

    private List<Written> write(String topic, Map<String, String> configs) {
        createTopic(topic, configs);
        try (var writer = writer(topic)) {
            writer.writeEdgeCases();
            writer.writeUniqueKeys();
            assertHoldsEveryFormat(topic);
            return writer.written();
        }
    }

    private void assertHoldsEveryFormat(String topic) {
        assertThat(readers.storedFormats(topic)).isEqualTo(EveryReader.formats("kafka", "protobuf"));
    }
}
