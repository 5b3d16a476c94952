package io.flotilla.system.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.PartitionReassignment;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.File;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A hundred partitions move to a throttled broker under load, while that broker and a leader are killed. No
 * acknowledged record is lost, and the copied bytes never exceed the throttle.
 */
@Tag("process")
class ThrottledReassignmentTest {
    private static final String TOPIC = "many";
    private static final int NODES = 4;
    private static final int NEW = 4;
    private static final int PARTITIONS = 100;
    private static final int FILL_RECORDS = 8_000;
    private static final int FILL_CHARS = 1_500;
    private static final int LIVE_RECORDS = 20;
    private static final int LIVE_RECORDS_PER_SECOND = 50;
    private static final int LIVE_CHARS = 800;
    /** Bytes per second; copying the new replicas takes at least 12 s. */
    private static final long RATE = 1 << 20;
    /** Allows for the throttle's initial burst, and for one large batch beyond the limit. */
    private static final long SLACK_BYTES = 256 << 10;

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    /** A sample lists the folder of every replica. */
    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(NODES);

    private final Clock clock = new SystemClock();
    /** The current measurement's start time, throttle, and initial bytes on the new broker and in the topic. */
    private long beganNanos;

    private long rate;
    private long initialBytes;
    private long filledBytes;
    private final List<String> violations = new ArrayList<>();
    private int samples;

    @Test
    void aHundredPartitionsMoveWithinTheRateAndKeepEveryAcknowledgedRecord() {
        Map<Integer, List<Integer>> before = new TreeMap<>();
        Map<TopicPartition, List<Integer>> targets = new TreeMap<>();
        for (int number = 0; number < PARTITIONS; number++) {
            int first = number % 3 + 1;
            int second = first % 3 + 1;
            int third = second % 3 + 1;
            before.put(number, List.of(first, second, third));
            // Even partitions lose their leader, odd ones their second follower.
            targets.put(
                    new TopicPartition(TOPIC, number),
                    number % 2 == 0 ? List.of(NEW, second, third) : List.of(first, second, NEW));
        }
        CLUSTER.createTopic(new NewTopic(TOPIC, 0, 0, Map.of(), before));
        CLUSTER.awaitFullIsr();
        CLUSTER.awaitVotersInSync();
        try (AckedLoad load = AckedLoad.on(CLUSTER, TOPIC)) {
            load.valuesOf(FILL_CHARS).awaitMore(FILL_RECORDS);
            load.valuesOf(LIVE_CHARS).atMost(LIVE_RECORDS_PER_SECOND).awaitMore(LIVE_RECORDS);
            limit(RATE);
            begin(RATE);
            CLUSTER.admin().alterPartitionReassignments(targets).forEach(OperationResult::orThrow);

            awaitCopied(filledBytes / 4);
            load.during(CLUSTER.node(NEW)::kill);
            load.awaitMore(LIVE_RECORDS);
            restartNewNode();
            awaitCopied(filledBytes / 2);
            int leader = leaderOfMoving();
            load.during(CLUSTER.node(leader)::kill);
            load.awaitMore(LIVE_RECORDS);
            CLUSTER.node(leader).start();
            awaitMoved();
            load.awaitMore(AckedLoad.KEYS);
            load.verify().assertNoFailures().assertIntact();
        }
        assertThat(violations).as("throttle violations in %s samples", samples).isEmpty();
        assertThat(replicas()).isEqualTo(targets);
        assertThat(CLUSTER.awaitEqualReplicas(TOPIC)).hasSize(PARTITIONS * 3);
    }

    /**
     * Restarts the node with a throttle of 1 byte/s, and raises it once the node is ready. A broker fetches before it
     * is unfenced, and fetches that began before the measurement would look like a throttle violation.
     */
    private void restartNewNode() {
        limit(1);
        begin(1);
        CLUSTER.node(NEW).start();
        CLUSTER.awaitNodeReady(NEW);
        CLUSTER.awaitReady(NODES);
        checkThrottle();
        begin(RATE);
        limit(RATE);
    }

