package io.flotilla.sim.run;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.NodeView;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Chooses the nodes to heal at the end of a run: all, or all but one on which no partition depends. */
final class HealedNodes {
    private static final int ALL_BUT_ONE_IN = 3;

    private final Cluster cluster;
    private final int topics;
    private final boolean needsAll;

    /**
     * All nodes are healed if a topic is missing or being recreated, because creating it may need every node.
     *
     * @param topics the number of topics that should exist
     * @param needsAll whether a topic is being recreated, an upgrade is pending, or the final checks need every
     *     partition
     */
    HealedNodes(Cluster cluster, int topics, boolean needsAll) {
        this.cluster = cluster;
        this.topics = topics;
        this.needsAll = needsAll;
    }

    List<Integer> drawn(Random random) {
        List<Integer> all = cluster.nodes().stream().map(NodeView::id).toList();
        int missing = all.get(random.nextInt(all.size()));
        boolean possible = random.nextInt(ALL_BUT_ONE_IN) == 0
                && cluster.image().topics().byName().size() == topics
                && !needsAll
                && cluster.partitions().stream().allMatch(partition -> goesWithout(missing, partition));
        return possible ? all.stream().filter(id -> id != missing).toList() : all;
    }

    /**
     * Whether the topic is {@code synced} and the partition has electable replicas on other nodes, all of them intact.
     * A corrupt one is electable only until it detects the corruption, and may then leave no candidate.
     */
    private boolean goesWithout(int node, PartitionId partition) {
        PartitionState state = cluster.controller().partition(partition).orElseThrow();
        boolean synced = cluster.image()
                .topics()
                .withId(partition.topic())
                .map(TopicImage::settings)
                .filter(settings -> settings.durability() == Durability.SYNCED)
                .isPresent();
        List<Integer> others = Stream.concat(state.isr().stream(), state.elr().stream())
                .filter(id -> id != node)
                .toList();
        return synced
                && !others.isEmpty()
                && others.stream().noneMatch(id -> cluster.losses().isDestroyed(id, partition));
    }
}
