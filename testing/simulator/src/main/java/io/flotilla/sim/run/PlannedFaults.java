package io.flotilla.sim.run;

import io.flotilla.sim.fault.Swarm;
import io.flotilla.sim.upgrade.UpgradePlan;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.Set;
import java.util.TreeSet;

/** Computes which kinds of fault a seed tries to inject, without running it. Stateless. */
public final class PlannedFaults {
    private PlannedFaults() {}

    /** The seed's kinds. A planned fault has no effect if the run never offers it a target. */
    public static Set<String> of(long seed) {
        World world = new World(seed, new Trace(null));
        Workload workload = Workload.of(world);
        Set<String> kinds = new TreeSet<>(Swarm.kindsOf(world, workload.focus()));
        if (DegradedNode.isEnabled(world, workload)) {
            kinds.add(DegradedNode.kindOf(world).label());
        }
        if (UpgradePlan.isUpgraded(seed)) {
            kinds.add("upgrade-from-" + UpgradePlan.initialLevel(seed));
        }
        return kinds;
    }
}
