package io.flotilla.sim.fault;

import io.flotilla.sim.net.Links;

/** Delays the packets in one direction of a link for a while. */
final class DelayedLink implements Fault {
    @Override
    public String kind() {
        return "clog";
    }

    @Override
    public boolean inject(FaultContext context) {
        Links links = context.env().network().links();
        int one = context.victim().id();
        int other = context.anyPeer(one);
        links.delay(one, other, context.between(20, 1_500));
        context.healAfter(context.between(500, 8_000), () -> links.delay(one, other, 0));
        return true;
    }
}
