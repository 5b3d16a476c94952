package io.flotilla.bench.scenario;

import io.flotilla.bench.cluster.Bucket;
import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CpuTime;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Topics;
import io.flotilla.client.Admin;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Measures what tiering and backup cost a partition with three replicas, and how fast its history is read. */
@Command(
        name = "remote",
        description = "Measure tiering, backup and restore on SeaweedFS.",
        mixinStandardHelpOptions = true)
public final class RemoteCommand extends Runner {
    private static final int NODES = 3;
    private static final String TOPIC = Topics.NAME + 0;
    private static final int RECORDS_PER_MIB = 1024;
    private static final int WARM_UP_PASSES = 5;
    private static final int SEGMENT_BYTES = 64 << 20;
    private static final Duration WAIT_MAX = Duration.ofMinutes(3);
    private static final List<String> TIERED = List.of("remote.storage.enable=true", "local.retention.bytes=1");

    /** Short timers, and a cache that is smaller than the history, so that every pass is cold. */
    private static final List<String> REMOTE_CONFIG = List.of(
            "remote.log.manager.task.interval.ms=1000",
            "backup.interval.ms=10000",
            "remote.storage.cache.bytes=" + (256 << 20));

    @Parameters(description = "produce, read or recovery (default: all)")
    private Set<Part> parts = EnumSet.allOf(Part.class);

    @Option(names = "--history-mib", defaultValue = "1280", description = "default ${DEFAULT-VALUE}")
    private int historyMib;

    @Option(names = "--weed", required = true, hidden = true)
    private Path weed = Path.of("");

    enum Part {
        PRODUCE,
        READ,
        RECOVERY
    }

    private interface Condition {
        boolean holds() throws IOException;
    }

    @Override
    public Integer call() throws IOException {
        requireRange("--history-mib", 640, 10_240);
        try (Bucket bucket = clusterOptions.bucket(weed)) {
            bucket.create();
            run(bucket, "large", historyMib);
            if (parts.contains(Part.RECOVERY)) {
                run(bucket, "small", historyMib / 10);
            }
        }
        if (parts.contains(Part.PRODUCE)) {
            try (Cluster cluster = clusterOptions.cluster(LoadClients.FLOTILLA, NODES)) {
                cluster.configure(List.of("remote.storage.uri="
                        + cluster.createDirectory("bucket").toUri()));
                start(cluster, TIERED);
                print("result produce-cpu remote=file flotilla=%.2f unit=s/GiB", fill(cluster, historyMib));
                cluster.measured();
            }
            try (Cluster cluster = clusterOptions.cluster(LoadClients.FLOTILLA, NODES)) {
                start(cluster, List.of("retention.bytes=1"));
                print("result produce-cpu remote=off flotilla=%.2f unit=s/GiB", fill(cluster, historyMib));
                cluster.measured();
            }
        }
        return 0;
    }

    private void run(Bucket bucket, String prefix, int mib) throws IOException {
        try (Cluster cluster = clusterOptions.cluster(LoadClients.FLOTILLA, NODES)) {
            cluster.configure(bucket.nodeProperties(prefix));
            start(cluster, TIERED);
            double cpu = fill(cluster, mib);
            if (mib == historyMib) {
                print("result produce-cpu remote=s3 flotilla=%.2f unit=s/GiB", cpu);
                if (parts.contains(Part.READ)) {
                    read(cluster, bucket, bucket.keys(prefix, "/logs/"));
                }
            }
            if (parts.contains(Part.RECOVERY)) {
                int totalMib = mib + fillActiveSegment(cluster);
                int checkpoints = bucket.keys(prefix, "/checkpoints/").size();
                await(
                        "a checkpoint of all records",
                        () -> bucket.keys(prefix, "/checkpoints/").size() > checkpoints + 1);
                print("result replace-broker history-mib=%d flotilla=%.1f unit=s", mib, replaceBroker(cluster));
                print("result restore history-mib=%d flotilla=%.1f unit=s", mib, restore(cluster, totalMib));
            }
            cluster.measured();
        }
    }

    private static void start(Cluster cluster, List<String> topicConfigs) throws IOException {
        cluster.configure(List.of("log.retention.check.interval.ms=1000"));
        if (topicConfigs.equals(TIERED)) {
            cluster.configure(REMOTE_CONFIG);
        }
        cluster.reuseDrivers();
        cluster.useVariant(Variant.SYNCED);
        cluster.start();
        List<String> configs = new ArrayList<>(topicConfigs);
        configs.add("segment.bytes=" + SEGMENT_BYTES);
        Topics.createEmpty(cluster, TOPIC, 1, configs);
    }

