package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;

/** Sometimes crashes a machine within its next few disk operations, which fill or empty its trash. */
public record InterruptedRemoval(FaultContext context) {
    private static final int ONE_IN = 4;
    private static final int OPERATIONS_MAX = 30;

    public void inject(Node node) {
        if (!context.isHealed() && node.running() && context.random().nextInt(ONE_IN) == 0) {
            context.countInjected("removal-interrupted");
            node.crashBetweenWrites(
                    context.random().nextInt(OPERATIONS_MAX),
                    () -> context.healAfter(context.between(10, 3_000), node::start));
        }
    }
}
