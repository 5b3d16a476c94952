package io.flotilla.sim.fault;

/** Elects a new leader of the metadata log. */
final class ControllerElection implements Fault {
    @Override
    public String kind() {
        return "controller-election";
    }

    @Override
    public boolean inject(FaultContext context) {
        return context.env().metadata().log().electRandomLeader();
    }
}
