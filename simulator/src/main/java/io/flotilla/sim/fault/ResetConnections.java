package io.flotilla.sim.fault;

/** Resets all connections between two hosts. */
final class ResetConnections implements Fault {
    @Override
    public String kind() {
        return "reset";
    }

    @Override
    public boolean strike(Site site) {
        int one = site.victim().id();
        int other = site.anyPeer(one);
        site.around().network().wire().reset(one, other);
        return true;
    }
}
