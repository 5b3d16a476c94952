package io.flotilla.sim.fault;

import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;

/** A disk is 70 to 85 % full for a while: it accepts writes, but the trash must give up some or all of its entries. */
final class CrowdedDisk implements Fault {
    @Override
    public String kind() {
        return "disk-crowded";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.anyNode();
        Drive drive = node.drives().get(context.random().nextInt(node.drives().size()));
        if (drive.isBroken()) {
            return false;
        }
        double beyond = context.random().nextDouble();
        double share = 0.7 + 0.15 * beyond * beyond; // often barely over, so that the order of the evictions matters
        drive.fill((long) (drive.usedBytes() * (1 - share) / share));
        context.healAfter(context.between(1_000, 2_500), drive::repair);
        return true;
    }
}
