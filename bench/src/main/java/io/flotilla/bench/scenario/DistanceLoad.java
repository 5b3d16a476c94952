package io.flotilla.bench.scenario;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.bench.load.LoadProducer;
import io.flotilla.bench.rpc.StubConsumer;
import io.flotilla.bench.rpc.StubPublisher;
import io.flotilla.bench.rpc.StubReader;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Series;
import io.flotilla.bench.runner.Topics;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The workloads of {@link DistanceCommand}. The clients are near node 1, and far from node 2. Used by one thread. */
final class DistanceLoad implements AutoCloseable {
    private static final String BACKLOG = "backlog";
    private static final String QUIET = "quiet";
    private static final int BACKLOG_BYTES = 400 << 20;
    private static final int STEP_BYTES = 1 << 20;
    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long MEASURE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final Map<String, String> KAFKA_TUNING =
            Map.of("max.partition.fetch.bytes", "33554432", "receive.buffer.bytes", "-1");

    private final Clock clock = new SystemClock();
    private final byte[] value = new byte[1 << 10];
    private final Cluster cluster;
    private final PrintWriter out;
    private final String near;
    private final String far;
    private final Admin admin;
    private int topics;
    private long readBytes;
    private volatile @Nullable Throwable failure;

    enum Row {
        ACKS_1,
        ACKS_ALL,
        PUBLISH,
        FETCH,
        READ,
        READ_FORWARDED,
        CONSUME,
        CONSUME_FORWARDED,
        KAFKA,
        KAFKA_TUNED,
        CATCH_UP;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private interface Transfer {
        /** Does some work, and returns the bytes that have crossed the link so far. */
        long step() throws IOException;
    }

    DistanceLoad(Cluster cluster, PrintWriter out) {
        this.cluster = cluster;
        this.out = out;
        this.near = cluster.bootstrap().split(",", -1)[0];
        this.far = cluster.bootstrap().split(",", -1)[1];
        this.admin = new Admin(Map.of("bootstrap.servers", near));
    }

    void writeBacklog() throws IOException {
        Topics.create(cluster, Topics.NAME, 1); // waits for both nodes
        create(BACKLOG, 2);
        create(QUIET, 2, 1);
        try (LoadProducer producer = producer(
                BACKLOG, Map.of("batch.size", "131072", "acks", "1", "max.in.flight.requests.per.connection", "64"))) {
            send(producer, BACKLOG_BYTES);
        }
    }

    /** Fails if the clients' connections to node 1 are delayed too, which would double the distance of some rows. */
    void requireNear(Duration roundTrip) throws IOException {
        Endpoint node = Endpoint.parse(near);
        for (int attempt = 0; attempt < 20; attempt++) {
            long startNanos = clock.nanos();
            new Socket(node.host(), node.port()).close();
            if (clock.nanos() - startNanos < roundTrip.toNanos()) {
                return;
            }
        }
        throw new IOException("connections to " + near + " are delayed, although the iptables rule exempts them");
    }

