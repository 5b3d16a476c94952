package io.flotilla.sim.queue;

import io.flotilla.sim.client.TopicPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * The settings of a simulated share group. Durations are in milliseconds.
 *
 * @param backoffMs -1 if it is not set
 * @param delayMs -1 if timestamps are ignored
 * @param ttlMs -1 for no limit
 */
record GroupPlan(
        String name,
        boolean ordered,
        boolean readCommitted,
        boolean deadLetters,
        int deliveriesMax,
        int backoffMs,
        int delayMs,
        int ttlMs) {
    static final int BACKOFF_MS_MAX = 4_000;
    static final String ORDERING = "share.ordering";
    static final String DELAY = "share.delivery.delay.ms";

    private static final int BACKOFF_MS_DEFAULT = 1_000;
    private static final String LETTERS_SUFFIX = ".dlq";

    static GroupPlan drawn(String name, Random random) {
        return new GroupPlan(
                name,
                random.nextBoolean(),
                random.nextInt(6) > 0,
                random.nextInt(4) > 0 || TopicPlan.isOfQueue(name),
                2 + random.nextInt(4),
                drawBackoffMs(random),
                random.nextInt(3) == 0 ? -1 : random.nextInt(3) * 1_000,
                random.nextInt(5) == 0 ? 15_000 : -1);
    }

    private static int drawBackoffMs(Random random) {
        int backoffMs = random.nextBoolean() ? 0 : 1 + random.nextInt(2_000);
        return backoffMs > 1_200 ? -1 : backoffMs;
    }

    /**
     * The groups of a run with filters. The first has the usual workers, and in half of the runs no dead-letter topic.
     * The second has a worker now and then, and the third has none until the end. These two promise no order and no
     * delay, since {@link FilterOperator} changes both. Two runs in three also have two bound queues.
     */
    static List<GroupPlan> filtered(Random random) {
        GroupPlan any = drawn("busy", random);
        boolean deadLetters = random.nextBoolean();
        List<GroupPlan> groups = new ArrayList<>(List.of(
                new GroupPlan(
                        any.name, any.ordered, true, deadLetters, any.deliveriesMax, any.backoffMs, any.delayMs, -1),
                new GroupPlan("occasional", false, true, true, any.deliveriesMax, any.backoffMs, -1, -1),
                new GroupPlan("idle", false, true, true, any.deliveriesMax, 0, -1, -1)));
        if (random.nextInt(3) > 0) {
            for (String name : List.of(TopicPlan.FROM_NOW, TopicPlan.FROM_BEGINNING)) {
                groups.add(new GroupPlan(
                        name, random.nextBoolean(), true, true, 2 + random.nextInt(2), drawBackoffMs(random), -1, -1));
            }
        }
        return groups;
    }

    /** The group as which a redrive reads this queue's dead letters. */
    GroupPlan redrives() {
        return new GroupPlan(deadLetterTopic(), false, false, false, Integer.MAX_VALUE, 0, -1, -1);
    }

    /** Whether it is a queue's group, or that of its dead letters. Either has a topic of its own name. */
    boolean isOfQueue() {
        return TopicPlan.isOfQueue(name);
    }

    boolean isOfLetters() {
        return name.endsWith(LETTERS_SUFFIX);
    }

    /** Whether it is the group of a queue that is bound to the orders. */
    boolean isBound() {
        return name.equals(TopicPlan.FROM_NOW) || name.equals(TopicPlan.FROM_BEGINNING);
    }

    /** The name of the queue that it belongs to. */
    String queue() {
        return name.replace(LETTERS_SUFFIX, "");
    }

    String deadLetterTopic() {
        return isOfQueue() ? queue() + LETTERS_SUFFIX : TopicPlan.DEAD_LETTERS.name();
    }

    /** The wait after the given number of failed deliveries to a gRPC worker. */
    int backoffMsAfter(int deliveries) {
        return Math.min(BACKOFF_MS_MAX, (backoffMs < 0 ? BACKOFF_MS_DEFAULT : backoffMs) << (deliveries - 1));
    }

    Map<String, String> configs() {
        Map<String, String> configs = new TreeMap<>();
        configs.put("share.auto.offset.reset", "earliest");
        configs.put("share.partition.max.record.locks", "100");
        configs.put(ORDERING, ordered ? "key" : "none");
        configs.put("share.isolation.level", readCommitted ? "read_committed" : "read_uncommitted");
        configs.put("share.delivery.count.limit", Integer.toString(deliveriesMax));
        if (backoffMs >= 0) {
            configs.put("share.retry.backoff.ms", Integer.toString(backoffMs));
        }
        configs.put("share.retry.backoff.max.ms", Integer.toString(BACKOFF_MS_MAX));
        configs.put(DELAY, Integer.toString(delayMs));
        configs.put("share.record.ttl.ms", Integer.toString(ttlMs));
        if (deadLetters) {
            configs.put("errors.deadletterqueue.topic.name", deadLetterTopic());
        }
        return configs;
    }
}
