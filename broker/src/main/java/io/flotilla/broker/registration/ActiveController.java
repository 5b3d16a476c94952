package io.flotilla.broker.registration;

import io.flotilla.model.id.Endpoint;
import java.util.List;

/**
 * The presumed endpoint of the active controller: the latest hint or, after a failure, the next configured node.
 * Thread-safe.
 */
public final class ActiveController {
    private final List<Endpoint> nodes;
    private Endpoint current;
    private int next;

    /** @param nodes the quorum nodes, in the order in which to try them */
    public ActiveController(List<Endpoint> nodes) {
        if (nodes.isEmpty()) {
            throw new IllegalArgumentException("at least one quorum node is required to find the active controller");
        }
        this.nodes = List.copyOf(nodes);
        this.current = nodes.get(0);
        this.next = 1;
    }

    public synchronized Endpoint endpoint() {
        return current;
    }

    /** Takes a hint from the metadata feed or from a NOT_CONTROLLER error. */
    public synchronized void isAt(Endpoint hint) {
        current = hint;
    }

    /** Moves on from a node that timed out or is not active. Ignored if the endpoint has already changed. */
    public synchronized void isNotAt(Endpoint failed) {
        if (!current.equals(failed)) {
            return;
        }
        current = nodes.get(next % nodes.size());
        next = (next + 1) % nodes.size();
        if (current.equals(failed) && nodes.size() > 1) {
            current = nodes.get(next);
            next = (next + 1) % nodes.size();
        }
    }
}
