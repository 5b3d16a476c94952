package io.flotilla.chaos.scenario;

import io.flotilla.chaos.checker.RestoreChecker;
import io.flotilla.chaos.cluster.ContainerCluster;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.cluster.DriverContainer;
import io.flotilla.chaos.cluster.Engine;
import io.flotilla.chaos.cluster.Host;
import io.flotilla.chaos.fault.Health;
import io.flotilla.chaos.history.HistoryFile;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Workload;
import io.flotilla.chaos.workload.GrpcEpochs;
import io.flotilla.chaos.workload.Payload;
import io.flotilla.client.Admin;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.Kv;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.QueueRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.testcontainers.containers.BindMode;

/** One run of {@link Scenario#LOST_CLUSTER}. Not thread-safe. */
final class RestoreRun {
    private static final int NODES = 3;
    private static final int PARTITIONS = 3;
    private static final int EXAMPLES_MAX = 20;
    private static final String BANK = "bank";
    private static final String JOBS = "jobs";

    /** Has the bucket, and each node's server.properties. */
    private static final String MOUNT = "/mnt/store";

    private static final Map<String, String> ENVIRONMENT = Map.of(
            "FLOTILLA_REMOTE_STORAGE_URI", "file://" + MOUNT,
            "FLOTILLA_BACKUP_INTERVAL_MS", "2000",
            "FLOTILLA_BACKUP_RETENTION_MS", "60000",
            "FLOTILLA_REMOTE_LOG_MANAGER_TASK_INTERVAL_MS", "1000",
            "FLOTILLA_LOG_RETENTION_CHECK_INTERVAL_MS", "1000",
            "FLOTILLA_OFFSETS_TOPIC_NUM_PARTITIONS", "3",
            "FLOTILLA_TRANSACTION_STATE_LOG_NUM_PARTITIONS", "3");
    private static final Map<String, String> TIERED =
            Map.of("remote.storage.enable", "true", "segment.ms", "3000", "local.retention.ms", "3000");
    private static final Pattern TIME = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z");
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The load runs on for this long, so that the history has all that the checkpoint has. */
    private static final Duration LOST = Duration.ofSeconds(5);

    /**
     * Longer than a lock that a load has extended to 10 s and a back-off, so that every unfinished job is delivered.
     */
    private static final Duration QUIET = Duration.ofSeconds(15);

    private final RunSettings settings;
    private final PrintWriter out;
    private final Clock clock = new SystemClock();

    RestoreRun(RunSettings settings, PrintWriter out) {
        this.settings = settings;
        this.out = out;
    }

    /** Prints the verdict, and returns whether it holds. Keeps the bucket, the histories and the logs otherwise. */
    boolean run() throws IOException, InterruptedException {
        Engine.require(settings.image(), "scripts/build-image.sh");
        RunFolder folder = RunFolder.create(settings.folder(), out);
        print(
                "scenario",
                Scenario.LOST_CLUSTER + ": " + Scenario.LOST_CLUSTER.description() + "; seed " + settings.seed());
        // The nodes run as another user. The parent keeps the host's other users out.
        Path parent = Files.createTempDirectory("flotilla-bucket");
        Path bucket = Files.createDirectory(parent.resolve("store"));
        Files.setPosixFilePermissions(bucket, PosixFilePermissions.fromString("rwxrwxrwx"));
        boolean holds = false;
        try (ContainerCluster cluster = new ContainerCluster(settings.roundTripMs())) {
            try {
                cluster.start(
                        settings.image(),
                        NODES,
                        Set.of(),
                        ENVIRONMENT,
                        (node, container) -> container
                                .withFileSystemBind(bucket.toString(), MOUNT, BindMode.READ_WRITE)
                                .withEnv("FLOTILLA_PROPERTIES", properties(node)));
                Instant checkpoint = runLoadAndKill(cluster, folder);
                // Less 10 ms, because the two clocks are not read at once.
                long checkpointNanos = clock.nanos() - (clock.wallMs() - checkpoint.toEpochMilli() + 10) * 1_000_000;
                restore(cluster, checkpoint);
                holds = check(cluster, checkpointNanos);
            } finally {
                if (holds && !settings.keep()) {
                    cluster.onAllNodes(ContainerNode::kill);
                    shell(cluster.node(1), "find " + MOUNT + " -mindepth 1 -delete");
                    Files.delete(bucket);
                    Files.delete(parent);
                    folder.keepOnlyReport();
                } else {
                    cluster.forEachLog(folder::keepLog);
                    print("kept", folder + ": the histories and the logs; " + bucket + ": the bucket");
                }
            }
        }
        print(
                "verdict",
                holds
                        ? "HOLDS: nothing before the checkpoint is lost, the money adds up, and no group is ahead"
                        : "FAILED");
        return holds;
    }

