package io.flotilla.sim.world;

/** In a quarter of the seeds each node has a rack of its own, so that consumers and gateways read from followers. */
public final class Racks {
    private Racks() {}

    /** The rack of a node, and of the clients beside it; empty in a run without racks. */
    public static String of(World world, int node) {
        return world.random("racks").nextInt(4) == 0 ? "rack-" + node : "";
    }
}
