package io.flotilla.sim.fault;

/**
 * Lets the controller move replicas by itself, with a timeout that ordinary faults exceed, or requests a rebalance. It
 * stays enabled after the faults are healed, so that the run fails to converge if the moves never end.
 */
final class AutoBalanced implements Fault {
    @Override
    public String kind() {
        return "auto-balanced";
    }

    @Override
    public boolean inject(FaultContext context) {
        if (context.random().nextInt(3) == 0) {
            context.operator().rebalance();
        } else {
            context.operator()
                    .enableAutoBalance(
                            1_000 + context.random().nextInt(3_000),
                            1 + context.random().nextInt(4));
        }
        return true;
    }
}
