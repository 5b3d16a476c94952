package io.flotilla.mirror.check;

import io.flotilla.mirror.admin.TargetCluster;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.compare.TopicComparison;
import io.flotilla.mirror.source.SourceCluster;
import io.flotilla.mirror.source.Task;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.DescribeLogDirsRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/** Checks that this cluster can create the source's topics, and has room for them. Blocks. */
final class CapacityCheck {
    private static final int PARTITIONS_PER_CALL = 10_000;

    private final Task task;
    private final TargetCluster local;
    private final SourceCluster source;
    private final Findings findings;

    /** The replication factor of each topic that the controller would create. */
    private final Map<String, Integer> factors = new HashMap<>();

    CapacityCheck(Task task, TargetCluster local, SourceCluster source, Findings findings) {
        this.task = task;
        this.local = local;
        this.source = source;
        this.findings = findings;
    }

    static int partitionCount(Collection<TopicDescription> topics) {
        return topics.stream().mapToInt(topic -> topic.partitions().size()).sum();
    }

    void run(Collection<TopicDescription> topics) {
        List<TopicDescription> batch = new ArrayList<>();
        for (TopicDescription topic : topics) {
            TopicImage existing = local.image().topics().named(topic.name()).orElse(null);
            if (existing == null) {
                if (batch.size() == MirrorRules.SYNCED_TOPICS_MAX
                        || partitionCount(batch) + topic.partitions().size() > PARTITIONS_PER_CALL) {
                    validateCreation(batch);
                    batch.clear();
                }
                batch.add(topic);
            } else if (!existing.isMirrored() && existing.mirror().isPresent()) {
                findings.blocking(
                        "topic " + topic.name(),
                        "it is already promoted here, and may have newer records than the source",
                        "add it to --exclude-topics");
            } else if (!existing.isMirrored() || !TopicComparison.isCopyOf(existing, SourceCluster.topic(topic))) {
                findings.blocking(
                        "topic " + topic.name(),
                        "it already exists in this cluster",
                        "delete it here, or add it to --exclude-topics");
            }
        }
        validateCreation(batch);
        List<TopicDescription> created =
                topics.stream().filter(topic -> factor(topic.name()) > 0).toList();
        if (!created.isEmpty()) {
            checkPartitions(created);
            findings.check("disk space", this::checkDisks);
        }
    }

    private int factor(String topic) {
        return factors.getOrDefault(topic, 0);
    }

    private void validateCreation(List<TopicDescription> topics) {
        var request = CreateTopicsRequest.newBuilder().setValidateOnly(true);
        topics.forEach(topic -> request.addTopicsBuilder()
                .setName(topic.name())
                .setPartitions(topic.partitions().size()));
        for (var result : task.await(local.admin().createTopics(request.build(), task.caller()))
                .getResultsList()) {
            if (result.hasError()) {
                findings.blocking(
                        "topic " + result.getName(),
                        result.getError().getMessage(),
                        "fix that, or add it to --exclude-topics");
            } else {
                factors.put(result.getName(), result.getTopic().getPartitions(0).getReplicasCount());
            }
        }
    }

    /** The controller has validated each batch of topics, but not their sum. */
    private void checkPartitions(List<TopicDescription> topics) {
        MetadataImage image = local.image();
        int factor = factor(topics.get(0).name());
        long room = image.placeable().stream()
                        .map(BrokerRegistration::brokerId)
                        .mapToLong(id -> Math.max(
                                0,
                                image.maxBrokerPartitions(id)
                                        - image.topics().loads().of(id).replicas()))
                        .sum()
                / factor;
        int clusterMax =
                Integer.parseInt(image.brokerConfigs().value(BrokerConfigsImage.ALL, BrokerConfigKey.MAX_PARTITIONS));
        room = clusterMax > 0 ? Math.min(room, clusterMax - image.topics().partitionCount()) : room;
        if (partitionCount(topics) > room) {
            findings.blocking(
                    "partitions",
                    "the topics have " + partitionCount(topics) + ", and this cluster has room for " + room,
                    "add brokers, or raise max.broker.partitions and max.partitions");
        }
        List<String> reduced = topics.stream()
                .filter(topic -> topic.partitions().stream()
                        .allMatch(partition -> partition.replicas().size() > factor))
                .map(TopicDescription::name)
                .toList();
        if (!reduced.isEmpty()) {
            findings.note(
                    "replication factor",
                    "it is " + factor + " here, and higher in the source for " + String.join(", ", reduced),
                    "add brokers, or raise default.replication.factor");
        }
    }

    /** The need is a lower bound, without tiered segments; directories that share a disk each count its free space. */
    private void checkDisks() {
        Map<TopicPartition, Long> sizes = new HashMap<>();
        for (Node node : source.get(source.admin().describeCluster().nodes())) {
            source.get(source.admin().describeLogDirs(List.of(node.id())).allDescriptions()).values().stream()
                    .flatMap(dirs -> dirs.values().stream())
                    .forEach(dir -> dir.replicaInfos()
                            .forEach((partition, log) ->
                                    sizes.merge(partition, log.size() * factor(partition.topic()), Math::max)));
        }
        var request = DescribeLogDirsRequest.newBuilder();
        local.image().placeable().forEach(broker -> request.addBrokerIds(broker.brokerId()));
        long free = task.await(local.admin().describeLogDirs(request.build(), task.caller())).getBrokersList().stream()
                .flatMap(broker -> broker.getDirsList().stream())
                .mapToLong(dir -> Math.max(0, dir.getFreeBytes()))
                .sum();
        long needed = sizes.values().stream().mapToLong(Long::longValue).sum();
        if (needed > free) {
            findings.blocking(
                    "disk space",
                    "the replicas need " + (needed >> 20) + " MiB, and the brokers that respond have " + (free >> 20)
                            + " MiB free",
                    "add disks or brokers, or mirror fewer topics");
        }
    }
}
