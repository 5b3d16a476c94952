package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.time.Clock;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A share group with its dead-letter topic, and what its workers know of its progress. Thread-safe. */
final class JobQueue {
    static final int LOCK_MS = 5_000;
    static final int RECORDS_MAX = 200;

    /**
     * Longer than a lock and a back-off, but not than the 10 s to which a new leader extends locks. So the drain also
     * waits until every job is finished.
     */
    private static final Duration QUIET = Duration.ofMillis(LOCK_MS + 1_000);

    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofMillis(200);
    private static final int REPLICAS_MAX = 3;
    private static final int RESPONSES_PER_KILL = 100;

    final Load load;
    final Workload workload;

    private final Clock clock;
    private final TopicPartition deadLetters;

    /** By partition, the offsets that are known to be accepted or dead-lettered. */
    private final Map<String, BitSet> finished = new HashMap<>();

    private long responses;
    private long busyNanos;
    private long emptyNanos;
    private volatile boolean stopped;

    private JobQueue(Load load, Workload workload, Clock clock) {
        this.load = load;
        this.workload = workload;
        this.clock = clock;
        this.deadLetters = new TopicPartition("dlq." + workload.shareGroup(load.topic()), 0);
        this.busyNanos = clock.nanos();
        this.emptyNanos = busyNanos;
    }

    /** Creates the dead-letter topic, and configures the group. */
    static JobQueue create(Load load, Workload workload, Clock clock) {
        JobQueue queue = new JobQueue(load, workload, clock);
        try (Admin admin = new Admin(load.config(Map.of()))) {
            int replicas =
                    Math.min(REPLICAS_MAX, admin.describeCluster().brokers().size());
            NewTopic topic = new NewTopic(queue.deadLetters.topic(), 1, replicas)
                    .withConfigs(Map.of("errors.deadletterqueue.group.enable", "true"));
            admin.createTopics(List.of(topic)).get(0).orThrow();
            List<ConfigChange> configs = List.of(
                    ConfigChange.set("errors.deadletterqueue.topic.name", topic.name()),
                    ConfigChange.set("share.ordering", workload == Workload.ORDERED_QUEUE ? "key" : "none"),
                    ConfigChange.set("share.retry.backoff.ms", "20"));
            admin.alterConfigs(Map.of(ConfigResource.group(queue.group()), configs))
                    .get(0)
                    .orThrow();
        }
        return queue;
    }

    String group() {
        return workload.shareGroup(load.topic());
    }

    /** Whether a worker that has just received jobs must die. None does after the load. */
    synchronized boolean killsWorker() {
        return ++responses % RESPONSES_PER_KILL == 0 && !load.isEnding();
    }

    boolean isStopped() {
        return stopped;
    }

    /** A worker has received a job, or a request has failed. */
    synchronized void onBusy() {
        busyNanos = clock.nanos();
    }

    synchronized void onEmpty() {
        emptyNanos = clock.nanos();
    }

    /** Records the end of an ACKNOWLEDGE, with the acknowledgements that it confirmed. */
    void onAcknowledged(int process, OpType type, List<Mop.Ack> confirmed) {
        load.history().write(process, type, Act.ACKNOWLEDGE, confirmed);
        onBusy();
        for (Mop.Ack ack : confirmed) {
            if (ack.type() == Mop.AckType.ACCEPT) {
                ack.offsets().forEach(offset -> finish(ack.key(), offset));
                load.onProgress(workload, ack.key());
            }
        }
    }

    /**
     * After the producers have stopped: reads the dead letters until every job is finished and the queue is quiet, or
     * the time is up. Then stops the workers.
     */
    void drain() {
        int process = load.newProcess(workload);
        long beganNanos = clock.nanos();
        try (Consumer consumer = new Consumer(load.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(deadLetters));
            Map<TopicPartition, Long> ends = consumer.endOffsets(load.partitions());
            while (!(isQuiet() && isFinished(ends)) && clock.nanos() - beganNanos < DRAIN_TIMEOUT.toNanos()) {
                List<Mop.Read> reads =
                        consumer.poll(POLL).stream().map(JobQueue::original).toList();
                if (!reads.isEmpty()) {
                    load.history().write(process, OpType.OK, Act.DEAD_LETTERS, reads);
                    reads.forEach(read -> finish(read.key(), read.offset()));
                }
            }
            load.history().write(process, isQuiet() ? OpType.OK : OpType.FAIL, Act.DRAIN, List.of());
        } finally {
            stopped = true;
        }
    }

    private synchronized void finish(String key, long offset) {
        finished.computeIfAbsent(key, none -> new BitSet()).set(Math.toIntExact(offset));
    }

    private synchronized boolean isFinished(Map<TopicPartition, Long> ends) {
        return ends.entrySet().stream()
                .allMatch(end -> finished.getOrDefault(end.getKey().toString(), new BitSet())
                                .nextClearBit(0)
                        >= end.getValue());
    }

    private synchronized boolean isQuiet() {
        return emptyNanos - busyNanos > QUIET.toNanos();
    }

    /** The partition and offset that a dead letter's headers name, and the value of its copy. */
    private static Mop.Read original(ConsumerRecord letter) {
        var partition = new TopicPartition(header(letter, "topic"), Integer.parseInt(header(letter, "partition")));
        long offset = Long.parseLong(header(letter, "offset"));
        return new Mop.Read(partition.toString(), offset, Payload.decode(partition, offset, letter.value()));
    }

    private static String header(ConsumerRecord letter, String name) {
        return letter.headers().stream()
                .filter(header -> header.key().equals("__dlq.errors." + name))
                .map(header -> StandardCharsets.UTF_8
                        .decode(Objects.requireNonNull(header.value()).duplicate())
                        .toString())
                .findFirst()
                .orElseThrow();
    }
}
