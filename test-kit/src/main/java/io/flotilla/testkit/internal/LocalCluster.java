package io.flotilla.testkit.internal;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.client.Admin;
import io.flotilla.client.ClusterDescription;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicResult;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The nodes of a local cluster and their files, with methods to wait for cluster states. Not thread-safe. */
public class LocalCluster<N extends TestNode> implements AutoCloseable {
    protected static final Duration READY = Duration.ofMinutes(2);
    private static final int PROBE_TIMEOUT_MS = 5_000;

    protected final ClusterLayout layout;
    private final Path folder;
    private final Runnable beforePoll;
    private final Map<Integer, N> nodes = new TreeMap<>();
    private @Nullable Admin admin;
    private boolean failed;

    public LocalCluster(ClusterLayout layout, Path folder) {
        this(layout, folder, () -> {});
    }

    /** @param beforePoll ends a wait early by throwing */
    public LocalCluster(ClusterLayout layout, Path folder, Runnable beforePoll) {
        this.beforePoll = beforePoll;
        this.layout = layout;
        this.folder = folder;
    }

    public ClusterLayout layout() {
        return layout;
    }

    /** The folder for a node's files. */
    public Path home(int id) {
        return folder.resolve("node-" + id);
    }

    /** Adds a node, or replaces one that is not running. */
    public void put(int id, N node) {
        nodes.put(id, node);
    }

    /** A shared client, closed with the cluster. */
    public Admin admin() {
        if (admin == null) {
            admin = new Admin(config(Map.of("default.api.timeout.ms", "5000")));
        }
        return admin;
    }

    public N node(int id) {
        return Objects.requireNonNull(nodes.get(id), () -> "no node " + id);
    }

    public List<N> nodes() {
        return List.copyOf(nodes.values());
    }

    public Path folder() {
        return folder;
    }

    /** A client configuration: the given keys and bootstrap.servers. */
    public Map<String, String> config(Map<String, String> more) {
        Map<String, String> config = new TreeMap<>(more);
        config.put("bootstrap.servers", layout.bootstrapServers());
        return config;
    }

    public PartitionDescription partition(String topic, int number) {
        return Objects.requireNonNull(admin().describeTopics(List.of(topic)).get(topic))
                .partitions()
                .get(number);
    }

    /** Waits until the partition has a leader, and describes it. */
    public PartitionDescription awaitLeader(String topic, int number) {
        List<PartitionDescription> seen = new ArrayList<>();
        await(topic + "-" + number + " has a leader", () -> {
            seen.add(partition(topic, number));
            return seen.get(seen.size() - 1).leader() > 0;
        });
        return seen.get(seen.size() - 1);
    }

    public int leader(String topic, int number) {
        return awaitLeader(topic, number).leader();
    }

    /** Waits until another broker leads the partition in a later epoch. */
    public void awaitOtherLeader(String topic, PartitionDescription before) {
        await(topic + "-" + before.partition() + " is led by another broker than " + before.leader(), () -> {
            PartitionDescription now = partition(topic, before.partition());
            return now.leader() > 0 && now.leader() != before.leader() && now.leaderEpoch() > before.leaderEpoch();
        });
    }

    /** Waits until this many brokers are unfenced and a controller is active. */
    public void awaitReady(int serving) {
        awaitNoneMissing(() -> lackingBrokers(serving));
    }

    private String lackingBrokers(int wanted) {
        ClusterDescription cluster = admin().describeCluster();
        long serving = cluster.brokers().stream()
                .filter(broker -> !broker.fenced() && !broker.shuttingDown())
                .count();
        return serving < wanted
                ? serving + " of " + wanted + " brokers serve"
                : cluster.controllerId() < 0 ? "there is no active controller" : "";
    }

