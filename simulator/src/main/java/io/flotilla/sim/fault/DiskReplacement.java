package io.flotilla.sim.fault;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import java.util.List;
import java.util.Optional;

/** Replaces one of a node's disks, if the loss budget allows it. */
final class DiskReplacement {
    private DiskReplacement() {}

    /** Replaces the disk with an empty one. */
    static boolean byEmpty(Site site) {
        Node node = site.victim();
        return replace(site, node, drive(site, node), Optional.empty());
    }

    /**
     * Replaces the disk with a copy from an earlier incarnation. A directory records only which incarnations used it
     * (R6), so a copy from the same incarnation could not be detected.
     */
    static boolean byOlder(Site site) {
        Node node = site.victim();
        if (!node.running()) {
            return false;
        }
        Drive drive = drive(site, node);
        Drive.Copy backup = drive.backup();
        IncarnationId run = node.incarnation();
        site.around().world().at(site.between(200, 10_000), () -> {
            if (!site.isHealed() && node.running() && node.incarnation().equals(run)) {
                node.kill();
                site.healAfter(site.between(10, 1_000), node::start);
            }
        });
        site.around().world().at(site.between(10_000, 16_000), () -> {
            if (!node.incarnation().equals(run) && node.brokerEpoch() >= 0) {
                if (replace(site, node, drive, Optional.of(backup))) {
                    site.struck(RolledBackDisk.KIND);
                }
            }
        });
        return false; // counted when the copy is restored
    }

    private static Drive drive(Site site, Node node) {
        return node.drives().get(site.random().nextInt(node.drives().size()));
    }

    private static boolean replace(Site site, Node node, Drive drive, Optional<Drive.Copy> by) {
        List<PartitionId> assigned = site.losses().assigned(node.id());
        boolean legal = assigned.stream().allMatch(partition -> site.losses().mayDestroy(node.id(), partition));
        if (!legal || site.isHealed() || !node.running() || node.frozen()) {
            return false;
        }
        node.kill();
        assigned.forEach(partition -> site.losses().replace(node.id(), partition));
        drive.replace(by);
        drive.spoiled().stream()
                .filter(assigned::contains)
                .forEach(partition -> site.losses().spoil(node.id(), partition));
        site.around().world().trace().say("fault", "replaces %s", drive);
        site.healAfter(site.between(10, 6_000), node::start);
        return true;
    }
}
