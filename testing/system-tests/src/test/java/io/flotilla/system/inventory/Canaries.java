package io.flotilla.system.inventory;

import com.google.common.util.concurrent.Futures;
import io.flotilla.testkit.internal.Await;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** Shows that retention and the cleaner have passed on every broker, by giving them records that they must remove. */
final class Canaries {
    static final String PREFIX = "canary-";

    private Canaries() {}

    static void awaitRetentionAndCleaner(Bootstrap cluster) throws Exception {
        try (Admin admin = cluster.admin();
                var producer = cluster.producer(Map.of());
                var consumer = cluster.consumer(Map.of())) {
            // Its upload goes on during the local passes.
            List<TopicPartition> tiered = cluster.has(Bootstrap.Features.FLOTILLA)
                    ? create(
                            admin,
                            Map.of("remote.storage.enable", "true", "retention.ms", "-1", "local.retention.ms", "1"))
                    : List.of();
            send(producer, tiered, 30);
            var plain = create(admin, Map.of("retention.ms", "1"));
            var compacted = create(
                    admin, Map.of("cleanup.policy", "compact", "segment.ms", "1", "min.cleanable.dirty.ratio", "0"));
            send(producer, compacted, 30);
            // The pass that removes the first record may not have reached the other topics. By the second, it has.
            for (int pass = 1; pass <= 2; pass++) {
                int removed = pass * 2 - 1;
                send(producer, plain, 30);
                send(producer, compacted, 30 - removed);
                send(producer, compacted, 29 - removed);
                awaitOffsets(admin, plain, OffsetSpec.earliest(), pass);
                Await.until(
                        "the cleaner passes " + compacted,
                        Bootstrap.TIMEOUT,
                        () -> KafkaFacts.readToEnd(consumer, compacted).values().stream()
                                .allMatch(log -> log.get(0).offset() >= removed));
            }
            admin.deleteTopics(List.of(plain.get(0).topic(), compacted.get(0).topic()))
                    .all()
                    .get();
            if (!tiered.isEmpty()) {
                awaitRemoteRetention(admin, tiered);
            }
        }
    }

    private static void awaitRemoteRetention(Admin admin, List<TopicPartition> tiered) throws Exception {
        awaitTiered(admin, tiered, 1);
        LivedInCluster.set(admin, ConfigResource.Type.TOPIC, tiered.get(0).topic(), "retention.ms", "1");
        awaitOffsets(admin, tiered, OffsetSpec.earliest(), 1);
        admin.deleteTopics(List.of(tiered.get(0).topic())).all().get();
    }

    /** Waits until the records below the offset are only in the bucket. */
    static void awaitTiered(Admin admin, List<TopicPartition> partitions, long offset) {
        awaitOffsets(admin, partitions, OffsetSpec.earliestLocal(), offset);
    }

    /** Creates a topic with one partition on each broker. */
    private static List<TopicPartition> create(Admin admin, Map<String, String> configs) throws Exception {
        String name = PREFIX + UUID.randomUUID();
        Map<Integer, List<Integer>> replicas = new TreeMap<>();
        admin.describeCluster().nodes().get().forEach(broker -> replicas.put(replicas.size(), List.of(broker.id())));
        LivedInCluster.create(admin, new NewTopic(name, replicas).configs(configs));
        return replicas.keySet().stream()
                .map(number -> new TopicPartition(name, number))
                .toList();
    }

    private static void send(KafkaProducer<String, String> producer, List<TopicPartition> partitions, int ageDays) {
        partitions.stream()
                .map(to -> producer.send(
                        new ProducerRecord<>(to.topic(), to.partition(), LivedInCluster.daysAgo(ageDays), "key", "")))
                .toList()
                .forEach(Futures::getUnchecked);
    }

    private static void awaitOffsets(Admin admin, List<TopicPartition> partitions, OffsetSpec spec, long least) {
        var request = partitions.stream().collect(Collectors.toMap(partition -> partition, partition -> spec));
        Await.until(
                spec.getClass().getSimpleName() + " of " + partitions + " reaches " + least,
                Bootstrap.TIMEOUT,
                () -> Futures.getUnchecked(admin.listOffsets(request).all()).values().stream()
                        .allMatch(found -> found.offset() >= least));
    }
}
