package io.flotilla.sim.fault;

import io.flotilla.sim.net.Links;

/** Cuts the link between two hosts, in one or both directions. */
final class CutLink implements Fault {
    @Override
    public String kind() {
        return "cut-link";
    }

    @Override
    public boolean inject(FaultContext context) {
        Links links = context.env().network().links();
        int one = context.victim().id();
        int other = context.anyPeer(one);
        int ways = context.random().nextInt(4); // 0: outbound only, 1: inbound only
        if (ways != 1) {
            links.cut(one, other);
        }
        if (ways != 0) {
            links.cut(other, one);
        }
        context.healAfter(context.between(100, 10_000), () -> {
            if (ways != 1) {
                links.join(one, other);
            }
            if (ways != 0) {
                links.join(other, one);
            }
        });
        return true;
    }
}
