package io.flotilla.sim.fault;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import java.util.List;
import java.util.Optional;

/** Replaces one of a node's disks, if the loss budget allows it. */
enum DiskReplacement implements Fault {
    EMPTY,
    OLDER_COPY;

    @Override
    public String kind() {
        return this == EMPTY ? "disk-emptied" : "disk-rolled-back";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.victim();
        return this == EMPTY ? replace(context, node, drive(context, node), Optional.empty()) : rollBack(context, node);
    }

    /**
     * Copies the disk, restarts the node, and later restores the copy. The restart is needed because a log directory
     * records only which incarnations used it (R6), so a rollback within one incarnation cannot be detected.
     */
    private boolean rollBack(FaultContext context, Node node) {
        if (!node.running()) {
            return false;
        }
        Drive drive = drive(context, node);
        Drive.Copy backup = drive.backup();
        IncarnationId run = node.incarnation();
        context.env().world().at(context.between(200, 10_000), () -> {
            if (!context.isHealed() && node.running() && node.incarnation().equals(run)) {
                node.kill();
                context.healAfter(context.between(10, 1_000), node::start);
            }
        });
        context.env().world().at(context.between(10_000, 16_000), () -> {
            if (!node.incarnation().equals(run) && node.brokerEpoch() >= 0) {
                if (replace(context, node, drive, Optional.of(backup))) {
                    context.countInjected(kind());
                }
            }
        });
        return false; // counted when the copy is restored
    }

    /** Replaces every disk of the node with an empty one, if the loss budget allows it. */
    static boolean emptyAll(FaultContext context, Node node) {
        boolean replaced = replace(context, node, node.drives().get(0), Optional.empty());
        if (replaced) {
            node.drives().stream().skip(1).forEach(drive -> drive.replace(Optional.empty()));
        }
        return replaced;
    }

    private static Drive drive(FaultContext context, Node node) {
        return node.drives().get(context.random().nextInt(node.drives().size()));
    }

    private static boolean replace(FaultContext context, Node node, Drive drive, Optional<Drive.Copy> by) {
        List<PartitionId> assigned = context.losses().assigned(node.id());
        boolean legal = assigned.stream().allMatch(partition -> context.losses().mayDestroy(node.id(), partition));
        if (!legal || context.isHealed() || !node.running() || node.frozen()) {
            return false;
        }
        node.kill();
        assigned.forEach(partition -> context.losses().replace(node.id(), partition));
        drive.replace(by);
        drive.corrupted().stream()
                .filter(assigned::contains)
                .forEach(partition -> context.losses().corrupt(node.id(), partition));
        context.env().world().trace().say("fault", "replaces %s", drive);
        context.healAfter(context.between(10, 6_000), node::start);
        return true;
    }
}
