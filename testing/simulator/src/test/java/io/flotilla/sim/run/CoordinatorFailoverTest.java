package io.flotilla.sim.run;

import static io.flotilla.sim.run.QueueFixture.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.CommitOffsetResult;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.EndTransactionRequest;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PutRequest;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import io.flotilla.proto.v1.TransactionalProducer;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.LateCalls;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.rpc.Wire;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every feature survives the same faults of its coordinator in the same way. The client sends one write to a broker
 * that must forward it, and repeats it after a retriable error. All times are simulated.
 */
@Tag("system")
class CoordinatorFailoverTest {
    /** Much less than what remains of any deadline between brokers. */
    private static final Duration PROMPTLY = Duration.ofSeconds(1);

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final int COORDINATOR = 1;
    private static final int SUCCESSOR = 2;
    private static final int FORWARDER = 3;

    private final QueueFixture fixture = new QueueFixture();
    private final Wire wire = fixture.cluster.env().network().wire();

    enum Feature {
        GROUPS,
        TRANSACTIONS,
        QUEUES,
        KEYS
    }

    enum Fault {
        MOVED_LEADER,
        FROZEN_LEADER,
        LOST_RESPONSE
    }

    /**
     * @param topic holds the coordinator's state
     * @param method takes the write to the coordinator
     * @param send completes with the error, if any
     * @param effects reads how many results of the write are visible
     */
    private record Write(
            String topic,
            LateCalls.Method method,
            Supplier<CompletableFuture<Optional<FlotillaError>>> send,
            LongSupplier effects) {}

    static Stream<Arguments> cases() {
        return Stream.of(Feature.values())
                .flatMap(feature -> Stream.of(Fault.values()).map(fault -> Arguments.of(feature, fault)));
    }

    @ParameterizedTest(name = "{0}, {1}")
    @MethodSource("cases")
    void writeSucceedsOnceAsSoonAsTheForwarderLearnsOfTheFault(Feature feature, Fault fault) {
        Write write = prepare(feature);
        assertThat(write.effects().getAsLong()).isZero();

        var result = switch (fault) {
            case MOVED_LEADER -> moveLeader(write);
            case FROZEN_LEADER -> freezeLeader(write.topic(), write.send());
            case LOST_RESPONSE -> loseResponse(write);
        };
        assertThat(result)
                .as("the write, when the forwarder learns of the fault")
                .isNotDone();
        long learnedNanos = fixture.world.nowNanos();
        Optional<FlotillaError> error = fixture.await(result);
        error.ifPresent(first -> assertThat(first.outcome()).isEqualTo(Outcome.UNKNOWN));
        for (int retry = 0;
                retry < 10 && error.isPresent() && error.get().code().mayPass();
                retry++) {
            fixture.run(PROMPTLY.dividedBy(10));
            error = fixture.await(write.send().get());
        }

        assertThat(error).isEmpty();
        assertThat(Duration.ofNanos(fixture.world.nowNanos() - learnedNanos)).isLessThan(PROMPTLY);
        node(COORDINATOR).thaw();
        fixture.run(Duration.ofSeconds(3)); // the former leader handles its copy of the request
        assertThat(write.effects().getAsLong()).isOne();
    }

    @Test
    void transactResendsItsOffsetsAsSoonAsAFrozenGroupCoordinatorIsReplaced() {
        fixture.useBroker(FORWARDER - 1);
        fixture.create();
        fixture.publish(QueueFixture.job("a"));
        var token = new CompletableFuture<String>();
        var subscribe = ConsumeRequest.newBuilder();
        subscribe
                .getSubscribeBuilder()
                .setGroup("billing")
                .addTopics(QUEUE)
                .setTransactional(true)
                .setPosition(Position.POSITION_EARLIEST);
        new StubClient(wire, List.of(Node.clientEndpoint(FORWARDER)), 101, "consumer")
                .call(
                        StreamServiceGrpc.getConsumeMethod(),
                        "consumer",
                        response -> {
                            if (response.getRecordsCount() > 0) {
                                token.complete(response.getAckToken());
                            }
                        },
                        error -> {})
                .send(subscribe.build());
        var transact =
                TransactRequest.newBuilder().addAckTokens(fixture.await(token)).build();
        initProducer();
        lead(InternalTopics.TRANSACTION_STATE, FORWARDER, SUCCESSOR, COORDINATOR);
        fixture.operator.reassign(InternalTopics.TRANSACTION_STATE, 0, List.of(FORWARDER, SUCCESSOR));
        lead(InternalTopics.CONSUMER_OFFSETS, COORDINATOR, SUCCESSOR, FORWARDER);

        var result = freezeLeader(
                InternalTopics.CONSUMER_OFFSETS,
                () -> fixture.start(StreamServiceGrpc.getTransactMethod(), transact, response -> {}));
        fixture.runUntil(PROMPTLY, result::isDone);

        assertThat(result).isCompletedWithValue(Optional.empty());
    }

