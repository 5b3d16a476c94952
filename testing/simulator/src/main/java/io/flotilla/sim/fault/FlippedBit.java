package io.flotilla.sim.fault;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.node.Node;
import java.util.List;

/** Flips a bit of a stored batch while its node is down, if the loss budget allows it. */
final class FlippedBit implements Fault {
    @Override
    public String kind() {
        return "bit-flip";
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.victim();
        List<PartitionId> held = context.losses().assigned(node.id());
        if (!node.running() || held.isEmpty()) {
            return false;
        }
        PartitionId partition = held.get(context.random().nextInt(held.size()));
        if (!context.losses().mayDestroy(node.id(), partition)) {
            return false;
        }
        node.kill();
        boolean flipped = node.drives().stream().anyMatch(drive -> drive.flipBit(partition, context.random()));
        if (flipped) {
            context.losses().corrupt(node.id(), partition);
            context.env().world().trace().say("fault", "flips a bit of %s on %s", partition, node);
        }
        context.healAfter(context.between(10, 4_000), node::start);
        return flipped;
    }
}
