package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;

/**
 * A machine reboots: part of its unsynced data is lost, and its peers' connections are reset. The crash often falls
 * between the operations of one write, or during startup.
 */
final class CrashedMachine implements Fault {
    private static final int OPERATIONS_MAX = 12;
    private static final int START_OPERATIONS_MAX = 60;

    @Override
    public String kind() {
        return "crash";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.victim();
        if (!node.running()) {
            return false;
        }
        boolean fast = context.random().nextBoolean();
        long backNanos = fast ? context.between(10, 1_500) : context.between(1_000, 12_000);
        if (context.random().nextBoolean()) {
            node.crash();
            context.healAfter(backNanos, () -> startAgain(context, node));
        } else {
            // If the faults end before this crash triggers, the node keeps running.
            node.crashBetweenWrites(
                    context.random().nextInt(OPERATIONS_MAX),
                    () -> context.healAfter(backNanos, () -> startAgain(context, node)));
        }
        return true;
    }

    /** Restarts the node, and sometimes crashes it again during startup. */
    private static void startAgain(FaultContext context, Node node) {
        node.start();
        if (!context.isHealed() && context.random().nextInt(4) == 0) {
            node.crashBetweenWrites(
                    context.random().nextInt(START_OPERATIONS_MAX),
                    () -> context.healAfter(context.between(10, 1_500), node::start));
        }
    }
}
