package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;
import io.flotilla.sim.quorum.LogFaults;
import io.flotilla.sim.quorum.MetadataLog;
import io.flotilla.sim.world.World;

/**
 * Voters apply committed entries with random delays, and a broker loses the metadata feed of its own node. It switches
 * to another voter's feed, which may be behind the broker (docs/design/controller.md, "Metadata feed").
 */
final class LostFeed implements Fault {
    static final String KIND = "feed-lost";

    private static final long LAG_NANOS_MAX = 2 * World.SECOND;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean strike(Site site) {
        Node node = site.victim();
        if (!node.running()) {
            return false;
        }
        MetadataLog log = site.around().metadata().log();
        log.behave(LogFaults.lagging(site.random(), LAG_NANOS_MAX));
        site.healAfter(site.between(1_500, 6_000), () -> log.behave(LogFaults.none()));
        site.healAfter(
                site.between(200, 2_500), () -> site.around().network().wire().reset(node.id(), node.id()));
        return true;
    }
}
