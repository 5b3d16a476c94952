package io.flotilla.sim.fault;

import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.node.Node;

/** Kills the broker of {@link TopicPlan#UNREPLICATED}, usually for longer than checkpoints wait. */
final class OfflinePartition implements Fault {
    /** Under all faults, too few rounds would complete during the outage. */
    static boolean excludes(Fault other, FaultContext context) {
        return !(other instanceof BucketFault || other instanceof ElectedPreferred)
                && context.image()
                        .topics()
                        .named(TopicPlan.UNREPLICATED.name())
                        .flatMap(topic -> topic.partition(0))
                        .filter(state -> !state.hasLeader())
                        .isPresent();
    }

    @Override
    public String kind() {
        return "partition-offline";
    }

    @Override
    public boolean inject(FaultContext context) {
        int leader = context.image()
                .topics()
                .named(TopicPlan.UNREPLICATED.name())
                .flatMap(topic -> topic.partition(0))
                .map(PartitionState::leader)
                .orElse(PartitionState.NO_LEADER);
        for (Node node : context.nodes()) {
            if (node.id() == leader && context.nodes().stream().allMatch(Node::running)) {
                node.kill();
                context.healAfter(context.between(20_000, 35_000), node::start);
                return true;
            }
        }
        return false;
    }
}
