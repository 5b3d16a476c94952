package io.flotilla.system.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.AcknowledgeOutcome;
import io.flotilla.client.AcknowledgeType;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.QueueRecord;
import io.flotilla.client.WakeupException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.testkit.FlotillaCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** QueueConsumer against a broker in this process. Each test's topic and group have the same name. */
@Timeout(120)
class QueueConsumerTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess().withConfig("offsets.topic.num.partitions", "1");

    @Test
    @Tag("smoke")
    void releasedRecordComesAgainAndAcceptedOrRejectedOnesDoNot() {
        publish("types", 1, 3);
        try (QueueConsumer consumer = consumer("types", Map.of())) {
            List<QueueRecord> first = poll(consumer, 3);
            consumer.acknowledge(first.get(0));
            consumer.acknowledge(first.get(1), AcknowledgeType.RELEASE, Duration.ofMillis(200), "busy");
            consumer.acknowledge(first.get(2), AcknowledgeType.REJECT, null, "\u20ac".repeat(200));

            List<AcknowledgeOutcome> outcomes = consumer.commitSync();

            assertThat(outcomes).extracting(AcknowledgeOutcome::record).isEqualTo(first);
            assertThat(outcomes).allMatch(outcome -> outcome.error().isEmpty());
            assertThat(describe(poll(consumer, 1))).containsExactly("1#2");
            consumer.acknowledge(first.get(1));
            assertThat(consumer.commitAsync().join().get(0).error().map(FlotillaError::code))
                    .contains(ErrorCode.INVALID_RECORD_STATE);
        }
    }

    /** The manual's loop. Its first poll returns more work than fits into one processing timeout. */
    @Test
    void workerThatMakesProgressRunsEachPrefetchedJobOnce() {
        publish("steady", 1, 100);
        try (QueueConsumer consumer = consumer("steady", Map.of("queue.processing.timeout.ms", 3_000))) {
            Executor job = CompletableFuture.delayedExecutor(42, TimeUnit.MILLISECONDS);
            List<QueueRecord> jobs = poll(consumer, 100);
            for (QueueRecord record : jobs) {
                CompletableFuture.runAsync(() -> {}, job).join();
                consumer.acknowledge(record);
            }

            List<AcknowledgeOutcome> outcomes = consumer.commitSync();

            assertThat(outcomes.stream()
                            .filter(outcome -> outcome.error().isPresent())
                            .count())
                    .as("failed acknowledgements")
                    .isZero();
            assertThat(outcomes).extracting(AcknowledgeOutcome::record).isEqualTo(jobs);
            send("steady", 100, 101);
            assertThat(describe(poll(consumer, 1))).containsExactly("100#1");
        }
    }

    @Test
    void consumerWithAFixedPrefetchThatKeepsPollingGetsATimedOutJobAgain() {
        publish("forgotten", 1, 1);
        try (QueueConsumer consumer =
                consumer("forgotten", Map.of("queue.prefetch.records", 10, "queue.processing.timeout.ms", 1_000))) {
            poll(consumer, 1);

            assertThat(describe(poll(consumer, 1))).containsExactly("0#2");
        }
    }

    @Test
    void acknowledgementIsSentWithoutAPollAndTheNextCommitReportsIt() {
        publish("background", 1, 1);
        try (QueueConsumer consumer = consumer("background", Map.of());
                var admin = new Admin(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()))) {
            QueueRecord job = poll(consumer, 1).get(0);

            consumer.acknowledge(job);

            Await.until(
                    "the job is finished",
                    Duration.ofSeconds(20),
                    () -> admin.shareGroups().describeShareGroup("background").partitions().values().stream()
                            .anyMatch(partition -> partition.startOffset() == 1));
            consumer.acknowledge(job, AcknowledgeType.RENEW);
            assertThat(consumer.commitSync())
                    .extracting(
                            outcome -> outcome.error().map(FlotillaError::code).orElse(null))
                    .containsExactly(null, ErrorCode.INVALID_RECORD_STATE);
        }
    }

    @Test
    void postponedJobComesAgainAfterItsDelayAsItsFirstDelivery() {
        publish("postponed", 1, 1);
        try (QueueConsumer consumer = consumer("postponed", Map.of())) {
            QueueRecord job = poll(consumer, 1).get(0);
            long startNanos = System.nanoTime();

            consumer.acknowledge(job, AcknowledgeType.POSTPONE, Duration.ofSeconds(1), "");

            assertThat(describe(poll(consumer, 1))).containsExactly("0#1");
            assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(Duration.ofMillis(900));
        }
    }

    @Test
    void workerWithoutAGroupIdUsesTheGroupOfItsQueue() {
        publish("named", 1, 2);
        try (var worker = new QueueConsumer(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()))) {

            worker.subscribe(List.of("named"));
            List<QueueRecord> jobs = poll(worker, 2);
            assertThat(jobs).extracting(QueueRecord::topic).containsOnly("named");
            worker.acknowledge(jobs.get(1));
        }

        try (QueueConsumer consumer = consumer("named", Map.of())) {
            assertThat(describe(poll(consumer, 1))).containsExactly("0#2");
        }
    }

    @Test
    void workerOfTwoQueuesGetsUrgentJobsFirstAndDeadLettersEachInItsOwnQueue() {
        try (var admin = new Admin(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()));
                var worker = new QueueConsumer(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()))) {
            for (String queue : List.of("low", "high")) {
                admin.queues().createQueue(queue, 1, 1, Map.of());
                send(queue, 0, 2);
            }
            worker.subscribe(List.of("high", "low"));

            List<QueueRecord> jobs = poll(worker, 4);
            String trace = "Failed" + "\n\tat Job.run(Job.java:1)".repeat(50) + "\nCaused by: disk full";
            jobs.forEach(job -> worker.acknowledge(job, AcknowledgeType.REJECT, null, trace));

            assertThat(jobs).extracting(QueueRecord::topic).containsExactly("high", "high", "low", "low");
            assertThat(worker.commitSync()).allMatch(outcome -> outcome.error().isEmpty());
        }
        try (QueueConsumer letters = consumer("low.dlq", Map.of())) {
            assertThat(poll(letters, 2).get(0).headers())
                    .extracting(header -> UTF_8.decode(header.value()).toString())
                    .anyMatch(value -> value.endsWith("Caused by: disk full"));
        }
    }

    @Test
    void busyWorkerLeavesTheOtherJobsToOneThatJoinsLater() {
        publish("shared", 1, 40);
        try (QueueConsumer busy = consumer("shared", Map.of());
                QueueConsumer late = consumer("shared", Map.of())) {
            assertThat(poll(busy, 1).size()).isOne();

            assertThat(poll(late, 39)).hasSize(39);
        }
    }

    @Test
    void closeCommitsAndCountsADeliveryOnlyForPolledRecords() {
        publish("close", 1, 4);
        try (var admin = new Admin(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()))) {
            var retryAtOnce = List.of(ConfigChange.set("share.retry.backoff.ms", "0"));
            admin.alterConfigs(Map.of(ConfigResource.group("close"), retryAtOnce))
                    .getFirst()
                    .orThrow();
        }
        try (QueueConsumer consumer = consumer("close", Map.of("max.poll.records", 1, "queue.prefetch.records", 100))) {
            consumer.acknowledge(poll(consumer, 2).get(0));
        }

        try (QueueConsumer consumer = consumer("close", Map.of())) {
            assertThat(describe(poll(consumer, 3))).containsExactly("1#2", "2#1", "3#1");
        }
    }

    @Test
    void backlogOfManyPrefetchWindowsIsDeliveredOnce() {
        int count = 30_000;
        publish("backlog", 3, count);
        List<String> received = new ArrayList<>();
        List<CompletableFuture<List<AcknowledgeOutcome>>> commits = new ArrayList<>();
        try (QueueConsumer consumer = consumer("backlog", Map.of("queue.prefetch.records", 4_000))) {
            while (received.size() < count) {
                List<QueueRecord> records = consumer.poll(Duration.ofSeconds(1));
                received.addAll(describe(records));
                records.forEach(consumer::acknowledge);
                commits.add(consumer.commitAsync());
            }
        }

        assertThat(Set.copyOf(received)).hasSize(count).allMatch(record -> record.endsWith("#1"));
        assertThat(commits.stream().flatMap(commit -> commit.join().stream()))
                .hasSize(count)
                .allMatch(outcome -> outcome.error().isEmpty());
    }

    @Test
    void consumerOutlivesABrokerRestartAndResendsItsAcknowledgements() {
        publish("restart", 1, 1);
        try (QueueConsumer consumer = consumer("restart", Map.of())) {
            QueueRecord accepted = poll(consumer, 1).get(0);
            consumer.acknowledge(accepted);
            assertThat(consumer.commitSync().get(0).error()).isEmpty();

            CLUSTER.stop(1);
            consumer.acknowledge(accepted);
            assertThat(consumer.commitSync(Duration.ofMillis(100))
                            .get(0)
                            .error()
                            .map(FlotillaError::code))
                    .contains(ErrorCode.REQUEST_TIMED_OUT);
            consumer.acknowledge(accepted);
            CompletableFuture<List<AcknowledgeOutcome>> resent = consumer.commitAsync();
            CLUSTER.restart(1);

            assertThat(resent.join().get(0).error()).isEmpty();
            send("restart", 1, 3);
            assertThat(describe(poll(consumer, 2))).containsExactly("1#1", "2#1");
        }
    }

    @Test
    void pollReportsAnUnknownTopicAndWorksOnceItExists() {
        try (QueueConsumer consumer = consumer("late", Map.of())) {
            assertThatThrownBy(() -> poll(consumer, 1))
                    .isInstanceOf(FlotillaException.class)
                    .hasMessageContaining("'late' does not exist");

            publish("late", 1, 1);

            assertThat(describe(poll(consumer, 1))).containsExactly("0#1");
            consumer.wakeup();
            assertThatThrownBy(() -> poll(consumer, 1)).isInstanceOf(WakeupException.class);
        }
    }

    @Test
    void invalidConfigsNameTheirLimits() {
        assertThatThrownBy(() -> consumer("bad", Map.of("queue.prefetch.records", 10_001)))
                .hasMessage("queue.prefetch.records=10001 is not in 1..10000");
    }

    private static QueueConsumer consumer(String name, Map<String, Object> overrides) {
        Map<String, Object> config = new HashMap<>(overrides);
        config.put("bootstrap.servers", CLUSTER.bootstrapServers());
        config.put("group.id", name);
        var consumer = new QueueConsumer(config);
        consumer.subscribe(List.of(name));
        return consumer;
    }

    private static List<QueueRecord> poll(QueueConsumer consumer, int count) {
        List<QueueRecord> records = new ArrayList<>();
        while (records.size() < count) {
            records.addAll(consumer.poll(Duration.ofSeconds(1)));
        }
        return records;
    }

    private static void publish(String topic, int partitions, int count) {
        CLUSTER.createTopic(topic, partitions);
        send(topic, 0, count);
    }

    /** The values are the numbers in the range. */
    private static void send(String topic, int from, int to) {
        try (var producer = new Producer(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()))) {
            for (int i = from; i < to; i++) {
                var unused = producer.send(ProducerRecord.of(topic, null, Integer.toString(i)));
            }
        }
    }

    private static List<String> describe(List<QueueRecord> records) {
        return records.stream()
                .map(record -> new String(record.value(), UTF_8) + "#" + record.deliveryCount())
                .toList();
    }
}
