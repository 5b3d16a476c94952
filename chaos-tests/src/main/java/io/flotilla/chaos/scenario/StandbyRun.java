package io.flotilla.chaos.scenario;

import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import io.flotilla.chaos.checker.StandbyChecker;
import io.flotilla.chaos.checker.StandbyChecker.Contents;
import io.flotilla.chaos.cluster.ContainerCluster;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.cluster.DriverContainer;
import io.flotilla.chaos.cluster.Engine;
import io.flotilla.chaos.fault.Health;
import io.flotilla.client.Admin;
import io.flotilla.client.CommittedOffset;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.v1.MirrorSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** One run of {@link Scenario#LOST_SOURCE}, which needs two clusters. Not thread-safe. */
final class StandbyRun {
    private static final int NODES = 3;
    private static final String TOPIC = "chaos";
    private static final String MIRROR = "primary";
    private static final String LIVE_GROUP = TOPIC + "-group";

    /** Has committed far past the end, so that its offsets must be clamped however small the lag is. */
    private static final String AHEAD_GROUP = "ahead";

    private static final List<String> GROUPS = List.of(LIVE_GROUP, AHEAD_GROUP);
    private static final List<TopicPartition> PARTITIONS = IntStream.range(0, Scenario.PARTITIONS)
            .mapToObj(number -> new TopicPartition(TOPIC, number))
            .toList();
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private final RunSettings settings;
    private final PrintWriter out;
    private final SplittableRandom random;
    private final Clock clock = new SystemClock();

    /** The highest end offsets that the standby has reported. */
    private final Map<TopicPartition, Long> copied = new TreeMap<>();

    StandbyRun(RunSettings settings, PrintWriter out) {
        this.settings = settings;
        this.out = out;
        this.random = new SplittableRandom(settings.seed());
    }

    /** Prints the verdict, and returns whether it holds. Keeps the logs otherwise. */
    boolean run() throws IOException, InterruptedException {
        Engine.require(settings.image(), "scripts/build-image.sh");
        RunFolder folder = RunFolder.create(settings.folder(), out);
        print(
                "scenario",
                Scenario.LOST_SOURCE + ": " + Scenario.LOST_SOURCE.description() + "; seed " + settings.seed());
        boolean holds = false;
        try (ContainerCluster source = new ContainerCluster(settings.roundTripMs());
                ContainerCluster standby = source.secondCluster()) {
            try {
                start(source, "source");
                start(standby, "standby");
                injectFaults(source, standby, folder);
                holds = promoteAndCompare(source, standby);
            } finally {
                if (holds && !settings.keep()) {
                    folder.keepOnlyReport();
                } else {
                    source.forEachLog((name, log) -> folder.keepLog("source-" + name, log));
                    standby.forEachLog((name, log) -> folder.keepLog("standby-" + name, log));
                    print("kept", folder + ": the logs");
                }
            }
        }
        print("verdict", holds ? "HOLDS: each partition is a prefix, and no group is ahead of it" : "FAILED");
        return holds;
    }

    /** Keeps the internal topics small, because six nodes may share two cores. */
    private void start(ContainerCluster cluster, String id) throws IOException, InterruptedException {
        cluster.start(
                settings.image(),
                NODES,
                Set.of(),
                Map.of(
                        "FLOTILLA_CLUSTER_ID",
                        id,
                        "FLOTILLA_OFFSETS_TOPIC_NUM_PARTITIONS",
                        "3",
                        "FLOTILLA_TRANSACTION_STATE_LOG_NUM_PARTITIONS",
                        "3"));
        new Health(cluster, clock).await();
        print("ready", "the " + id);
    }

    private void injectFaults(ContainerCluster source, ContainerCluster standby, RunFolder folder)
            throws IOException, InterruptedException {
        try (Admin from = source.newAdmin(TIMEOUT);
                Admin to = standby.newAdmin(TIMEOUT)) {
            from.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS.size(), NODES)))
                    .get(0)
                    .orThrow();
            new Health(source, clock).await();
            DriverContainer driver = source.driver(
                    settings.image(),
                    folder.load(),
                    List.of(
                            "--topic=" + TOPIC,
                            "--partitions=" + PARTITIONS.size(),
                            "--seed=" + settings.seed(),
                            "--acks=" + settings.acks(),
                            "--senders=1",
                            "--workloads=producer,transfer,group"));
            driver.start();
            try (Consumer ahead = consumer(source, Map.of("group.id", AHEAD_GROUP, "enable.auto.commit", "false"))) {
                ahead.commitSync(Maps.toMap(PARTITIONS, partition -> new OffsetAndMetadata(1L << 40)));
            }
            to.mirrors()
                    .createMirror(
                            MIRROR,
                            MirrorSettings.newBuilder()
                                    .setSourceBootstrapServers(source.bootstrapServers())
                                    .build());
            awaitCopy(from, to);
            new Health(standby, clock).await();
            long endNanos = clock.nanos() + (long) (settings.minutes() * 60e9);
            do {
                List<ContainerNode> killed =
                        List.of(killLeader("source", source, from), killLeader("standby", standby, to));
                awaitCopy(from, to);
                killed.forEach(ContainerNode::start);
                new Health(source, clock).await();
                new Health(standby, clock).await();
            } while (clock.nanos() - endNanos < 0);
            awaitCopy(from, to);
            source.onAllNodes(ContainerNode::kill);
            folder.keepLog("load", driver.log());
            driver.close(); // or the source would move on when it returns
        }
        print("killed", "every node of the source");
    }

    private ContainerNode killLeader(String side, ContainerCluster cluster, Admin admin) throws InterruptedException {
        int leader = Objects.requireNonNull(admin.describeTopics(List.of(TOPIC)).get(TOPIC))
                .partitions()
                .get(random.nextInt(PARTITIONS.size()))
                .leader();
        ContainerNode node = cluster.node(Math.max(1, leader)); // any node will do during an election
        node.kill();
        print("killed", "node " + node.id() + " of the " + side);
        return node;
    }

    /** Waits until records and commits from after this call have reached every partition of the standby. */
    private void awaitCopy(Admin from, Admin to) throws InterruptedException {
        Map<TopicPartition, OffsetSpec> latest = Maps.toMap(PARTITIONS, partition -> OffsetSpec.latest());
        Map<TopicPartition, Long> before = from.listOffsets(latest);
        long beganNanos = clock.nanos();
        String state = "";
        while (clock.nanos() - beganNanos < TIMEOUT.toNanos()) {
            try {
                to.listOffsets(latest).forEach((partition, end) -> copied.merge(partition, end, Math::max));
                if (isPast(copied, before) && GROUPS.stream().allMatch(group -> isPast(offsets(to, group), before))) {
                    print(
                            "copied",
                            "new records and offsets after " + (clock.nanos() - beganNanos) / 1_000_000 + " ms");
                    return;
                }
                state = "ends " + copied + ", offsets " + Maps.toMap(GROUPS, group -> offsets(to, group));
            } catch (FlotillaException e) { // the topic or a group is not copied yet
                state = e.error().toString();
            }
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
        }
        throw new IllegalStateException("the standby did not pass " + before + ": " + state + "; "
                + to.mirrors().describeMirrors(MIRROR, List.of(TOPIC)));
    }

    private static boolean isPast(Map<TopicPartition, Long> now, Map<TopicPartition, Long> before) {
        return before.entrySet().stream().allMatch(end -> now.getOrDefault(end.getKey(), -1L) > end.getValue());
    }

    private static Map<TopicPartition, Long> offsets(Admin admin, String group) {
        return Maps.transformValues(admin.groups().listConsumerGroupOffsets(group), CommittedOffset::offset);
    }

    /** The source returns only after the standby has been read, to tell what it had committed. */
    private boolean promoteAndCompare(ContainerCluster source, ContainerCluster standby) throws InterruptedException {
        try (Admin admin = standby.newAdmin(TIMEOUT)) {
            admin.mirrors().promoteMirror(MIRROR, "", true);
        }
        Map<TopicPartition, Contents> copies = read(standby, firstLocalOffsets(standby));
        source.nodes().forEach(ContainerNode::start);
        new Health(source, clock).await();
        Map<TopicPartition, Contents> originals;
        try (Consumer consumer = consumer(source, Map.of())) {
            originals = read(source, consumer.endOffsets(PARTITIONS));
        }
        boolean holds = true;
        for (TopicPartition partition : PARTITIONS) {
            Contents copy = Objects.requireNonNull(copies.get(partition));
            Contents original = Objects.requireNonNull(originals.get(partition));
            print(
                    partition.toString(),
                    copy.records().size() + " records below offset " + copy.endOffset() + " of " + original.endOffset()
                            + ", groups " + copy.groups());
            for (String violation : StandbyChecker.check(original, copy, copied.getOrDefault(partition, 0L))) {
                print("anomaly", partition + ": " + violation);
                holds = false;
            }
        }
        return holds;
    }

    /** Writes to each partition, which shows that it is writable and where the copy ends. */
    private static Map<TopicPartition, Long> firstLocalOffsets(ContainerCluster standby) {
        try (Producer producer = new Producer(standby.clientConfig())) {
            return Maps.toMap(
                    PARTITIONS,
                    partition -> producer.send(new ProducerRecord(TOPIC, partition.partition(), null, new byte[1]))
                            .join()
                            .offset());
        }
    }

    private Map<TopicPartition, Contents> read(ContainerCluster cluster, Map<TopicPartition, Long> ends) {
        Map<TopicPartition, Contents> contents = new TreeMap<>();
        ends.forEach((partition, end) -> contents.put(partition, new Contents(new TreeMap<>(), end, new TreeMap<>())));
        long beganNanos = clock.nanos();
        try (Admin admin = cluster.newAdmin(TIMEOUT);
                Consumer consumer = consumer(cluster, Map.of("auto.offset.reset", "earliest"))) {
            for (String group : GROUPS) {
                offsets(admin, group)
                        .forEach((partition, offset) -> Objects.requireNonNull(contents.get(partition))
                                .groups()
                                .put(group, offset));
            }
            consumer.assign(PARTITIONS);
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                if (clock.nanos() - beganNanos > TIMEOUT.toNanos()) {
                    throw new IllegalStateException("could not read " + cluster.bootstrapServers() + " up to " + ends);
                }
                for (ConsumerRecord record : consumer.poll(POLL_INTERVAL)) {
                    Contents partition = Objects.requireNonNull(contents.get(record.topicPartition()));
                    if (record.offset() < partition.endOffset()) {
                        partition.records().put(record.offset(), digest(record));
                    }
                }
            }
        }
        return contents;
    }

    private static long digest(ConsumerRecord record) {
        return Hashing.murmur3_128()
                .newHasher()
                .putLong(record.timestampMs())
                .putInt(Arrays.hashCode(record.key()))
                .putInt(Arrays.hashCode(record.value()))
                .putInt(record.headers().hashCode())
                .hash()
                .asLong();
    }

    private static Consumer consumer(ContainerCluster cluster, Map<String, String> more) {
        Map<String, String> config = cluster.clientConfig();
        config.put("isolation.level", "read_committed");
        config.putAll(more);
        return new Consumer(config);
    }

    private void print(String label, String text) {
        out.printf("%-11s %s%n", label, text);
        out.flush();
    }
}
