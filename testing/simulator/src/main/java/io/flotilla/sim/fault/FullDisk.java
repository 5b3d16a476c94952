package io.flotilla.sim.fault;

import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;

/** A disk has little or no free space for a while. */
final class FullDisk implements Fault {
    @Override
    public String kind() {
        return "disk-full";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.victim();
        Drive drive = node.drives().get(context.random().nextInt(node.drives().size()));
        drive.fill(context.random().nextInt(3_000));
        context.healAfter(context.between(500, 6_000), drive::repair);
        return true;
    }
}
