package io.flotilla.system.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerGroupDescription;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Java consumers in groups on a three-node cluster: joining, leaving, crashing and committing. */
@Tag("process")
class ConsumerGroupTest {
    private static final int PARTITIONS = 12;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    /** Shorter than the session timeout, but long enough for probes to fence the broker. */
    private static final Duration SHORT_PAUSE = Duration.ofMillis(1_500);

    private static final Clock CLOCK = new SystemClock();

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(3, Map.of("offsets.topic.num.partitions", "3"));

    private static String bootstrap() {
        return CLUSTER.config(Map.of()).get("bootstrap.servers");
    }

    private static Map<String, String> member(String group, String... settings) {
        Map<String, String> config =
                new HashMap<>(CLUSTER.config(Map.of("group.id", group, "auto.offset.reset", "earliest")));
        for (int i = 0; i < settings.length; i += 2) {
            config.put(settings[i], settings[i + 1]);
        }
        return config;
    }

    private static void produce(String topic, int count) {
        try (Producer producer = new Producer(CLUSTER.config(Map.of()))) {
            for (int i = 0; i < count; i++) {
                byte[] value = ("value " + i).getBytes(StandardCharsets.UTF_8);
                producer.send(new ProducerRecord(topic, i % PARTITIONS, null, null, value, List.of()));
            }
        }
    }

    private static List<ConsumerRecord> read(Consumer consumer, int count) {
        List<ConsumerRecord> records = new ArrayList<>();
        Await.until(count + " records", TIMEOUT, () -> {
            records.addAll(consumer.poll(Duration.ofMillis(50)));
            return records.size() >= count;
        });
        return records;
    }

    /** Waits until every partition has exactly one owner and all members own equally many. */
    private static void awaitBalanced(String what, PollingMember... members) {
        long beganNanos = CLOCK.nanos();
        Await.untilNoneMissing(TIMEOUT, () -> {
            List<TopicPartition> all = Stream.of(members)
                    .flatMap(member -> member.owned().stream())
                    .toList();
            boolean even = Stream.of(members).allMatch(member -> member.owned().size() == PARTITIONS / members.length);
            boolean once = new TreeSet<>(all).size() == all.size();
            return even && once && all.size() == PARTITIONS ? "" : what + " has " + all;
        });
        long tookMs = TimeUnit.NANOSECONDS.toMillis(CLOCK.nanos() - beganNanos);
        System.out.println("group: " + what + " after " + tookMs + " ms");
    }

    @Test
    void rebalanceRevokesOnlyThePartitionsThatMove() {
        CLUSTER.createTopic("shared", PARTITIONS, 3);
        produce("shared", 120);
        List<PollingMember> members = new ArrayList<>();
        try (PollingMember one = new PollingMember(member("moves"), "shared")) {
            members.add(one);
            awaitBalanced("one member", one);
            try (PollingMember two = new PollingMember(member("moves"), "shared")) {
                members.add(two);
                awaitBalanced("a second member", one, two);
                try (PollingMember three = new PollingMember(member("moves"), "shared")) {
                    members.add(three);
                    awaitBalanced("a third member", one, two, three);
                    assertThat(one.trace()).containsExactly("assigned 12", "revoked 6", "revoked 2");
                    assertThat(two.trace()).containsExactly("assigned 6", "revoked 2");
                    assertThat(three.trace()).allMatch(event -> event.startsWith("assigned"));
                }
                awaitBalanced("two members after the third left", one, two);
                assertThat(one.trace()).hasSize(4).endsWith("assigned 2");
            }
            awaitBalanced("one member after the second left", one);
            assertThat(one.trace()).noneMatch(event -> event.startsWith("lost"));
            Await.until(
                    "all records",
                    TIMEOUT,
                    () -> readBy(members).values().stream()
                                    .mapToInt(offsets -> new TreeSet<>(offsets).size())
                                    .sum()
                            == 120);
        }
        // Members commit before they revoke a partition or leave, so no record is delivered twice.
        assertThat(readBy(members))
                .hasSize(PARTITIONS)
                .allSatisfy((partition, offsets) -> assertThat(offsets)
                        .containsExactlyInAnyOrderElementsOf(
                                LongStream.range(0, 10).boxed().toList()));
    }

