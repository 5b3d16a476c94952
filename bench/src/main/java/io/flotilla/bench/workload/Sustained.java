package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CpuTime;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.LoadOptions;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A long produce round that is timed until its data is on disk. It counts the CPU time of the whole machine, because
 * the kernel's writeback is not charged to any process.
 */
record Sustained(String name, Produce produce) implements SharedWorkload {
    private static final int SECONDS_MIN = 30;

    /** Ends a round early, counting all replicas. Retention could instead delete data that never reached the disk. */
    private static final long WRITTEN_BYTES_MAX = 40_000_000_000L;

    /** Leaves room for the second before the measurement, batch headers, journals and the brokers' disk reserve. */
    private static final long FREE_BYTES_MIN = 48_000_000_000L;

    @Override
    public String description() {
        return produce.description() + ", for at least " + SECONDS_MIN + " s and until the data is on disk";
    }

    @Override
    public int nodes() {
        return produce.nodes();
    }

    @Override
    public String unit() {
        return produce.unit();
    }

    @Override
    public List<Variant> variants() {
        return Variant.DEFAULTS;
    }

    /** It would evict the other rows' topics from the page cache. */
    @Override
    public boolean runsAlone() {
        return true;
    }

    @Override
    public void requireDisk(Path work) throws IOException {
        requireFree(work, Files.getFileStore(Files.createDirectories(work)).getUsableSpace());
    }

    void requireFree(Path work, long freeBytes) throws IOException {
        if (freeBytes < FREE_BYTES_MIN) {
            throw new IOException("%s needs %d GB of free disk, but %s has %d GB; free some, or name only other rows"
                    .formatted(name, FREE_BYTES_MIN / 1_000_000_000, work, freeBytes / 1_000_000_000));
        }
    }

    @Override
    public List<Integer> batchSizes(Variant variant) {
        return produce.batchSizes(variant);
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        produce.prepare(cluster, round);
    }

    @Override
    public Figure warmUp(Cluster cluster, Round round) throws IOException {
        return round.measureAndVerify(cluster, "mb_per_s", "produce", arguments(cluster, round));
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        int secondsMin = cluster.variant() == Variant.KAFKA_FSYNC ? KAFKA_FSYNC_SECONDS : SECONDS_MIN;
        LoadOptions options = round.options().withTimes(1, Math.max(secondsMin, round.options().duration));
        return new Round(round.name(), round.topic(), options)
                .measure(
                        cluster,
                        "produce",
                        arguments(cluster, round),
                        true,
                        driver -> sampleUntilOnDisk(cluster, driver));
    }

    private String[] arguments(Cluster cluster, Round round) {
        return produce.arguments(cluster, round, WRITTEN_BYTES_MAX / nodes());
    }

    private static Figure sampleUntilOnDisk(Cluster cluster, Driver driver) throws IOException {
        Clock clock = new SystemClock();
        cluster.syncFileSystem();
        double machineBefore = CpuTime.machineSeconds();
        long start = clock.nanos();
        Figure acknowledged = Round.sample(cluster, driver, "mb_per_s");
        cluster.syncFileSystem();
        double seconds = (clock.nanos() - start) / 1e9;
        Map<String, Double> metrics = new TreeMap<>(acknowledged.metrics());
        double gigabytes = Objects.requireNonNull(metrics.get("gb"));
        metrics.put("machine_cpu_s_per_gb", (CpuTime.machineSeconds() - machineBefore) / gigabytes);
        metrics.put("until_on_disk_s", seconds);
        return new Figure(gigabytes * 1e3 / seconds, acknowledged.cpuSeconds(), metrics);
    }

    /** Warms up on another topic and deletes it, so that the disk holds the data of only one phase. */
    @Override
    public Figure measure(Cluster cluster, Round round) throws IOException {
        cluster.start();
        cluster.reuseDrivers();
        if (round.options().warmUp > 0) {
            Round first =
                    new Round(round.name(), round.topic() + "0", round.options().withTimes(0, round.options().warmUp));
            prepare(cluster, first);
            warmUp(cluster, first);
            cluster.deleteTopic(first.topic());
        }
        prepare(cluster, round);
        return run(cluster, round);
    }
}
