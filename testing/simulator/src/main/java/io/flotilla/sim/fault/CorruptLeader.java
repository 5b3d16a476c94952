package io.flotilla.sim.fault;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import java.util.List;
import java.util.Optional;

/**
 * Disconnects a follower for a while, then flips a bit on the running leader in the records that the follower has yet
 * to fetch. The bit is flipped only if the loss budget allows the loss of the leader's replica.
 */
final class CorruptLeader implements Fault {
    static final String KIND = "leader-spoiled";

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        PartitionId partition = context.anyPartition().orElse(null);
        if (partition == null) {
            return false;
        }
        PartitionState state = context.image().topics().partition(partition).orElseThrow();
        Optional<Node> leader = context.nodes().stream()
                .filter(node -> node.id() == state.leader() && node.running())
                .findFirst();
        List<Integer> others =
                state.replicaIds().stream().filter(id -> id != state.leader()).toList();
        if (leader.isEmpty() || others.isEmpty()) {
            return false;
        }
        int follower = others.get(context.random().nextInt(others.size()));
        long behind = context.nodes().stream()
                .filter(node -> node.id() == follower)
                .flatMap(node -> node.replica(partition).stream())
                .mapToLong(replica -> replica.stored().end())
                .findFirst()
                .orElse(0);
        cutOff(context, follower, state.leader(), () -> corrupt(context, leader.get(), partition, behind));
        return false; // counted when the bit is flipped
    }

    /** @param meanwhile runs just before the link is restored */
    private static void cutOff(FaultContext context, int one, int other, Runnable meanwhile) {
        Links links = context.env().network().links();
        links.cut(one, other);
        links.cut(other, one);
        context.healAfter(context.between(1_000, 8_000), () -> {
            if (!context.isHealed()) {
                meanwhile.run();
            }
            links.join(one, other);
            links.join(other, one);
        });
    }

    private static void corrupt(FaultContext context, Node leader, PartitionId partition, long behind) {
        boolean leads =
                leader.replica(partition).filter(ReplicaView::leadsByController).isPresent();
        if (leads
                && context.losses().mayDestroy(leader.id(), partition)
                && leader.drives().stream().anyMatch(drive -> drive.flipBitFrom(partition, behind, context.random()))) {
            context.losses().corrupt(leader.id(), partition);
            context.countInjected(KIND);
            context.env()
                    .world()
                    .trace()
                    .say("fault", "flips a bit of %s from offset %d on %s", partition, behind, leader);
        }
    }
}
