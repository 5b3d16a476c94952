package io.flotilla.sim.client;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.TopicConfigKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The settings of a topic that a run creates. */
public record TopicPlan(String name, int partitions, int replicas, int minIsr, Durability durability) {
    /** The name of the optional compacted topic, the only one in which all records have four-byte keys. */
    private static final String COMPACTED = "compacted";

    /** The dead-letter topic of share groups. No client reads it. */
    public static final TopicPlan DEAD_LETTERS = new TopicPlan("dead-letters", 1, 3, 2, Durability.SYNCED);

    /** The only topic with unclean.leader.election.enable. Some runs with remote storage have it. */
    public static final TopicPlan UNCLEAN = new TopicPlan("unclean", 1, 2, 1, Durability.SYNCED);

    /** Some runs with remote storage have it, for partial checkpoints. */
    public static final TopicPlan UNREPLICATED = new TopicPlan("unreplicated", 1, 1, 1, Durability.SYNCED);

    /** The topic and the share group of the optional queue, which CreateQueue creates. */
    public static final String QUEUE = "jobs";

    public static final String QUEUE_DEAD_LETTERS = "jobs.dlq";

    /** The topic of the share groups with filters. */
    public static final String ORDERS = "orders";

    /** The queues that some runs bind to {@link #ORDERS}. */
    public static final String FROM_NOW = "from-now";

    public static final String FROM_BEGINNING = "from-beginning";

    public static TopicPlan orders(int partitions) {
        return new TopicPlan(ORDERS, partitions, 3, 2, Durability.SYNCED);
    }

    /** One or two topics with few partitions, usually with three replicas and min.insync.replicas=2. */
    public static List<TopicPlan> drawn(Random random, int nodes) {
        List<TopicPlan> plans = new ArrayList<>();
        int topics = 1 + random.nextInt(2);
        for (int number = 0; number < topics; number++) {
            int replicas = random.nextInt(8) == 0 ? 2 : Math.min(nodes, random.nextInt(5) == 0 ? 4 : 3);
            int minIsr = random.nextInt(6) == 0 ? 1 + random.nextInt(replicas) : Math.min(2, replicas);
            boolean replicated = random.nextInt(4) == 0;
            plans.add(new TopicPlan(
                    "topic" + number,
                    1 + random.nextInt(2),
                    replicas,
                    minIsr,
                    replicated ? Durability.REPLICATED : Durability.SYNCED));
        }
        return plans;
    }

    /** The same plans, with the last topic compacted. */
    public static List<TopicPlan> withACompacted(List<TopicPlan> plans) {
        List<TopicPlan> some = new ArrayList<>(plans);
        TopicPlan last = some.remove(some.size() - 1);
        some.add(new TopicPlan(COMPACTED, last.partitions, last.replicas, last.minIsr, last.durability));
        return some;
    }

    public static boolean isOfQueue(String name) {
        return Stream.of(QUEUE, FROM_NOW, FROM_BEGINNING)
                .anyMatch(queue -> name.equals(queue) || name.equals(queue + ".dlq"));
    }

    /** Whether share groups must get all of its records, so that no fault may delete any. */
    public static boolean isKeptForGroups(String name) {
        return isOfQueue(name) || name.equals(ORDERS);
    }

    public static boolean isCompacted(String name) {
        return name.equals(COMPACTED);
    }

    Map<String, String> configs() {
        Map<String, String> configs = new TreeMap<>();
        configs.put(TopicConfigKey.DURABILITY.key(), durability.configValue());
        configs.put(TopicConfigKey.MIN_INSYNC_REPLICAS.key(), Integer.toString(minIsr));
        if (isCompacted(name)) {
            configs.put(TopicConfigKey.CLEANUP_POLICY.key(), "compact");
            configs.put(TopicConfigKey.MIN_CLEANABLE_DIRTY_RATIO.key(), "0.1");
            if (partitions > 1) { // in some runs, so that replicas also roll without an append
                configs.put(TopicConfigKey.MAX_COMPACTION_LAG_MS.key(), "3000");
            }
        }
        if (equals(DEAD_LETTERS)) {
            configs.put("errors.deadletterqueue.group.enable", "true");
        }
        if (equals(UNCLEAN)) {
            configs.put(TopicConfigKey.UNCLEAN_LEADER_ELECTION_ENABLE.key(), "true");
        }
        return configs;
    }

    public List<PartitionName> names() {
        List<PartitionName> names = new ArrayList<>();
        for (int number = 0; number < partitions; number++) {
            names.add(new PartitionName(name, number));
        }
        return names;
    }
}
