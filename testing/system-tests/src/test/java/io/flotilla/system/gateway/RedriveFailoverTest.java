package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW;
import static io.flotilla.system.gateway.QueueClient.WAIT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.OperationResult;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A queue's redrive on three nodes in this process, of which one stops. */
@Tag("slow")
@Timeout(180)
class RedriveFailoverTest {
    private static final int LETTERS = 10_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(3);

    @BeforeEach
    void startStoppedNodes() {
        CLUSTER.startInOrder(IntStream.rangeClosed(1, 3)
                .filter(id -> !CLUSTER.node(id).isRunning())
                .toArray());
        CLUSTER.createOffsetsTopic();
        CLUSTER.awaitVotersInSync();
    }

    @Test
    void everyLetterArrivesWhenTheBrokerThatLeadsAndRedrivesThemStops() {
        try (Admin admin = admin(1, 2)) {
            admin.queues().createQueue("jobs", 3, 3, Map.of());
        }
        CLUSTER.awaitFullIsr();
        int leader = CLUSTER.leader("jobs.dlq", 0);
        int other = leader % 3 + 1;
        try (Admin admin = admin(leader, other);
                var jobs = new QueueClient(CLUSTER.address(other), "jobs");
                var letters = new QueueClient(CLUSTER.address(other), "jobs.dlq")) {
            Set<String> missing = IntStream.range(0, LETTERS)
                    .mapToObj(Integer::toString)
                    .collect(Collectors.toCollection(HashSet::new));
            letters.publish(missing.toArray(String[]::new));
            // This lock keeps the redrive from ending before the failover. The renewal makes it durable.
            ReceivedRecord held = letters.receive(
                            letters.request().setMaxRecords(1).setWaitMs(WAIT_MS))
                    .get(0);
            assertThat(letters.tryAcknowledge(
                            QueueClient.ack(held, ACKNOWLEDGE_TYPE_RENEW).setDelayMs(QueueClient.LONG_LOCK_MS)))
                    .containsOnly("");
            var redrive = CompletableFuture.supplyAsync(() -> admin.queues().redriveQueue("jobs"));
            work(jobs, missing);

            CLUSTER.stop(leader);

            assertThat(redrive).isNotDone();
            letters.acknowledge(ACKNOWLEDGE_TYPE_RELEASE, held);
            assertThat(redrive.join()).isPositive();
            assertThat(admin.queues().describeQueue("jobs").deadLetters()).hasValue(0);
            while (!missing.isEmpty()) {
                work(jobs, missing);
            }
        }
    }

    @Test
    void largeLetterCountsAgainstTheMemoryBudgetWhileItsQueueIsOffline() {
        int bytes = 6 << 20;
        try (Admin admin = admin(1, 2);
                var letters = new QueueClient(CLUSTER.address(1), "large.dlq")) {
            admin.queues().createQueue("large", 1, 3, Map.of("max.message.bytes", "8000000"));
            admin.alterConfigs(Map.of(
                            ConfigResource.topic("large"), List.of(ConfigChange.set("min.insync.replicas", "3"))))
                    .forEach(OperationResult::orThrow);
            letters.publish("x".repeat(bytes));
            CLUSTER.stop(3);
            // The leaders count their own copies, which are fewer.
            BooleanSupplier reserved =
                    () -> Scrape.of(CLUSTER.layout().http(1)).value("flotilla_network_memory_bytes") >= 4 * bytes;
            assertThat(reserved.getAsBoolean()).isFalse();

            var redrive = CompletableFuture.supplyAsync(() -> admin.queues().redriveQueue("large"));
            Await.until("the letter is reserved", TIMEOUT, reserved::getAsBoolean);

            CLUSTER.startInOrder(3);
            assertThat(redrive.join()).isPositive();
            assertThat(reserved.getAsBoolean()).isFalse();
        }
    }

    private static void work(QueueClient jobs, Set<String> missing) {
        List<ReceivedRecord> received = jobs.receive(jobs.request().setWaitMs(WAIT_MS));
        assertThat(received).as("%d jobs are missing", missing.size()).isNotEmpty();
        received.forEach(job -> missing.remove(job.getRecord().getValue().toStringUtf8()));
        jobs.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, received);
    }

    /** Uses the first broker until it fails. */
    private static Admin admin(int first, int second) {
        return new Admin(Map.of("bootstrap.servers", CLUSTER.address(first) + "," + CLUSTER.address(second)));
    }
}
