package io.flotilla.sim.fault;

import io.flotilla.sim.rpc.LateCalls;

/**
 * Delays each step of a checkpoint, so that transactions fit between its marks, but most rounds still succeed. It is
 * never healed.
 */
final class SlowCheckpoints implements Fault {
    @Override
    public String kind() {
        return "checkpoints-slow";
    }

    @Override
    public boolean inject(FaultContext context) {
        LateCalls calls = context.env().network().wire().lateCalls();
        calls.delay(LateCalls.Method.CHECKPOINT, () -> new LateCalls.Delay(context.between(50, 250), 0, 0));
        return true;
    }
}