    @Test
    void cutOffBrokerReturnsTransactAsSoonAsPublish() {
        fixture.useBroker(FORWARDER - 1);
        fixture.create();
        initProducer();
        lead(QUEUE, COORDINATOR, SUCCESSOR, FORWARDER);
        lead(InternalTopics.TRANSACTION_STATE, COORDINATOR, SUCCESSOR, FORWARDER);
        fixture.cutOff(FORWARDER);
        var transact =
                TransactRequest.newBuilder().setTransactionalId("payments").setSequence(1);
        transact.addTopicsBuilder().setTopic(QUEUE).addRecords(QueueFixture.job("a"));
        var publish = PublishRequest.newBuilder().setTopic(QUEUE).addRecords(QueueFixture.job("b"));

        var result = fixture.start(StreamServiceGrpc.getTransactMethod(), transact.build(), response -> {});
        fixture.await(fixture.start(StreamServiceGrpc.getPublishMethod(), publish.build(), response -> {}));
        fixture.runUntil(PROMPTLY, result::isDone);

        assertThat(result)
                .isCompletedWithValueMatching(
                        error -> error.orElseThrow().code().mayPass());
    }

    static Stream<Arguments> cutOffCases() {
        return Stream.of(Feature.GROUPS, Feature.TRANSACTIONS, Feature.KEYS)
                .flatMap(feature -> Stream.of(COORDINATOR, FORWARDER).map(broker -> Arguments.of(feature, broker)));
    }

    @ParameterizedTest(name = "{0}, broker {1}")
    @MethodSource("cutOffCases")
    void cutOffBrokerFailsAWriteWithARetriableError(Feature feature, int broker) {
        Write write = prepare(feature);
        fixture.run(Duration.ofSeconds(6));
        fixture.useBroker(broker - 1);
        fixture.cutOff(broker);

        var result = write.send().get();
        fixture.runUntil(Duration.ofMillis(1_300), result::isDone);

        assertThat(result)
                .isCompletedWithValueMatching(
                        error -> error.orElseThrow().code().mayPass());
    }

    // ---- faults: each returns when the forwarder can know of it --------------------------------------------------

    /** The former leader stays in the cluster, but its response is late. */
    private CompletableFuture<Optional<FlotillaError>> moveLeader(Write write) {
        prefer(write.topic(), SUCCESSOR, COORDINATOR, FORWARDER);
        var result = sendAndWithholdResponse(write);
        fixture.operator.electPreferred();
        awaitLeader(write.topic(), SUCCESSOR);
        return result;
    }

    private <T> T freezeLeader(String topic, Supplier<T> send) {
        node(COORDINATOR).freeze(LONG.toNanos());
        fixture.run(Duration.ofSeconds(2)); // so that no deadline expires soon after the election
        T result = send.get();
        awaitLeader(topic, SUCCESSOR);
        return result;
    }

    private CompletableFuture<Optional<FlotillaError>> loseResponse(Write write) {
        var result = sendAndWithholdResponse(write);
        wire.reset(FORWARDER, COORDINATOR);
        return result;
    }

    private CompletableFuture<Optional<FlotillaError>> sendAndWithholdResponse(Write write) {
        long before = committed(write.topic());
        wire.lateCalls().delay(write.method(), () -> new LateCalls.Delay(0, LONG.toNanos(), 0));
        var result = write.send().get();
        fixture.run(Duration.ofMillis(500));
        assertThat(committed(write.topic()))
                .as("the coordinator has applied the write")
                .isGreaterThan(before);
        wire.lateCalls().delay(write.method(), () -> LateCalls.Delay.NONE);
        return result;
    }

    // ---- features ------------------------------------------------------------------------------------------------

    private Write prepare(Feature feature) {
        fixture.useBroker(FORWARDER - 1);
        fixture.create();
        lead(QUEUE, FORWARDER, SUCCESSOR, COORDINATOR);
        Write write = switch (feature) {
            case GROUPS -> resetOffset();
            case TRANSACTIONS -> commitTransaction();
            case QUEUES -> acceptJob();
            case KEYS -> putSequentialKey();
        };
        lead(write.topic(), COORDINATOR, SUCCESSOR, FORWARDER);
        return write;
    }

    private Write resetOffset() {
        var reset = ResetOffsetsRequest.newBuilder().setGroup("billing");
        reset.addOffsetsBuilder().setOffset(0).getTopicBuilder().setName(QUEUE);
        untilLoaded(GroupsServiceGrpc.getResetOffsetsMethod(), reset.build());
        reset.getOffsetsBuilder(0).setOffset(1);
        var describe = DescribeGroupsRequest.newBuilder().addGroups("billing").build();
        return new Write(
                InternalTopics.CONSUMER_OFFSETS,
                LateCalls.Method.COORDINATE,
                () -> fixture.start(
                        GroupsServiceGrpc.getResetOffsetsMethod(),
                        reset.build(),
                        response -> assertThat(response.getResultsList()).noneMatch(CommitOffsetResult::hasError)),
                () -> fixture.call(GroupsServiceGrpc.getDescribeGroupsMethod(), describe)
                        .getGroups(0)
                        .getOffsets(0)
                        .getOffset());
    }

