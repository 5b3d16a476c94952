package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;

/** Stops a node with a controlled shutdown, and restarts it. */
final class ControlledShutdown implements Fault {
    @Override
    public String kind() {
        return "controlled-shutdown";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.victim();
        if (!node.running()) {
            return false;
        }
        node.shutDown();
        context.healAfter(context.between(500, 15_000), () -> {
            node.kill();
            node.start();
        });
        return true;
    }
}
