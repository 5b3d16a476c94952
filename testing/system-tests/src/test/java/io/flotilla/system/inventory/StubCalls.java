package io.flotilla.system.inventory;

import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import io.flotilla.chaos.workload.GrpcBrokers;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.DescribeQueueRequest;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResult;
import io.flotilla.proto.v1.PutRequest;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.testkit.internal.Await;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Calls through generated stubs, which it retries on the next broker as the API asks. Not thread-safe. */
final class StubCalls implements AutoCloseable {
    private static final Duration DEADLINE = Duration.ofSeconds(20);
    private static final int LOCK_MS = 10_000;

    private final GrpcBrokers brokers;
    private final BooleanSupplier mayLoseTokens;
    private final Map<String, String> tokens = new HashMap<>();
    private int broker;
    private long sequence;

    StubCalls(Bootstrap cluster) {
        this(cluster, () -> false);
    }

    /** @param mayLoseTokens whether a rejected producer token is expected, as after a promotion */
    StubCalls(Bootstrap cluster, BooleanSupplier mayLoseTokens) {
        this.mayLoseTokens = mayLoseTokens;
        brokers = new GrpcBrokers(cluster.servers());
    }

    PublishResult publish(String topic, PublishRecord.Builder record) {
        try {
            return publishWithToken(topic, record);
        } catch (StatusRuntimeException e) {
            if (!mayLoseTokens.getAsBoolean()
                    || !String.valueOf(e.getMessage()).contains("create a token for this topic")) {
                throw e;
            }
            tokens.remove(topic);
            return publishWithToken(topic, record);
        }
    }

    private PublishResult publishWithToken(String topic, PublishRecord.Builder record) {
        var create = CreateProducerTokenRequest.newBuilder().setTopic(topic).build();
        String token = tokens.computeIfAbsent(
                topic,
                unused -> retry(() -> streams().createProducerToken(create)).getProducerToken());
        var request = PublishRequest.newBuilder()
                .setTopic(topic)
                .addRecords(record)
                .setProducerToken(token)
                .setSequence(sequence++)
                .build();
        return retry(() -> streams().publish(request)).getResults(0);
    }

    /** Reads a topic to its end, with the values as JSON. */
    List<ConsumedRecord> decode(String topic) {
        var request = ReadRequest.newBuilder()
                .setTopic(topic)
                .setStopAtEnd(true)
                .setDecode(true)
                .build();
        return retry(() -> Streams.stream(streams().read(request))
                .flatMap(response -> response.getRecordsList().stream())
                .toList());
    }

    List<ReceivedRecord> receive(String queue, int maxRecords) {
        return receive(queue, List.of(), maxRecords);
    }

    List<ReceivedRecord> receive(String group, List<String> topics, int maxRecords) {
        var request = ReceiveRequest.newBuilder()
                .setGroup(group)
                .addAllTopics(topics)
                .setMaxRecords(maxRecords)
                .setLockMs(LOCK_MS)
                .build();
        return retry(() -> streams().receive(request)).getRecordsList();
    }

    /** Returns whether it is durable. If not, the job may come again. */
    boolean acknowledge(String queue, ReceivedRecord job, AcknowledgeType type) {
        var request = AcknowledgeRequest.newBuilder().setGroup(queue);
        request.addAcknowledgementsBuilder().setReceipt(job.getReceipt()).setType(type);
        return !retry(() -> streams().acknowledge(request.build()))
                .getResults(0)
                .hasError();
    }

    /** The unfinished jobs; 0 if a leader did not respond. */
    long depth(String queue) {
        var request = DescribeQueueRequest.newBuilder().setName(queue).build();
        return retry(() -> QueuesServiceGrpc.newBlockingStub(brokers.channel(broker))
                        .withDeadlineAfter(DEADLINE)
                        .describeQueue(request))
                .getDepth();
    }

    /** Returns the revision. */
    long put(String key, String value) {
        var request = PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8(value))
                .build();
        return retry(() -> KvServiceGrpc.newBlockingStub(brokers.channel(broker))
                        .withDeadlineAfter(DEADLINE)
                        .put(request))
                .getRevision();
    }

    private StreamServiceGrpc.StreamServiceBlockingStub streams() {
        return StreamServiceGrpc.newBlockingStub(brokers.channel(broker)).withDeadlineAfter(DEADLINE);
    }

    private <T> T retry(Supplier<T> call) {
        List<T> response = new ArrayList<>();
        Await.untilNoneMissing(Bootstrap.OUTAGE, () -> {
            try {
                response.add(call.get());
                return "";
            } catch (StatusRuntimeException e) {
                if (!GrpcBrokers.isRetriable(e) || brokers.channel(broker).isShutdown()) {
                    throw e;
                }
                broker++;
                return e.toString();
            }
        });
        return response.get(0);
    }

    @Override
    public void close() {
        brokers.close();
    }
}
