package io.flotilla.sim.fault;

import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import java.util.function.Consumer;

/** Fails a disk on a running node, which continues without it until the disk is repaired and the node restarted. */
final class DiskFailure {
    private DiskFailure() {}

    static boolean inject(FaultContext context, Consumer<Drive> failure) {
        Node node = context.victim();
        if (!node.running()) {
            return false;
        }
        Drive drive = node.drives().get(context.random().nextInt(node.drives().size()));
        failure.accept(drive);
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
