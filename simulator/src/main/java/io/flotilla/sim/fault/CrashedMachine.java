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
    public boolean strike(Site site) {
        Node node = site.victim();
        if (!node.running()) {
            return false;
        }
        boolean fast = site.random().nextBoolean();
        long backNanos = fast ? site.between(10, 1_500) : site.between(1_000, 12_000);
        if (site.random().nextBoolean()) {
            node.crash();
            site.healAfter(backNanos, () -> startAgain(site, node));
        } else {
            // If the faults end before this crash triggers, the node keeps running.
            node.crashBetweenWrites(
                    site.random().nextInt(OPERATIONS_MAX),
                    () -> site.healAfter(backNanos, () -> startAgain(site, node)));
        }
        return true;
    }

    /** Restarts the node, and sometimes crashes it again during startup. */
    private static void startAgain(Site site, Node node) {
        node.start();
        if (!site.isHealed() && site.random().nextInt(4) == 0) {
            node.crashBetweenWrites(
                    site.random().nextInt(START_OPERATIONS_MAX),
                    () -> site.healAfter(site.between(10, 1_500), node::start));
        }
    }
}
