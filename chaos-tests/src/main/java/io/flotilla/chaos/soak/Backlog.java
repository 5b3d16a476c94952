package io.flotilla.chaos.soak;

import io.flotilla.chaos.soak.Churn.ClientType;
import io.flotilla.chaos.soak.SoakChecker.Kind;
import io.flotilla.client.Admin;
import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.QueueRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.time.Clock;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A queue whose backlog outlives its retention.ms and its first nodes, while new jobs pass through it. Used by one
 * thread at a time.
 */
final class Backlog {
    /** More than a leader keeps resident, whatever its heap. */
    private static final int JOBS = 120_000;
    /** A key advances by one job per replicated write, so the rest of a blocked backlog is checked in the log. */
    private static final int BLOCKED_JOBS_RUN = 200;

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(30);
    /** Outlasts the locks of a failed worker. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofMinutes(1);

    enum Type {
        READY,
        DELAYED,
        /** The jobs share a key, and the first is delayed. */
        BLOCKED
    }

    private final Type type;
    private final String name;
    private final long dueMs;
    private final UnaryOperator<Map<String, String>> config;
    private final SoakChecker checker;
    private final Clock clock;
    private final JobLedger ledger;

    /**
     * Describes a queue that {@link #fill} creates.
     *
     * @param config adds the current nodes to a client's configuration
     */
    Backlog(Type type, Duration delay, UnaryOperator<Map<String, String>> config, SoakChecker checker, Clock clock) {
        this.type = type;
        this.name = type.name().toLowerCase(Locale.ROOT) + "-backlog";
        this.dueMs = type == Type.READY ? 0 : clock.wallMs() + delay.toMillis();
        this.config = config;
        this.checker = checker;
        this.clock = clock;
        this.ledger = new JobLedger(name, checker);
    }

    void fill() {
        // Segments that rolled by time would pile up behind the backlog, and count as growth.
        Map<String, String> configs = new HashMap<>(Map.of("retention.ms", "20000", "segment.bytes", "1048576"));
        if (type != Type.READY) {
            configs.put("share.delivery.delay.ms", "0");
        }
        if (type == Type.BLOCKED) {
            configs.put("share.ordering", "key");
        }
        try (Admin admin = new Admin(config.apply(Map.of()))) {
            admin.queues().createQueue(name, 1, 3, configs);
        }
        publish(JOBS);
    }

    /** Each client adds a ready job, so its worker must get one however many wait. */
    ClientType clients() {
        return new ClientType(name, 4_000, (client, number) -> {
            publish(1);
            try (QueueConsumer worker = worker(10)) {
                if (!work(worker, POLL_TIMEOUT)) {
                    throw new IllegalStateException("the poll timed out, although a job is ready");
                }
            }
        });
    }

    /** Runs the jobs, checks those that are left, and deletes the queue. Returns a summary. */
    String finish() {
        int end = type == Type.BLOCKED ? BLOCKED_JOBS_RUN : JOBS;
        try (QueueConsumer worker = worker(2_000)) {
            while (ledger.hasPending(0, end) || ledger.hasPending(JOBS, Integer.MAX_VALUE)) {
                if (!work(worker, DRAIN_TIMEOUT.plusMillis(Math.max(0, dueMs - clock.wallMs())))) {
                    checker.report(Kind.LOSS, "delivery stopped in " + ledger);
                    break;
                }
            }
        }
        try (Admin admin = new Admin(config.apply(Map.of()))) {
            ledger.check(
                    admin.queues().describeQueue(name).depth().orElseThrow(),
                    ledger.hasPending(0, Integer.MAX_VALUE) ? readLog() : new BitSet());
            admin.queues().deleteQueue(name);
        }
        return ledger.toString();
    }

    private void publish(int count) {
        try (Producer producer = new Producer(config.apply(Map.of()))) {
            List<CompletableFuture<Integer>> sent = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                int job = ledger.next();
                sent.add(producer.send(record(job)).thenApply(stored -> job));
            }
            sent.forEach(job -> ledger.onPublished(job.join()));
        }
    }

    private ProducerRecord record(int job) {
        boolean delayed = (type == Type.DELAYED && job < JOBS) || (type == Type.BLOCKED && job == 0);
        byte[] key = Integer.toString(job < JOBS ? 0 : job).getBytes(StandardCharsets.UTF_8);
        byte[] value = ByteBuffer.allocate(16).putInt(job).array();
        return new ProducerRecord(name, 0, delayed ? dueMs : clock.wallMs(), key, value, List.of());
    }

    private QueueConsumer worker(int prefetch) {
        String count = Integer.toString(prefetch);
        QueueConsumer worker = new QueueConsumer(
                config.apply(Map.of("group.id", name, "queue.prefetch.records", count, "max.poll.records", count)));
        worker.subscribe(List.of(name));
        return worker;
    }

    /** Accepts the jobs of one poll; false if there were none. */
    private boolean work(QueueConsumer worker, Duration timeout) {
        List<QueueRecord> records = worker.poll(timeout);
        for (QueueRecord record : records) {
            int job = number(record.value());
            if (job < JOBS && (clock.wallMs() < dueMs || (type == Type.BLOCKED && ledger.hasPending(0, job)))) {
                checker.report(Kind.WRONG_READ, name + " delivered job " + job + " before its time or its turn");
            }
            ledger.onDelivered(job);
            worker.acknowledge(record);
        }
        worker.commitSync().stream()
                .filter(outcome -> outcome.error().isEmpty())
                .forEach(outcome -> ledger.onAccepted(number(outcome.record().value())));
        return !records.isEmpty();
    }

    private BitSet readLog() {
        BitSet stored = new BitSet();
        TopicPartition partition = new TopicPartition(name, 0);
        try (Consumer consumer = new Consumer(config.apply(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            long end = Objects.requireNonNull(
                    consumer.endOffsets(List.of(partition)).get(partition));
            long beganNanos = clock.nanos();
            while (consumer.position(partition) < end && clock.nanos() - beganNanos < DRAIN_TIMEOUT.toNanos()) {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> stored.set(number(record.value())));
            }
        }
        return stored;
    }

    private static int number(byte @Nullable [] value) {
        return ByteBuffer.wrap(Objects.requireNonNull(value)).getInt();
    }
}
