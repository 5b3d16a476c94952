package io.flotilla.system.support;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.client.NewTopic;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.server.remote.ObjectStoreClient;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.LocalCluster;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Remote storage in a directory, with small objects and short intervals. */
public final class RemoteFixture {
    /** Topic configs that delete each closed segment once it is uploaded. A segment rolls after 1 MiB or 100 ms. */
    public static final Map<String, String> TIERED = Map.of(
            "remote.storage.enable", "true",
            "segment.bytes", "1048576",
            "segment.ms", "100",
            "local.retention.bytes", "1",
            "file.delete.delay.ms", "0");

    private RemoteFixture() {}

    /** Mutable server keys, with backups off. The bucket must exist. */
    public static Map<String, String> properties(Path bucket) {
        return new TreeMap<>(Map.of(
                "remote.storage.uri", bucket.toUri().toString(),
                "remote.storage.object.bytes", "16384",
                "remote.log.manager.task.interval.ms", "50",
                "remote.storage.sweep.interval.ms", "500",
                "log.retention.check.interval.ms", "100",
                "backup.interval.ms", "0"));
    }

    /** A cluster that is not started yet. */
    public static InProcessCluster cluster(int nodes, Path bucket, Map<String, String> overrides) {
        Map<String, String> properties = properties(bucket);
        properties.putAll(overrides);
        return InProcessCluster.ofNodes(nodes, properties);
    }

    /** The bucket as a command opens it. The caller closes it. */
    public static ObjectStoreClient open(Path bucket, Consumer<String> notes) throws ConfigException {
        var config = NodeConfig.of(
                "test",
                ServerProperties.of(
                        "test",
                        Map.of(
                                "process.roles", "broker",
                                "node.id", "0",
                                "cluster.id", "unused",
                                "log.dirs", "unused",
                                "controller.quorum.bootstrap.servers", "unused:1",
                                "remote.storage.uri", bucket.toUri().toString()),
                        Map.of()));
        return ObjectStoreClient.openForCommand(config.remote().orElseThrow(), notes);
    }

    /** Retries, because a broker waits only briefly for the cluster's generation. */
    public static void createTieredTopic(
            LocalCluster<?> cluster, String name, int partitions, int replicas, Map<String, String> more) {
        Map<String, String> configs = new TreeMap<>(TIERED);
        configs.putAll(more);
        Await.until("topic " + name + " is created", Duration.ofSeconds(60), () -> {
            cluster.createTopic(new NewTopic(name, partitions, replicas).withConfigs(configs));
            return true;
        });
    }

    /** The sorted objects in a folder of every generation: "logs", "backup" or "checkpoints". */
    public static List<Path> objects(Path bucket, String folder) {
        return children(bucket.toFile())
                .flatMap(RemoteFixture::children)
                .flatMap(generation -> files(new File(generation, folder)))
                .map(File::toPath)
                .sorted()
                .toList();
    }

    /** Waits for a checkpoint of all that is written so far. */
    public static void awaitCheckpoint(Path bucket) {
        long nowMs = System.currentTimeMillis();
        Await.until(
                "a checkpoint is written",
                Duration.ofSeconds(90),
                () -> objects(bucket, "checkpoints").stream()
                        .flatMap(object -> CheckpointKey.parse(object.toString()).stream())
                        .anyMatch(key -> key.timeMs() > nowMs));
    }

    /** Saves the wait for the heartbeats of stopped clusters to expire. */
    public static void expireHeartbeats(Path bucket) {
        objects(bucket, "heartbeat").forEach(heartbeat -> heartbeat.toFile().delete());
    }

    /** The base offset of a replica's first segment on disk; 0 if it has none. */
    public static long localStart(LocalCluster<?> cluster, int nodeId, String topic, int partition) {
        return localStart(cluster.home(nodeId).resolve("data"), topic, partition);
    }

    public static long localStart(Path logDir, String topic, int partition) {
        return children(logDir.toFile())
                .filter(log -> log.getName().startsWith(topic + "-" + partition + "."))
                .flatMap(RemoteFixture::children)
                .map(File::getName)
                .filter(name -> name.matches("\\d+\\.log"))
                .mapToLong(name -> Long.parseLong(name.replace(".log", "")))
                .min()
                .orElse(0);
    }

    private static Stream<File> files(File tree) {
        return tree.isFile() ? Stream.of(tree) : children(tree).flatMap(RemoteFixture::files);
    }

    /** Empty for a folder that a node has just deleted. */
    private static Stream<File> children(File folder) {
        return Stream.ofNullable(folder.listFiles()).flatMap(Stream::of);
    }
}
