package io.flotilla.quorum.command.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Enforces max.broker.partitions for the replicas that one command adds. A broker that is already over the limit keeps
 * its replicas. Create one per command.
 */
final class PartitionLimit {
    private final MetadataImage image;
    private final Map<Integer, Integer> reserved = new TreeMap<>();

    /** Replica count by broker before the command. Computed only near the limit, since it scans every partition. */
    private @Nullable Map<Integer, Integer> assigned;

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
            if (image.topics().partitionCount() + growth > limit && assignedTo(broker) + growth > limit) {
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

    private int assignedTo(int broker) {
        if (assigned == null) {
            Map<Integer, Integer> counts = new TreeMap<>();
            for (TopicImage topic : image.topics().byName().values()) {
                for (PartitionState state : topic.partitions()) {
                    state.replicaIds().forEach(id -> counts.merge(id, 1, Integer::sum));
                }
            }
            assigned = counts;
        }
        return assigned.getOrDefault(broker, 0);
    }

    private String heapAdvice(int broker) {
        boolean followsHeap = image.featureLevel() >= FeatureRange.REGISTERED_HEAP
                && image.brokerConfigs()
                        .configured(broker, BrokerConfigKey.MAX_BROKER_PARTITIONS)
                        .isEmpty();
        return followsHeap ? ". By default it follows the heap that the broker starts with (FLOTILLA_HEAP)" : "";
    }
}
