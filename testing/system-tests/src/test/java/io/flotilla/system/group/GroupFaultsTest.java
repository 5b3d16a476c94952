package io.flotilla.system.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Op;
import io.flotilla.client.CommittedOffset;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Randomly kills and restarts group members and brokers under a keyed load. Members also leave gracefully.
 *
 * <p>For a long run: {@code -Dflotilla.process.groups.seconds=300}.
 */
@Tag("process")
@Tag("ci")
class GroupFaultsTest {
    private static final int SECONDS = Integer.getInteger("flotilla.process.groups.seconds", 20);
    private static final long SEED = Long.getLong("flotilla.process.groups.seed", 1);
    private static final int PARTITIONS = 12;
    private static final int NODES = 3;
    private static final int MEMBERS = 3;
    /** The upper bound of the random number of records to wait for, both during and after each fault. */
    private static final int RECORDS_BETWEEN_MAX = 20_000;

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String TOPIC = "faults";
    private static final Clock CLOCK = new SystemClock();

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(NODES);

    private final Random random = new Random(SEED);
    private final CoordinatorView view = new CoordinatorView(CLUSTER, TOPIC);
    private final Map<Fault, Integer> injected = new TreeMap<>();

    private enum Fault {
        KILL_MEMBER,
        CLOSE_MEMBER,
        KILL_BROKER
    }

    @Test
    void everyRecordIsConsumedAndRedeliveredOnlyAfterAMemberKill() throws IOException {
        CLUSTER.createTopic(TOPIC, PARTITIONS, NODES);
        GroupReaders readers = new GroupReaders(
                CLUSTER.config(Map.of()).get("bootstrap.servers"),
                TOPIC,
                CLUSTER.folder().resolve("histories"));
        Map<TopicPartition, List<Integer>> acknowledged;
        try (readers;
                AckedLoad load = AckedLoad.on(CLUSTER, TOPIC).pacedBy(readers::consumed)) {
            for (int slot = 0; slot < MEMBERS; slot++) {
                readers.start(slot);
            }
            awaitMore(readers, 1);
            long beganNanos = CLOCK.nanos();
            while (CLOCK.nanos() - beganNanos < Duration.ofSeconds(SECONDS).toNanos()) {
                injectFault(readers, load);
                awaitMore(readers, 1 + random.nextInt(RECORDS_BETWEEN_MAX));
            }
            load.end();
            assertThat(load.failures()).isEmpty();
            acknowledged = load.ackedByOffset();
            Await.untilNoneMissing(TIMEOUT, () -> lag(acknowledged));
        }
        GroupHistory.Result result = GroupHistory.check(readers.history(), AckedLoad.KEYS, acknowledged);
        System.out.printf(
                "group faults, seed %d, %d s: %s, %d records, %d redelivered, longest pause %d ms, coordinator"
                        + " sampled %d times, %d violations%n",
                SEED,
                SECONDS,
                injected,
                result.delivered(),
                result.redelivered(),
                longestPauseMs(readers),
                view.samples(),
                result.violations().size());
        assertThat(result.violations()).as("seed " + SEED).isEmpty();
        assertThat(view.violations()).as("seed " + SEED).isEmpty();
        assertThat(view.samples()).isPositive();
        assertThat(lag(acknowledged)).isEmpty();
    }

    private void injectFault(GroupReaders readers, AckedLoad load) throws IOException {
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        int slot = random.nextInt(MEMBERS);
        injected.merge(fault, 1, Integer::sum);
        switch (fault) {
            case KILL_MEMBER -> {
                readers.kill(slot);
                awaitMore(readers, 1 + random.nextInt(RECORDS_BETWEEN_MAX));
                readers.start(slot);
            }
            case CLOSE_MEMBER -> {
                readers.leave(slot);
                awaitMore(readers, 1 + random.nextInt(RECORDS_BETWEEN_MAX));
                readers.start(slot);
            }
            case KILL_BROKER -> {
                int id = 1 + random.nextInt(NODES);
                load.during(CLUSTER.node(id)::kill);
                awaitMore(readers, 1 + random.nextInt(RECORDS_BETWEEN_MAX));
                CLUSTER.node(id).start();
                CLUSTER.awaitFullIsr();
            }
        }
    }

    /** Waits until this many more records are consumed, sampling the coordinator meanwhile. */
    private void awaitMore(GroupReaders readers, long records) {
        long wanted = readers.consumed() + records;
        Await.untilNoneMissing(TIMEOUT, () -> {
            view.sample();
            return readers.consumed() >= wanted ? "" : "records read: " + readers.consumed() + " of " + wanted;
        });
    }

    /** Describes the partitions with acknowledged records that the group has not committed; empty if there are none. */
    private static String lag(Map<TopicPartition, List<Integer>> acknowledged) {
        Map<TopicPartition, CommittedOffset> committed =
                CLUSTER.admin().groups().listConsumerGroupOffsets(TOPIC);
        Map<TopicPartition, String> lags = new TreeMap<>();
        acknowledged.forEach((partition, numbers) -> {
            CommittedOffset offset = committed.get(partition);
            if (offset == null || offset.offset() < numbers.size()) {
                lags.put(partition, offset + " of " + numbers.size());
            }
        });
        return lags.isEmpty() ? "" : "uncommitted: " + lags;
    }

    /** The longest time in which no member read anything. */
    private static long longestPauseMs(GroupReaders readers) {
        long[] times = readers.history().stream()
                .filter(op -> op.f() == Op.Act.POLL)
                .mapToLong(Op::tNanos)
                .sorted()
                .toArray();
        long longest = 0;
        for (int i = 1; i < times.length; i++) {
            longest = Math.max(longest, times[i] - times[i - 1]);
        }
        return longest / 1_000_000;
    }
}