    /** The offsets that the members have read, by partition. */
    private static Map<TopicPartition, List<Long>> readBy(List<PollingMember> members) {
        Map<TopicPartition, List<Long>> all = new TreeMap<>();
        members.forEach(member -> member.read()
                .forEach((partition, offsets) -> all.computeIfAbsent(partition, unseen -> new ArrayList<>())
                        .addAll(offsets)));
        return all;
    }

    @Test
    void aKilledMemberIsReplaced() throws IOException, InterruptedException {
        CLUSTER.createTopic("deaths", PARTITIONS, 3);
        Path history = CLUSTER.folder().resolve("victim");
        try (PollingMember one = new PollingMember(member("deaths"), "deaths");
                PollingMember two = new PollingMember(member("deaths"), "deaths")) {
            awaitBalanced("two members", one, two);
            Process victim = GroupReader.start(bootstrap(), "deaths", history, 0);
            try {
                Await.until(
                        "a third member has joined",
                        TIMEOUT,
                        () -> one.owned().size() == 4 && two.owned().size() == 4);
            } finally {
                victim.destroyForcibly();
            }
            awaitBalanced("two members after kill -9", one, two);
            victim.waitFor();
        }
    }

    /** A suspended process keeps its connections open, so only the session timeout can detect it. */
    @Test
    void aFrozenMemberIsReplaced() throws IOException, InterruptedException {
        CLUSTER.createTopic("frosts", PARTITIONS, 3);
        Path history = CLUSTER.folder().resolve("frozen");
        try (PollingMember one = new PollingMember(member("frosts"), "frosts");
                PollingMember two = new PollingMember(member("frosts"), "frosts")) {
            awaitBalanced("two members", one, two);
            Process victim = GroupReader.start(bootstrap(), "frosts", history, 0);
            try {
                Await.until(
                        "a third member has joined",
                        TIMEOUT,
                        () -> one.owned().size() == 4 && two.owned().size() == 4);
                Process kill = new ProcessBuilder("kill", "-STOP", Long.toString(victim.pid())).start();
                assertThat(kill.waitFor()).isZero();
                awaitBalanced("two members after SIGSTOP", one, two);
            } finally {
                victim.destroyForcibly();
            }
            assertThat(one.trace()).noneMatch(event -> event.startsWith("lost"));
            victim.waitFor();
        }
    }

    @Test
    void briefCoordinatorPauseCausesNoRebalance() {
        CLUSTER.createTopic("pauses", PARTITIONS, 3);
        try (PollingMember one = new PollingMember(member("pauses"), "pauses");
                PollingMember two = new PollingMember(member("pauses"), "pauses")) {
            awaitBalanced("two members", one, two);
            ConsumerGroupDescription before = described("pauses");
            List<String> traceOfOne = one.trace();
            List<String> traceOfTwo = two.trace();
            NodeProcess coordinator = CLUSTER.node(before.coordinator().brokerId());
            coordinator.freeze();
            long frozenAtNanos = CLOCK.nanos();
            Await.until("the pause is over", TIMEOUT, () -> CLOCK.nanos() - frozenAtNanos > SHORT_PAUSE.toNanos());
            coordinator.thaw();
            CLUSTER.awaitFullIsr();

            produce("pauses", 120);
            Await.until(
                    "all records",
                    TIMEOUT,
                    () -> readBy(List.of(one, two)).values().stream()
                                    .mapToInt(List::size)
                                    .sum()
                            == 120);
            assertThat(one.trace()).isEqualTo(traceOfOne);
            assertThat(two.trace()).isEqualTo(traceOfTwo);
            assertThat(described("pauses").epoch()).isEqualTo(before.epoch());
        }
    }

    private static ConsumerGroupDescription described(String group) {
        List<ConsumerGroupDescription> found = new ArrayList<>();
        Await.until(group + " is described", TIMEOUT, () -> {
            found.add(CLUSTER.admin()
                    .groups()
                    .describeConsumerGroups(List.of(group))
                    .get(0)
                    .orThrow());
            return true;
        });
        return found.get(0);
    }

