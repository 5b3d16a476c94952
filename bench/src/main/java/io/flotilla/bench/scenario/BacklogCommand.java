package io.flotilla.bench.scenario;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.drive.Latencies;
import io.flotilla.bench.load.LoadClient;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.load.LoadProducer;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Topics;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The write latency of a quiet topic whose leader also serves a backlog. scripts/bench.sh supplies the slow disk. */
@Command(
        name = "backlog",
        description = "Measure a bystander's write latency, alone and while 16 consumers read a backlog from disk.",
        mixinStandardHelpOptions = true)
public final class BacklogCommand extends Runner {
    private static final String BYSTANDER = "bystander";
    private static final String BACKLOG = "backlog";
    private static final int CONSUMERS = 16;
    private static final byte[] VALUE = new byte[1024];
    private static final long WRITE_INTERVAL_NANOS = 10_000_000;
    private static final long WARM_UP_INTERVAL_NANOS = 1_000_000;
    private static final int ALONE_SECONDS = 10;

    /** After a single one, the JIT compilers still use more CPU than the consumers. */
    private static final int WARM_UP_READS = 10;

    @Option(names = "--backlog-mib", defaultValue = "2048", description = "16 to 4096 (default ${DEFAULT-VALUE})")
    private int backlogMib;

    /** With the next phase, a minute: the leader then verifies the backlog again, as it would an old one. */
    @Option(names = "--warm-up", defaultValue = "50", description = "seconds, 0 to 600 (default ${DEFAULT-VALUE})")
    private int warmUpSeconds;

    @Option(names = "--kafka-client", description = "write and read the backlog with Kafka's client")
    private boolean kafkaClient;

    @Option(
            names = "--nice-consumers",
            description = "give the consumers the lowest CPU priority, as if on other hosts")
    private boolean niceConsumers;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        requireRange("--backlog-mib", CONSUMERS, 4_096);
        requireRange("--warm-up", 0, 600);
        int records = backlogMib * 1024 / CONSUMERS;
        try (Cluster cluster = clusterOptions.cluster(LoadClients.FLOTILLA, 3)) {
            cluster.start();
            Topics.create(cluster, Topics.NAME, 1); // waits for all three brokers
            cluster.useKafkaClient(kafkaClient);
            try (var admin = new Admin(Map.of("bootstrap.servers", cluster.bootstrap()));
                    var producer = new Producer(Map.of("bootstrap.servers", cluster.bootstrap(), "linger.ms", "0"));
                    Driver readers = cluster.drive(
                            "read-backlog", BACKLOG, "--consumers=" + CONSUMERS, "--records=" + records)) {
                create(admin, BYSTANDER, List.of(1, 2, 3));
                for (int i = 0; i < CONSUMERS; i++) {
                    create(admin, BACKLOG + i, List.of(1));
                    fill(cluster, BACKLOG + i, records);
                }
                for (int i = 0; i < WARM_UP_READS; i++) {
                    if (i == 0 || i == WARM_UP_READS - 1) {
                        cluster.evictFromPageCache(BACKLOG); // reads from disk take other code paths
                    }
                    readers.request("read");
                }
                cluster.evictFromPageCache(BACKLOG);
                writeUntil(after(warmUpSeconds), producer, WARM_UP_INTERVAL_NANOS);
                if (niceConsumers) {
                    readers.lowerPriority();
                }
                measure(admin, producer, readers);
            }
            cluster.measured();
        }
        return 0;
    }

    private void measure(Admin admin, Producer producer, Driver readers)
            throws InterruptedException, ExecutionException {
        double aloneMs = report("alone", writeUntil(after(ALONE_SECONDS), producer, WRITE_INTERVAL_NANOS));
        int epoch = leaderEpoch(admin);
        FutureTask<Double> seconds = new FutureTask<>(() -> {
            long beganNanos = clock.nanos();
            readers.request("read");
            return secondsSince(beganNanos);
        });
        new Thread(seconds, "bench-backlog").start();
        double besideMs = report("beside", writeUntil(seconds, producer, WRITE_INTERVAL_NANOS));
        print(
                "result backlog alone=%.2f beside=%.2f ratio=%.2f unit=ms read_mibps=%.0f leader_changes=%d",
                aloneMs, besideMs, besideMs / aloneMs, backlogMib / seconds.get(), leaderEpoch(admin) - epoch);
    }

    /** Returns the median. */
    private double report(String phase, Latencies latencies) {
        Map<String, Double> ms = latencies.percentiles("ack");
        print(
                "  %s p50=%.2f p99=%.2f max=%.2f ms",
                phase, ms.get("ack_p50_ms"), ms.get("ack_p99_ms"), ms.get("ack_max_ms"));
        return Objects.requireNonNull(ms.get("ack_p50_ms"));
    }

    /** Writes at a fixed rate. A latency counts from the intended send time, so that a stall hides no record. */
    private Latencies writeUntil(Future<?> end, Producer producer, long intervalNanos) {
        var latencies = new Latencies();
        List<CompletableFuture<?>> writes = new ArrayList<>();
        for (long next = clock.nanos(); !end.isDone(); next += intervalNanos) {
            long dueNanos = next;
            while (dueNanos - clock.nanos() > 0) {
                LockSupport.parkNanos(dueNanos - clock.nanos());
            }
            writes.add(producer.send(new ProducerRecord(BYSTANDER, null, VALUE))
                    .thenRun(() -> latencies.record(clock.nanos() - dueNanos)));
        }
        writes.forEach(CompletableFuture::join);
        return latencies;
    }

    private static Future<?> after(int seconds) {
        return new CompletableFuture<Boolean>().completeOnTimeout(true, seconds, TimeUnit.SECONDS);
    }

    /** A record that is lost here fails its consumer. */
    private void fill(Cluster cluster, String topic, int records) {
        LoadClient client = (kafkaClient ? LoadClients.KAFKA : LoadClients.FLOTILLA).client();
        try (LoadProducer producer = client.producer(cluster.bootstrap(), topic, LoadClient.BULK)) {
            for (int i = 0; i < records; i++) {
                producer.send(0, VALUE, failure -> {});
            }
            producer.flush();
        }
    }

    private static void create(Admin admin, String topic, List<Integer> replicas) {
        admin.createTopics(List.of(new NewTopic(topic, 0, 0, Map.of(), Map.of(0, replicas))))
                .get(0)
                .error()
                .ifPresent(error -> {
                    throw error.exception();
                });
    }

    private static int leaderEpoch(Admin admin) {
        return Objects.requireNonNull(admin.describeTopics(List.of(BYSTANDER)).get(BYSTANDER))
                .partitions()
                .get(0)
                .leaderEpoch();
    }
}
