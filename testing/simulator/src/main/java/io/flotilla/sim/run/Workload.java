package io.flotilla.sim.run;

import io.flotilla.model.image.Durability;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.gateway.GatewayClients;
import io.flotilla.sim.group.StaleCoordinator;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * The optional parts of a seed's load.
 *
 * @param grouped whether it has consumer groups
 * @param compacted whether one topic is compacted
 * @param stale whether it starts by isolating an idle group coordinator
 * @param stubs whether it has StreamService clients
 * @param transactional whether it has transactional producers
 * @param internalPartitions of each internal topic
 */
public record Workload(
        boolean grouped,
        boolean compacted,
        boolean stale,
        boolean stubs,
        boolean transactional,
        int internalPartitions) {
    /** One in this many runs without groups has a compacted topic. More of those with transactions do. */
    private static final int COMPACTED_ONE_IN = 3;

    /** Runs with groups or stubs have no transactions, because their checks expect a record at every offset. */
    static Workload of(World world) {
        Random groups = world.random("grouped");
        boolean grouped = groups.nextBoolean();
        boolean compacted = !grouped && world.random("compacted").nextInt(COMPACTED_ONE_IN) == 0;
        boolean stale = !grouped && !compacted && StaleCoordinator.isEnabled(world);
        boolean stubs = GatewayClients.areEnabled(world);
        Random transactions = world.random("transactions");
        boolean transactional = !grouped && !stale && !stubs && transactions.nextInt(5) > 0;
        compacted |= transactional && transactions.nextInt(COMPACTED_ONE_IN) == 0;
        return new Workload(grouped, compacted, stale, stubs, transactional, 1 + groups.nextInt(2));
    }

    public static boolean hasTransactions(long seed) {
        return of(new World(seed, new Trace(null))).transactional();
    }

    NodeSettings applyTo(NodeSettings settings) {
        NodeSettings coordinating = internalTopics() > 0 ? settings.withGroups(internalPartitions) : settings;
        NodeSettings cleaning = compacted ? coordinating.withCleaning() : coordinating;
        // Markers must become removable while a replica is down.
        return compacted && transactional ? cleaning.withSmallestSegments() : cleaning;
    }

    int internalTopics() {
        return transactional ? 2 : grouped || stale ? 1 : 0;
    }

    /** Draws the topics. Transactions get at least two partitions. */
    List<TopicPlan> topics(Random random, int nodes) {
        List<TopicPlan> drawn = TopicPlan.drawn(random, nodes);
        List<TopicPlan> plans = new ArrayList<>(compacted ? TopicPlan.withACompacted(drawn) : drawn);
        if (transactional && plans.stream().mapToInt(TopicPlan::partitions).sum() == 1) {
            plans.add(new TopicPlan("transfers", 2, 3, 2, Durability.SYNCED));
        }
        return plans;
    }
}