    /** Waits until all brokers are unfenced and every replica is in sync. */
    public void awaitFullIsr() {
        awaitReady(layout.brokers().size());
        awaitNoneMissing(() -> admin().describeTopics().values().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .filter(partition ->
                                partition.isr().size() < partition.replicas().size())
                        .map(partition -> topic.name() + "-" + partition.partition() + " lacks replicas: ISR "
                                + partition.isr() + " of " + partition.replicas()))
                .collect(Collectors.joining(", ")));
    }

    /** Waits until every voter has the whole metadata log, so that the quorum can lose any one of them. */
    public void awaitVotersInSync() {
        awaitNoneMissing(() -> admin().describeQuorum().voters().stream()
                .filter(voter -> voter.lag() != 0)
                .map(voter -> "controller " + voter.id() + " lags by " + voter.lag())
                .collect(Collectors.joining(", ")));
    }

    /** Waits until the node itself reports ready; other nodes may still describe its previous run. */
    public void awaitNodeReady(int id) {
        await("node " + id + " is ready", () -> {
            if (!node(id).isRunning()) {
                throw new IllegalStateException("node " + id + " exited during startup:\n" + node(id).tail());
            }
            return isReady(id);
        });
    }

    private boolean isReady(int id) {
        try {
            URL url = URI.create("http://" + layout.http(id) + "/health/ready").toURL();
            HttpURLConnection probe = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
            probe.setConnectTimeout(PROBE_TIMEOUT_MS);
            probe.setReadTimeout(PROBE_TIMEOUT_MS);
            probe.setRequestProperty("Connection", "close");
            try {
                return probe.getResponseCode() == HttpURLConnection.HTTP_OK;
            } finally {
                probe.disconnect();
            }
        } catch (IOException e) {
            return false;
        }
    }

    /** Creates a topic and waits until every replica has its log; throws FlotillaException if it is rejected. */
    public TopicDescription createTopic(NewTopic topic) {
        String name = topic.name();
        int[] attempts = {0};
        List<TopicResult> results = new ArrayList<>();
        await("topic " + name + " is created", () -> {
            attempts[0]++;
            return results.addAll(admin().createTopics(List.of(topic)));
        });
        FlotillaError error = results.get(0).error().orElse(null);
        // An attempt that timed out may have created it.
        if (error != null && !(attempts[0] > 1 && error.code() == ErrorCode.TOPIC_ALREADY_EXISTS)) {
            throw error.exception();
        }
        await(
                "the replicas of " + name + " are online",
                () -> admin().verifyReplicas(name, List.of()).stream()
                        .allMatch(replica -> replica.error().isEmpty()));
        return Objects.requireNonNull(admin().describeTopics(List.of(name)).get(name));
    }

    /** Creates __consumer_offsets with a coordinator lookup, and waits until all its replicas are in sync. */
    public void createOffsetsTopic() {
        try (Consumer consumer = new Consumer(config(Map.of("group.id", "flotilla-test-kit")))) {
            await("a group has a coordinator", () -> {
                consumer.committed(
                        Set.of(new TopicPartition(InternalTopics.CONSUMER_OFFSETS, 0)),
                        Duration.ofMillis(PROBE_TIMEOUT_MS));
                return true;
            });
        }
        awaitFullIsr();
    }

    private void await(String condition, BooleanSupplier holds) {
        awaitNoneMissing(() -> holds.getAsBoolean() ? "" : condition);
    }

    private void awaitNoneMissing(Supplier<String> lacking) {
        Await.untilNoneMissing(READY, () -> {
            beforePoll.run();
            return lacking.get();
        });
    }

    /** Prints the end of each node's log, and keeps the files when the cluster is closed. */
    public void reportFailure() {
        failed = true;
        nodes.forEach((id, node) -> System.err.println("---- node " + id + "\n" + node.tail()));
        System.err.println("---- node files are kept in " + folder);
    }

    protected boolean hasFailed() {
        return failed;
    }

    @Override
    public void close() {
        // A test that timed out leaves its thread interrupted, which would cut the shutdown short.
        boolean interrupted = Thread.interrupted();
        try {
            if (admin != null) {
                admin.close();
            }
            nodes.values().forEach(TestNode::close);
            if (!failed && Files.exists(folder)) {
                MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
