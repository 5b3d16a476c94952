package io.flotilla.mirror.translate;

import com.google.common.base.Throwables;
import com.google.common.collect.Maps;
import io.flotilla.mirror.translate.ReverseLog.Bounds;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Blocking calls to one cluster. A failure is a {@link KafkaException} that names the cluster, and has a cause. */
final class ClusterClient implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final int IDLE_POLLS_MAX = 600;

    private final String name;
    private final Admin admin;
    private final KafkaConsumer<byte[], byte[]> consumer;

    ClusterClient(String role, Map<String, String> properties) {
        name = "the " + role + " " + properties.get("bootstrap.servers");
        Map<String, Object> config = new HashMap<>(properties);
        config.keySet().removeIf(key -> key.startsWith("group."));
        config.putAll(Map.of(
                "isolation.level", "read_committed",
                "enable.auto.commit", "false",
                "auto.offset.reset", "none",
                "allow.auto.create.topics", "false",
                "enable.metrics.push", "false",
                "fetch.max.wait.ms", "10")); // a seek waits for the fetch in flight
        try {
            consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        } catch (KafkaException e) {
            throw failure(Throwables.getRootCause(e));
        }
        try {
            admin = Admin.create(config);
        } catch (KafkaException e) {
            consumer.close();
            throw failure(Throwables.getRootCause(e));
        }
    }

    Set<Node> brokers() {
        return Set.copyOf(await(admin.describeCluster().nodes()));
    }

    /** Without Describe on the cluster, a broker lists only some of the groups. */
    boolean listsEveryGroup() {
        var options = new DescribeClusterOptions().includeAuthorizedOperations(true);
        Set<AclOperation> allowed = await(admin.describeCluster(options).authorizedOperations());
        return allowed == null || allowed.contains(AclOperation.DESCRIBE);
    }

    /** The partitions of the selected topics, apart from the internal ones. */
    Map<TopicPartition, Bounds> partitions(Predicate<String> topics) {
        List<String> names =
                await(admin.listTopics().names()).stream().filter(topics).toList();
        Set<TopicPartition> all = await(admin.describeTopics(names).allTopicNames()).values().stream()
                .flatMap(topic ->
                        topic.partitions().stream().map(info -> new TopicPartition(topic.name(), info.partition())))
                .collect(Collectors.toSet());
        var starts = listOffsets(all, OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
        var stable = listOffsets(all, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
        var ends = listOffsets(all, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
        return Maps.toMap(
                all,
                partition -> new Bounds(
                        await(starts.partitionResult(partition)).offset(),
                        await(stable.partitionResult(partition)).offset(),
                        await(ends.partitionResult(partition)).offset()));
    }

    private ListOffsetsResult listOffsets(Set<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation) {
        return admin.listOffsets(Maps.toMap(partitions, partition -> spec), new ListOffsetsOptions(isolation));
    }

    boolean isCompacted(String topic) {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return await(admin.describeConfigs(List.of(resource)).all()).values().stream()
                .anyMatch(config -> config.get("cleanup.policy").value().contains("compact"));
    }

    Collection<GroupListing> groups() {
        return await(admin.listGroups().all());
    }

    /** Waits for offsets that an open transaction has committed. */
    Map<TopicPartition, OffsetAndMetadata> offsets(String group) {
        var options = new ListConsumerGroupOffsetsOptions().requireStable(true);
        return Maps.filterValues(
                await(admin.listConsumerGroupOffsets(group, options).partitionsToOffsetAndMetadata()),
                Objects::nonNull);
    }

    Set<TopicPartition> sharePartitions(String group) {
        var offsets = admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()));
        return await(offsets.partitionsToOffsetInfo(group)).keySet();
    }

    void commit(String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
        await(admin.alterConsumerGroupOffsets(group, offsets).all());
    }

    ReverseLog read(TopicPartition partition, Bounds bounds, boolean compacted) {
        return new ReverseReader((from, to, sink) -> fetch(partition, from, to, sink), bounds, compacted);
    }

    private void fetch(TopicPartition partition, long from, long to, Consumer<ConsumerRecord<byte[], byte[]>> sink) {
        try {
            consumer.assign(List.of(partition));
            consumer.seek(partition, from);
            int idlePolls = 0;
            long position = from;
            while (position < to) {
                for (var record : consumer.poll(POLL)) {
                    if (record.offset() < to) {
                        sink.accept(record);
                    }
                }
                long next = consumer.position(partition);
                idlePolls = next == position ? idlePolls + 1 : 0;
                if (idlePolls == IDLE_POLLS_MAX) {
                    throw new TimeoutException("cannot fetch offset " + position + " of " + partition + " within "
                            + POLL.multipliedBy(IDLE_POLLS_MAX).toSeconds() + " s");
                }
                position = next;
            }
        } catch (KafkaException e) {
            throw failure(e);
        }
    }

    private <T> T await(KafkaFuture<T> future) {
        try {
            return future.toCompletionStage().toCompletableFuture().join();
        } catch (CompletionException e) {
            throw failure(Objects.requireNonNullElse(e.getCause(), e));
        }
    }

    private KafkaException failure(Throwable cause) {
        String message = cause.getClass().getSimpleName() + ": " + cause.getMessage();
        if (cause instanceof TimeoutException) {
            message += "; check the address, and the TLS and SASL settings in its client properties file";
        } else if (cause instanceof IllegalArgumentException && message.matches("(?s).*(JAAS|control flag).*")) {
            message = "sasl.jaas.config is missing or malformed"; // Kafka's message may quote a part of the password
        }
        return new KafkaException(name + ": " + message, cause);
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
        consumer.close();
    }
}
