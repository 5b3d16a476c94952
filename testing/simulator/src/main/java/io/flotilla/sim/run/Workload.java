package io.flotilla.sim.run;

import io.flotilla.model.image.Durability;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.fault.Swarm;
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
 * @param queues whether it has share groups
 * @param jobs whether its share group is that of a queue
 * @param kv whether it has clients of the key-value store
 * @param mirror whether it mirrors a topic of another cluster
 * @param remote whether it has an object store, and tiers its topics
 * @param schemas whether it has clients of the schema registry
 * @param filters whether its share groups have filters
 * @param trash whether it deletes topics, and reads and purges the trash
 * @param internalPartitions of each internal topic
 */
public record Workload(
        boolean grouped,
        boolean compacted,
        boolean stale,
        boolean stubs,
        boolean transactional,
        boolean queues,
        boolean jobs,
        boolean kv,
        boolean mirror,
        boolean remote,
        boolean schemas,
        boolean filters,
        boolean trash,
        int internalPartitions) {
    /** One in this many runs without groups has a compacted topic. More of those with transactions do. */
    private static final int COMPACTED_ONE_IN = 3;

    static Workload of(World world) {
        Random random = world.random("grouped");
        Family family = Family.of(world.seed());
        return switch (family) {
            case PLAIN, SETTINGS -> drawPlain(world, random);
            case REMOTE -> drawRemote(random);
            case QUEUES ->
                new Workload(
                        false,
                        random.nextInt(4) == 0,
                        false,
                        false,
                        random.nextInt(3) == 0,
                        true,
                        false,
                        false,
                        false,
                        false,
                        false,
                        false,
                        false,
                        1 + random.nextInt(2));
            case JOBS, FILTERS -> only(family, 1 + random.nextInt(2));
            case KV, MIRROR, SCHEMAS, TRASH -> only(family, 1);
        };
    }

    private static Workload only(Family family, int internalPartitions) {
        boolean jobs = family == Family.JOBS;
        boolean filters = family == Family.FILTERS;
        return new Workload(
                false,
                false,
                false,
                false,
                false,
                jobs || filters,
                jobs,
                family == Family.KV,
                family == Family.MIRROR,
                false,
                family == Family.SCHEMAS,
                filters,
                family == Family.TRASH,
                internalPartitions);
    }

    /** Runs with groups or stubs have no transactions, because their checks expect a record at every offset. */
    private static Workload drawPlain(World world, Random groups) {
        boolean grouped = groups.nextBoolean();
        boolean compacted = !grouped && world.random("compacted").nextInt(COMPACTED_ONE_IN) == 0;
        boolean stale = !grouped && !compacted && StaleCoordinator.isEnabled(world);
        boolean stubs = GatewayClients.areEnabled(world);
        Random transactions = world.random("transactions");
        boolean transactional = !grouped && !stale && !stubs && transactions.nextInt(5) > 0;
        compacted |= transactional && transactions.nextInt(COMPACTED_ONE_IN) == 0;
        return new Workload(
                grouped,
                compacted,
                stale,
                stubs,
                transactional,
                false,
                false,
                false,
                false,
                false,
                false,
                false,
                false,
                1 + groups.nextInt(2));
    }

    private static Workload drawRemote(Random random) {
        boolean transactional = random.nextInt(3) > 0;
        boolean grouped = !transactional && random.nextBoolean();
        boolean compacted = !grouped && random.nextBoolean();
        return new Workload(
                grouped,
                compacted,
                false,
                grouped,
                transactional,
                false,
                false,
                false,
                false,
                true,
                false,
                false,
                false,
                1);
    }

    static boolean isRemote(long seed) {
        return Family.of(seed) == Family.REMOTE;
    }

    public static Workload of(long seed) {
        return of(new World(seed, new Trace(null)));
    }

    /** Whether many small batches make each check expensive, so that the run is shorter and its producer slower. */
    boolean isDense() {
        return queues || kv || mirror || remote || schemas || trash;
    }

    Swarm.Focus focus() {
        if (kv) {
            return Swarm.Focus.KV;
        } else if (schemas) {
            return Swarm.Focus.SCHEMAS;
        } else if (remote) {
            return Swarm.Focus.REMOTE;
        } else if (trash) {
            return Swarm.Focus.TRASH;
        }
        return queues ? Swarm.Focus.QUEUES : transactional ? Swarm.Focus.TRANSACTIONS : Swarm.Focus.NONE;
    }

    NodeSettings applyTo(NodeSettings settings) {
        NodeSettings coordinating = internalTopics() > 0 ? settings.withGroups(internalPartitions) : settings;
        NodeSettings cleaning = compacted || jobs || schemas || filters ? coordinating.withCleaning() : coordinating;
        if (isDense() && !remote
                && !trash) { // each acknowledgement or change is a batch, and the checks take longer with every file
            // A log that is cleaned must still roll, or the cleaner has nothing to do.
            return (compacted || filters ? cleaning.withSmallestSegments() : cleaning).withLargerSegments();
        }
        // Markers must become removable while a replica is down.
        return compacted && transactional ? cleaning.withSmallestSegments() : cleaning;
    }

    /** The topics that the run creates besides those of {@link #topics}. */
    int otherTopics() {
        return internalTopics() + (jobs || filters ? 2 : queues || mirror || schemas ? 1 : 0);
    }

    int internalTopics() {
        return transactional || kv || filters ? 2 : grouped || stale || queues || mirror || schemas ? 1 : 0;
    }

    /** Draws the topics. Transactions get at least two partitions. */
    List<TopicPlan> topics(long seed, Random random, int nodes) {
        if (jobs || mirror || schemas || filters || trash) {
            return List.of(new TopicPlan("topic0", 1, 3, 2, Durability.SYNCED));
        }
        List<TopicPlan> drawn = TopicPlan.drawn(random, nodes);
        if (remote) {
            TopicPlan any = drawn.get(0);
            TopicPlan second = random.nextInt(3) == 0
                    ? TopicPlan.UNCLEAN
                    : new TopicPlan("topic1", 1, any.replicas(), any.minIsr(), any.durability());
            if (seed % 6 == 3) {
                second = TopicPlan.UNREPLICATED;
            }
            var first = new TopicPlan("topic0", any.partitions(), 3, 2, Durability.SYNCED);
            return compacted ? TopicPlan.withACompacted(List.of(first, second, first)) : List.of(first, second);
        }
        List<TopicPlan> plans = new ArrayList<>(compacted ? TopicPlan.withACompacted(drawn) : drawn);
        if (queues) { // little can be checked of a partition that has been allowed to lose records
            TopicPlan first = plans.get(0);
            plans.set(0, new TopicPlan(first.name(), first.partitions(), 3, 2, Durability.SYNCED));
        }
        if (transactional
                && !queues
                && plans.stream().mapToInt(TopicPlan::partitions).sum() == 1) {
            plans.add(new TopicPlan("transfers", 2, 3, 2, Durability.SYNCED));
        }
        return plans;
    }
}
