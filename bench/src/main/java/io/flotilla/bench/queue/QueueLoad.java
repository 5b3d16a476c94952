package io.flotilla.bench.queue;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CpuTime;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.FlameGraphs;
import io.flotilla.bench.runner.Topics;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A load generator that fills and drains a queue, and the nodes that serve it. Used by one thread. */
final class QueueLoad implements AutoCloseable {
    private static final int RECORDS_MIN = 5_000;

    /** Bounds the disk space of a round, and the time that consumers hold their prefetched records during its fill. */
    private static final int RECORDS_MAX = 4_000_000;

    private static final int JOIN_SECONDS = 300;

    private final Clock clock = new SystemClock();
    private final Driver driver;
    private final List<Long> nodes;
    private double recordsPerSecond;

    /** @param consumers those that received records */
    record Drained(long records, double seconds, int consumers) {}

    /** Closes the driver when it is closed. */
    QueueLoad(Driver driver, List<Long> nodes) {
        this.driver = driver;
        this.nodes = nodes;
    }

    /** Creates a topic, and starts a load generator for it. */
    static QueueLoad start(Cluster cluster, String topic, Client client, int partitions, String[] arguments)
            throws IOException {
        Topics.create(cluster, topic, partitions);
        cluster.useKafkaClient(client == Client.KAFKA);
        String[] all = Stream.concat(Stream.of("--partitions=" + partitions), Stream.of(arguments))
                .toArray(String[]::new);
        return new QueueLoad(cluster.drive("queue", topic, all), cluster.pids());
    }

    void fill(int records) throws IOException {
        driver.writeLine("fill " + records);
        driver.await("filled");
    }

    /** Fills in a backlog that would take this long to drain at the previous rate. */
    void fillFor(double seconds) throws IOException {
        fill((int) Math.max(RECORDS_MIN, Math.min(RECORDS_MAX, recordsPerSecond * seconds)));
    }

    /** Fails if a record is accepted twice, or too few are accepted. */
    Drained drain(int leftMax) throws IOException {
        driver.writeLine("drain " + leftMax);
        String[] fields = driver.await("drained").split(" ", -1);
        var drained =
                new Drained(Long.parseLong(fields[0]), Double.parseDouble(fields[1]), Integer.parseInt(fields[2]));
        recordsPerSecond = drained.records() / drained.seconds();
        return drained;
    }

    /** Fills and drains until all consumers have joined, and then for the given time. */
    void warmUp(int consumers, int seconds) throws IOException {
        long deadline = clock.nanos() + TimeUnit.SECONDS.toNanos(JOIN_SECONDS);
        int joined = 0;
        while (joined < consumers) {
            if (clock.nanos() > deadline) {
                throw new IOException("only " + joined + " of " + consumers + " consumers received records");
            }
            fillFor(1);
            joined = drain(0).consumers();
        }
        deadline = clock.nanos() + TimeUnit.SECONDS.toNanos(seconds);
        while (clock.nanos() < deadline) {
            fillFor(2);
            drain(0);
        }
    }

    /** Drains the whole backlog, and samples CPU time. */
    Figure measure(FlameGraphs flameGraphs, String round) throws IOException {
        return flameGraphs.record(round, nodes, driver, unused -> sample());
    }

    private Figure sample() throws IOException {
        CpuTime brokersBefore = CpuTime.of(nodes);
        CpuTime clientBefore = CpuTime.of(List.of(driver.pid()));
        Drained drained = drain(0);
        CpuTime brokers = CpuTime.of(nodes).minus(brokersBefore);
        CpuTime client = CpuTime.of(List.of(driver.pid())).minus(clientBefore);

        Map<String, Double> metrics = new TreeMap<>(Map.of(
                "records",
                (double) drained.records(),
                "consumers",
                (double) drained.consumers(),
                "broker_cpu_us_per_record",
                brokers.withoutCompiler() * 1e6 / drained.records(),
                "broker_compiler_s",
                brokers.compiler(),
                "client_cpu_us_per_record",
                client.withoutCompiler() * 1e6 / drained.records()));
        return new Figure(recordsPerSecond, brokers.total(), metrics);
    }

    List<Long> nodes() {
        return nodes;
    }

    @Override
    public void close() {
        driver.close();
    }
}
