package io.flotilla.sim.fault;

/** A wall clock jumps, forwards or backwards. */
final class ClockJump implements Fault {
    @Override
    public String kind() {
        return "clock-jump";
    }

    @Override
    public boolean inject(FaultContext context) {
        context.victim().jumpClock(context.random().nextInt(240_000) - 120_000);
        return true;
    }
}
