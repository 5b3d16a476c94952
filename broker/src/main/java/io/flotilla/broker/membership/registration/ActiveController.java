package io.flotilla.broker.membership.registration;

import io.flotilla.broker.membership.metadata.KnownVoters;
import io.flotilla.model.id.Endpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The presumed endpoint of the active controller: the latest hint or, after a failure, the next candidate. Thread-safe.
 */
public final class ActiveController {
    private final KnownVoters voters;
    /** Null before the first use, because the stored voters are loaded after construction. */
    private @Nullable Endpoint current;

    private int next = 1;

    /** @param nodes the quorum nodes, in the order in which to try them */
    public ActiveController(List<Endpoint> nodes) {
        this(new KnownVoters(nodes, null));
    }

    public ActiveController(KnownVoters voters) {
        this.voters = voters;
    }

    public synchronized Endpoint endpoint() {
        if (current == null) {
            current = voters.candidates().get(0);
        }
        return current;
    }

    boolean mustBeOfThisCluster(Endpoint node) {
        return voters.mustBeOfThisCluster(node);
    }

    /** Takes a hint from the metadata feed or from a NOT_CONTROLLER error. */
    public synchronized void isAt(Endpoint hint) {
        current = hint;
    }

    /** Moves on from a node that timed out or is not active. Ignored if the endpoint has already changed. */
    public synchronized void isNotAt(Endpoint failed) {
        if (!endpoint().equals(failed)) {
            return;
        }
        List<Endpoint> nodes = voters.candidates();
        current = nodes.get(next % nodes.size());
        next = (next + 1) % nodes.size();
        if (current.equals(failed) && nodes.size() > 1) {
            current = nodes.get(next);
            next = (next + 1) % nodes.size();
        }
    }
}
