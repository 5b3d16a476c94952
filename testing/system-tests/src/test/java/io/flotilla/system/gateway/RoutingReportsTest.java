package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.system.gateway.RoutingClient.from;
import static io.flotilla.system.gateway.RoutingClient.order;
import static io.flotilla.system.gateway.RoutingClient.values;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.QueueAdmin;
import io.flotilla.client.QueueDescription;
import io.flotilla.client.QueueSource;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Public bug reports about other systems' bindings, pauses and redrives, tried on a bound queue. */
@Tag("slow")
@Timeout(120)
class RoutingReportsTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            1, Map.of("offsets.topic.num.partitions", "1", "log.retention.check.interval.ms", "100"));

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final AtomicInteger TOPICS = new AtomicInteger();

    private final String orders = "orders" + TOPICS.incrementAndGet();
    private final String eu = orders + "-eu";
    private final RoutingClient client = new RoutingClient(CLUSTER.address(1));
    private final QueueAdmin queues = CLUSTER.admin().queues();

    @BeforeEach
    void createSource() {
        CLUSTER.createTopic(
                new NewTopic(orders, 1, 1).withConfigs(Map.of("retention.ms", "1", "segment.bytes", "1048576")));
    }

    @AfterEach
    void close() {
        client.close();
    }

    /** nats-io/nats-server#5383 and #6747. */
    @Test
    void retentionDeletesWhatNoQueueSelectsAndWhatOnlyADeletedQueueHad() {
        bind(10);
        publishMany("us");
        Await.until("retention deletes skipped records", TIMEOUT, () -> logStart() > 0);
        publishMany("eu");
        queues.pauseQueue(eu);

        queues.deleteQueue(eu);
        Await.until("retention deletes the jobs", TIMEOUT, () -> logStart() > 100_000);

        bind(10);
        client.publish(orders, "eu-new");
        assertThat(client.work(eu, 1)).containsExactly("eu-new");
    }

    /** openmpf/openmpf#2043. */
    @Test
    void heldJobDoesNotHideALaterOneBehindManySkippedRecords() {
        bind(10);
        client.publish(orders, "eu-held");
        client.take(from(eu), 1);
        publishMany("us");
        client.publish(orders, "eu-later");
        assertThat(client.work(eu, 1)).containsExactly("eu-later");
    }

    /** apache/kafka#20837. */
    @Test
    void poisonJobDoesNotUseUpTheAttemptsOfItsBatch() {
        bind(2);
        client.publish(orders, IntStream.range(0, 40).mapToObj(i -> order((i % 2 == 0 ? "eu-" : "us-") + i)));

        for (int accepted = 0; accepted < 19; ) {
            List<ReceivedRecord> jobs = client.take(from(eu), 1);
            boolean crashes = values(jobs).contains("eu-10");
            client.acknowledge("", crashes ? ACKNOWLEDGE_TYPE_RELEASE : ACKNOWLEDGE_TYPE_ACCEPT, jobs);
            accepted += crashes ? 0 : jobs.size();
        }

        awaitCounts(0, 1);
    }

    /** nats-io/nats-server#7148. */
    @Test
    void loweredLimitStrandsNoJob() {
        bind(10);
        client.publish(orders, "eu-1");
        for (int i = 0; i < 3; i++) {
            client.acknowledge("", ACKNOWLEDGE_TYPE_RELEASE, client.take(from(eu), 1));
        }
        queues.alterQueue(eu, 0, List.of(ConfigChange.set("share.delivery.count.limit", "2")));
        client.acknowledge("", ACKNOWLEDGE_TYPE_RELEASE, client.take(from(eu), 1));
        awaitCounts(0, 1);
    }

    /** nats-io/nats-server#7817. */
    @Test
    void lastAttemptThatARestartInterruptsIsRedrivenWholeAfterItsSourceWasDeleted() {
        queues.createQueue(
                eu,
                new QueueSource(orders, "region = 'eu'"),
                0,
                0,
                Map.of("share.delivery.count.limit", "1", "share.record.lock.duration.ms", "1000"),
                false);
        client.publish(orders, Stream.of(order("eu-1").setKey(ByteString.copyFromUtf8("key"))));
        var first = client.stubs
                .streams()
                .receive(from(eu).setWaitMs(QueueClient.WAIT_MS).build())
                .getRecords(0);
        Await.until(
                "the lock is stored", TIMEOUT, () -> queues.describeQueue(eu).locked() > 0 || hasCounts(0, 1));
        CLUSTER.stop(1);
        CLUSTER.start(List.of(1)).awaitFullIsr();
        awaitCounts(0, 1);
        publishMany("us");
        Await.until("retention deletes the source record", TIMEOUT, () -> logStart() > 0);

        assertThat(queues.redriveQueue(eu)).isOne();

        assertThat(client.take(from(eu), 1).getFirst().getRecord())
                .extracting(job -> job.getKey(), job -> job.getValue(), job -> job.getHeadersList())
                .containsExactly(
                        first.getRecord().getKey(),
                        first.getRecord().getValue(),
                        first.getRecord().getHeadersList());
    }

    /** OptimalBits/bull#2540 and #447. */
    @Test
    void pauseHoldsRedrivenJobsAndAppliesToAWaitingWorker() {
        bind(10);
        client.publish(orders, "eu-dead");
        client.acknowledge("", ACKNOWLEDGE_TYPE_REJECT, client.take(from(eu), 1));
        awaitCounts(0, 1);
        var waiting = CompletableFuture.supplyAsync(() -> client.take(from(eu), 2), Thread::startVirtualThread);

        queues.pauseQueue(eu);
        client.publish(orders, "eu-new");
        queues.redriveQueue(eu);
        assertThat(client.poll(from(eu).setWaitMs(200))).isEmpty();
        assertThat(queues.describeQueue(eu).locked()).isZero();
        assertThat(waiting).isNotDone();
        queues.resumeQueue(eu);

        assertThat(QueueClient.describe(waiting.join())).containsExactlyInAnyOrder("eu-new#1", "eu-dead#1");
    }

    /** Azure/azure-service-bus-dotnet#344. */
    @Test
    void workerThatPollsDuringTheCreationGetsNoUnselectedRecord() {
        var created = CompletableFuture.runAsync(() -> bind(10), Thread::startVirtualThread);
        while (!created.isDone()) {
            client.publish(orders, "us-1");
            try {
                assertThat(client.poll(from(eu))).isEmpty();
            } catch (StatusRuntimeException e) {
                assertThat(e).hasMessageContaining(eu);
            }
        }
        created.join();
        client.publish(orders, "us-2", "eu-3");
        assertThat(client.work(eu, 1)).containsExactly("eu-3");
    }

    /** apache/rocketmq#9633 and Azure/azure-service-bus#445. */
    @Test
    void queuesWithSimilarNamesRedriveOnlyTheirOwnJobs() {
        List<String> names = List.of(orders + "a.b", orders + "a-b", orders + "x".repeat(245 - orders.length()));
        names.forEach(name -> queues.createQueue(name, new QueueSource(orders, "")));
        client.publish(orders, "eu-1");
        names.forEach(name -> client.acknowledge("", ACKNOWLEDGE_TYPE_REJECT, client.take(from(name), 1)));

        for (String name : names) {
            Await.until("the redrive", TIMEOUT, () -> queues.redriveQueue(name) == 1);
            assertThat(queues.redriveQueue(name)).isZero();
            assertThat(client.work(name, 1)).containsExactly("eu-1");
            assertThat(client.poll(from(names.toArray(String[]::new)))).isEmpty();
        }
    }

    /** nats-io/nats-server#7268. */
    @Test
    void changedFilterKeepsTheSelectedJobsAndAppliesToNewRecords() {
        bind(10);
        client.publish(orders, "us-1", "eu-2");
        List<ReceivedRecord> held = client.take(from(eu), 1);

        queues.alterQueue(eu, 0, List.of(ConfigChange.set("share.filter", "region = 'us'")));
        client.publish(orders, "eu-3", "us-4");
        client.acknowledge("", ACKNOWLEDGE_TYPE_RELEASE, held);

        assertThat(client.work(eu, 2)).containsExactlyInAnyOrder("eu-2", "us-4");
    }

    private void bind(int attempts) {
        var configs = Map.of("share.retry.backoff.ms", "0", "share.delivery.count.limit", Integer.toString(attempts));
        queues.createQueue(eu, new QueueSource(orders, "region = 'eu'"), 0, 0, configs, false);
    }

    /** 100,000 records, in several segments. */
    private void publishMany(String region) {
        var record = order(region + "-" + "x".repeat(20));
        for (int i = 0; i < 20; i++) {
            client.publish(orders, Stream.generate(() -> record).limit(5_000));
        }
    }

    private long logStart() {
        var partition = new TopicPartition(orders, 0);
        return CLUSTER.admin()
                .listOffsets(Map.of(partition, OffsetSpec.earliest()))
                .get(partition);
    }

    private boolean hasCounts(long depth, long deadLetters) {
        QueueDescription found = queues.describeQueue(eu);
        return found.depth().equals(OptionalLong.of(depth))
                && found.deadLetters().equals(OptionalLong.of(deadLetters));
    }

    private void awaitCounts(long depth, long deadLetters) {
        Await.until(depth + " jobs and " + deadLetters + " dead letters", TIMEOUT, () -> hasCounts(depth, deadLetters));
    }
}
