package io.flotilla.bench.queue;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.LiveHeap;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.drive.Latencies;
import io.flotilla.bench.load.LoadClient;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Topics;
import io.flotilla.client.Admin;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.QueueRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The time from sending a job until a worker has it, with and without waiting jobs before it in its partition. */
@Command(
        name = "queue-latency",
        description =
                "Measure a ready job's latency: alone, behind delayed jobs, and behind the jobs of a blocked key.",
        mixinStandardHelpOptions = true)
public final class QueueLatencyCommand extends Runner {
    private static final String DELAYED = "delayed";
    private static final String BLOCKED = "blocked";
    private static final int HEAP_MIB = 512;

    /** Fits into a queue's default partition.max.bytes. */
    private static final int BACKLOG_MAX = 7_000_000;

    private static final byte[] VALUE = new byte[100];
    private static final byte[] READY_KEY = {0};
    private static final byte[] BLOCKED_KEY = {1};
    private static final Duration DELAY_MIN = Duration.ofHours(1);
    private static final Duration DELAY_MAX = Duration.ofDays(30);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Lets the worker's next request reach the leader before the next job does. */
    private static final Duration PAUSE = Duration.ofMillis(2);

    private final Random random = new Random(1);

    @Option(names = "--delayed", description = "jobs that are due in 1 hour to 30 days (default 5000000)")
    private int delayed = 5_000_000;

    @Option(names = "--blocked", description = "jobs of a key whose first job is not due (default 1000000)")
    private int blocked = 1_000_000;

    @Option(names = "--nodes", description = "nodes, and replicas (default 3)")
    private int nodes = 3;

    @Option(names = "--warm-up", description = "seconds (default 40)")
    private int warmUp = 40;

    @Option(names = "--duration", description = "seconds for each of the six phases (default 6)")
    private int duration = 6;

    /** @param firstMs of a new worker's first job, which is not part of the median */
    private record Phase(double firstMs, double medianMs) {}

    @Override
    public Integer call() throws IOException {
        requireRange("--delayed", 1, BACKLOG_MAX);
        requireRange("--blocked", 1, BACKLOG_MAX);
        requireRange("--nodes", 1, 3);
        requireRange("--warm-up", 0, 600);
        requireRange("--duration", 1, 600);
        clusterOptions.useHeap(HEAP_MIB);
        try (Cluster cluster = clusterOptions.cluster(Variant.SYNCED, nodes, Optional.empty())) {
            cluster.start();
            Topics.create(cluster, Topics.NAME, 1); // waits for all brokers
            try (var admin = new Admin(Map.of("bootstrap.servers", cluster.bootstrap()))) {
                admin.queues().createQueue(DELAYED, 1, nodes, Map.of());
                admin.queues().createQueue(BLOCKED, 1, nodes, Map.of("share.ordering", "key"));
                measure(cluster, DELAYED, "warm-up", warmUp / 2);
                measure(cluster, BLOCKED, "warm-up", warmUp / 2);
                var ofKey = new ProducerRecord(BLOCKED, BLOCKED_KEY, VALUE);
                compare(cluster, admin, BLOCKED, blocked, i -> i == 0 ? ofKey.withDelay(DELAY_MAX) : ofKey);
                compare(cluster, admin, DELAYED, delayed, i -> delayedJob());
            }
            cluster.measured();
        }
        return 0;
    }

    private ProducerRecord delayedJob() {
        long delayMs = random.nextLong(DELAY_MIN.toMillis(), DELAY_MAX.toMillis());
        return new ProducerRecord(DELAYED, null, VALUE).withDelay(Duration.ofMillis(delayMs));
    }

    /** The baseline is the faster of the phases before and after the backlog, so that JIT progress hides no cost. */
    private void compare(Cluster cluster, Admin admin, String queue, int jobs, IntFunction<ProducerRecord> job)
            throws IOException {
        Phase before = measure(cluster, queue, "alone", duration);
        Map<String, String> bulk = new TreeMap<>(LoadClient.BULK);
        bulk.put("bootstrap.servers", cluster.bootstrap());
        bulk.put("buffer.memory", "8388608"); // each buffered record also has a future
        try (var producer = new Producer(bulk)) {
            for (int i = 0; i < jobs; i++) {
                var unused = producer.send(job.apply(i)); // the purge counts them
            }
            producer.flush();
        }
        Phase behind = measure(cluster, queue, "behind", duration);
        long heapBytes = 0;
        for (long pid : cluster.pids()) {
            heapBytes = Math.max(heapBytes, LiveHeap.bytes(pid));
        }
        long purged = admin.queues().purgeQueue(queue);
        if (purged != jobs) {
            throw new IOException("queue " + queue + " held " + purged + " jobs instead of " + jobs);
        }
        double aloneMs = Math.min(
                before.medianMs(), measure(cluster, queue, "purged", duration).medianMs());
        print(
                "result queue-%s-%d alone=%.2f behind=%.2f ratio=%.2f unit=ms first_ms=%.0f heap_mb=%.0f",
                queue,
                jobs,
                aloneMs,
                behind.medianMs(),
                behind.medianMs() / aloneMs,
                behind.firstMs(),
                heapBytes / 1e6);
    }

    private Phase measure(Cluster cluster, String queue, String phase, int seconds) throws IOException {
        try (var producer = new Producer(Map.of("bootstrap.servers", cluster.bootstrap(), "linger.ms", "0"));
                var worker = new QueueConsumer(Map.of("bootstrap.servers", cluster.bootstrap(), "group.id", queue))) {
            worker.subscribe(List.of(queue));
            double firstMs = runJob(producer, worker, queue) / 1e6;
            Round.settle(clusterOptions.work(), cluster.pids());
            var latencies = new Latencies();
            long endNanos = clock.nanos() + TimeUnit.SECONDS.toNanos(seconds);
            int jobs = 0;
            for (; clock.nanos() - endNanos < 0; jobs++) {
                Cluster.pause(PAUSE);
                latencies.record(runJob(producer, worker, queue));
            }
            Map<String, Double> ms = latencies.percentiles("job");
            double medianMs = Objects.requireNonNull(ms.get("job_p50_ms"));
            print(
                    "  %s %-7s jobs=%d first=%.0f p50=%.2f p99=%.2f max=%.2f ms",
                    queue, phase, jobs, firstMs, medianMs, ms.get("job_p99_ms"), ms.get("job_max_ms"));
            return new Phase(firstMs, medianMs);
        }
    }

    /** Sends, receives and accepts one job. Returns the nanoseconds until it was received. */
    private long runJob(Producer producer, QueueConsumer worker, String queue) throws IOException {
        long startNanos = clock.nanos();
        var sent = producer.send(new ProducerRecord(queue, READY_KEY, VALUE));
        List<QueueRecord> received = worker.poll(TIMEOUT);
        long nanos = clock.nanos() - startNanos;
        long offset = sent.join().offset();
        if (received.size() != 1 || received.get(0).offset() != offset) {
            throw new IOException("expected offset " + offset + " of queue " + queue + ", but received " + received);
        }
        worker.acknowledge(received.get(0));
        worker.commitSync();
        return nanos;
    }
}
