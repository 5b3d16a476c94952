package io.flotilla.sim.fault;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.node.Node;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Reassigns a partition to other brokers, in a new order and sometimes with another replication factor. It may also
 * replace or cancel a reassignment in progress.
 */
final class MovedReplicas implements Fault {
    /** A single replica would not survive the loss of a disk. */
    private static final int REPLICAS_MIN = 2;

    @Override
    public String kind() {
        return "replicas-moved";
    }

    @Override
    public boolean strike(Site site) {
        PartitionId partition = site.anyPartition().orElse(null);
        if (partition == null) {
            return false;
        }
        PartitionState state = site.image().topics().partition(partition).orElseThrow();
        boolean cancels = state.plan().reassigns() && site.random().nextInt(3) == 0;
        List<Integer> target = cancels ? List.of() : drawn(site, state.replicationFactor());
        String topic =
                site.image().topics().withId(partition.topic()).orElseThrow().name();
        site.operator().reassign(topic, partition.partition(), target);
        return !target.equals(state.replicaIds());
    }

    private static List<Integer> drawn(Site site, int replicas) {
        List<Integer> all = new ArrayList<>(site.nodes().stream().map(Node::id).toList());
        Collections.shuffle(all, site.random());
        int change = site.random().nextInt(4) == 0 ? site.random().nextInt(3) - 1 : 0;
        return List.copyOf(all.subList(0, Math.max(REPLICAS_MIN, Math.min(all.size(), replicas + change))));
    }
}