    /** In MB/s, with the kernel's default buffers. */
    double plainTcp() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket sender = new Socket(server.getInetAddress(), server.getLocalPort());
                Socket receiver = server.accept()) {
            new Thread(() -> writeUntilClosed(sender), "bench-sender").start();
            byte[] block = new byte[STEP_BYTES];
            return rate(() -> readBytes += receiver.getInputStream().read(block));
        }
    }

    private static void writeUntilClosed(Socket socket) {
        byte[] block = new byte[STEP_BYTES];
        try {
            while (true) {
                socket.getOutputStream().write(block);
            }
        } catch (IOException closed) {
            // The measurement has ended.
        }
    }

    /** In MB/s. */
    double measure(Row row) throws IOException {
        return switch (row) {
            case ACKS_1, ACKS_ALL, PUBLISH -> replicate(row);
            case FETCH -> read(LoadClients.FLOTILLA, Map.of());
            case READ -> read(new StubReader(far, BACKLOG));
            case READ_FORWARDED -> read(new StubReader(near, BACKLOG));
            case CONSUME -> read(new StubConsumer(far, BACKLOG));
            case CONSUME_FORWARDED -> read(new StubConsumer(near, BACKLOG));
            case KAFKA -> read(LoadClients.KAFKA, Map.of());
            case KAFKA_TUNED -> read(LoadClients.KAFKA, KAFKA_TUNING);
            case CATCH_UP -> catchUp();
        };
    }

    /** Measures the follower's log. With acks=1 the producer stays at most 64 MiB ahead of it. */
    private double replicate(Row row) throws IOException {
        String topic = "written" + topics++;
        create(topic, 1, 2);
        try (LoadProducer producer = row == Row.PUBLISH
                ? new StubPublisher(near, topic)
                : producer(topic, Map.of("acks", row == Row.ACKS_1 ? "1" : "all"))) {
            return rate(() -> {
                if (logBytes(1, topic) - logBytes(2, topic) < 64 << 20) {
                    send(producer, STEP_BYTES);
                } else {
                    Cluster.pause(Duration.ofMillis(5));
                }
                return logBytes(2, topic);
            });
        } finally {
            admin.deleteTopics(List.of(topic)).get(0).orThrow();
        }
    }

    /** Adds a replica on node 1, and times the writes to another partition of the same replication stream. */
    private double catchUp() throws IOException {
        try (LoadProducer quiet = producer(QUIET, Map.of())) {
            Series alone = new Series();
            Series beside = new Series();
            for (int i = 0; i < 9; i++) {
                alone.add(timeWrite(quiet));
            }
            reassign(2, 1);
            double rate = rate(() -> {
                beside.add(timeWrite(quiet));
                return logBytes(1, BACKLOG);
            });
            reassign(2);
            out.printf(
                    Locale.ROOT,
                    "  a write takes %.0f ms alone, %.0f ms beside catch-up%n",
                    alone.median(),
                    beside.median());
            return rate;
        }
    }

    private Figure timeWrite(LoadProducer producer) throws IOException {
        long startNanos = clock.nanos();
        send(producer, value.length);
        producer.flush();
        return new Figure((clock.nanos() - startNanos) / 1e6, 0);
    }

    private double read(LoadClients library, Map<String, String> settings) throws IOException {
        return read(library.client().consumer(far, BACKLOG, 1, settings, bytes -> {}));
    }

    private double read(LoadConsumer consumer) throws IOException {
        try (consumer) {
            return rate(() -> readBytes += consumer.awaitRecords().valueBytes());
        }
    }

    /** A fast transfer is timed from a quarter of the backlog's size to all of it. */
    private double rate(Transfer transfer) throws IOException {
        readBytes = 0;
        transfer.step();
        long startBytes = run(transfer, WARM_UP_NANOS, BACKLOG_BYTES / 4);
        long startNanos = clock.nanos();
        return (run(transfer, MEASURE_NANOS, BACKLOG_BYTES) - startBytes) * 1e3 / (clock.nanos() - startNanos);
    }

    private long run(Transfer transfer, long nanos, long bytesMax) throws IOException {
        long startNanos = clock.nanos();
        long bytes;
        do {
            bytes = transfer.step();
        } while (bytes < bytesMax && clock.nanos() - startNanos < nanos);
        return bytes;
    }

    private LoadProducer producer(String topic, Map<String, String> settings) {
        return LoadClients.FLOTILLA.client().producer(near, topic, settings);
    }

    private void send(LoadProducer producer, int bytes) throws IOException {
        for (int sent = 0; sent < bytes; sent += value.length) {
            producer.send(0, value, error -> failure = error == null ? failure : error);
        }
        if (failure != null) {
            throw new IOException("a write failed: " + failure, failure);
        }
    }

    private void create(String topic, Integer... replicas) {
        var created = new NewTopic(topic, 0, 0, Map.of("durability", "replicated"), Map.of(0, List.of(replicas)));
        admin.createTopics(List.of(created)).get(0).orThrow();
    }

    private void reassign(Integer... replicas) {
        admin.alterPartitionReassignments(Map.of(new TopicPartition(BACKLOG, 0), List.of(replicas)))
                .get(0)
                .orThrow();
    }

    private long logBytes(int node, String topic) throws IOException {
        return cluster.segments(topic + "-").stream()
                .filter(segment -> segment.toString().contains("/node-" + node + "/"))
                .mapToLong(segment -> segment.toFile().length())
                .sum();
    }

    @Override
    public void close() {
        admin.close();
    }
}
