package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.system.gateway.RoutingClient.from;
import static io.flotilla.system.gateway.RoutingClient.order;
import static io.flotilla.system.gateway.RoutingClient.values;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.QueueAdmin;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.QueueDescription;
import io.flotilla.client.QueueSource;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Queues that are bound to a topic, on three brokers. Clients use broker 1. */
@Tag("slow")
@Timeout(120)
class BoundQueueTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            3,
            Map.of(
                    "offsets.topic.num.partitions", "1",
                    "transaction.state.log.num.partitions", "1",
                    "log.retention.check.interval.ms", "100"));

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final AtomicInteger TOPICS = new AtomicInteger();
    private static final String EU = "region = 'eu'";

    private final String orders = "orders" + TOPICS.incrementAndGet();
    private final String eu = orders + "-eu";
    private final String all = orders + "-all";
    private final RoutingClient client = new RoutingClient(CLUSTER.address(1));
    private final QueueAdmin queues = CLUSTER.admin().queues();

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void oneCommandBindsAQueueFromNowOrFromTheBeginning() {
        createOrders(3, Map.of());
        client.publish(orders, "eu-old");
        String bind = "queues --create --queue " + eu + " --from " + orders;
        assertThat(client.run(0, bind, "--filter", EU)).contains("created");
        client.run(0, "queues --create --queue " + all + " --from " + orders + " --from-beginning");
        client.publish(orders, "eu-1", "us-2");
        assertThat(client.run(0, bind, "--filter", EU)).contains("exists");

        assertThat(client.run(0, bind + " --from-beginning", "--filter", EU)).contains("keeps its position");
        assertThat(client.run(0, "queues --create --queue " + all + " --from " + orders + " --from-beginning"))
                .doesNotContain("keeps its position");

        awaitCounts(eu, 1, 0);
        assertThat(client.run(0, "queues --describe --queue " + eu))
                .contains("bound to topic '" + orders + "' with the filter: " + EU);
        assertThat(client.work(eu, 1)).containsExactly("eu-1");
        assertThat(client.work(all, 3)).containsExactlyInAnyOrder("eu-old", "eu-1", "us-2");
        assertThat(offset(eu, OffsetSpec.latest()))
                .as("records are stored once")
                .isZero();
    }

    @Test
    void failedJobBacksOffAndItsRedriveReachesNoOtherQueue() {
        bindBoth();
        client.publish(orders, "eu-1");
        assertThat(client.work(all, 1)).containsExactly("eu-1");

        client.acknowledge("", ACKNOWLEDGE_TYPE_RELEASE, client.take(from(eu), 1));
        assertThat(queues.describeQueue(eu).depth()).hasValue(1);
        List<ReceivedRecord> retried = client.take(from(eu), 1);
        assertThat(QueueClient.describe(retried)).containsExactly("eu-1#2");
        client.acknowledge("", ACKNOWLEDGE_TYPE_REJECT, retried);
        awaitCounts(eu, 0, 1);

        client.run(0, "queues --alter --queue " + eu, "--filter", "region = 'us'");
        assertThat(queues.redriveQueue(eu)).isOne();
        assertThat(client.work(eu, 1)).containsExactly("eu-1");
        awaitCounts(eu, 0, 0);
        assertThat(client.poll(from(all))).isEmpty();
        assertThat(offset(orders, OffsetSpec.latest())).isOne();
    }

    @Test
    void redriveTestsAnUnreadableRecordAgain() {
        createOrders(1, Map.of());
        queues.createQueue(eu, new QueueSource(orders, "$value.total > 5"));
        var unknownSchema = ByteString.copyFrom(new byte[] {0, 0, 0, 4, 4, 2});
        client.publish(
                orders, Stream.of("eu-1", "us-2").map(value -> order(value).setValue(unknownSchema)));
        awaitCounts(eu, 0, 2);
        assertThat(CLUSTER.admin()
                        .shareGroups()
                        .describeShareGroup(eu)
                        .partitions()
                        .get(new TopicPartition(orders, 0))
                        .unreadable())
                .isEqualTo(2);

        assertThat(queues.redriveQueue(eu)).isEqualTo(2);
        awaitCounts(eu, 0, 2);

        client.run(0, "queues --alter --queue " + eu, "--filter", EU);
        assertThat(queues.redriveQueue(eu)).isEqualTo(2);
        var headers = client.take(from(eu), 1).getFirst().getRecord().getHeadersList();
        assertThat(headers.getFirst().getValue().toStringUtf8()).isEqualTo("eu");
        awaitCounts(eu, 1, 0);

        queues.createQueue(all, new QueueSource(orders, "region = 'none'"));
        client.publish(all, Stream.of(order("forwarded").setValue(unknownSchema).addAllHeaders(headers)));
        assertThat(client.work(all, 1))
                .as("a job that a worker forwards with its headers")
                .hasSize(1);
    }

    @Test
    void unreadableJobKeepsItsDelayThroughARedrive() {
        createOrders(1, Map.of());
        queues.createQueue(eu, new QueueSource(orders, "$value.total > 5"));
        var unknownSchema = ByteString.copyFrom(new byte[] {0, 0, 0, 4, 4, 2});
        client.publish(orders, Stream.of(order("eu-1").setValue(unknownSchema).setDelayMs(3_600_000)));
        awaitCounts(eu, 0, 1);

        client.run(0, "queues --alter --queue " + eu, "--filter", EU);
        queues.redriveQueue(eu);

        Await.until("the job waits", TIMEOUT, () -> queues.describeQueue(eu).waiting() == 1);
        assertThat(client.poll(from(eu))).isEmpty();
    }

    @Test
    void concurrentBindingsAndDeletionsChangeNoOtherQueue() {
        createOrders(1, Map.of());
        List<String> old =
                IntStream.range(0, 3).mapToObj(i -> orders + "-old" + i).toList();
        List<String> fresh =
                IntStream.range(0, 3).mapToObj(i -> orders + "-new" + i).toList();
        old.forEach(name -> queues.createQueue(name, new QueueSource(orders, "")));

        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Stream.concat(old.stream(), fresh.stream())
                    .map(name -> CompletableFuture.supplyAsync(
                            () -> old.contains(name)
                                    ? queues.deleteQueue(name)
                                    : queues.createQueue(name, new QueueSource(orders, "")),
                            threads))
                    .toList()
                    .forEach(done -> assertThat(done.join()).isTrue());
        }

        assertThat(retainedFor().split(",", -1)).containsExactlyInAnyOrderElementsOf(fresh);
        assertThat(CLUSTER.admin().shareGroups().listShareGroups().memberCounts())
                .doesNotContainKey(old.getFirst());
    }

    @Test
    void noConfigChangeUnbindsAQueue() {
        bindBoth();
        String alter = "configs --alter --entity-type ";

        assertThat(client.run(
                        1, alter + "topics --entity-name " + orders + " --add-config retention.share.groups=[us]"))
                .contains("must include queue '" + eu + "'");
        assertThat(client.run(1, alter + "groups --entity-name " + all + " --delete-config share.source.topic"))
                .contains("would lose its unfinished jobs");
        assertThat(retainedFor()).isEqualTo(eu + "," + all);
    }

    @Test
    void sourceKeepsAJobUntilItIsFinishedOrItsQueueIsDeleted() {
        createOrders(1, Map.of("retention.ms", "1", "segment.bytes", "1048576"));
        queues.createQueue(eu, new QueueSource(orders, EU));
        var filler = PublishRecord.newBuilder().setValue(ByteString.copyFrom(new byte[600_000]));
        for (int i = 0; i < 7; i++) {
            client.publish(orders, Stream.of(i == 3 ? order("eu-1") : filler));
        }

        Await.until("retention deletes skipped records", TIMEOUT, () -> offset(orders, OffsetSpec.earliest()) > 0);
        assertThat(values(client.take(from(eu), 1))).containsExactly("eu-1");
        assertThat(offset(orders, OffsetSpec.earliest())).isLessThanOrEqualTo(3);

        queues.deleteQueue(eu);
        Await.until("retention passes the job", TIMEOUT, () -> offset(orders, OffsetSpec.earliest()) > 3);
    }

    @Test
    void purgeAndCancelLeaveOtherQueuesAlone() {
        bindBoth();
        client.publish(orders, "eu-1", "eu-2", "us-3", "eu-4");
        client.publish(eu, "direct");
        String cancel = "queues --cancel --queue " + eu + " --partition 0 --offset ";

        client.run(0, cancel + 1);
        assertThat(client.run(1, cancel + 0)).contains("name one with --topic");
        client.run(0, cancel + "0 --topic " + orders);
        assertThat(values(client.take(from(eu), 2))).containsExactlyInAnyOrder("eu-4", "direct");

        assertThat(queues.purgeQueue(eu)).isEqualTo(2);
        awaitCounts(eu, 0, 0);
        assertThat(client.work(all, 4)).containsExactly("eu-1", "eu-2", "us-3", "eu-4");
    }

    @Test
    void oneWorkerTakesTwoQueuesOfOneSourceByPriority() {
        bindBoth();
        client.publish(orders, "us-1", "eu-2");
        assertThat(values(client.take(from(eu, all), 1))).containsExactly("eu-2");
        client.publish(orders, "eu-3");

        List<String> worked = new ArrayList<>();
        try (var consumer = new QueueConsumer(CLUSTER.config(Map.of()))) {
            consumer.subscribe(List.of(eu, all));
            Await.until("both queues' jobs", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(job -> {
                    worked.add(new String(job.value(), StandardCharsets.UTF_8));
                    consumer.acknowledge(job);
                });
                return worked.size() >= 4;
            });
        }

        assertThat(worked).containsExactlyInAnyOrder("eu-3", "us-1", "eu-2", "eu-3");
        awaitCounts(eu, 1, 0);
        awaitCounts(all, 0, 0);
    }

    @Test
    void jobExpiresWithoutAWorker() {
        createOrders(1, Map.of());
        client.run(0, "queues --create --queue " + all + " --from " + orders + " --config share.record.ttl.ms=1");
        client.publish(orders, "eu-1");
        awaitCounts(all, 0, 1);
    }

    @Test
    void queueGetsTheRecordsOfAnOpenTransactionOfAddedPartitionsAndOfARecreatedSource() {
        createOrders(1, Map.of());
        Map<String, Object> config = Map.of("bootstrap.servers", CLUSTER.address(1), "transactional.id", orders);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            var unused = producer.send(new ProducerRecord<>(orders, "open"));
            producer.flush();
            queues.createQueue(all, new QueueSource(orders, ""));
            producer.commitTransaction();
        }
        CLUSTER.admin().createPartitions(List.of(new NewPartitions(orders, 2)));
        client.publish(orders, Stream.of(order("added").setPartition(1)));
        assertThat(client.work(all, 2)).containsExactlyInAnyOrder("open", "added");

        assertThat(client.run(0, "topics --delete --topic " + orders)).contains("unfinished jobs of " + all);
        assertThat(queues.describeQueue(all).warnings()).anyMatch(text -> text.contains("source topic was deleted"));
        createOrders(1, Map.of());
        client.publish(orders, "again");
        assertThat(retainedFor()).isEqualTo(all);
        assertThat(client.work(all, 1)).containsExactly("again");
    }

    @Test
    void groupThatWasBoundByHandBecomesAQueueWithItsStateAndDeadLetters() {
        String dead = orders + "-dead";
        CLUSTER.createTopic(
                new NewTopic(dead, 1, 1).withConfigs(Map.of("errors.deadletterqueue.group.enable", "true")));
        try (var group = new QueueClient(CLUSTER.address(1), eu)) {
            group.configure("share.filter=" + EU, "errors.deadletterqueue.topic.name=" + dead, "share.ordering=key");
        }
        createOrders(1, Map.of("retention.share.groups", eu));
        queues.createQueue(all, new QueueSource(orders, ""));
        client.publish(orders, "eu-done", "eu-dead", "eu-held", "us-1");
        var asGroup = ReceiveRequest.newBuilder().setGroup(eu).addTopics(orders);
        List<ReceivedRecord> jobs = client.take(asGroup, 3);
        client.acknowledge(eu, ACKNOWLEDGE_TYPE_ACCEPT, jobs.subList(0, 1));
        client.acknowledge(eu, ACKNOWLEDGE_TYPE_REJECT, jobs.subList(1, 2));
        Await.until("the dead letter", TIMEOUT, () -> offset(dead, OffsetSpec.latest()) == 1);
        client.publish(orders, "eu-ready");

        String bind = "queues --create --queue " + eu + " --from " + orders;
        assertThat(client.run(1, bind)).contains("exists with another filter");
        assertThat(client.run(0, bind, "--filter", EU)).contains("keeps its progress", "stay in topic '" + dead + "'");

        assertThat(queues.describeQueue(eu).configs()).containsEntry("share.ordering", "key");
        client.acknowledge(eu, ACKNOWLEDGE_TYPE_ACCEPT, jobs.subList(2, 3));
        client.run(0, "share-groups --redrive --republish --execute --group " + eu + " --topic " + dead);
        assertThat(values(client.take(asGroup, 2))).containsExactlyInAnyOrder("eu-ready", "eu-dead");
        assertThat(client.run(1, "queues --delete --queue " + eu)).contains("would then get all of its records");
        awaitCounts(all, 5, 0);
    }

    @Test
    void groupWithUnfinishedRecordsDoesNotGainAFilter() {
        createOrders(1, Map.of());
        client.publish(orders, "us-1");
        client.take(ReceiveRequest.newBuilder().setGroup(eu).addTopics(orders), 1);
        Await.until(
                "the lock is stored",
                TIMEOUT,
                () -> CLUSTER.admin()
                                .shareGroups()
                                .describeShareGroup(eu)
                                .partitions()
                                .get(new TopicPartition(orders, 0))
                                .locked()
                        == 1);

        assertThat(client.run(1, "queues --create --queue " + eu + " --from " + orders, "--filter", EU))
                .contains("1 unfinished records that the filter would not apply to");
    }

    @Test
    void queueIsNotDeletedWhileAnotherIsBoundToIt() {
        queues.createQueue(orders);
        queues.createQueue(all, new QueueSource(orders, ""));

        assertThat(client.run(1, "queues --delete --queue " + orders)).contains("group '" + all + "' is bound to");
    }

    @Test
    void queueThatIsCreatedAfterAnInterruptedDeletionStartsFromNow() {
        createOrders(1, Map.of());
        client.publish(orders, "eu-finished");
        try (var group = new QueueClient(CLUSTER.address(1), all)) {
            group.configure("share.source.topic=" + orders); // all that is left of the queue
        }

        queues.createQueue(all, new QueueSource(orders, ""));
        client.publish(orders, "eu-new");

        assertThat(client.work(all, 1)).containsExactly("eu-new");
    }

    @Test
    void kafkaShareConsumerGetsTheJobsOfBothTopics() {
        bindBoth();
        client.publish(orders, "us-1", "eu-2");
        client.publish(eu, "direct");

        List<String> worked = new ArrayList<>();
        try (var consumer = client.kafkaConsumer(eu, orders, eu)) {
            Await.until("both jobs", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(job -> {
                    worked.add(job.value());
                    consumer.acknowledge(job);
                });
                return worked.size() >= 2;
            });
            consumer.commitSync();
            assertThat(queues.describeQueue(eu).warnings()).isEmpty();

            consumer.subscribe(List.of(orders));
            Await.until("a warning", TIMEOUT, () -> {
                assertThat(consumer.poll(Duration.ofMillis(100))).isEmpty();
                return queues.describeQueue(eu).warnings().toString().contains("subscribe it to both");
            });
        }
        assertThat(worked).containsExactlyInAnyOrder("eu-2", "direct");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            1 | --queue Q-eu --from Q-missing                     | there is no topic 'Q-missing'
            1 | --queue Q --from Q                                | cannot be bound to its own topic
            1 | --queue Q-eu --from __consumer_offsets            | __consumer_offsets
            1 | --queue Q-eu --from Q --filter region=            | share.filter
            1 | --queue Q-eu --config share.source.topic=Q        | with --from
            1 | --queue Q-eu --config share.filter=a=1            | flotilla queues --create --from
            2 | --queue Q-eu --filter a=1                         | --filter requires --from
            """)
    void invalidBindingCreatesNothing(int code, String options, String message) {
        createOrders(1, Map.of());

        assertThat(client.run(code, "queues --create " + options.replace("Q", orders)))
                .contains(message.replace("Q", orders))
                .doesNotContain("still waiting");

        assertThat(client.run(0, "topics --list")).doesNotContain(eu, orders + ".dlq");
        assertThat(retainedFor()).isEmpty();
    }

    private void createOrders(int partitions, Map<String, String> configs) {
        CLUSTER.createTopic(new NewTopic(orders, partitions, 1).withConfigs(configs));
    }

    private void bindBoth() {
        createOrders(1, Map.of());
        queues.createQueue(eu, new QueueSource(orders, EU));
        queues.createQueue(all, new QueueSource(orders, ""));
    }

    private String retainedFor() {
        return CLUSTER.admin().describeConfigs(ConfigResource.topic(orders)).stream()
                .filter(entry -> entry.key().equals("retention.share.groups"))
                .findFirst()
                .orElseThrow()
                .value();
    }

    private static long offset(String topic, OffsetSpec spec) {
        var partition = new TopicPartition(topic, 0);
        return CLUSTER.admin().listOffsets(Map.of(partition, spec)).get(partition);
    }

    private void awaitCounts(String queue, long depth, long deadLetters) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            QueueDescription found = queues.describeQueue(queue);
            return found.depth().equals(OptionalLong.of(depth))
                            && found.deadLetters().equals(OptionalLong.of(deadLetters))
                    ? ""
                    : "depth " + depth + " and " + deadLetters + " dead letters, instead of " + found;
        });
    }
}
