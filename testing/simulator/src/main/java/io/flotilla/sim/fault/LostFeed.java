package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;
import io.flotilla.sim.quorum.LogFaults;
import io.flotilla.sim.quorum.MetadataLog;
import io.flotilla.sim.world.World;

/**
 * Voters apply committed entries with random delays, and a broker loses the metadata feed of its own node. It switches
 * to another voter's feed, which may be behind the metadata that the broker has applied (docs/design/controller.md,
 * "Metadata feed").
 */
final class LostFeed implements Fault {
    static final String KIND = "feed-lost";

    private static final long LAG_NANOS_MAX = 2 * World.SECOND;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.victim();
        if (!node.running()) {
            return false;
        }
        MetadataLog log = context.env().metadata().log();
        log.setFaults(LogFaults.lagging(context.random(), LAG_NANOS_MAX));
        context.healAfter(context.between(1_500, 6_000), () -> log.setFaults(LogFaults.none()));
        context.healAfter(
                context.between(200, 2_500),
                () -> context.env().network().wire().reset(node.id(), node.id()));
        return true;
    }
}
