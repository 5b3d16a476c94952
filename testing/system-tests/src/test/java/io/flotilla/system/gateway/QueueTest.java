package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW;
import static io.flotilla.system.gateway.QueueClient.WAIT_MS;
import static io.flotilla.system.gateway.QueueClient.ack;
import static io.flotilla.system.gateway.QueueClient.describe;
import static io.flotilla.system.gateway.QueueClient.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.FlotillaCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Receive and Acknowledge through generated stubs, against a broker in this process. */
@Timeout(120)
class QueueTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess()
            .withConfig("offsets.topic.num.partitions", "1")
            .withConfig("transaction.state.log.num.partitions", "1")
            .withConfig("share.partitions.max.bytes", "50000000")
            .withConfig("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
            .withConfig("allow.everyone.if.no.acl.found", "true");

    private final List<QueueClient> clients = new ArrayList<>();

    @AfterEach
    void closeClients() {
        clients.forEach(QueueClient::close);
    }

    @Test
    void acceptedRecordNeverComesAgainAndAReleasedOneDoes() {
        QueueClient queue = queue("jobs", 1);
        queue.publish("a", "b", "c");

        List<ReceivedRecord> first = queue.receive(queue.request().setMaxRecords(2));
        queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, first.get(0));
        queue.acknowledge(ACKNOWLEDGE_TYPE_RELEASE, first.get(1));

        assertThat(describe(first)).containsExactly("a#1", "b#1");
        queue.expect("b#2", "c#1");
        queue.expect();
    }

    @Test
    void staleForeignAndMalformedReceiptsAreRejectedAndChangeNothing() {
        QueueClient queue = queue("slow", 3);
        queue.publish("a");
        ReceivedRecord stale = queue.receive(queue.request().setLockMs(300)).get(0);
        List<ReceivedRecord> second = queue.receive(queue.request().setWaitMs(WAIT_MS));
        assertThat(describe(second)).containsExactly("a#2");
        ReceivedRecord held = second.get(0);
        String receipt = held.getReceipt();

        for (AcknowledgeType type : List.of(
                ACKNOWLEDGE_TYPE_ACCEPT, ACKNOWLEDGE_TYPE_RELEASE, ACKNOWLEDGE_TYPE_REJECT, ACKNOWLEDGE_TYPE_RENEW)) {
            assertThat(queue.tryAcknowledge(ack(stale, type)).get(0)).contains("has expired");
            assertThat(client("other").tryAcknowledge(ack(held, type)).get(0)).contains("another group");
            for (String malformed :
                    List.of("", "x" + receipt.substring(1), receipt.substring(1), receipt + "\n", "é".repeat(60))) {
                assertThat(queue.tryAcknowledge(ack(held, type).setReceipt(malformed))
                                .get(0))
                        .contains("malformed");
            }
        }

        queue.expect();
        queue.acknowledge(ACKNOWLEDGE_TYPE_RELEASE, held);
        queue.expect("a#3");
    }

    @Test
    void outOfRangeFieldRejectsTheWholeRequestAndNamesTheRange() {
        QueueClient queue = queue("strict", 1);
        queue.publish("a");
        Map.of(
                        "group id has 0 bytes", queue.request().clearGroup(),
                        "group id has 1025 bytes", queue.request().setGroup("g".repeat(1_025)),
                        "topics is 17; use 1 to 16", queue.request().addAllTopics(Collections.nCopies(16, "strict")),
                        "max_records is -1; use 0 to 1000", queue.request().setMaxRecords(-1),
                        "max_records is 1001; use 0 to 1000", queue.request().setMaxRecords(1_001),
                        "wait_ms is 20001; use 0 to 20000", queue.request().setWaitMs(20_001),
                        "lock_ms is 43200001; use 0 to 43200000",
                                queue.request().setLockMs(43_200_001),
                        "max_message_bytes is 1; use 1024 to", queue.request().setMaxMessageBytes(1),
                        "'missing'", queue.request().addTopics("missing"))
                .forEach((message, request) ->
                        assertThatThrownBy(() -> queue.receive(request)).hasMessageContaining(message));
        ReceivedRecord held = queue.expect("a#1").get(0);

        Map.of(
                        "type is 5; use 0 to 4",
                                ack(held, ACKNOWLEDGE_TYPE_ACCEPT).setTypeValue(5),
                        "delay_ms is -1; use 0 to 43200000",
                                ack(held, ACKNOWLEDGE_TYPE_RELEASE).setDelayMs(-1),
                        "delay_ms is 43200001",
                                ack(held, ACKNOWLEDGE_TYPE_RENEW).setDelayMs(43_200_001))
                .forEach((message, invalid) -> assertThatThrownBy(
                                () -> queue.tryAcknowledge(ack(held, ACKNOWLEDGE_TYPE_ACCEPT), invalid))
                        .hasMessageContaining(message));
        assertThatThrownBy(queue::tryAcknowledge).hasMessageContaining("is 0; use 1 to 10000");
        assertThatThrownBy(() -> queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, Collections.nCopies(10_001, held)))
                .hasMessageContaining("is 10001; use 1 to 10000");

        queue.acknowledge(ACKNOWLEDGE_TYPE_RELEASE, held);
        queue.expect("a#2");
    }

    @Test
    void twoHundredWorkersAllGetWorkWhileThePartitionsLoad() throws Exception {
        QueueClient queue = queue("cold", 3);
        queue.publish(IntStream.range(0, 3_000).mapToObj(n -> record("job-" + n).setPartition(n % 3)));

        assertThat(describe(receiveWithTwoHundredWorkers(queue))).doesNotHaveDuplicates();
    }

    @Test
    void twoHundredWorkersShareTheBacklogOfThreePartitions() throws Exception {
        QueueClient queue = queue("backlog", 3);
        queue.expect();
        queue.publish(IntStream.range(0, 3_000).mapToObj(n -> record("job-" + n).setPartition(n % 3)));
        // Otherwise, the first partition to load could serve every worker.
        for (int partition = 0; partition < 3; partition++) {
            queue.awaitMetric(CLUSTER.httpAddress(1), "depth", partition, 1_000);
        }

        List<ReceivedRecord> received = receiveWithTwoHundredWorkers(queue);

        assertThat(describe(received)).doesNotHaveDuplicates();
        assertThat(received).extracting(job -> job.getRecord().getPartition()).containsOnly(0, 1, 2);
    }

    /** Asserts that each of them gets a record. */
    private static List<ReceivedRecord> receiveWithTwoHundredWorkers(QueueClient queue) throws Exception {
        Callable<List<ReceivedRecord>> worker =
                () -> queue.receive(queue.request().setMaxRecords(10).setWaitMs(WAIT_MS));
        List<ReceivedRecord> received = new ArrayList<>();

        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<List<ReceivedRecord>> jobs : threads.invokeAll(Collections.nCopies(200, worker))) {
                assertThat(jobs.get()).isNotEmpty();
                received.addAll(jobs.get());
            }
        } finally {
            threads.shutdownNow();
        }
        return received;
    }

    @Test
    void twoHundredWorkersAllGetWorkFromATrickleOnThreePartitions() throws Exception {
        QueueClient queue = queue("turns", 3);
        BlockingQueue<Integer> served = new LinkedBlockingQueue<>();
        Set<Integer> idle = IntStream.range(0, 200).boxed().collect(Collectors.toCollection(HashSet::new));
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            idle.forEach(id -> {
                var unused = threads.submit(() -> {
                    while (true) { // until the interrupt fails the call
                        queue.receive(queue.request().setWaitMs(WAIT_MS)).forEach(job -> served.add(id));
                    }
                });
            });
            for (int round = 0; round < 1_000 / 6 && !idle.isEmpty(); round++) {
                queue.publish(IntStream.range(0, 6).mapToObj(n -> record("job").setPartition(n % 3)));
                for (int n = 0; n < 6; n++) {
                    idle.remove(served.take());
                }
            }
        } finally {
            threads.shutdownNow();
        }
        assertThat(idle).isEmpty();
    }

    @Test
    void aWaitingRequestGetsTheRecordOfItsSecondTopic() {
        QueueClient high = queue("first-of-two", 3);
        QueueClient low = queue("second-of-two", 3);
        for (int job = 0; job < 5; job++) {
            var received = CompletableFuture.supplyAsync(
                    () -> high.receive(high.request().addTopics("second-of-two").setWaitMs(WAIT_MS)));
            high.receive(high.request().setWaitMs(100)); // meanwhile, the other request starts to wait
            low.publish("job");
            assertThat(describe(received.join())).containsExactly("job#1");
        }
    }

    @Test
    void recordThatIsRenewedForEverHoldsUpNoOther() {
        QueueClient queue = queue("stuck", 1);
        queue.configure("share.partition.max.record.locks=500");
        queue.publish("stuck");
        ReceivedRecord stuck = queue.expect("stuck#1").get(0);
        queue.publish(Stream.generate(() -> record("job")).limit(10_000));

        for (int accepted = 0; accepted < 10_000; ) {
            queue.acknowledge(ACKNOWLEDGE_TYPE_RENEW, stuck);
            List<ReceivedRecord> jobs = queue.receive(queue.request());
            assertThat(describe(jobs)).containsOnly("job#1").hasSizeLessThan(500);
            queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, jobs);
            accepted += jobs.size();
        }

        awaitMetric(queue, "depth", 1);
        queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, stuck);
        awaitMetric(queue, "depth", 0);
    }

    @Test
    void locksAcknowledgementsAndDelaysSurviveARestart() {
        QueueClient queue = queue("durable", 1);
        queue.configure("share.delivery.delay.ms=0");
        long nowMs = System.currentTimeMillis();
        long dueMs = nowMs + 5_000;
        queue.publish(Stream.of(
                record("a"),
                record("b"),
                record("c"),
                record("soon").setTimestampMs(dueMs),
                record("later").setTimestampMs(nowMs + 1_800_000)));
        List<ReceivedRecord> held = queue.receive(queue.request().setMaxRecords(3));
        queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, held.get(1));
        assertThat(queue.tryAcknowledge(
                        ack(held.get(2), ACKNOWLEDGE_TYPE_RELEASE).setDelayMs(1_800_000)))
                .containsOnly("");

        CLUSTER.restart(1);

        assertThat(describe(queue.receive(queue.request().setWaitMs(WAIT_MS)))).containsExactly("soon#1");
        assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(dueMs);
        queue.expect();
        awaitMetric(queue, "waiting", 2);
        queue.acknowledge(ACKNOWLEDGE_TYPE_RELEASE, held.get(0));
        queue.expect("a#2");
    }

    @Test
    void failingRecordBacksOffAndIsDeadLetteredWithItsReason() {
        QueueClient dead = deadLetterQueue("poison-dead");
        QueueClient queue = queue("poison", 1);
        queue.configure(
                "errors.deadletterqueue.topic.name=poison-dead",
                "share.delivery.count.limit=3",
                "share.retry.backoff.ms=200");
        queue.publish("p");

        long dueMs = 0;
        for (int attempt = 1; attempt <= 3; attempt++) {
            List<ReceivedRecord> received = queue.receive(queue.request().setWaitMs(WAIT_MS));
            assertThat(describe(received)).containsExactly("p#" + attempt);
            assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(dueMs);
            dueMs = System.currentTimeMillis() + (100L << attempt);
            assertThat(queue.tryAcknowledge(
                            ack(received.get(0), ACKNOWLEDGE_TYPE_RELEASE).setReason("no such user")))
                    .containsOnly("");
        }

        assertThat(nextDeadLetter(dead))
                .startsWith("p ")
                .contains("topic=poison", "offset=0", "delivery.count=3", "no such user");
        awaitMetric(queue, "dead_lettered_total", 1);
        awaitMetric(queue, "redelivered_total", 2);
        queue.expect();
    }

    @Test
    void recordOlderThanTheTtlIsDeadLetteredInsteadOfDelivered() {
        QueueClient dead = deadLetterQueue("expiring-dead");
        QueueClient queue = queue("expiring", 1);
        queue.configure("errors.deadletterqueue.topic.name=expiring-dead", "share.record.ttl.ms=600000");
        queue.publish(Stream.of(record("old").setTimestampMs(1_000))); // the TTL counts from the append
        ReceivedRecord held = queue.expect("old#1").get(0);

        queue.configure("share.record.ttl.ms=200");
        assertThat(queue.tryAcknowledge(ack(held, ACKNOWLEDGE_TYPE_RELEASE).setDelayMs(201)))
                .containsOnly("");
        awaitMetric(queue, "waiting", 0);

        queue.expect();
        assertThat(nextDeadLetter(dead)).startsWith("old ").contains("message=expired");
    }

    @Test
    void recordsOfAbortedTransactionsAreNeverDelivered() {
        QueueClient queue = queue("transacted", 1);
        try (var aborted = new OpenTransaction(queue.stubs, "aborted");
                var committed = new OpenTransaction(queue.stubs, "committed")) {
            aborted.append(CLUSTER.bootstrapServers(), queue.name, "aborted");
            committed.append(CLUSTER.bootstrapServers(), queue.name, "committed");
            queue.publish("plain");
            queue.expect();
            committed.end(true);
            queue.expect();
        }

        List<ReceivedRecord> received = queue.receive(queue.request().setWaitMs(WAIT_MS));

        assertThat(describe(received)).containsExactly("committed#1", "plain#1");
        queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, received);
        queue.expect();
    }

    @Test
    void receiveAndAcknowledgeNeedReadOnTheGroupAndTheTopic() {
        QueueClient queue = queue("guarded", 1);
        queue.publish("a", "b");
        ReceivedRecord held = queue.receive(queue.request().setMaxRecords(1)).get(0);

        whileReadIsDenied(Resource.group(queue.name), () -> {
            assertThatThrownBy(queue::expect).hasMessageContainingAll("PERMISSION_DENIED", "READ", "group");
            assertThatThrownBy(() -> queue.receive(
                            ReceiveRequest.newBuilder().addQueues("other").addQueues(queue.name)))
                    .hasMessageContainingAll("PERMISSION_DENIED", "READ", "group");
            var withoutGroup = AcknowledgeRequest.newBuilder().addAcknowledgements(ack(held, ACKNOWLEDGE_TYPE_ACCEPT));
            assertThat(queue.stubs
                            .streams()
                            .acknowledge(withoutGroup.build())
                            .getResults(0)
                            .getError()
                            .getMessage())
                    .contains("READ", "group");
            assertThatThrownBy(() -> queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, held))
                    .hasMessageContainingAll("PERMISSION_DENIED", "READ", "group");
        });
        whileReadIsDenied(Resource.topic(queue.name), () -> {
            assertThatThrownBy(queue::expect).hasMessageContainingAll("PERMISSION_DENIED", "READ", "topic");
            assertThat(queue.tryAcknowledge(ack(held, ACKNOWLEDGE_TYPE_ACCEPT)).get(0))
                    .contains("READ", "topic");
        });

        queue.acknowledge(ACKNOWLEDGE_TYPE_RELEASE, held);
        queue.expect("a#2", "b#1");
    }

    @Test
    void receiveWaitsWhileTheClientIsOverItsConsumerQuota() {
        QueueClient queue = queue("throttled", 1);
        queue.publish("x".repeat(500_000), "next");
        var quota = new QuotaKey("ANONYMOUS", "", QuotaKey.Type.CONSUMER_BYTE_RATE);
        try (Admin admin = admin()) {
            admin.security().alterQuotas(Map.of(quota, OptionalLong.of(1_000)));
            assertThat(admin.security().describeQuotas()).containsKey(quota);
            try {
                assertThat(queue.receive(queue.request().setMaxRecords(1))).hasSize(1);
                assertThatThrownBy(() -> queue.stubs
                                .streams()
                                .withDeadlineAfter(Duration.ofMillis(500))
                                .receive(queue.request().build()))
                        .hasMessageContaining("DEADLINE_EXCEEDED");
            } finally {
                admin.security().alterQuotas(Map.of(quota, OptionalLong.empty()));
            }
        }
        queue.expect("next#1");
    }

    @Test
    void metricsFollowABacklogAndItsLossWithoutAConsumer() {
        QueueClient queue = queue("measured", 1);
        queue.publish("a", "b", "c");
        List<ReceivedRecord> held = queue.expect("a#1", "b#1", "c#1");
        awaitMetric(queue, "locked", 3);
        assertThat(Scrape.of(CLUSTER.httpAddress(1)).value("flotilla_share_partitions_bytes"))
                .isPositive();
        assertThat(Scrape.of(CLUSTER.httpAddress(1)).value("flotilla_share_partitions_limit_bytes"))
                .isEqualTo(50_000_000);
        queue.acknowledge(ACKNOWLEDGE_TYPE_REJECT, held.get(0));
        queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, held.subList(1, 3));
        awaitMetric(queue, "dropped_total", 1);
        awaitMetric(queue, "oldest_age_seconds", 0);

        queue.publish("d", "e", "f", "g");
        awaitMetric(queue, "depth", 4);
        String age = QueueClient.series("oldest_age_seconds", queue.name, 0);
        Await.until(
                "unscanned records age",
                Duration.ofSeconds(30),
                () -> Scrape.of(CLUSTER.httpAddress(1)).value(age) > 0);

        try (Admin admin = admin()) {
            admin.deleteRecords(Map.of(new TopicPartition(queue.name, 0), 6L));
        }
        awaitMetric(queue, "lost_total", 3);
        awaitMetric(queue, "depth", 1);
        queue.acknowledge(ACKNOWLEDGE_TYPE_RELEASE, queue.expect("g#1"));
        awaitMetric(queue, "lost_total", 3);

        try (Admin admin = admin()) {
            admin.deleteRecords(Map.of(new TopicPartition(queue.name, 0), 7L));
        }
        awaitMetric(queue, "lost_total", 4);
        awaitMetric(queue, "depth", 0);
    }

    /** Its group retries at once. */
    private QueueClient queue(String name, int partitions) {
        CLUSTER.createTopic(name, partitions);
        QueueClient queue = client(name);
        queue.configure("share.retry.backoff.ms=0");
        return queue;
    }

    private QueueClient deadLetterQueue(String name) {
        CLUSTER.createTopic(
                new NewTopic(name, 1, 1).withConfigs(Map.of("errors.deadletterqueue.group.enable", "true")));
        return client(name);
    }

    private QueueClient client(String name) {
        var client = new QueueClient(CLUSTER.bootstrapServers(), name);
        clients.add(client);
        return client;
    }

    /** The value, followed by the headers. */
    private static String nextDeadLetter(QueueClient dead) {
        ConsumedRecord letter =
                dead.receive(dead.request().setWaitMs(WAIT_MS)).get(0).getRecord();
        return letter.getValue().toStringUtf8() + " "
                + letter.getHeadersList().stream()
                        .map(header -> header.getKey() + "=" + header.getValue().toStringUtf8())
                        .toList();
    }

    private static void awaitMetric(QueueClient queue, String metric, long expected) {
        queue.awaitMetric(CLUSTER.httpAddress(1), metric, expected);
    }

    private static Admin admin() {
        return new Admin(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()));
    }

    private static Acl acl(Resource resource, AclOperation operation, boolean allow) {
        return new Acl(
                new ResourcePattern(resource.type(), false, resource.name()),
                Acl.USER + "*",
                Acl.ANY_HOST,
                operation,
                allow);
    }

    /** All other operations stay allowed. */
    private static void whileReadIsDenied(Resource resource, Runnable checks) {
        List<Acl> acls = List.of(acl(resource, AclOperation.ALL, true), acl(resource, AclOperation.READ, false));
        try (Admin admin = admin()) {
            admin.security().createAcls(acls);
            assertThat(admin.security().describeAcls(AclFilter.ANY)).containsAll(acls);
            checks.run();
            admin.security().deleteAcls(acls.stream().map(AclFilter::of).toList());
            assertThat(admin.security().describeAcls(AclFilter.ANY)).doesNotContainAnyElementsOf(acls);
        }
    }
}
