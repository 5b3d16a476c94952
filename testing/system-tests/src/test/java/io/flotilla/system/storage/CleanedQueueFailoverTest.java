package io.flotilla.system.storage;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.ReplicaDigest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue on brokers 2 and 3, each of which removes the finished jobs between the unfinished ones. */
@Tag("slow")
@Timeout(240)
class CleanedQueueFailoverTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int LIMIT_BYTES = 100_000;

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofBrokers(1, 2, 3);

    private final List<ReceivedRecord> held = new ArrayList<>();
    private final List<String> unfinished = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(strings = {"synced", "replicated"})
    void eachLeaderHasExactlyTheUnfinishedJobs(String durability) {
        var configs = Map.of(
                "retention.share.groups",
                durability,
                "partition.max.bytes",
                String.valueOf(LIMIT_BYTES),
                "min.insync.replicas",
                "1",
                "durability",
                durability);
        CLUSTER.createOffsetsTopic();
        try (var queue = new StubQueue(CLUSTER, new NewTopic(durability, 0, 0, configs, Map.of(0, List.of(2, 3))));
                var producer = new Producer(CLUSTER.config(Map.of("compression.type", "none")))) {
            work(queue, producer);
            assertReplicasAgree(queue);

            CLUSTER.stop(2);
            work(queue, producer);
            CLUSTER.startInOrder(2);
            CLUSTER.awaitFullIsr();
            assertReplicasAgree(queue);
            CLUSTER.stop(3);

            assertThat(queue.acknowledge(held, ACKNOWLEDGE_TYPE_RELEASE, "")).isEmpty();
            List<String> delivered = new ArrayList<>();
            Await.until("the unfinished jobs are delivered", TIMEOUT, () -> {
                delivered.addAll(StubQueue.describe(queue.receive(queue.name, 1_000)));
                return delivered.size() >= unfinished.size();
            });
            assertThat(delivered).containsExactlyInAnyOrderElementsOf(unfinished);
            assertThat(queue.state().lost()).isZero();
            CLUSTER.startInOrder(3);
        }
    }

    /** Passes more than the limit through the queue, and keeps a few jobs locked. */
    private void work(StubQueue queue, Producer producer) {
        var job = ProducerRecord.of(queue.name, null, "x".repeat(LIMIT_BYTES / 20));
        for (int round = 0; round < 3; round++) {
            String slow = "slow-" + held.size();
            send(producer, ProducerRecord.of(queue.name, null, slow));
            held.addAll(queue.receive(queue.name, (int) StubQueue.TIMEOUT.toMillis()));
            unfinished.add(slow + "#2");
            for (int i = 0; i < 10; i++) {
                send(producer, job);
                queue.finish(1, ACKNOWLEDGE_TYPE_ACCEPT);
            }
        }
    }

    private static void send(Producer producer, ProducerRecord job) {
        Await.untilNoneMissing(
                TIMEOUT,
                () -> producer.send(job)
                        .handle((sent, failure) -> failure == null ? "" : failure.toString())
                        .join());
    }

    private static void assertReplicasAgree(StubQueue queue) {
        List<ReplicaDigest> digests = CLUSTER.admin().verifyReplicas(queue.name, List.of());
        assertThat(digests).hasSize(2).allMatch(digests.get(0)::agreesWith);
        assertThat(digests.get(0).startOffset()).isZero();
    }
}
