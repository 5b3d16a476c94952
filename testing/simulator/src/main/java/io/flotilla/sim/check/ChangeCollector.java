package io.flotilla.sim.check;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Collects the state that an event changes, for the checks after it. Not thread-safe. */
public final class ChangeCollector {
    private final Set<NodeView> nodes = new LinkedHashSet<>();
    private final Set<ReplicaView> replicas = new LinkedHashSet<>();
    private boolean controller;

    public void controller() {
        controller = true;
    }

    public void node(NodeView node) {
        nodes.add(node);
    }

    public void replica(ReplicaView replica) {
        replicas.add(replica);
    }

    public boolean isEmpty() {
        return !controller && nodes.isEmpty() && replicas.isEmpty();
    }

    /** Returns and clears the changes since the last call. */
    public EventChanges take() {
        EventChanges changed = new EventChanges(controller, List.copyOf(nodes), List.copyOf(replicas));
        controller = false;
        nodes.clear();
        replicas.clear();
        return changed;
    }
}
