package io.flotilla.sim.fault;

/** A wall clock jumps, forwards or backwards. */
record ClockJump(int maxMs) implements Fault {
    @Override
    public String kind() {
        return "clock-jump";
    }

    @Override
    public boolean inject(FaultContext context) {
        context.victim().jumpClock(context.random().nextInt(2 * maxMs) - maxMs);
        return true;
    }
}
