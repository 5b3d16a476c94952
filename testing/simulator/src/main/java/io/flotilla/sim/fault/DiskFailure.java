package io.flotilla.sim.fault;

import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;

/** Fails a disk on a running node, which continues without it until the disk is repaired and the node restarted. */
enum DiskFailure implements Fault {
    /** Every write fails. */
    WRITES,
    /** Either every fsync fails, or a single one fails and later ones do not persist the data that it lost. */
    SYNCS;

    @Override
    public String kind() {
        return this == WRITES ? "disk-error" : "sync-error";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.victim();
        if (!node.running()) {
            return false;
        }
        Drive drive = node.drives().get(context.random().nextInt(node.drives().size()));
        if (this == WRITES) {
            drive.failWrites(true);
        } else if (context.random().nextBoolean()) {
            drive.failSyncs(true);
        } else {
            drive.failNextSync();
        }
        boolean lossy = context.random().nextBoolean();
        context.healAfter(context.between(500, 9_000), () -> {
            drive.repair();
            if (lossy) {
                node.crash();
            } else {
                node.kill();
            }
            node.start();
        });
        return true;
    }
}
