package io.flotilla.sim.client;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.Endpoint;
import io.flotilla.sim.check.Ghosts;
import io.flotilla.sim.check.Witness;
import io.flotilla.sim.rpc.Wire;
import io.flotilla.sim.world.World;
import java.util.List;

/**
 * The state that all clients of a run share.
 *
 * @param bootstrap the bootstrap servers
 * @param names the partitions that they write and read
 * @param judge observes their responses
 */
public record Load(World world, Wire wire, List<Endpoint> bootstrap, List<PartitionName> names, Judge judge) {
    public Load {
        bootstrap = List.copyOf(bootstrap);
        names = List.copyOf(names);
    }

    /** A copy with other partitions and another observer. */
    public Load of(List<PartitionName> others, Witness witness) {
        return new Load(world, wire, bootstrap, others, new Judge(witness, judge.ghosts()));
    }

    /** The observer of the clients' responses, and the history of the run. */
    public record Judge(Witness witness, Ghosts ghosts) {}
}
