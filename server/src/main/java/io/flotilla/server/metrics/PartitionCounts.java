package io.flotilla.server.metrics;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import java.util.function.Predicate;

/**
 * Partition counts by health, derived from the metadata.
 *
 * @param all partitions that match the filter
 * @param offline without a leader
 * @param underReplicated with fewer in-sync replicas than replicas, not counting those that a reassignment adds
 * @param underMinIsr with an ISR too small for acks=all
 * @param imbalanced not led by the preferred leader
 */
record PartitionCounts(int all, int offline, int underReplicated, int underMinIsr, int imbalanced) {
    /** Makes one pass over the partitions, and reads topic settings only for under-replicated ones. */
    static PartitionCounts of(MetadataImage image, Predicate<PartitionState> filter) {
        int all = 0;
        int offline = 0;
        int underReplicated = 0;
        int underMinIsr = 0;
        int imbalanced = 0;
        for (TopicImage topic : image.topics().byName().values()) {
            for (PartitionState partition : topic.partitions()) {
                if (!filter.test(partition)) {
                    continue;
                }
                all++;
                if (!partition.hasLeader()) {
                    offline++;
                } else if (partition.leader() != partition.replicas().get(0).brokerId()) {
                    imbalanced++;
                }
                int isr = partition.isr().size();
                if (isr < partition.replicas().size() && isr < partition.replicationFactor()) {
                    underReplicated++;
                    underMinIsr += isr < topic.settings().minInsyncReplicas(partition.replicationFactor()) ? 1 : 0;
                }
            }
        }
        return new PartitionCounts(all, offline, underReplicated, underMinIsr, imbalanced);
    }
}
