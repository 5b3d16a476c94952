package io.flotilla.sim.run;

import static io.flotilla.sim.run.QueueFixture.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.AssignedPartitions;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A group has a Consume stream at each of three brokers, and one broker fails. All times are simulated. */
@Tag("system")
class ConsumerFailoverTest {
    private static final int PARTITIONS = 3;
    private static final int BACKLOG = 400;
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Duration OUTAGE = Duration.ofSeconds(3);

    private final QueueFixture fixture = new QueueFixture();
    private final Links links = fixture.cluster.env().network().links();
    private final List<Delivery> deliveries = new ArrayList<>();
    private final List<Consumer> consumers = new ArrayList<>();
    private Position position = Position.POSITION_EARLIEST;

    enum Fault {
        KILL,
        SHUTDOWN,
        FREEZE,
        CUT,
        /** A cut that looks like a kill to the other brokers. */
        REJECT
    }

    enum Victim {
        OTHER_BROKER,
        COORDINATOR,
        COORDINATOR_AND_CONTROLLER
    }

    /** A record or an assignment, with which a broker tells its client that it owns the partition. */
    private record Delivery(int broker, int partition, long nanos) {}

    static Stream<Arguments> cases() {
        return Stream.of(Fault.values())
                .flatMap(fault -> Stream.of(Victim.values())
                        // The simulated quorum has no connections to reject.
                        .filter(victim -> fault != Fault.REJECT || victim != Victim.COORDINATOR_AND_CONTROLLER)
                        .map(victim -> Arguments.of(fault, victim)));
    }

    /** The members have a backlog, so one that is cut off has records to deliver, and its client asks for them. */
    @ParameterizedTest(name = "{0} of {1}")
    @MethodSource("cases")
    void partitionMovesPromptlyAndOnlyAfterItsOwnerHasStopped(Fault fault, Victim victim) {
        int broker = startGroup(victim);
        IntStream.range(0, PARTITIONS).forEach(partition -> publish(partition, BACKLOG));
        fixture.run(Duration.ofMillis(500));
        int partition = consumers.get(broker - 1).partitions.getFirst();
        long faultNanos = fixture.world.nowNanos();

        inject(fault, broker);
        fixture.run(OUTAGE);
        links.heal();
        fixture.run(OUTAGE);

        List<Delivery> after = deliveries.stream()
                .filter(each -> each.partition() == partition && each.nanos() > faultNanos)
                .dropWhile(each -> each.broker() == broker)
                .toList();
        assertThat(after).as("deliveries since the partition moved").isNotEmpty();
        assertThat(after).filteredOn(each -> each.broker() == broker).isEmpty();
        long electionMs = victim == Victim.COORDINATOR_AND_CONTROLLER ? 1_000 : 0;
        assertThat(Duration.ofNanos(after.getFirst().nanos() - faultNanos))
                .isLessThan(Duration.ofMillis(
                        electionMs + (fault == Fault.KILL || fault == Fault.SHUTDOWN ? 1_000 : 2_000)));
        assertThat(consumers.get(broker - 1).error)
                .hasValueSatisfying(error -> assertThat(error.code().mayPass()).isTrue());
        consumers.remove(broker - 1);
        for (Consumer survivor : consumers) {
            assertThat(survivor.error).isEmpty();
            assertThat(survivor.longestWaitSince(faultNanos)).isLessThan(Duration.ofSeconds(2));
        }
    }

    /** No request of theirs is pending at the frozen coordinator, so no timeout tells the members to leave it. */
    @Test
    void idleMembersFollowAFrozenCoordinatorToItsSuccessor() {
        int broker = startGroup(Victim.COORDINATOR);
        Consumer lost = consumers.remove(broker - 1);

        inject(Fault.FREEZE, broker);
        fixture.run(Duration.ofSeconds(2));

        assertThat(consumers.stream().flatMap(each -> each.partitions.stream()))
                .hasSize(PARTITIONS)
                .containsAll(lost.partitions);
    }

    @Test
    void nextOwnerOfAMemberThatStartedAtTheEndGetsWhatWasPublishedMeanwhile() {
        position = Position.POSITION_LATEST;
        int broker = startGroup(Victim.COORDINATOR);
        int partition = consumers.get(broker - 1).partitions.getFirst();

        inject(Fault.KILL, broker);
        fixture.useBroker(broker);
        publish(partition, 1);
        assertThat(deliveries).as("before the partition has moved").noneMatch(each -> each.partition() == partition);
        fixture.run(OUTAGE);

        assertThat(consumers.stream().mapToInt(each -> each.records).sum()).isOne();
    }

    @Test
    void movingTheOffsetsPartitionCausesNoRebalance() {
        int first = startGroup(Victim.COORDINATOR);

        fixture.operator.reassign(InternalTopics.CONSUMER_OFFSETS, 0, List.of(first % 3 + 1, (first + 1) % 3 + 1));
        fixture.run(OUTAGE);

        assertThat(coordinator()).isNotEqualTo(first);
        assertThat(deliveries).as("new assignments").isEmpty();
        IntStream.range(0, PARTITIONS).forEach(partition -> publish(partition, 1));
        fixture.run(Duration.ofMillis(200));
        assertThat(consumers).allMatch(each -> each.records == 1 && each.error.isEmpty());
    }

