package io.flotilla.quorum.command.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Enforces max.partitions and max.broker.partitions for what one command adds. A cluster or broker that is already over
 * its limit keeps what it has. Create one per command.
 */
final class PartitionLimit {
    /**
     * A partition takes a sixth of this, or half if it is a topic's only one, and a node that receives a snapshot holds
     * two images. Log replay depends on the value, so changing it needs a new feature level.
     */
    private static final int HEAP_BYTES_PER_PARTITION = 2 << 10;

    private final MetadataImage image;
    private final Map<Integer, Integer> reserved = new TreeMap<>();

    /** Filled on first use. An unknown heap is 0. */
    private final NavigableMap<Long, String> nodesByHeap = new TreeMap<>();

    private int reservedPartitions;

    PartitionLimit(MetadataImage image) {
        this.image = image;
    }

    /**
     * Reserves room for all of the replicas, or for none and returns the error.
     *
     * @param assignments for each partition, the brokers that gain a replica
     */
    Optional<FlotillaError> reserve(String topic, List<List<Integer>> assignments) {
        Map<Integer, Integer> added = new TreeMap<>();
        assignments.forEach(brokers -> brokers.forEach(broker -> added.merge(broker, 1, Integer::sum)));

        for (Map.Entry<Integer, Integer> entry : added.entrySet()) {
            int broker = entry.getKey();
            int limit = image.maxBrokerPartitions(broker);
            int growth = reserved.getOrDefault(broker, 0) + entry.getValue();
            if (assignedTo(broker) + growth > limit) {
                return Optional.of(FlotillaError.notApplied(
                        ErrorCode.POLICY_VIOLATION,
                        "topic '" + topic + "' would bring broker " + broker + " to " + (assignedTo(broker) + growth)
                                + " partition replicas, over max.broker.partitions=" + limit
                                + "; use fewer partitions, delete topics, cordon the broker so that others are"
                                + " chosen, or raise the limit with 'flotilla configs'" + heapAdvice(broker)));
            }
        }
        added.forEach((broker, count) -> reserved.merge(broker, count, Integer::sum));
        return Optional.empty();
    }

    /** As {@link #reserve}, for new partitions, whose metadata takes heap on every node. */
    Optional<FlotillaError> reserveNew(String topic, List<List<Integer>> assignments) {
        int total = image.topics().partitionCount() + reservedPartitions + assignments.size();
        Optional<FlotillaError> error = exceededClusterLimit(total)
                .map(limit -> FlotillaError.notApplied(
                        ErrorCode.POLICY_VIOLATION,
                        "topic '" + topic + "' would bring the cluster to " + total
                                + " partitions, over max.partitions=" + limit
                                + "; use fewer partitions, delete topics, or raise the limit with 'flotilla configs'"))
                .or(() -> reserve(topic, assignments));
        reservedPartitions += error.isEmpty() ? assignments.size() : 0;
        return error;
    }

    /** The limit and its origin, if the total is over it. */
    private Optional<String> exceededClusterLimit(int total) {
        if (image.featureLevel() < BrokerConfigKey.MAX_PARTITIONS.featureLevel()) {
            return Optional.empty();
        }
        BrokerConfigsImage configs = image.brokerConfigs();
        int configured = Integer.parseInt(configs.value(BrokerConfigsImage.ALL, BrokerConfigKey.MAX_PARTITIONS));
        if (configured > 0) {
            return total > configured ? Optional.of(Integer.toString(configured)) : Optional.empty();
        }
        if (nodesByHeap.isEmpty()) {
            nodesByHeap.put(configs.controllerHeapBytes(), "the active controller");
            image.brokers()
                    .byId()
                    .keySet()
                    .forEach(id -> nodesByHeap.putIfAbsent(configs.heapBytes(id), "broker " + id));
        }
        return Optional.ofNullable(nodesByHeap.higherEntry(0L))
                .filter(smallest -> total > smallest.getKey() / HEAP_BYTES_PER_PARTITION)
                .map(smallest -> smallest.getKey() / HEAP_BYTES_PER_PARTITION
                        + ", which follows the smallest heap (FLOTILLA_HEAP), that of " + smallest.getValue());
    }

    private int assignedTo(int broker) {
        return image.topics().loads().of(broker).replicas();
    }

    private String heapAdvice(int broker) {
        boolean followsHeap = image.featureLevel() >= FeatureRange.REGISTERED_HEAP
                && image.brokerConfigs()
                        .configured(broker, BrokerConfigKey.MAX_BROKER_PARTITIONS)
                        .isEmpty();
        return followsHeap ? ". By default it follows the heap that the broker starts with (FLOTILLA_HEAP)" : "";
    }
}
