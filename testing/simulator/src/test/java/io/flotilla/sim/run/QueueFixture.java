package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.DescribeQueueRequest;
import io.flotilla.proto.v1.DescribeQueueResponse;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResult;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.RedriveQueueRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.rpc.LateCalls;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.source.ModelSource;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Three simulated nodes without faults, and a client of the queue "jobs" whose calls run them until the response. */
final class QueueFixture {
    static final String QUEUE = TopicPlan.QUEUE;
    static final String LETTERS = TopicPlan.QUEUE_DEAD_LETTERS;
    private static final List<Integer> NODES = List.of(1, 2, 3);

    final World world = new World(700, new Trace(null));
    final Cluster cluster;
    final Operator operator;
    final ModelSource source;
    Runnable afterEachEvent = () -> {};

    private final StubClient client;
    private int brokerIndex;

    QueueFixture() {
        this(1);
    }

    QueueFixture(int disks) {
        cluster = new Cluster(world, new NodeSettings(NODES, NODES, disks, 1, 1 << 16, false, 0, 1, true));
        operator = new Operator(world, cluster.machines(), cluster::image);
        source = ModelSource.install(cluster.env());
        client = new StubClient(
                cluster.env().network().wire(),
                NODES.stream().map(Node::clientEndpoint).toList(),
                100,
                "client");
        cluster.machines().forEach(Node::start);
        run(Duration.ofSeconds(6));
    }

    void run(Duration duration) {
        runUntil(duration, () -> false);
    }

    void runUntil(Duration limit, BooleanSupplier done) {
        long endNanos = world.nowNanos() + limit.toNanos();
        while (!done.getAsBoolean() && world.step(endNanos)) {
            cluster.violations().throwFirst();
            afterEachEvent.run();
        }
    }

    Optional<TopicImage> topic(String name) {
        return cluster.image().topics().named(name);
    }

    void useBroker(int index) {
        brokerIndex = index;
    }

    /** Drops all traffic between the node and the other nodes. Clients still reach it. */
    void cutOff(int node) {
        forEachLink(node, cluster.env().network().links()::cut);
    }

    void reconnect(int node) {
        forEachLink(node, cluster.env().network().links()::join);
    }

    private static void forEachLink(int node, BiConsumer<Integer, Integer> action) {
        for (int other : NODES) {
            if (other != node) {
                action.accept(node, other);
                action.accept(other, node);
            }
        }
    }

    /** Delays ShareService calls, and moves the client to a broker that needs them to reach the topic's leader. */
    void delayShareCalls(String topic, LateCalls.Delay delay) {
        brokerIndex =
                NODES.indexOf(topic(topic).orElseThrow().partitions().get(0).leader()) + 1;
        cluster.env().network().wire().lateCalls().delay(LateCalls.Method.SHARE, () -> delay);
    }

    <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        List<R> responses = new ArrayList<>();
        assertThat(call(method, request, responses::add))
                .as(method.getFullMethodName())
                .isEmpty();
        return responses.get(0);
    }

    <Q, R> Optional<ErrorCode> errorOf(MethodDescriptor<Q, R> method, Q request) {
        return call(method, request, response -> {}).map(FlotillaError::code);
    }

    private <Q, R> Optional<FlotillaError> call(MethodDescriptor<Q, R> method, Q request, Consumer<R> onResponse) {
        return await(start(method, request, onResponse));
    }

    /** Sends a request without running the nodes. The result is the call's error. */
    <Q, R> CompletableFuture<Optional<FlotillaError>> start(
            MethodDescriptor<Q, R> method, Q request, Consumer<R> onResponse) {
        var closed = new CompletableFuture<Optional<FlotillaError>>();
        var call = client.call(brokerIndex, method, "client", onResponse, closed::complete);
        call.send(request);
        call.halfClose();
        return closed;
    }

    <T> T await(CompletableFuture<T> result) {
        runUntil(Duration.ofMinutes(1), result::isDone);
        assertThat(result).isDone();
        return result.join();
    }

    static CreateQueueRequest creation() {
        return CreateQueueRequest.newBuilder().setName(QUEUE).setPartitions(1).build();
    }

    void create() {
        call(QueuesServiceGrpc.getCreateQueueMethod(), creation());
    }

    void configureTopic(String topic, String key, String value) {
        var request = AlterConfigsRequest.newBuilder();
        request.addAlterationsBuilder()
                .setResource(ConfigResource.newBuilder()
                        .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC)
                        .setName(topic))
                .addChanges(ConfigChange.newBuilder().setKey(key).setValue(value));
        assertThat(call(AdminServiceGrpc.getAlterConfigsMethod(), request.build())
                        .getResults(0)
                        .getError()
                        .getMessage())
                .isEmpty();
        run(Duration.ofSeconds(1));
    }

    void configureGroup(String group, String key, String value) {
        operator.configureGroup(group, Map.of(key, value));
        run(Duration.ofSeconds(1));
        assertThat(cluster.image().groupOverrides(group)).containsEntry(key, value);
    }

    DescribeQueueResponse describe() {
        var response = call(
                QueuesServiceGrpc.getDescribeQueueMethod(),
                DescribeQueueRequest.newBuilder().setName(QUEUE).build());
        assertThat(response.hasDepth() && response.hasDeadLetters())
                .as("%s", response)
                .isTrue();
        return response;
    }

    static RedriveQueueRequest redrive(Long... endOffsets) {
        return RedriveQueueRequest.newBuilder()
                .setName(QUEUE)
                .addAllEndOffsets(List.of(endOffsets))
                .build();
    }

    static PublishRecord.Builder job(String value) {
        return PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8(value));
    }

    void publish(PublishRecord.Builder... jobs) {
        var request = PublishRequest.newBuilder().setTopic(QUEUE);
        Stream.of(jobs).forEach(request::addRecords);
        assertThat(call(StreamServiceGrpc.getPublishMethod(), request.build()).getResultsList())
                .hasSameSizeAs(jobs)
                .allMatch(PublishResult::hasOffset);
    }

    List<ReceivedRecord> receive() {
        return receive(QUEUE, QUEUE);
    }

    /** Waits for up to 10 s. */
    List<ReceivedRecord> receive(String group, String topic) {
        var request = ReceiveRequest.newBuilder()
                .setGroup(group)
                .addTopics(topic)
                .setMaxRecords(100)
                .setWaitMs(10_000);
        return call(StreamServiceGrpc.getReceiveMethod(), request.build()).getRecordsList();
    }

    static List<String> values(List<ReceivedRecord> jobs) {
        return jobs.stream()
                .map(job -> job.getRecord().getValue().toStringUtf8())
                .toList();
    }

    /** Receives jobs once, acknowledges them, and returns their values. */
    List<String> work(AcknowledgeType outcome) {
        List<ReceivedRecord> jobs = receive();
        if (!jobs.isEmpty()) {
            var request = AcknowledgeRequest.newBuilder().setGroup(QUEUE);
            jobs.forEach(job -> request.addAcknowledgementsBuilder()
                    .setReceipt(job.getReceipt())
                    .setType(outcome));
            assertThat(call(StreamServiceGrpc.getAcknowledgeMethod(), request.build())
                            .getResultsList())
                    .noneMatch(AcknowledgeResult::hasError);
        }
        return values(jobs);
    }
}