    /** The brokers are in service again, so only their epochs show that the stored members are dead. */
    @Test
    void membersFromBeforeARestartOfAllBrokersDoNotDelayANewOne() {
        startGroup(Victim.COORDINATOR);
        fixture.cluster.machines().forEach(Node::kill);
        fixture.cluster.machines().forEach(Node::start);
        fixture.run(Duration.ofSeconds(6));

        Consumer next = new Consumer(1);
        fixture.run(Duration.ofSeconds(1));

        assertThat(next.partitions).hasSize(PARTITIONS);
    }

    @Test
    void distantMemberGetsALeaseThatOutlastsItsRoundTrips() {
        int broker = startGroup(Victim.OTHER_BROKER);
        Consumer distant = consumers.get(broker - 1);
        for (long delayMs = 50; delayMs <= 300; delayMs += 50) { // a sudden delay would look like a failure
            links.delay(broker, coordinator(), delayMs * World.MS);
            links.delay(coordinator(), broker, delayMs * World.MS);
            fixture.run(Duration.ofSeconds(1));
        }

        publish(distant.partitions.getFirst(), 10);
        fixture.runUntil(Duration.ofSeconds(10), () -> deliveries.size() == 10);

        assertThat(deliveries).hasSize(10).allMatch(each -> each.broker() == broker);
    }

    /** Returns the victim's id. */
    private int startGroup(Victim victim) {
        fixture.call(
                QueuesServiceGrpc.getCreateQueueMethod(),
                QueueFixture.creation().toBuilder().setPartitions(PARTITIONS).build());
        IntStream.rangeClosed(1, 3).forEach(broker -> consumers.add(new Consumer(broker)));
        fixture.runUntil(LONG, () -> consumers.stream().allMatch(each -> each.partitions.size() == 1));
        int controller = fixture.cluster.controller().leader().orElseThrow();
        int broker = victim == Victim.COORDINATOR_AND_CONTROLLER ? controller : controller % 3 + 1;
        int first = victim == Victim.OTHER_BROKER ? broker % 3 + 1 : broker;
        fixture.operator.reassign(
                InternalTopics.CONSUMER_OFFSETS, 0, List.of(first, first % 3 + 1, (first + 1) % 3 + 1));
        fixture.run(Duration.ofSeconds(1));
        fixture.operator.electPreferred();
        fixture.run(Duration.ofSeconds(4));
        assertThat(coordinator()).isEqualTo(first);
        deliveries.clear();
        return broker;
    }

    private void publish(int partition, int count) {
        var request = PublishRequest.newBuilder().setTopic(QUEUE);
        IntStream.range(0, count)
                .forEach(i -> request.addRecords(QueueFixture.job("a").setPartition(partition)));
        fixture.call(StreamServiceGrpc.getPublishMethod(), request.build());
    }

    private int coordinator() {
        return fixture.topic(InternalTopics.CONSUMER_OFFSETS)
                .orElseThrow()
                .partitions()
                .getFirst()
                .leader();
    }

    private void inject(Fault fault, int broker) {
        Node node = fixture.cluster.machines().get(broker - 1);
        switch (fault) {
            case KILL -> node.kill();
            case SHUTDOWN -> node.shutDown();
            case FREEZE -> node.freeze(OUTAGE.toNanos());
            case CUT -> fixture.cutOff(broker);
            case REJECT ->
                IntStream.rangeClosed(1, 3).filter(other -> other != broker).forEach(other -> {
                    links.refuse(other, broker, true);
                    links.refuse(broker, other, true);
                    fixture.cluster.env().network().wire().reset(other, broker);
                    fixture.cluster.env().network().wire().reset(broker, other);
                });
        }
    }

    /** Takes one record at a time, and works on it for 20 ms. Does not subscribe again. */
    private final class Consumer {
        final int broker;
        final StubClient client;
        final StubClient.Call<ConsumeRequest> call;
        List<Integer> partitions = List.of();
        int records;
        Optional<FlotillaError> error = Optional.empty();

        Consumer(int broker) {
            this.broker = broker;
            String name = "consumer " + broker;
            client = new StubClient(
                    fixture.cluster.env().network().wire(), List.of(Node.clientEndpoint(broker)), 100 + broker, name);
            call = client.call(StreamServiceGrpc.getConsumeMethod(), name, this::onResponse, cause -> error = cause);
            var subscribe = ConsumeRequest.newBuilder();
            subscribe
                    .getSubscribeBuilder()
                    .setGroup("billing")
                    .addTopics(QUEUE)
                    .setPosition(position)
                    .setMaxBatchRecords(1)
                    .setMaxUnackedRecords(1);
            call.send(subscribe.build());
        }

        private void onResponse(ConsumeResponse response) {
            if (response.hasAssignment()) {
                partitions = response.getAssignment().getTopicsList().stream()
                        .map(AssignedPartitions::getPartitionsList)
                        .flatMap(List::stream)
                        .toList();
                partitions.forEach(each -> deliveries.add(new Delivery(broker, each, fixture.world.nowNanos())));
            }
            for (ConsumedRecord record : response.getRecordsList()) {
                deliveries.add(new Delivery(broker, record.getPartition(), fixture.world.nowNanos()));
                records++;
                var ack = ConsumeRequest.newBuilder().setAck(response.getDeliveryId());
                client.process().at(20 * World.MS, () -> call.send(ack.build()));
            }
        }

        Duration longestWaitSince(long nanos) {
            long last = nanos;
            long longest = 0;
            for (Delivery each : deliveries) {
                if (each.broker() == broker && each.nanos() > nanos) {
                    longest = Math.max(longest, each.nanos() - last);
                    last = each.nanos();
                }
            }
            return Duration.ofNanos(Math.max(longest, fixture.world.nowNanos() - last));
        }
    }
}
