package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;

/** Kills a process and restarts it soon, often within its session timeout. */
final class KilledProcess implements Fault {
    @Override
    public String kind() {
        return "kill";
    }

    @Override
    public boolean strike(Site site) {
        Node node = site.victim();
        if (!node.running()) {
            return false;
        }
        node.kill();
        boolean fast = site.random().nextBoolean();
        site.healAfter(fast ? site.between(10, 1_500) : site.between(1_000, 12_000), node::start);
        return true;
    }
}
