package io.flotilla.sim.fault;

import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.node.Node;
import java.util.Comparator;
import java.util.List;

/**
 * Stops the follower of {@link TopicPlan#UNCLEAN} while its leader commits alone, and then makes it the only choice.
 */
final class UncleanElection implements Fault {
    @Override
    public String kind() {
        return "unclean-election";
    }

    @Override
    public boolean inject(FaultContext context) {
        PartitionState state = context.image()
                .topics()
                .named(TopicPlan.UNCLEAN.name())
                .flatMap(topic -> topic.partition(0))
                .orElse(null);
        if (state == null
                || state.isr().size() != 2
                || !context.nodes().stream().allMatch(Node::running)) {
            return false;
        }
        List<Node> replicas = context.nodes().stream()
                .filter(node -> state.isr().contains(node.id()))
                .sorted(Comparator.comparing(node -> node.id() == state.leader()))
                .toList();
        Node follower = replicas.get(0);
        Node leader = replicas.get(1);
        follower.kill();
        context.healAfter(context.between(4_000, 12_000), () -> {
            follower.start();
            if (!context.isHealed() && leader.running()) {
                leader.kill();
                context.healAfter(context.between(6_000, 12_000), leader::start);
            }
        });
        return true;
    }
}
