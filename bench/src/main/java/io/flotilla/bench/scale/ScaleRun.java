package io.flotilla.bench.scale;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.failover.SteadyLoad;
import io.flotilla.bench.rpc.MetadataWatchers;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/** Runs the operations at one size, on one cluster. Used by one thread. */
final class ScaleRun implements Closeable {
    private static final String BYSTANDER = "bystander";
    private static final String WATCHED = "watched";
    private static final String SEGMENTED = "segmented";
    private static final int BYSTANDER_RATE = 100;
    private static final int TOPIC_PARTITIONS = 100;
    private static final int SEGMENTED_PARTITIONS = 10;
    private static final int METADATA_REQUESTS = 20;
    private static final int METADATA_INTERVAL_MS = 100;
    private static final int WATCHED_CHANGES = 3;
    private static final int WATCHED_INTERVAL_MS = 1_000;

    private final Cluster cluster;
    private final int size;
    private final Admin admin;
    private final Deadline deadline;

    /** The node that is killed and restarted. Of three, it is not the controller, and has no bystander replica. */
    private final int victim;

    /** The bystander's leader, which also gets the connections, watches and Metadata requests. */
    private final int observed;

    private final Router router;
    private final TopicSet topics;
    private final SteadyLoad bystander;
    private final Meter meter;
    private long heapBeforeCreate;
    private long watchedRetentionMs = Duration.ofDays(30).toMillis();

    /** Waits for a cluster that has been started, and starts the bystander. */
    ScaleRun(Cluster cluster, int size, Duration timeout, Meter.Settings settings) throws IOException {
        this.cluster = cluster;
        this.size = size;
        this.deadline = new Deadline(timeout);
        int adminTimeoutMs = (int) timeout.multipliedBy(2).toMillis(); // the deadline expires first
        this.admin = Admin.create(Map.of(
                "bootstrap.servers",
                cluster.bootstrap(),
                "request.timeout.ms",
                adminTimeoutMs,
                "default.api.timeout.ms",
                adminTimeoutMs,
                "reconnect.backoff.max.ms",
                100));
        try {
            int controller = awaitController();
            this.observed = controller % cluster.size() + 1;
            this.victim = observed % cluster.size() + 1;
            this.router = new Router(cluster, observed, deadline);
            List<NewTopic> all = new ArrayList<>();
            for (int first = 0; first < size; first += TOPIC_PARTITIONS) {
                all.add(replicated("scale-" + all.size(), Math.min(TOPIC_PARTITIONS, size - first)));
            }
            this.topics = topicSet(all);
            List<Integer> survivors = Stream.of(observed, controller).distinct().toList();
            topicSet(List.of(new NewTopic(BYSTANDER, Map.of(0, survivors)))).create();
            cluster.useKafkaClient(true);
            this.bystander = new SteadyLoad(cluster.drive("steady-load", BYSTANDER, "--rate=" + BYSTANDER_RATE));
        } catch (IOException | RuntimeException e) {
            admin.close(Duration.ZERO);
            throw e;
        }
        this.meter = new Meter(cluster, bystander, deadline, settings);
    }

    private int awaitController() throws IOException {
        while (deadline.await(admin.describeCluster().nodes(), "the nodes to start")
                        .size()
                < cluster.size()) {
            deadline.backOff("not every broker has registered");
        }
        return deadline.await(admin.describeMetadataQuorum().quorumInfo(), "DescribeQuorum")
                .leaderId();
    }

    private NewTopic replicated(String name, int partitions) {
        return new NewTopic(name, partitions, (short) cluster.size())
                .configs(Map.of("min.insync.replicas", Integer.toString(Math.min(2, cluster.size()))));
    }

    private TopicSet topicSet(List<NewTopic> members) {
        return new TopicSet(admin, router, deadline, members);
    }

    /** Warms up the bystander, and returns its latency on the otherwise idle cluster. */
    SteadyLoad.AckLatency warmUp() throws IOException {
        bystander.warmUp(0, 3 * BYSTANDER_RATE);
        bystander.watch();
        bystander.warmUp(0, BYSTANDER_RATE);
        return bystander.latency();
    }

    /** Runs and verifies an operation. Those before it in its {@link Operation#plan} must have run. */
    Cost run(Operation operation) throws IOException {
        router.close();
        deadline.restart();
        return switch (operation) {
            case CONNECTIONS, GRPC_CONNECTIONS -> connections(operation);
            case WATCHERS -> watchers();
            case SEGMENTS -> segments();
            case CREATE -> create();
            case FILL -> withHeap(meter.once(operation, topics::append));
            case METADATA ->
                withHeap(meter.repeated(
                        operation,
                        METADATA_REQUESTS,
                        METADATA_INTERVAL_MS,
                        () -> router.timeFullMetadata(topics.partitions())));
            case FAILOVER -> failover();
            case RESTART -> restart();
            case LEADERS -> withHeap(meter.once(operation, this::awaitPreferredLeaders));
            case READ -> withHeap(meter.once(operation, topics::verify));
            case DELETE_RECORDS ->
                withHeap(meter.once(operation, () -> {
                    topics.deleteRecords();
                    topics.awaitEmpty();
                }));
            case RETENTION -> retention();
        };
    }

