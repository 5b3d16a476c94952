package io.flotilla.sim.fault;

import io.flotilla.sim.net.Links;

/** One direction of a link that stays cut until {@link #heal} is called or a timeout expires. */
final class LinkCut {
    private final Links links;
    private final int from;
    private final int to;
    private boolean cut = true;

    private LinkCut(Links links, int from, int to) {
        this.links = links;
        this.from = from;
        this.to = to;
    }

    /** @param nanosMax the link heals after this time at the latest */
    static LinkCut cut(FaultContext context, int from, int to, long nanosMax) {
        LinkCut way = new LinkCut(context.env().network().links(), from, to);
        way.links.cut(from, to);
        context.healAfter(nanosMax, way::heal);
        return way;
    }

    boolean isCut() {
        return cut;
    }

    void heal() {
        if (cut) {
            cut = false;
            links.join(from, to);
        }
    }
}
