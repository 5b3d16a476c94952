package io.flotilla.system.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicResult;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Creates and uses over a thousand partitions in topics of three, kills a broker and the controller, and prints the
 * time of each step. For ten thousand partitions: {@code -Dflotilla.process.topics=3334}, or {@code 10} with
 * {@code -Dflotilla.process.partitions=1000}.
 */
@Tag("process")
class ManyTopicsTest {
    private static final int TOPICS = Integer.getInteger("flotilla.process.topics", 350);
    private static final int PARTITIONS = Integer.getInteger("flotilla.process.partitions", 3);
    private static final int TOPICS_AT_ONCE = 1000;
    private static final int CONSUMED_MAX = 1000;
    private static final int RECORDS = 500;
    private static final List<Integer> BEFORE = List.of(0, TOPICS / 2, TOPICS - 1);
    private static final List<Integer> AFTER = List.of(1, TOPICS / 2 + 1, TOPICS - 2);
    private static final Duration TIMEOUT = Duration.ofSeconds(120);
    private static final Clock CLOCK = new SystemClock();

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(3);

    private long lapAtNanos = CLOCK.nanos();

    @Test
    void manyTopicsSurviveBrokerAndControllerKills() {
        for (int from = 0; from < TOPICS; from += TOPICS_AT_ONCE) {
            List<NewTopic> topics = IntStream.range(from, Math.min(TOPICS, from + TOPICS_AT_ONCE))
                    .mapToObj(number -> new NewTopic(name(number), PARTITIONS, 3))
                    .toList();
            // The fixture's client gives up after 5 s.
            try (Admin admin = new Admin(CLUSTER.config(Map.of()))) {
                admin.createTopics(topics).forEach(TopicResult::orThrow);
            }
        }
        lap(TOPICS + " topics x " + PARTITIONS + " partitions x 3 replicas acknowledged");
        Await.untilNoneMissing(TIMEOUT, ManyTopicsTest::unserved);
        lap("every partition's leader responds");
        int consumed = consumeOne();
        lap("a consumer of " + consumed + " partitions has the only record in them");
        BEFORE.forEach(ManyTopicsTest::write);
        lap("written to and read from " + BEFORE.size() + " topics");

        // Not the active controller, which is killed below.
        int victim =
                CLUSTER.admin().describeQuorum().leaderId() % CLUSTER.nodes().size() + 1;
        CLUSTER.node(victim).kill();
        Await.until("the controller fences the dead broker", TIMEOUT, () -> hasLoggedFencing(victim));
        lap("a broker is dead, and the quorum has agreed to fence it");
        Await.until("the dead broker is fenced", TIMEOUT, () -> serving() == 2);
        lap("the other brokers have applied the fencing");
        Await.untilNoneMissing(TIMEOUT, ManyTopicsTest::unserved);
        lap("every partition's leader responds again");
        CLUSTER.node(victim).start();
        CLUSTER.awaitReady(3);
        lap("the broker has restarted and is unfenced");
        CLUSTER.awaitFullIsr();
        lap("it is in all of its " + TOPICS * PARTITIONS + " ISRs");

        AFTER.forEach(ManyTopicsTest::write);
        lap("written to and read from " + AFTER.size() + " others");

        CLUSTER.awaitVotersInSync();
        lap("every controller has all of the log");
        int active = CLUSTER.admin().describeQuorum().leaderId();
        CLUSTER.node(active).kill();
        Await.until("another controller creates a topic", TIMEOUT, ManyTopicsTest::oneMoreTopic);
        lap("the active controller is dead, and another one has created a topic");
        CLUSTER.nodes().stream()
                .filter(NodeProcess::isRunning)
                .forEach(node -> System.out.printf(
                        "many topics: resident memory %d MiB, heap after a full collection %d MiB%n",
                        node.residentMib(), node.heapMibAfterCollection()));
    }

    private void lap(String what) {
        long now = CLOCK.nanos();
        System.out.printf("many topics: %-75s %6d ms%n", what, (now - lapAtNanos) / 1_000_000);
        lapAtNanos = now;
    }

    /** Returns whether the topic was created, by this attempt or by an earlier one whose response was lost. */
    private static boolean oneMoreTopic() {
        TopicResult result = CLUSTER.admin()
                .createTopics(List.of(new NewTopic("one-more", 1, 2)))
                .get(0);
        return result.succeeded()
                || result.error()
                        .filter(error -> error.code() == ErrorCode.TOPIC_ALREADY_EXISTS)
                        .isPresent();
    }

    /** Returns whether a controller has logged the fencing, which it does once the decision is committed. */
    private static boolean hasLoggedFencing(int broker) {
        return CLUSTER.nodes().stream().anyMatch(node -> node.output().contains("fenced [" + broker + "] after"));
    }

    private static long serving() {
        return CLUSTER.admin().describeCluster().brokers().stream()
                .filter(broker -> !broker.fenced())
                .count();
    }

    /** Reports how many partitions answer ListOffsets; empty once all do, so every leader has opened its log. */
    private static String unserved() {
        Map<TopicPartition, OffsetSpec> all = new TreeMap<>();
        for (int number = 0; number < TOPICS; number++) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                all.put(new TopicPartition(name(number), partition), OffsetSpec.latest());
            }
        }
        int responses = CLUSTER.admin().listOffsets(all).size();
        return responses == all.size() ? "" : responses + " of " + all.size() + " partitions responded";
    }

    /** Consumes a single record from many otherwise empty partitions, and returns the number of partitions. */
    private static int consumeOne() {
        int first = 2 * PARTITIONS; // the test writes to the first two and the last two topics
        List<TopicPartition> partitions = IntStream.range(
                        first, Math.min(first + CONSUMED_MAX, (TOPICS - 2) * PARTITIONS))
                .mapToObj(number -> new TopicPartition(name(number / PARTITIONS), number % PARTITIONS))
                .toList();
        TopicPartition last = partitions.get(partitions.size() - 1);
        try (Producer producer = new Producer(CLUSTER.config(Map.of()));
                Consumer consumer = new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest")))) {
            var unused = producer.send(
                    new ProducerRecord(last.topic(), last.partition(), null, null, new byte[1], List.of()));
            producer.flush();
            consumer.assign(partitions);
            List<ConsumerRecord> records = List.of();
            while (records.isEmpty()) {
                records = consumer.poll(TIMEOUT);
            }
            assertThat(records).extracting(ConsumerRecord::topicPartition).containsExactly(last);
        }
        return partitions.size();
    }

    private static void write(int number) {
        try (AckedLoad load = AckedLoad.on(CLUSTER, name(number))) {
            load.awaitMore(RECORDS);
            load.verify().assertNoFailures().assertIntact();
        }
    }

    private static String name(int number) {
        return "many-" + number;
    }
}
