package io.flotilla.sim.queue;

import io.flotilla.sim.client.TopicPlan;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * The settings of a simulated share group. Durations are in milliseconds.
 *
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

    /** The group as which a redrive reads the queue's dead letters. */
    static final GroupPlan REDRIVES =
            new GroupPlan(TopicPlan.QUEUE_DEAD_LETTERS, false, false, false, Integer.MAX_VALUE, 0, -1, -1);

    static GroupPlan drawn(String name, Random random) {
        return new GroupPlan(
                name,
                random.nextBoolean(),
                random.nextInt(6) > 0,
                random.nextInt(4) > 0 || TopicPlan.isOfQueue(name),
                2 + random.nextInt(4),
                random.nextBoolean() ? 0 : 1 + random.nextInt(2_000),
                random.nextInt(3) == 0 ? -1 : random.nextInt(3) * 1_000,
                random.nextInt(5) == 0 ? 15_000 : -1);
    }

    /**
     * The groups of a run with filters. The first has the usual workers, the second has one now and then, and the third
     * has none until the end. The last two promise no order and no delay, since {@link FilterOperator} changes both.
     */
    static List<GroupPlan> filtered(Random random) {
        GroupPlan any = drawn("busy", random);
        return List.of(
                new GroupPlan(any.name, any.ordered, true, true, any.deliveriesMax, any.backoffMs, any.delayMs, -1),
                new GroupPlan("occasional", false, true, true, any.deliveriesMax, any.backoffMs, -1, -1),
                new GroupPlan("idle", false, true, true, any.deliveriesMax, 0, -1, -1));
    }

    boolean isOfQueue() {
        return TopicPlan.isOfQueue(name);
    }

    String deadLetterTopic() {
        return isOfQueue() ? TopicPlan.QUEUE_DEAD_LETTERS : TopicPlan.DEAD_LETTERS.name();
    }

    /** The wait after the given number of failed deliveries. */
    int backoffMsAfter(int deliveries) {
        return Math.min(BACKOFF_MS_MAX, backoffMs << (deliveries - 1));
    }

    Map<String, String> configs() {
        Map<String, String> configs = new TreeMap<>();
        configs.put("share.auto.offset.reset", "earliest");
        configs.put("share.partition.max.record.locks", "100");
        configs.put(ORDERING, ordered ? "key" : "none");
        configs.put("share.isolation.level", readCommitted ? "read_committed" : "read_uncommitted");
        configs.put("share.delivery.count.limit", Integer.toString(deliveriesMax));
        configs.put("share.retry.backoff.ms", Integer.toString(backoffMs));
        configs.put("share.retry.backoff.max.ms", Integer.toString(BACKOFF_MS_MAX));
        configs.put(DELAY, Integer.toString(delayMs));
        configs.put("share.record.ttl.ms", Integer.toString(ttlMs));
        if (deadLetters) {
            configs.put("errors.deadletterqueue.topic.name", deadLetterTopic());
        }
        return configs;
    }
}
