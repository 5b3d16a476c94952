package io.flotilla.server.metrics;

import io.flotilla.model.image.BrokerLoads;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import java.util.function.Predicate;

/**
 * Partition counts by health, derived from the metadata.
 *
 * @param all partitions in the cluster
 * @param offline without a leader
 * @param underReplicated with fewer in-sync replicas than replicas, not counting those that a reassignment adds
 * @param underMinIsr with an ISR too small for acks=all
 * @param imbalanced not led by the preferred leader
 */
record PartitionCounts(int all, int offline, int underReplicated, int underMinIsr, int imbalanced) {
    static PartitionCounts ofCluster(MetadataImage image) {
        BrokerLoads loads = image.topics().loads();
        BrokerLoads.Load total = loads.total();
        return new PartitionCounts(
                total.leaderships(),
                loads.leaderless(),
                total.underReplicated(),
                total.underReplicated() == 0 ? 0 : underMinIsr(image, any -> true),
                total.displaced());
    }

    /** Scans the cluster's partitions, so call it only if some that match are under-replicated. */
    static int underMinIsr(MetadataImage image, Predicate<PartitionState> filter) {
        int count = 0;
        for (TopicImage topic : image.topics().byName().values()) {
            for (PartitionState partition : topic.partitions()) {
                if (filter.test(partition)
                        && partition.isr().size() < partition.replicas().size()
                        && partition.isr().size() < topic.settings().minInsyncReplicas(partition.replicationFactor())) {
                    count++;
                }
            }
        }
        return count;
    }
}
