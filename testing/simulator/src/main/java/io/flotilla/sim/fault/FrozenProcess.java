package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;

/** Pauses a process for up to three broker session timeouts. */
final class FrozenProcess implements Fault {
    @Override
    public String kind() {
        return "freeze";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.victim();
        if (!node.running() || node.frozen()) {
            return false;
        }
        node.freeze(context.random().nextBoolean() ? context.between(50, 2_500) : context.between(2_500, 9_000));
        context.healAfter(context.between(9_000, 9_000), node::thaw);
        return true;
    }
}
