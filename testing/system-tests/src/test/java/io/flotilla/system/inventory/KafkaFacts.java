package io.flotilla.system.inventory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** Reads the part of an inventory that Kafka's API shows. */
final class KafkaFacts {
    private final Bootstrap cluster;
    private final Admin admin;
    private final Map<String, String> facts;

    private KafkaFacts(Bootstrap cluster, Admin admin, Map<String, String> facts) {
        this.cluster = cluster;
        this.admin = admin;
        this.facts = facts;
    }

    static void read(Bootstrap cluster, Map<String, String> facts) throws Exception {
        try (Admin admin = cluster.admin()) {
            KafkaFacts reader = new KafkaFacts(cluster, admin, facts);
            reader.brokers();
            reader.records(reader.topics());
            reader.groups();
            if (cluster.has(Bootstrap.Features.KAFKA_4)) {
                reader.transactions();
            }
            reader.security();
        }
    }

    private void brokers() throws Exception {
        var description = admin.describeCluster(
                new DescribeClusterOptions().includeFencedBrokers(cluster.has(Bootstrap.Features.KAFKA_4)));
        facts.put("cluster id", description.clusterId().get());
        for (Node broker : description.nodes().get()) {
            facts.put("broker " + broker.id(), broker.host() + ":" + broker.port() + " rack=" + broker.rack());
            // Brokers 1 and 11 correspond, for clusters that must not share ids.
            configs("broker " + broker.id() % 10, new ConfigResource(ConfigResource.Type.BROKER, broker.idString()));
        }
        configs("brokers", new ConfigResource(ConfigResource.Type.BROKER, ""));
    }

    private void configs(String owner, ConfigResource resource) throws Exception {
        for (ConfigEntry entry : admin.describeConfigs(List.of(resource))
                .all()
                .get()
                .get(resource)
                .entries()) {
            facts.put("config " + owner + " " + entry.name(), entry.value() + " from " + entry.source());
        }
    }

    /** Returns the partitions of the users' topics. */
    private List<TopicPartition> topics() throws Exception {
        Set<String> names = new TreeSet<>(admin.listTopics(new ListTopicsOptions().listInternal(true))
                .names()
                .get());
        names.removeIf(name -> name.startsWith(Canaries.PREFIX));
        List<TopicPartition> partitions = new ArrayList<>();
        for (TopicDescription topic :
                admin.describeTopics(names).allTopicNames().get().values()) {
            facts.put("topic " + topic.name(), topic.topicId().toString());
            configs("topic " + topic.name(), new ConfigResource(ConfigResource.Type.TOPIC, topic.name()));
            for (var info : topic.partitions()) {
                TopicPartition partition = new TopicPartition(topic.name(), info.partition());
                facts.put(
                        "replicas " + partition,
                        info.replicas().stream().map(Node::id).toList().toString());
                if (!topic.isInternal()) {
                    partitions.add(partition);
                }
            }
        }
        return partitions;
    }

    private void records(List<TopicPartition> partitions) {
        try (var all = cluster.consumer(Map.of());
                var committed = cluster.consumer(Map.of("isolation.level", "read_committed"))) {
            var logs = readToEnd(all, partitions);
            var committedLogs = readToEnd(committed, partitions);
            all.beginningOffsets(partitions).forEach((partition, start) -> facts.put("start " + partition, "" + start));
            for (TopicPartition partition : partitions) {
                var log = logs.get(partition);
                long next = log.isEmpty() ? 0 : log.get(log.size() - 1).offset() + 1;
                facts.put("end " + partition, (all.position(partition) - next) + " after the last record");
                Set<Long> visible = committedLogs.get(partition).stream()
                        .map(ConsumerRecord::offset)
                        .collect(Collectors.toSet());
                boolean compacted = facts.get("config topic " + partition.topic() + " cleanup.policy")
                        .contains("compact");
                for (var record : compacted ? latest(committedLogs.get(partition)) : log) {
                    facts.merge(
                            Inventory.recordFact(record.topic(), record.key(), record.value()),
                            describe(record) + (visible.contains(record.offset()) ? "" : " uncommitted"),
                            (first, second) -> first + " and " + second);
                }
            }
        }
    }

    static Map<TopicPartition, List<ConsumerRecord<String, String>>> readToEnd(
            KafkaConsumer<String, String> consumer, List<TopicPartition> partitions) {
        Map<TopicPartition, List<ConsumerRecord<String, String>>> logs = new HashMap<>();
        partitions.forEach(partition -> logs.put(partition, new ArrayList<>()));
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
        Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
        Await.untilNoneMissing(Bootstrap.TIMEOUT, () -> {
            var records = consumer.poll(Duration.ofMillis(100));
            records.partitions().forEach(partition -> logs.get(partition).addAll(records.records(partition)));
            return partitions.stream()
                    .filter(partition -> consumer.position(partition) < ends.get(partition))
                    .map(partition -> partition + " is unreadable at offset " + consumer.position(partition))
                    .collect(Collectors.joining(", "));
        });
        return logs;
    }

    /** The records that the cleaner may never remove. */
    private static List<ConsumerRecord<String, String>> latest(List<ConsumerRecord<String, String>> log) {
        Map<String, ConsumerRecord<String, String>> byKey = new HashMap<>();
        log.forEach(record -> byKey.put(record.key(), record));
        return byKey.values().stream().filter(record -> record.value() != null).toList();
    }

    private static String describe(ConsumerRecord<String, String> record) {
        List<String> headers = Stream.of(record.headers().toArray())
                .map(header -> header.key() + "=" + (header.value() == null ? null : new String(header.value(), UTF_8)))
                .toList();
        return record.partition() + "@" + record.offset() + " " + record.timestampType() + "=" + record.timestamp()
                + " " + headers;
    }

    private void groups() throws Exception {
        for (var group : admin.listGroups().all().get()) {
            String id = group.groupId();
            if (!group.type().equals(Optional.of(GroupType.SHARE))) {
                admin.listConsumerGroupOffsets(id)
                        .partitionsToOffsetAndMetadata()
                        .get()
                        .forEach((partition, offset) -> facts.put(
                                "offset " + id + " " + partition, (offset.offset() + " " + offset.metadata()).strip()));
            }
            if (cluster.has(Bootstrap.Features.KAFKA_4)) {
                configs("group " + id, new ConfigResource(ConfigResource.Type.GROUP, id));
            }
        }
    }

    private void transactions() throws Exception {
        for (var listed : admin.listTransactions().all().get()) {
            String id = listed.transactionalId();
            var found = admin.describeTransactions(List.of(id)).description(id).get();
            facts.put(
                    "transaction " + id,
                    "%s producer=%d/%d timeout=%d %s"
                            .formatted(
                                    found.state(),
                                    found.producerId(),
                                    found.producerEpoch(),
                                    found.transactionTimeoutMs(),
                                    found.topicPartitions().stream()
                                            .map(TopicPartition::toString)
                                            .sorted()
                                            .toList()));
        }
    }

    private void security() throws Exception {
        admin.describeUserScramCredentials()
                .all()
                .get()
                .forEach((user, found) ->
                        facts.put("user " + user, found.credentialInfos().toString()));
        admin.describeAcls(AclBindingFilter.ANY).values().get().forEach(acl -> facts.put("acl " + acl, "present"));
        admin.describeClientQuotas(ClientQuotaFilter.all())
                .entities()
                .get()
                .forEach((entity, rates) ->
                        facts.put("quota " + new TreeMap<>(entity.entries()), new TreeMap<>(rates).toString()));
    }
}
