package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.system.gateway.RoutingClient.from;
import static io.flotilla.system.gateway.RoutingClient.order;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.DeadLetterId;
import io.flotilla.client.NewTopic;
import io.flotilla.client.QueueAdmin;
import io.flotilla.client.ShareGroupDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What groups and queues do with the records whose handlers fail: back-off, pauses and redrives. */
@Tag("slow")
@Timeout(120)
class FailingHandlersTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1, Map.of("offsets.topic.num.partitions", "1"));

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final AtomicInteger TOPICS = new AtomicInteger();

    private final String topic = "orders" + TOPICS.incrementAndGet();
    private final RoutingClient client = new RoutingClient(CLUSTER.address(1));
    private final QueueClient group = new QueueClient(CLUSTER.address(1), topic + "-workers");
    private final ReceiveRequest.Builder asGroup =
            ReceiveRequest.newBuilder().setGroup(group.name).addTopics(topic);
    private final QueueAdmin queues = CLUSTER.admin().queues();

    @AfterEach
    void close() {
        client.close();
        group.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "region = 'eu'"})
    void groupBacksOffAndKeepsAFailedRecordUntilItIsRedriven(String filter) {
        createTopic("share.filter=" + filter, "share.delivery.count.limit=2");
        client.publish(topic, "eu-1", "eu-2");

        List<ReceivedRecord> first = client.take(asGroup, 2);
        long releasedMs = System.currentTimeMillis();
        client.acknowledge(group.name, ACKNOWLEDGE_TYPE_RELEASE, first);
        List<ReceivedRecord> second = client.take(asGroup, 2);
        assertThat(System.currentTimeMillis() - releasedMs).isGreaterThanOrEqualTo(1_000);
        client.acknowledge(group.name, ACKNOWLEDGE_TYPE_RELEASE, second);

        awaitState(state -> state.deadLettering() == 2 && state.dropped() == 0);
        assertThat(client.run(0, "share-groups --describe --group " + group.name))
                .contains("2 failed records wait");
        client.run(0, "share-groups --redrive --dry-run --group " + group.name);
        assertThat(client.poll(asGroup)).isEmpty();
        client.run(0, "share-groups --redrive --execute --group " + group.name);
        assertThat(QueueClient.describe(client.take(asGroup, 2))).containsExactly("eu-1#1", "eu-2#1");
    }

    @Test
    void redriveTestsTheUnreadableRecordsThatWaitInAGroup() {
        createTopic("share.filter=$value.total > 5");
        var unknownSchema = ByteString.copyFrom(new byte[] {0, 0, 0, 4, 4, 2});
        client.publish(
                topic, Stream.of("eu-1", "us-2").map(value -> order(value).setValue(unknownSchema)));
        assertThat(client.poll(asGroup)).isEmpty();
        awaitState(state -> state.unreadable() == 2 && state.deadLettering() == 2);
        assertThat(client.run(1, "share-groups --redrive --execute --group " + group.name))
                .contains("2 records stay failed");

        group.configure("share.filter=region = 'eu'");
        assertThat(CLUSTER.admin()
                        .shareGroups()
                        .redriveFailed(group.name, false)
                        .reopened())
                .isOne();

        assertThat(client.take(asGroup, 1))
                .extracting(job -> job.getRecord().getOffset())
                .containsExactly(0L);
        awaitState(state -> state.skipped() == 1 && state.deadLettering() == 0);
    }

    @Test
    void groupWithoutAFilterThatOnlyKafkaConsumersUseDropsAsKafkaDoes() {
        createTopic("share.auto.offset.reset=earliest");
        client.publish(topic, "eu-1");

        try (var consumer = client.kafkaConsumer(group.name, topic)) {
            assertThat(release(consumer, 5)).hasSize(5);
        }

        awaitState(state -> state.dropped() == 1 && state.depth().equals(OptionalLong.of(0)));
    }

    @Test
    void groupThatAlsoHasOtherConsumersKeepsWhatAKafkaConsumerFailsAfterARestart() {
        createTopic("share.auto.offset.reset=earliest", "share.delivery.count.limit=1");
        client.publish(topic, "eu-1");
        client.acknowledge(group.name, ACKNOWLEDGE_TYPE_REJECT, client.take(asGroup, 1));
        CLUSTER.stop(1);
        CLUSTER.start(List.of(1)).awaitFullIsr();
        client.publish(topic, "eu-2");

        try (var consumer = client.kafkaConsumer(group.name, topic)) {
            assertThat(release(consumer, 1)).containsExactly("eu-2");
        }

        awaitState(state -> state.deadLettering() == 1 && state.dropped() == 1);
    }

    @Test
    void kafkaConsumerThatStartsAfterTheFilterWasSetGetsTheRecordsInBetweenAndDropsNone() {
        createTopic("share.filter=region = 'eu'", "share.delivery.count.limit=1");
        client.publish(topic, "us-1", "eu-2");

        try (var consumer = client.kafkaConsumer(group.name, topic)) {
            assertThat(release(consumer, 1)).containsExactly("eu-2");
        }

        awaitState(state -> state.deadLettering() == 1 && state.dropped() == 0 && state.skipped() == 1);
    }

    @Test
    void pauseStopsDeliveryAndUsesUpNoAttempt() {
        queues.createQueue(topic, 1, 1, Map.of("share.delivery.count.limit", "1", "share.retry.backoff.ms", "0"));
        client.publish(topic, "released", "expired", "ready");
        List<ReceivedRecord> held = Stream.of(QueueClient.LONG_LOCK_MS, QueueClient.LONG_LOCK_MS)
                .map(lockMs -> client.stubs
                        .streams()
                        .receive(from(topic).setLockMs(lockMs).build())
                        .getRecords(0))
                .toList();

        assertThat(client.run(0, "queues --pause --queue " + topic)).contains("paused");
        client.acknowledge("", ACKNOWLEDGE_TYPE_RELEASE, held.subList(0, 1));
        var shorten = QueueClient.ack(held.get(1), io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW);
        client.stubs
                .streams()
                .acknowledge(AcknowledgeRequest.newBuilder()
                        .addAcknowledgements(shorten.setDelayMs(1))
                        .build());
        Await.until(
                "the lock expires",
                TIMEOUT,
                () -> client.poll(from(topic)).isEmpty()
                        && queues.describeQueue(topic).locked() == 0);

        assertThat(client.poll(from(topic).setWaitMs(200))).isEmpty();
        assertThat(queues.describeQueue(topic).paused()).isTrue();
        assertThat(client.run(0, "queues --describe --queue " + topic)).contains("delivery is paused");
        client.run(0, "queues --resume --queue " + topic);
        assertThat(QueueClient.describe(client.take(from(topic), 3)))
                .containsExactly("released#1", "expired#1", "ready#1");
    }

    @Test
    void onlyOneOfConcurrentRetriesOfADeadLetterPublishesItsJob() {
        int letters = 10;
        queues.createQueue(topic, 1, 1, Map.of());
        client.publish(topic, IntStream.range(0, letters).mapToObj(i -> order("eu-" + i)));
        client.acknowledge("", ACKNOWLEDGE_TYPE_REJECT, client.take(from(topic), letters));
        Await.until(
                "the dead letters",
                TIMEOUT,
                () -> queues.describeQueue(topic).deadLetters().equals(OptionalLong.of(letters)));

        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int offset = letters - 1; offset >= 0; offset--) {
                var letter = new DeadLetterId(0, offset);
                var retries = Stream.generate(() ->
                                CompletableFuture.supplyAsync(() -> queues.redriveDeadLetter(topic, letter), threads))
                        .limit(3)
                        .toList();
                assertThat(retries).extracting(CompletableFuture::join).containsExactlyInAnyOrder(true, false, false);
            }
        }

        assertThat(queues.describeQueue(topic).depth()).hasValue(letters);
    }

    private void createTopic(String... groupConfigs) {
        group.configure(groupConfigs);
        CLUSTER.createTopic(new NewTopic(topic, 1, 1));
    }

    /** Releases so many deliveries, and returns their values. */
    private static List<String> release(KafkaShareConsumer<String, String> consumer, int count) {
        List<String> values = new ArrayList<>();
        Await.until(count + " deliveries", TIMEOUT, () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> {
                values.add(record.value());
                consumer.acknowledge(record, AcknowledgeType.RELEASE);
            });
            consumer.commitSync();
            return values.size() >= count;
        });
        return values;
    }

    private void awaitState(Predicate<ShareGroupDescription.Partition> expected) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            var state = CLUSTER.admin()
                    .shareGroups()
                    .describeShareGroup(group.name)
                    .partitions()
                    .get(new TopicPartition(topic, 0));
            return expected.test(state) ? "" : "another state than " + state;
        });
    }
}