    private TransactionalProducer initProducer() {
        var init = InitTransactionsRequest.newBuilder()
                .setTransactionalId("payments")
                .setTimeoutMs(60_000)
                .build();
        untilLoaded(TransactionServiceGrpc.getInitTransactionsMethod(), init);
        return fixture.call(TransactionServiceGrpc.getInitTransactionsMethod(), init)
                .getProducer();
    }

    private Write commitTransaction() {
        var producer = initProducer();
        Write offset = resetOffset();
        lead(offset.topic(), FORWARDER, SUCCESSOR, COORDINATOR);
        var pending = CommitOffsetsRequest.newBuilder()
                .setGroup("billing")
                .setMemberEpoch(-1)
                .setTransaction(producer);
        pending.addOffsetsBuilder().setOffset(1).getTopicBuilder().setName(QUEUE);
        fixture.call(GroupsServiceGrpc.getCommitOffsetsMethod(), pending.build());
        var commit = EndTransactionRequest.newBuilder()
                .setProducer(producer)
                .setCommit(true)
                .build();
        return new Write(
                InternalTopics.TRANSACTION_STATE,
                LateCalls.Method.FORWARD,
                () -> fixture.start(
                        TransactionServiceGrpc.getEndTransactionMethod(),
                        commit,
                        response -> assertThat(response.getProducer().getProducerEpoch())
                                .isEqualTo(producer.getProducerEpoch() + 1)),
                offset.effects());
    }

    private Write acceptJob() {
        fixture.publish(QueueFixture.job("a"));
        var accept = AcknowledgeRequest.newBuilder().setGroup(QUEUE);
        accept.addAcknowledgementsBuilder().setReceipt(fixture.receive().get(0).getReceipt());
        return new Write(
                InternalTopics.CONSUMER_OFFSETS,
                LateCalls.Method.SHARE,
                () -> fixture.start(
                        StreamServiceGrpc.getAcknowledgeMethod(),
                        accept.build(),
                        response -> assertThat(response.getResultsList()).noneMatch(AcknowledgeResult::hasError)),
                () -> 1 - fixture.describe().getDepth());
    }

    /** A second application would create a second key. */
    private Write putSequentialKey() {
        var list = ListRequest.newBuilder().setPrefix("order-").build();
        untilLoaded(KvServiceGrpc.getListMethod(), list);
        var put = PutRequest.newBuilder().setKey("order-").setSequential(true).build();
        return new Write(
                InternalTopics.KV,
                LateCalls.Method.KV,
                () -> fixture.start(
                        KvServiceGrpc.getPutMethod(),
                        put,
                        response -> assertThat(response.getKey()).startsWith("order-")),
                () -> fixture.call(KvServiceGrpc.getListMethod(), list).getEntriesCount());
    }

    // ---- the cluster ---------------------------------------------------------------------------------------------

    /** The first request creates the internal topic. */
    private <Q> void untilLoaded(MethodDescriptor<Q, ?> method, Q request) {
        if (fixture.errorOf(method, request).isPresent()) {
            fixture.run(PROMPTLY);
            fixture.call(method, request);
        }
    }

    private void lead(String topic, Integer... replicas) {
        prefer(topic, replicas);
        fixture.operator.electPreferred();
        awaitLeader(topic, replicas[0]);
        fixture.run(PROMPTLY);
    }

    private void prefer(String topic, Integer... replicas) {
        fixture.operator.reassign(topic, 0, List.of(replicas));
        fixture.runUntil(LONG, () -> partition(topic).replicaIds().equals(List.of(replicas)));
    }

    private void awaitLeader(String topic, int leader) {
        fixture.runUntil(LONG, () -> partition(topic).leader() == leader);
        assertThat(partition(topic).leader()).isEqualTo(leader);
    }

    /** As the forwarder sees it. */
    private PartitionState partition(String topic) {
        return node(FORWARDER)
                .applied()
                .topics()
                .named(topic)
                .orElseThrow()
                .partitions()
                .get(0);
    }

    private long committed(String topic) {
        var id = new PartitionId(fixture.topic(topic).orElseThrow().id(), 0);
        return node(COORDINATOR)
                .replica(id)
                .orElseThrow()
                .status()
                .orElseThrow()
                .highWatermark();
    }

    private Node node(int id) {
        return fixture.cluster.machines().get(id - 1);
    }
}
