package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;

/**
 * One node's wall clock is a year ahead for a while, far more than the log retention time. In half of the cases the
 * node also restarts, so that it sees no jump and can detect the skew only by comparing with its peers.
 */
final class WrongClock implements Fault {
    private static final long YEAR_MS = 365 * 86_400_000L;

    @Override
    public String kind() {
        return "wrong-clock";
    }

    @Override
    public boolean inject(FaultContext context) {
        if (context.nodes().stream().anyMatch(node -> node.skewMs() > YEAR_MS / 2)) {
            return false;
        }
        Node node = context.victim();
        node.jumpClock(YEAR_MS);
        context.healAfter(context.between(3_000, 30_000), () -> node.jumpClock(-YEAR_MS));
        if (context.random().nextBoolean() && node.running()) {
            node.kill();
            context.healAfter(context.between(10, 1_500), node::start);
        }
        return true;
    }
}
