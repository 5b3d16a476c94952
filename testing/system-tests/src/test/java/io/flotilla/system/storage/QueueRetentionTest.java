package io.flotilla.system.storage;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.system.support.StubQueue.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Topics with retention.share.groups and partition.max.bytes, as producers and workers see them. */
@Timeout(120)
class QueueRetentionTest {
    private static final String JOB = "x".repeat(5_000);
    private static final String FULL = "partition.max.bytes is 100000";

    @RegisterExtension
    static final InProcessCluster CLUSTER =
            InProcessCluster.ofNodes(1, Map.of("transaction.state.log.num.partitions", "1"));

    private final ManagedChannel channel = Grpc.newChannelBuilder(
                    CLUSTER.address(1), InsecureChannelCredentials.create())
            .build();
    private final StreamServiceGrpc.StreamServiceFutureStub stream = StreamServiceGrpc.newFutureStub(channel);

    @AfterEach
    void closeChannel() {
        channel.shutdownNow();
    }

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

    @Test
    void fullQueueRefusesPublishAndShowsInTheMetricsUntilItIsPurged() {
        CLUSTER.admin().queues().createQueue("purged", 1, 1, Map.of("partition.max.bytes", "100000"));
        int jobs = fill(() -> publish("purged"));
        assertThat(usedRatio("purged")).isBetween(1.0, 1.1);

        assertThat(CLUSTER.admin().queues().purgeQueue("purged")).isEqualTo(jobs);

        Await.until("space", TIMEOUT, () -> isAccepted(() -> publish("purged")));
        assertThat(usedRatio("purged")).isLessThan(0.6);
        assertThat(CLUSTER.admin().queues().describeQueue("purged").depth()).hasValue(1);
    }

    @Test
    void transactionWithARefusedJobAbortsAndItsProducerContinues() {
        try (var queue = queue("refusing", "-1");
                var other = new StubQueue(CLUSTER, "other");
                var producer = new Producer(CLUSTER.config(Map.of("transactional.id", "java")))) {
            other.configure("share.isolation.level", "read_committed");
            int jobs = fill(() -> publish(queue.name));
            var transact =
                    TransactRequest.newBuilder().setTransactionalId("stub").setSequence(0);
            transact.addTopicsBuilder().setTopic(other.name).addRecords(StubQueue.record("stub"));
            transact.addTopicsBuilder().setTopic(queue.name).addRecords(StubQueue.record("job"));
            Runnable commit = () -> {
                producer.beginTransaction();
                producer.send(ProducerRecord.of(other.name, null, "java")).join();
                var unused = producer.send(ProducerRecord.of(queue.name, null, "job"));
                producer.commitTransaction();
            };
            producer.initTransactions();

            assertThatThrownBy(() -> stream.transact(transact.build()).get()).hasMessageContaining(FULL);
            assertThatThrownBy(commit::run).hasMessageContaining(FULL);
            producer.abortTransaction();

            other.publish("after the aborts");
            assertThat(StubQueue.describe(other.receive(other.name, (int) TIMEOUT.toMillis())))
                    .containsExactly("after the aborts#1");
            queue.finish(jobs, ACKNOWLEDGE_TYPE_ACCEPT);
            Await.until("space", TIMEOUT, () -> isAccepted(() -> stream.transact(transact.build())));
            commit.run();
            queue.finish(2, ACKNOWLEDGE_TYPE_ACCEPT);
            other.finish(2, ACKNOWLEDGE_TYPE_ACCEPT);
        }
    }

    @Test
    void groupThatATopicIsRetainedForIsNeitherResetNorDeleted() {
        try (var queue = queue("reset", "-1")) {
            var groups = CLUSTER.admin().shareGroups();
            var partition = new TopicPartition(queue.name, 0);
            queue.publish("finished");
            queue.finish(1, ACKNOWLEDGE_TYPE_ACCEPT);
            queue.publish("pending");
            List<ThrowingCallable> changes = List.of(
                    () -> groups.alterShareGroupOffsets(queue.name, Map.of(partition, 0L))
                            .get(0)
                            .orThrow(),
                    () -> groups.alterShareGroupOffsets(queue.name, Map.of(partition, 9L))
                            .get(0)
                            .orThrow(),
                    () -> groups.deleteShareGroupOffsets(queue.name, List.of(queue.name))
                            .get(0)
                            .orThrow(),
                    () -> groups.deleteShareGroup(queue.name));

            changes.forEach(change ->
                    assertThatThrownBy(change).hasMessageContaining("retention.share.groups of topic 'reset'"));

            assertThat(StubQueue.describe(queue.receive(queue.name, (int) TIMEOUT.toMillis())))
                    .containsExactly("pending#1");
            assertThat(groups.alterShareGroupOffsets("replay", Map.of(partition, 0L)))
                    .allMatch(OperationResult::succeeded);
            groups.deleteShareGroup("replay");
        }
    }

    private Future<?> publish(String topic) {
        byte[] incompressible = new byte[JOB.length()];
        new Random(1).nextBytes(incompressible);
        var job = PublishRecord.newBuilder().setValue(ByteString.copyFrom(incompressible));
        return stream.publish(
                PublishRequest.newBuilder().setTopic(topic).addRecords(job).build());
    }

    private static double usedRatio(String topic) {
        return Scrape.of(CLUSTER.layout().http(1)).value("flotilla_partition_max_bytes_ratio{topic=\"" + topic + "\"}");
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
            assertThat(failure).hasMessageContaining(FULL);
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
