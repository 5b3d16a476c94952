package io.flotilla.sim.fault;

/** Resets all connections between two hosts. */
final class ResetConnections implements Fault {
    @Override
    public String kind() {
        return "reset";
    }

    @Override
    public boolean inject(FaultContext context) {
        int one = context.victim().id();
        int other = context.anyPeer(one);
        context.env().network().wire().reset(one, other);
        return true;
    }
}