    @Test
    void committedRecordsAreNotRedelivered() {
        CLUSTER.createTopic("commits", PARTITIONS, 3);
        produce("commits", 60);
        try (Consumer first = new Consumer(member("commits", "enable.auto.commit", "false"))) {
            first.subscribe(List.of("commits"));
            read(first, 60);
            first.commitSync();
        }
        produce("commits", 12);
        try (Consumer second = new Consumer(member("commits"))) {
            second.subscribe(List.of("commits"));
            assertThat(read(second, 12)).allMatch(record -> record.offset() == 5);
        }
        CLUSTER.node(1).kill();
        Await.until(
                "node 1 is fenced",
                TIMEOUT,
                () -> CLUSTER.admin().describeCluster().brokers().stream().anyMatch(broker -> broker.fenced()));
        CLUSTER.node(1).start();
        CLUSTER.awaitFullIsr();
        produce("commits", 12);
        try (Consumer third = new Consumer(member("commits"))) {
            third.subscribe(List.of("commits"));
            assertThat(read(third, 12)).allMatch(record -> record.offset() == 6);
        }
    }

    @Test
    void autoOffsetResetAppliesWhenNoOffsetIsCommitted() {
        CLUSTER.createTopic("resets", PARTITIONS, 3);
        produce("resets", 24);
        TopicPartition first = new TopicPartition("resets", 0);
        try (Consumer latest = new Consumer(member("latest", "auto.offset.reset", "latest"));
                Consumer none = new Consumer(member("none", "auto.offset.reset", "none"))) {
            latest.subscribe(List.of("resets"));
            Await.until("an assignment", TIMEOUT, () -> {
                assertThat(latest.poll(Duration.ofMillis(50))).isEmpty();
                return latest.assignment().size() == PARTITIONS;
            });
            assertThat(latest.position(first)).isEqualTo(2);
            none.subscribe(List.of("resets"));
            assertThatThrownBy(() -> none.poll(TIMEOUT)).hasMessageContaining("auto.offset.reset is none");
        }
    }

    @Test
    void duplicateGroupInstanceIdIsRejected() {
        CLUSTER.createTopic("statics", PARTITIONS, 3);
        try (PollingMember one = new PollingMember(member("statics", "group.instance.id", "till-1"), "statics")) {
            awaitBalanced("one static member", one);
            try (Consumer second = new Consumer(member("statics", "group.instance.id", "till-1"))) {
                second.subscribe(List.of("statics"));
                assertThatThrownBy(() -> second.poll(TIMEOUT)).hasMessageContaining("UNRELEASED_INSTANCE_ID");
            }
            assertThat(one.owned()).hasSize(PARTITIONS);
            assertThat(one.failure()).isNull();
        }
    }

    @Test
    void addedPartitionIsReadFromItsStartDespiteResetToLatestEvenAfterAConsumerRestart() {
        CLUSTER.createTopic("growing", 1, 3);
        Map<String, String> config = member("growing", "auto.offset.reset", "latest", "enable.auto.commit", "false");
        try (Consumer consumer = new Consumer(config);
                Producer producer = new Producer(CLUSTER.config(Map.of()))) {
            producer.send(ProducerRecord.of("growing", null, "before the group"))
                    .join();
            consumer.subscribe(List.of("growing"));
            Await.until(
                    "an assignment",
                    TIMEOUT,
                    () -> consumer.poll(Duration.ofMillis(50)).isEmpty()
                            && !consumer.assignment().isEmpty());

            CLUSTER.admin().createPartitions(List.of(new NewPartitions("growing", 2)));
            for (int i = 0; i < 5; i++) {
                producer.send(new ProducerRecord("growing", 1, null, null, new byte[1], List.of()))
                        .join();
            }

            assertThat(read(consumer, 5)).hasSize(5).allMatch(record -> record.partition() == 1);
        }
        try (Consumer restarted = new Consumer(config)) {
            restarted.subscribe(List.of("growing"));
            assertThat(read(restarted, 5)).hasSize(5).allMatch(record -> record.partition() == 1);
        }
    }

    @Test
    void memberWithoutPartitionsGetsOneEmptyAssignment() {
        CLUSTER.createTopic("narrow", 1, 3);
        try (PollingMember busy = new PollingMember(member("narrow"), "narrow")) {
            Await.until("the first assignment", TIMEOUT, () -> !busy.trace().isEmpty());
            try (PollingMember idle = new PollingMember(member("narrow"), "narrow")) {
                Await.until("the empty assignment", TIMEOUT, () -> !idle.trace().isEmpty());

                assertThat(idle.trace()).containsExactly("assigned 0");
                assertThat(busy.trace()).containsExactly("assigned 1");
            }
        }
    }
}
