package io.flotilla.system.support;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.testkit.internal.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** A topic, a share group of the same name and its dead-letter topic, used through a plain stub. The test closes it. */
public final class StubQueue implements AutoCloseable {
    public static final String OPT_IN = "errors.deadletterqueue.group.enable";
    public static final Duration TIMEOUT = Duration.ofSeconds(20);

    public final String name;
    public final String deadLetterTopic;

    private final InProcessCluster cluster;
    private final ManagedChannel channel;
    private final StreamServiceGrpc.StreamServiceBlockingStub stub;

    /** Creates the topic with one partition, but not the dead-letter topic. */
    public StubQueue(InProcessCluster cluster, String name) {
        this(cluster, new NewTopic(name, 1, 1));
    }

    public StubQueue(InProcessCluster cluster, NewTopic topic) {
        this.cluster = cluster;
        this.name = topic.name();
        this.deadLetterTopic = name + "-dead";
        this.channel = Grpc.newChannelBuilder(cluster.address(1), InsecureChannelCredentials.create())
                .build();
        this.stub = StreamServiceGrpc.newBlockingStub(channel).withWaitForReady();
        cluster.createTopic(topic);
        configure("errors.deadletterqueue.topic.name", deadLetterTopic);
    }

    public void createDeadLetterTopic(Map<String, String> configs) {
        cluster.createTopic(new NewTopic(deadLetterTopic, 1, 1).withConfigs(configs));
    }

    /** Sets a group config, and waits until every broker has it. */
    public void configure(String key, String value) {
        var group = ConfigResource.group(name);
        assertThat(cluster.admin().alterConfigs(Map.of(group, List.of(ConfigChange.set(key, value)))))
                .allMatch(OperationResult::succeeded);
        for (int id : cluster.layout().ids()) {
            try (var admin = new io.flotilla.client.Admin(Map.of("bootstrap.servers", cluster.address(id)))) {
                Await.until(
                        key,
                        TIMEOUT,
                        () -> admin.describeConfigs(group).stream()
                                .anyMatch(entry ->
                                        entry.key().equals(key) && entry.value().equals(value)));
            }
        }
    }

    public static PublishRecord.Builder record(String value) {
        return PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8(value));
    }

    public void publish(String... values) {
        publishTo(name, Stream.of(values).map(StubQueue::record).toArray(PublishRecord.Builder[]::new));
    }

    public void publishTo(String topic, PublishRecord.Builder... records) {
        var request = PublishRequest.newBuilder().setTopic(topic);
        Stream.of(records).forEach(request::addRecords);
        assertThat(stub.publish(request.build()).hasError()).isFalse();
    }

    /** Locks all available records, without waiting for more. */
    public List<ReceivedRecord> receive(String group) {
        return receive(group, 0);
    }

    public List<ReceivedRecord> receive(String group, int waitMs) {
        return receive(ReceiveRequest.newBuilder().setGroup(group).addTopics(name), waitMs);
    }

    /** As a worker of a queue that is bound to the topic. */
    public List<ReceivedRecord> receiveJobs(String queue, int waitMs) {
        return receive(ReceiveRequest.newBuilder().addQueues(queue), waitMs);
    }

    private List<ReceivedRecord> receive(ReceiveRequest.Builder request, int waitMs) {
        return stub.receive(request.setMaxRecords(500)
                        .setWaitMs(waitMs)
                        .setLockMs(600_000)
                        .build())
                .getRecordsList();
    }

    /** Returns the error messages. */
    public List<String> acknowledge(List<ReceivedRecord> records, AcknowledgeType type, String reason) {
        return acknowledge(name, records, type, reason);
    }

    public List<String> acknowledge(String group, List<ReceivedRecord> records, AcknowledgeType type, String reason) {
        var request = AcknowledgeRequest.newBuilder().setGroup(group);
        records.forEach(record -> request.addAcknowledgementsBuilder()
                .setReceipt(record.getReceipt())
                .setType(type)
                .setReason(reason));
        return stub.acknowledge(request.build()).getResultsList().stream()
                .filter(AcknowledgeResult::hasError)
                .map(result -> result.getError().getMessage())
                .toList();
    }

    /** Receives and finishes this many records. */
    public void finish(int count, AcknowledgeType type) {
        for (int left = count; left > 0; ) {
            List<ReceivedRecord> records = receive(name, (int) TIMEOUT.toMillis());
            assertThat(records).hasSizeBetween(1, left);
            assertThat(acknowledge(records, type, "")).isEmpty();
            left -= records.size();
        }
    }

    public io.flotilla.client.ShareGroupDescription.Partition state() {
        return Objects.requireNonNull(cluster.admin()
                .shareGroups()
                .describeShareGroup(name)
                .partitions()
                .get(new TopicPartition(name, 0)));
    }

    /** Waits until the group has finished this many dead letters, and returns the records of their topic. */
    public List<ConsumedRecord> awaitDeadLetters(int count) {
        Await.until(count + " dead letters", TIMEOUT, () -> state().deadLettered() == count);
        List<ConsumedRecord> letters = new ArrayList<>();
        stub.read(ReadRequest.newBuilder()
                        .setTopic(deadLetterTopic)
                        .setPartition(0)
                        .setOffset(0)
                        .setStopAtEnd(true)
                        .build())
                .forEachRemaining(response -> letters.addAll(response.getRecordsList()));
        return letters;
    }

    /** Each header as key=value. */
    public static List<String> headers(ConsumedRecord record) {
        return record.getHeadersList().stream()
                .map(header -> header.getKey() + "=" + header.getValue().toStringUtf8())
                .toList();
    }

    /** Each record as value#deliveryCount. */
    public static List<String> describe(List<ReceivedRecord> records) {
        return records.stream()
                .map(each -> each.getRecord().getValue().toStringUtf8() + "#" + each.getDeliveryCount())
                .toList();
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
