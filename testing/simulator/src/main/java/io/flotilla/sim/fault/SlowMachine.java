package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;

/** Slows down a machine's threads and disks. */
final class SlowMachine implements Fault {
    @Override
    public String kind() {
        return "slow";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.victim();
        node.slowBy(5 + context.random().nextInt(200));
        context.healAfter(context.between(500, 8_000), () -> node.slowBy(1));
        return true;
    }
}