    /** Returns the time of a checkpoint that was taken under load, after failovers. */
    private Instant runLoadAndKill(ContainerCluster cluster, RunFolder folder)
            throws IOException, InterruptedException {
        Health health = new Health(cluster, clock);
        health.await();
        awaitCheckpoint(cluster); // by then, topics can be tiered
        try (Admin admin = cluster.newAdmin(TIMEOUT)) {
            admin.createTopics(List.of(
                            new NewTopic(BANK, PARTITIONS, NODES).withConfigs(TIERED),
                            new NewTopic(JOBS, PARTITIONS, NODES)))
                    .forEach(result -> result.orThrow());
        }
        health.await();
        Map<String, DriverContainer> drivers = Map.of(
                BANK,
                drive(cluster, BANK, "producer,transfer,transform,group,kv"),
                JOBS,
                drive(cluster, JOBS, "producer,queue_consumer"));
        var random = new SplittableRandom(settings.seed());
        long endNanos = clock.nanos() + (long) (settings.minutes() * 60e9);
        do {
            ContainerNode node = cluster.node(1 + random.nextInt(NODES));
            node.kill();
            print("killed", "node " + node.id());
            awaitCheckpoint(cluster);
            node.start();
            health.await();
        } while (clock.nanos() - endNanos < 0);
        Instant checkpoint = awaitCheckpoint(cluster);
        TimeUnit.MILLISECONDS.sleep(LOST.toMillis());
        cluster.onAllNodes(ContainerNode::kill);
        drivers.forEach((topic, driver) -> {
            folder.keepLog(topic, driver.log());
            driver.close();
        });
        return checkpoint;
    }

    private DriverContainer drive(ContainerCluster cluster, String topic, String workloads) throws IOException {
        DriverContainer driver = cluster.driver(
                settings.image(),
                history(topic),
                List.of(
                        "--topic=" + topic,
                        "--partitions=" + PARTITIONS,
                        "--seed=" + settings.seed(),
                        "--acks=" + settings.acks(),
                        "--senders=1",
                        "--workloads=" + workloads));
        driver.start();
        return driver;
    }

    /** Returns the time of a checkpoint that began after this call. */
    private Instant awaitCheckpoint(ContainerCluster cluster) throws InterruptedException {
        Instant began = Instant.ofEpochMilli(clock.wallMs());
        String listed = "";
        while (clock.wallMs() - began.toEpochMilli() < TIMEOUT.toMillis()) {
            TimeUnit.SECONDS.sleep(3);
            listed = backup(cluster.node(1), "list", "|| true"); // it fails while the bucket is empty
            Instant newest = TIME.matcher(listed)
                    .results()
                    .map(time -> Instant.parse(time.group()))
                    .reduce(began, (earlier, later) -> later);
            if (newest.isAfter(began)) {
                print("checkpoint", newest.toString());
                return newest;
            }
        }
        throw new IllegalStateException("no checkpoint since " + began + ":\n" + listed);
    }

    private void restore(ContainerCluster cluster, Instant checkpoint) throws InterruptedException {
        cluster.onAllNodes(node -> shell(node, "rm -r /var/lib/flotilla/data"));
        print("destroyed", "the data of every node");
        String verified = backup(cluster.node(1), "verify", "--checkpoint " + checkpoint);
        if (!verified.matches("(?s).*Tiered: +[1-9].*")) {
            throw new IllegalStateException("vacuous: nothing was tiered\n" + verified);
        }
        cluster.onAllNodes(node -> print(
                "restored",
                backup(node, "restore", "--checkpoint " + checkpoint).replace('\n', ' ')));
        cluster.onAllNodes(ContainerNode::start);
        new Health(cluster, clock).await();
    }

    private boolean check(ContainerCluster cluster, long checkpointNanos) throws IOException {
        List<String> violations = new ArrayList<>(read(cluster, BANK, checkpointNanos)
                .records()
                .money(committed(cluster, Workload.TRANSFORM))
                .group(committed(cluster, Workload.GROUP))
                .keys(keys(cluster))
                .violations());
        violations.addAll(read(cluster, JOBS, checkpointNanos)
                .records()
                .queue(drain(cluster))
                .violations());
        violations.stream().limit(EXAMPLES_MAX).forEach(violation -> print("anomaly", violation));
        return violations.isEmpty();
    }

