package io.flotilla.sim.fault;

import io.flotilla.sim.net.Links;

/** Delays the packets in one direction of a link for a while. */
final class CloggedLink implements Fault {
    @Override
    public String kind() {
        return "clog";
    }

    @Override
    public boolean strike(Site site) {
        Links links = site.around().network().links();
        int one = site.victim().id();
        int other = site.anyPeer(one);
        links.clog(one, other, site.between(20, 1_500));
        site.healAfter(site.between(500, 8_000), () -> links.clog(one, other, 0));
        return true;
    }
}
