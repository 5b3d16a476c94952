package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.isr.CommittedPartition;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ClusterView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** The committed states of a partition that a leader may have passed through within one event. */
final class IntermediateStates {
    private IntermediateStates() {}

    /** One committed state. */
    record Step(Collection<Integer> isr, int isrSizeMin) {
        boolean belowMinIsr() {
            return isr.size() < isrSizeMin;
        }
    }

    /**
     * The leader's state before or after the event.
     *
     * @param known the partition state that the leader uses
     * @param revision the metadata revision that its node has applied; {@code known} may be older
     */
    record End(CommittedPartition known, long revision) {}

    /** The states in order; empty if the leader received no change. */
    static List<Step> between(ClusterView cluster, PartitionId partition, End before, End now) {
        long from = before.revision();
        while (from >= 0 && !matches(cluster, partition, from, before.known())) {
            from--;
        }
        List<Step> steps = new ArrayList<>();
        if (from < 0) {
            return steps; // the leader's state was never committed, so no intermediate state applies
        }
        for (long revision = from + 1; revision <= now.revision(); revision++) {
            Optional<PartitionState> state = state(cluster, partition, revision)
                    .filter(found -> found.leaderEpoch() == now.known().leaderEpoch()
                            && found.partitionEpoch() <= now.known().partitionEpoch());
            if (state.isPresent()) {
                steps.add(new Step(state.get().isr(), minIsr(cluster, partition, revision, state.get())));
            }
        }
        return steps;
    }

    private static boolean matches(
            ClusterView cluster, PartitionId partition, long revision, CommittedPartition known) {
        return state(cluster, partition, revision)
                .filter(state -> state.partitionEpoch() == known.partitionEpoch()
                        && minIsr(cluster, partition, revision, state) == known.isrSizeMin())
                .isPresent();
    }

    private static Optional<PartitionState> state(ClusterView cluster, PartitionId partition, long revision) {
        return cluster.controller().at(revision).flatMap(image -> image.topics().partition(partition));
    }

    private static int minIsr(ClusterView cluster, PartitionId partition, long revision, PartitionState state) {
        int replicas = state.replicationFactor();
        return cluster.controller()
                .at(revision)
                .map(MetadataImage::topics)
                .flatMap(topics -> topics.withId(partition.topic()))
                .map(topic -> Math.min(replicas, topic.settings().minInsyncReplicas(replicas)))
                .orElse(1);
    }
}