    /** The first new record may come later, after the markers of the aborted transactions. */
    private long restoredEnd(ContainerCluster cluster, TopicPartition partition) {
        long beganNanos = clock.nanos();
        while (clock.nanos() - beganNanos < TIMEOUT.toNanos()) {
            for (String broker : cluster.bootstrapServers().split(",", -1)) {
                OptionalLong end = GrpcEpochs.endOffset(broker, partition, MetadataImage.EPOCHS_PER_RECOVERY - 1);
                if (end.isPresent()) {
                    return end.getAsLong();
                }
            }
        }
        throw new IllegalStateException("no broker leads " + partition);
    }

    /** First writes to each partition. Reading that record needs every transaction ended. */
    private RestoreChecker read(ContainerCluster cluster, String topic, long checkpointNanos) throws IOException {
        Map<String, Long> ends = new TreeMap<>();
        Map<String, Long> unread = new TreeMap<>();
        List<Mop.Read> log = new ArrayList<>();
        try (Producer producer = new Producer(cluster.clientConfig());
                Consumer consumer = new Consumer(config(
                        cluster, Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest")))) {
            for (TopicPartition partition : partitions(topic)) {
                unread.put(
                        partition.toString(),
                        producer.send(new ProducerRecord(topic, partition.partition(), null, new byte[1]))
                                .join()
                                .offset());
                ends.put(partition.toString(), restoredEnd(cluster, partition));
            }
            consumer.assign(partitions(topic));
            long beganNanos = clock.nanos();
            while (!unread.isEmpty()) {
                if (clock.nanos() - beganNanos > TIMEOUT.toNanos()) {
                    throw new IllegalStateException("could not read up to " + unread + "; a transaction may hang");
                }
                for (ConsumerRecord record : consumer.poll(Duration.ofSeconds(1))) {
                    String key = record.topicPartition().toString();
                    if (!unread.remove(key, record.offset())) {
                        log.add(new Mop.Read(key, record.offset(), Payload.decode(record)));
                    }
                }
            }
        }
        print(topic, log.size() + " records below " + ends);
        return new RestoreChecker(HistoryFile.read(history(topic)), checkpointNanos, log, ends);
    }

    private Map<String, Long> committed(ContainerCluster cluster, Workload group) {
        Map<String, Long> offsets = new TreeMap<>();
        try (Consumer consumer = new Consumer(
                config(cluster, Map.of("group.id", BANK + "-" + group, "isolation.level", "read_committed")))) {
            consumer.committed(Set.copyOf(partitions(BANK)), TIMEOUT)
                    .forEach((partition, offset) -> offsets.put(partition.toString(), offset.offset()));
        }
        print(group.toString(), offsets.toString());
        return offsets;
    }

    private Map<String, RestoreChecker.Version> keys(ContainerCluster cluster) {
        Map<String, RestoreChecker.Version> keys = new TreeMap<>();
        try (Kv kv = new Kv(cluster.clientConfig())) {
            kv.list("").stream()
                    .filter(entry -> entry.lease() == 0)
                    .forEach(entry ->
                            keys.put(entry.key(), new RestoreChecker.Version(entry.text(), entry.modRevision())));
        }
        print("keys", keys.size() + " without a lease");
        return keys;
    }

    private Set<Mop.Position> drain(ContainerCluster cluster) {
        Set<Mop.Position> delivered = new HashSet<>();
        try (QueueConsumer worker =
                new QueueConsumer(config(cluster, Map.of("group.id", Workload.QUEUE_CONSUMER.shareGroup(JOBS))))) {
            worker.subscribe(List.of(JOBS));
            for (List<QueueRecord> jobs = worker.poll(TIMEOUT); !jobs.isEmpty(); jobs = worker.poll(QUIET)) {
                jobs.forEach(job -> delivered.add(new Mop.Position(JOBS + "-" + job.partition(), job.offset())));
                jobs.forEach(worker::acknowledge);
                worker.commitSync();
            }
        }
        print("queue", delivered.size() + " jobs delivered after the restore");
        return delivered;
    }

    private static List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
    }

    private static Map<String, String> config(ContainerCluster cluster, Map<String, String> more) {
        Map<String, String> config = cluster.clientConfig();
        config.putAll(more);
        return config;
    }

    private Path history(String topic) {
        return settings.folder().resolve(topic + ".jsonl");
    }

    private static String properties(ContainerNode node) {
        return MOUNT + "/node-" + node.id() + ".properties";
    }

    private static String backup(ContainerNode node, String command, String rest) {
        return shell(node, "flotilla backup " + command + " --config " + properties(node) + " " + rest);
    }

    private static String shell(ContainerNode node, String script) {
        return Host.run(node.shellCommand(script).toArray(String[]::new));
    }

    private void print(String label, String text) {
        out.printf("%-11s %s%n", label, text);
        out.flush();
    }
}
