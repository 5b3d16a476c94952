package io.flotilla.sim.check;

import java.util.List;

/**
 * The state that one event changed.
 *
 * @param controller whether the committed metadata changed
 * @param nodes nodes that started, stopped, registered or applied metadata
 * @param replicas running replicas whose offsets, role or leader state changed
 */
public record EventChanges(boolean controller, List<NodeView> nodes, List<ReplicaView> replicas) {
    public EventChanges {
        nodes = List.copyOf(nodes);
        replicas = List.copyOf(replicas);
    }

    public boolean isEmpty() {
        return !controller && nodes.isEmpty() && replicas.isEmpty();
    }
}