    /** Returns the nodes' CPU seconds per GiB, without their JIT compilers. The first quarter warms them up. */
    private double fill(Cluster cluster, int mib) throws IOException {
        int measuredMib = mib * 3 / 4;
        produce(cluster, mib - measuredMib);
        CpuTime began = CpuTime.of(cluster.pids());
        produce(cluster, measuredMib);
        return CpuTime.of(cluster.pids()).minus(began).withoutCompiler() * 1024 / measuredMib;
    }

    private void produce(Cluster cluster, int mib) throws IOException {
        try (Driver producer =
                cluster.drive("produce", TOPIC, "--partitions=1", "--records=" + mib * RECORDS_PER_MIB)) {
            producer.await("seconds");
        }
        await(
                "the deletion of the rolled segments",
                () -> cluster.segments(TOPIC).size() <= NODES);
    }

    /** A recovery copies the active segment, so it gets the same size for every history. Returns the MiB added. */
    private int fillActiveSegment(Cluster cluster) throws IOException {
        long sizeBytes = Files.size(cluster.segments(TOPIC).get(0));
        int mib = 1 + (Math.floorMod(SEGMENT_BYTES / 2 - sizeBytes, SEGMENT_BYTES) >> 20);
        produce(cluster, mib);
        return mib;
    }

    /** Stops two segments before the end, so that no record is local. */
    private void read(Cluster cluster, Bucket bucket, List<String> objects) throws IOException {
        int mib = historyMib - (2 * SEGMENT_BYTES >> 20);
        try (Driver consumer = cluster.launch(
                "read-backlog",
                "--system=FLOTILLA",
                "--bootstrap-server=" + cluster.bootstrap(),
                "--topic=" + Topics.NAME,
                "--consumers=1",
                "--records=" + mib * RECORDS_PER_MIB)) {
            for (int pass = 0; pass < WARM_UP_PASSES; pass++) {
                consumer.request("read");
            }
            for (int delayMs : List.of(50, 0)) {
                bucket.setDelay(Duration.ofMillis(delayMs));
                long beganNanos = clock.nanos();
                double download = (bucket.download(objects) >> 20) / secondsSince(beganNanos);
                CpuTime began = CpuTime.of(cluster.pids());
                beganNanos = clock.nanos();
                consumer.request("read");
                double read = mib / secondsSince(beganNanos);
                print(
                        "result cold-read delay-ms=%d flotilla=%.0f download=%.0f ratio=%.2f unit=MiB/s"
                                + " cpu-s-per-gib=%.2f",
                        delayMs,
                        read,
                        download,
                        read / download,
                        CpuTime.of(cluster.pids()).minus(began).withoutCompiler() * 1024 / mib);
            }
        }
    }

    private double replaceBroker(Cluster cluster) throws IOException {
        cluster.stop(NODES);
        cluster.deleteData(NODES, Set.of("__metadata"));
        try (var admin = new Admin(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            await("a smaller ISR", () -> isrSize(admin) < NODES);
            long beganNanos = clock.nanos();
            cluster.start(NODES);
            await("a full ISR", () -> isrSize(admin) == NODES);
            return secondsSince(beganNanos);
        }
    }

    private static int isrSize(Admin admin) {
        return Objects.requireNonNull(admin.describeTopics(List.of(TOPIC)).get(TOPIC))
                .partitions()
                .get(0)
                .isr()
                .size();
    }

    private double restore(Cluster cluster, int mib) throws IOException {
        for (int node = 1; node <= NODES; node++) {
            cluster.kill(node);
            cluster.deleteData(node, Set.of());
        }
        long beganNanos = clock.nanos();
        for (int node = 1; node <= NODES; node++) {
            cluster.restore(node);
        }
        cluster.start();
        try (var producer = new Producer(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            long offset = producer.send(ProducerRecord.of(TOPIC, "key", "value"))
                    .join()
                    .offset();
            if (offset != (long) mib * RECORDS_PER_MIB) {
                throw new IOException("the restored log ends at offset " + offset + ", not " + mib * RECORDS_PER_MIB);
            }
            return secondsSince(beganNanos);
        }
    }

    private void await(String description, Condition condition) throws IOException {
        long beganNanos = clock.nanos();
        while (!condition.holds()) {
            if (clock.nanos() - beganNanos > WAIT_MAX.toNanos()) {
                throw new IOException("timed out waiting for " + description + "; see " + clusterOptions.work());
            }
            Cluster.pause(Duration.ofMillis(200));
        }
    }
}