    private Cost connections(Operation operation) throws IOException {
        long heapBefore = meter.liveHeap(observed);
        List<Connection> connections = new ArrayList<>();
        try {
            Cost cost = meter.once(operation, () -> {
                while (connections.size() < size) {
                    var connection = new Connection(cluster.endpoint(observed), deadline);
                    connections.add(connection);
                    if (operation == Operation.CONNECTIONS) {
                        connection.exchangeApiVersions();
                    } else {
                        connection.exchangeHttp2Settings();
                    }
                }
            });
            return withHeap(cost, heapBefore);
        } finally {
            for (Connection connection : connections) {
                connection.close();
            }
        }
    }

    private Cost watchers() throws IOException {
        TopicSet watched = topicSet(List.of(replicated(WATCHED, TOPIC_PARTITIONS)));
        watched.create();
        long heapBefore = meter.liveHeap(observed);
        try (var watchers = new MetadataWatchers(cluster.endpoint(observed), WATCHED, size)) {
            deadline.await(watchers.received(), "the watches' snapshots");
            Cost cost = meter.repeated(Operation.WATCHERS, WATCHED_CHANGES, WATCHED_INTERVAL_MS, () -> {
                String value = Long.toString(++watchedRetentionMs);
                watchers.expect(value);
                double startMs = deadline.elapsedMs();
                watched.setRetentionMs(value);
                deadline.await(watchers.received(), "the watches' updates");
                return deadline.elapsedMs() - startMs;
            });
            return withHeap(cost, heapBefore);
        } finally {
            deadline.restart();
            watched.delete();
        }
    }

    /** The shutdown is clean, because Kafka would otherwise recover every segment written in the last minute. */
    private Cost segments() throws IOException {
        Map<Integer, List<Integer>> replicas = new HashMap<>();
        IntStream.range(0, SEGMENTED_PARTITIONS).forEach(partition -> replicas.put(partition, List.of(victim)));
        TopicSet segmented = topicSet(List.of(new NewTopic(SEGMENTED, replicas).configs(Map.of("segment.ms", "1"))));
        segmented.create();
        try {
            segmented.append();
            long heapBefore = meter.liveHeap(victim);
            for (int written = SEGMENTED_PARTITIONS; written < size; written += SEGMENTED_PARTITIONS) {
                segmented.append();
            }
            double heapGrowth = (double) (meter.liveHeap(victim) - heapBefore);
            cluster.stop(victim);
            Cost cost = meter.once(Operation.SEGMENTS, () -> {
                cluster.start(victim);
                segmented.awaitServed();
            });
            int files = cluster.segments(SEGMENTED).size();
            if (files < size) {
                throw new IOException("expected " + size + " segments, but found " + files);
            }
            if (cost.failure().isEmpty()) {
                segmented.verify();
            }
            return cost.withHeap((double) meter.liveHeap(victim), heapGrowth / size);
        } finally {
            deadline.restart();
            segmented.delete();
        }
    }

    private Cost create() throws IOException {
        // Class loading would otherwise inflate the smaller size's figures.
        TopicSet warmUp = topicSet(List.of(replicated("warm-up", 4 * cluster.size())));
        warmUp.create();
        warmUp.append();
        warmUp.verify();
        warmUp.deleteRecords();
        heapBeforeCreate = meter.liveHeap(observed);
        return withHeap(meter.once(Operation.CREATE, topics::create));
    }

    private Cost failover() throws IOException {
        awaitPreferredLeaders();
        return withHeap(meter.once(Operation.FAILOVER, () -> {
            cluster.kill(victim);
            topics.append();
        }));
    }

    private Cost restart() throws IOException {
        if (cluster.livePids().containsKey(victim)) {
            cluster.kill(victim);
        }
        if (cluster.size() > 1) {
            router.awaitMetadata(
                    topics.partitions(), partition -> !partition.isrNodes().contains(victim));
        }
        Cost cost = meter.once(Operation.RESTART, () -> {
            cluster.start(victim);
            if (cluster.size() > 1) {
                router.awaitMetadata(
                        topics.partitions(), partition -> partition.isrNodes().contains(victim));
            } else {
                topics.awaitServed();
            }
        });
        // On three nodes, the leaders are returning by now, and a full collection would hide part of their time.
        return cluster.size() > 1 ? cost : withHeap(cost);
    }

    private void awaitPreferredLeaders() throws IOException {
        router.awaitMetadata(
                topics.partitions(),
                partition -> partition.leaderId() == partition.replicaNodes().get(0));
        topics.awaitServed();
    }

    private Cost retention() throws IOException {
        topics.append();
        return withHeap(meter.once(Operation.RETENTION, () -> {
            topics.setRetentionMs("1");
            topics.awaitEmpty();
        }));
    }

    private Cost withHeap(Cost cost) throws IOException {
        return withHeap(cost, heapBeforeCreate);
    }

    private Cost withHeap(Cost cost, long bytesBefore) throws IOException {
        double bytes = (double) meter.liveHeap(observed);
        return cost.withHeap(bytes, cost.failure().isEmpty() ? (bytes - bytesBefore) / size : Double.NaN);
    }

    @Override
    public void close() throws IOException {
        bystander.close();
        admin.close(Duration.ZERO);
        router.close();
    }
}
