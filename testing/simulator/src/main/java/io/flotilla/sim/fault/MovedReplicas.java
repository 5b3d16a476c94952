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
    public boolean inject(FaultContext context) {
        PartitionId partition = context.anyPartition().orElse(null);
        if (partition == null) {
            return false;
        }
        PartitionState state = context.image().topics().partition(partition).orElseThrow();
        boolean cancels = state.plan().reassigns() && context.random().nextInt(3) == 0;
        List<Integer> target = cancels ? List.of() : drawn(context, state.replicationFactor());
        String topic =
                context.image().topics().withId(partition.topic()).orElseThrow().name();
        context.operator().reassign(topic, partition.partition(), target);
        return !target.equals(state.replicaIds());
    }

    private static List<Integer> drawn(FaultContext context, int replicas) {
        List<Integer> all =
                new ArrayList<>(context.nodes().stream().map(Node::id).toList());
        Collections.shuffle(all, context.random());
        int change = context.random().nextInt(4) == 0 ? context.random().nextInt(3) - 1 : 0;
        return List.copyOf(all.subList(0, Math.max(REPLICAS_MIN, Math.min(all.size(), replicas + change))));
    }
}
