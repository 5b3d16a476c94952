package io.flotilla.bench.runner;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CpuTime;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.cluster.WireBytes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** One round of one variant. Samples CPU time and profiles between the end of the warm-up and the end of the load. */
public record Round(String name, String topic, LoadOptions options) {
    public static final String WIRE_BYTES = "wire_bytes_per_byte";
    public static final String RECORDS_PER_SECOND = "records_per_s";

    private static final Set<String> WRITERS = Set.of("produce", "publish", "keyed");
    private static final Duration QUIET_SAMPLE = Duration.ofMillis(200);
    private static final double QUIET_CORES = 0.25;
    private static final int QUIET_SAMPLES_MAX = 15;

    /** Waits for earlier writeback and for the nodes' JIT compilation, so that they do not affect the next round. */
    public static void settle(Path work, List<Long> nodes) throws IOException {
        settle(work, nodes, QUIET_CORES);
    }

    /** @param quietCores the CPU use of all nodes at which they count as idle */
    public static void settle(Path work, List<Long> nodes, double quietCores) throws IOException {
        Cluster.syncFileSystem(work);
        for (int i = 0; i < QUIET_SAMPLES_MAX; i++) {
            CpuTime before = CpuTime.of(nodes);
            Cluster.pause(QUIET_SAMPLE);
            if (CpuTime.of(nodes).minus(before).total() <= quietCores * QUIET_SAMPLE.toMillis() / 1e3) {
                return;
            }
        }
    }

    public int partitions(int byDefault) {
        return Objects.requireNonNullElse(options.partitions, byDefault);
    }

    public int batchSize(int byDefault) {
        return Objects.requireNonNullElse(options.batchSize, byDefault);
    }

    public int rate(int byDefault) {
        return options.rateFactor * Objects.requireNonNullElse(options.rate, byDefault);
    }

    /** Runs a timed load generator; the metric named by {@code headline} becomes the figure's value. */
    public Figure measure(Cluster cluster, String headline, String command, String... arguments) throws IOException {
        return measure(cluster, command, arguments, false, driver -> sample(cluster, driver, headline));
    }

    /** As {@link #measure}, and then fails unless the load generator verifies what it has written. */
    public Figure measureAndVerify(Cluster cluster, String headline, String command, String... arguments)
            throws IOException {
        return measure(cluster, command, arguments, true, driver -> sample(cluster, driver, headline));
    }

    public Figure measure(
            Cluster cluster, String command, String[] arguments, boolean verify, FlameGraphs.Sampler sampler)
            throws IOException {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add("--warm-up=" + options.warmUp);
        all.add("--duration=" + options.duration);
        try (Driver driver = cluster.drive(command, topic, all.toArray(String[]::new))) {
            driver.await("warm");
            long writtenBefore = cluster.writtenBytes();
            Figure figure = options.flameGraphs.record(name, cluster.pids(), driver, sampler);
            if (WRITERS.contains(command) && cluster.variant() != Variant.NOOP) {
                double replicatedBytes = figure.metric("gb") * 1e9 * cluster.size();
                figure = figure.with(
                        "disk_written_bytes_per_byte", (cluster.writtenBytes() - writtenBefore) / replicatedBytes);
            }

            if (verify) {
                driver.signal();
                driver.await("verified");
            }
            return figure;
        }
    }

    public static Figure sample(Cluster cluster, Driver driver, String headline) throws IOException {
        WireBytes wireBefore = cluster.wireBytes();
        CpuTime brokersBefore = CpuTime.of(cluster.pids());
        CpuTime clientBefore = CpuTime.of(List.of(driver.pid()));
        driver.signal();
        String measured = driver.await("measured");
        CpuTime brokers = CpuTime.of(cluster.pids()).minus(brokersBefore);
        CpuTime client = CpuTime.of(List.of(driver.pid())).minus(clientBefore);
        Map<String, Double> metrics = new TreeMap<>();
        for (String metric : measured.split(" ", -1)) {
            String[] pair = metric.split("=", 2);
            metrics.put(pair[0], Double.valueOf(pair[1]));
        }
        if (headline.equals(RECORDS_PER_SECOND)) {
            double millions = Objects.requireNonNull(metrics.get("records")) / 1e6;
            metrics.put("broker_cpu_us_per_record", brokers.withoutCompiler() / millions);
            metrics.put("client_cpu_us_per_record", client.withoutCompiler() / millions);
        }
        double gigabytes = Objects.requireNonNull(metrics.get("gb"));
        metrics.put("broker_cpu_s_per_gb", brokers.withoutCompiler() / gigabytes);
        metrics.put("broker_compiler_s", brokers.compiler());
        metrics.put("client_cpu_s_per_gb", client.withoutCompiler() / gigabytes);
        metrics.put("client_compiler_s", client.compiler());
        metrics.put(WIRE_BYTES, cluster.wireBytes().since(wireBefore) / 1e9 / gigabytes);
        return new Figure(Objects.requireNonNull(metrics.get(headline)), brokers.total(), metrics);
    }
}