    /** Retries, since the killed node may have been the active controller. */
    private static void limit(long bytesPerSecond) {
        ConfigChange change = ConfigChange.set("follower.replication.throttled.rate", Long.toString(bytesPerSecond));
        Await.until("the throttle is set", TIMEOUT, () -> {
            CLUSTER.admin()
                    .alterConfigs(Map.of(ConfigResource.broker(NEW), List.of(change)))
                    .forEach(OperationResult::orThrow);
            return true;
        });
    }

    private void begin(long bytesPerSecond) {
        rate = bytesPerSecond;
        filledBytes = largestBytes();
        beganNanos = clock.nanos();
        initialBytes = bytes(NEW);
    }

    /** Waits until the new broker holds this many bytes, checking the throttle meanwhile. */
    private void awaitCopied(long wanted) {
        sampleUntil(
                () -> assertThat(checkThrottle()).as("bytes on node %d", NEW).isGreaterThanOrEqualTo(wanted));
    }

    private void awaitMoved() {
        sampleUntil(() -> {
            checkThrottle();
            assertThat(CLUSTER.admin().listPartitionReassignments()).isEmpty();
        });
    }

    private static void sampleUntil(ThrowingRunnable assertion) {
        Awaitility.await()
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(SAMPLE_INTERVAL)
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(FlotillaException.class)
                .untilAsserted(assertion);
    }

    /**
     * Checks that the new broker's growth, minus the newly produced bytes, is within the throttle. Reads the size
     * before the clock, so that a slow sample cannot cause a false violation.
     *
     * @return the bytes on the new broker
     */
    private long checkThrottle() {
        long copied = bytes(NEW);
        long growth = copied - initialBytes;
        long written = largestBytes() - filledBytes;
        long allowed = rate * (clock.nanos() - beganNanos) / 1_000_000_000L + written + SLACK_BYTES;
        samples++;
        if (growth > allowed) {
            violations.add(growth + " bytes were copied to node " + NEW + ", where " + allowed + " are allowed");
        }
        return copied;
    }

    /** The leader of a moving partition. Leaders are read first, since a move that completes may change its leader. */
    private static int leaderOfMoving() {
        int[] leader = {0};
        Await.until("a moving partition has a leader", TIMEOUT, () -> {
            TopicDescription topic =
                    CLUSTER.admin().describeTopics(List.of(TOPIC)).get(TOPIC);
            PartitionReassignment moving =
                    CLUSTER.admin().listPartitionReassignments().get(0);
            leader[0] = topic.partitions().get(moving.partition().partition()).leader();
            assertThat(moving.adding()).doesNotContain(leader[0]);
            return leader[0] > 0;
        });
        return leader[0];
    }

    private static Map<TopicPartition, List<Integer>> replicas() {
        Map<TopicPartition, List<Integer>> replicas = new TreeMap<>();
        Objects.requireNonNull(CLUSTER.admin().describeTopics(List.of(TOPIC)).get(TOPIC))
                .partitions()
                .forEach(partition ->
                        replicas.put(new TopicPartition(TOPIC, partition.partition()), partition.replicas()));
        return replicas;
    }

    /** The sum over all partitions of the largest replica's size. */
    private static long largestBytes() {
        Map<String, Long> largest = new TreeMap<>();
        for (int id = 1; id <= NODES; id++) {
            logs(id).forEach((partition, bytes) -> largest.merge(partition, bytes, Math::max));
        }
        return largest.values().stream().mapToLong(Long::longValue).sum();
    }

    private static long bytes(int node) {
        return logs(node).values().stream().mapToLong(Long::longValue).sum();
    }

    /** The size of a node's logs by partition. Tolerates the concurrent deletion of reassigned replicas. */
    private static Map<String, Long> logs(int node) {
        Map<String, Long> bytes = new TreeMap<>();
        for (File folder : files(CLUSTER.node(node).data().toFile())) {
            for (File file : files(folder)) {
                if (Segments.isSegment(file.toPath())) {
                    bytes.merge(folder.getName(), file.length(), Long::sum);
                }
            }
        }
        return bytes;
    }

    private static File[] files(File folder) {
        File[] files = folder.listFiles();
        return files == null ? new File[0] : files;
    }
}
