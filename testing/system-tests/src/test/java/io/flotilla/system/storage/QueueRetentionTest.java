package io.flotilla.system.storage;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.system.support.StubQueue.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Topics with retention.share.groups and partition.max.bytes, as producers and workers see them. */
@Timeout(120)
class QueueRetentionTest {
    private static final String JOB = "x".repeat(5_000);

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1, Map.of("offsets.topic.num.partitions", "1"));

    @Test
    void fullQueueKeepsItsJobsAndAcceptsMoreOnceDrained() {
        try (var queue = queue("drained", "0");
                var producer = new KafkaProducer<>(
                        Map.<String, Object>of("bootstrap.servers", CLUSTER.address(1)),
                        new StringSerializer(),
                        new StringSerializer())) {
            queue.configure("share.auto.offset.reset", "latest");
            Supplier<Future<?>> send =
                    () -> producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(queue.name, JOB));

            queue.finish(fill(send), ACKNOWLEDGE_TYPE_ACCEPT);

            Await.until("space", TIMEOUT, () -> isAccepted(send));
            queue.finish(1, ACKNOWLEDGE_TYPE_ACCEPT);
            assertThat(queue.state().lost()).isZero();
        }
    }

    @Test
    void oneUnfinishedJobDoesNotKeepTheQueueFull() {
        try (var queue = queue("held", "-1");
                var producer =
                        new Producer(Map.of("bootstrap.servers", CLUSTER.address(1), "compression.type", "none"))) {
            queue.publish("slow");
            var slow = queue.receive(queue.name, (int) TIMEOUT.toMillis());
            Supplier<Future<?>> send = () -> producer.send(ProducerRecord.of(queue.name, null, JOB));

            queue.finish(fill(send), ACKNOWLEDGE_TYPE_ACCEPT);

            Await.until("space", TIMEOUT, () -> isAccepted(send));
            queue.finish(1, ACKNOWLEDGE_TYPE_ACCEPT);
            assertThat(queue.acknowledge(slow, ACKNOWLEDGE_TYPE_RELEASE, "")).isEmpty();
            assertThat(StubQueue.describe(queue.receive(queue.name, (int) TIMEOUT.toMillis())))
                    .containsExactly("slow#2");
        }
    }

    private static int fill(Supplier<Future<?>> send) {
        int jobs = 0;
        while (isAccepted(send)) {
            jobs++;
            assertThat(jobs).isLessThan(100);
        }
        return jobs;
    }

    private static boolean isAccepted(Supplier<Future<?>> send) {
        Throwable failure = catchThrowable(() -> send.get().get());
        if (failure != null) {
            assertThat(failure).hasMessageContaining("partition.max.bytes is 100000");
        }
        return failure == null;
    }

    private static StubQueue queue(String name, String retentionMs) {
        var queue = new StubQueue(CLUSTER, name);
        var changes = List.of(
                ConfigChange.set("retention.share.groups", name),
                ConfigChange.set("partition.max.bytes", "100000"),
                ConfigChange.set("retention.ms", retentionMs));
        assertThat(CLUSTER.admin().alterConfigs(Map.of(ConfigResource.topic(name), changes)))
                .allMatch(OperationResult::succeeded);
        return queue;
    }
}
