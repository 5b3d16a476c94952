package io.flotilla.sim.fault;

import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;

/** A firewall resets the connections to a live node and refuses new ones, so that the node appears to be down. */
final class FalseRefusal implements Fault {
    @Override
    public String kind() {
        return "false-refusal";
    }

    @Override
    public boolean inject(FaultContext context) {
        Links links = context.env().network().links();
        int victim = context.victim().id();
        boolean countInjected = false;
        for (Node other : context.nodes()) {
            if (other.id() != victim && context.random().nextInt(3) > 0) {
                int from = other.id();
                countInjected = true;
                links.refuse(from, victim, true);
                context.env().network().wire().reset(from, victim);
                context.healAfter(context.between(200, 6_000), () -> links.refuse(from, victim, false));
            }
        }
        return countInjected;
    }
}
