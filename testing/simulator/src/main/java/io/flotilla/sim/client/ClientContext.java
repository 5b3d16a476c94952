package io.flotilla.sim.client;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.Endpoint;
import io.flotilla.sim.check.RunHistory;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.rpc.Wire;
import io.flotilla.sim.world.World;
import java.util.List;

/**
 * The state that all clients of a run share.
 *
 * @param bootstrap the bootstrap servers
 * @param names the partitions that they write and read
 * @param checks where they report the responses that they receive
 */
public record ClientContext(
        World world, Wire wire, List<Endpoint> bootstrap, List<PartitionName> names, Checks checks) {
    public ClientContext {
        bootstrap = List.copyOf(bootstrap);
        names = List.copyOf(names);
    }

    /** A copy with other partitions and another observer. */
    public ClientContext of(List<PartitionName> others, RunObserver observer) {
        return new ClientContext(world, wire, bootstrap, others, new Checks(observer, checks.histories()));
    }

    /** The observer to which clients report the responses that they receive, and the history of the run. */
    public record Checks(RunObserver observer, RunHistory histories) {}
}
