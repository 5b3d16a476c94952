package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;

/** Kills a process and restarts it soon, often within its session timeout. */
final class KilledProcess implements Fault {
    @Override
    public String kind() {
        return "kill";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.victim();
        if (!node.running()) {
            return false;
        }
        node.kill();
        boolean fast = context.random().nextBoolean();
        context.healAfter(fast ? context.between(10, 1_500) : context.between(1_000, 12_000), node::start);
        return true;
    }
}
