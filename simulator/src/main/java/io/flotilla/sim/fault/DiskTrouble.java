package io.flotilla.sim.fault;

import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import java.util.function.Consumer;

/** Fails a disk on a running node, which continues without it until the disk is repaired and the node restarted. */
final class DiskTrouble {
    private DiskTrouble() {}

    static boolean strike(Site site, Consumer<Drive> failure) {
        Node node = site.victim();
        if (!node.running()) {
            return false;
        }
        Drive drive = node.drives().get(site.random().nextInt(node.drives().size()));
        failure.accept(drive);
        boolean lossy = site.random().nextBoolean();
        site.healAfter(site.between(500, 9_000), () -> {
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
