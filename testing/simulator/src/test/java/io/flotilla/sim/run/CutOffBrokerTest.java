package io.flotilla.sim.run;

import static io.flotilla.sim.run.QueueFixture.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.JoinHeartbeat;
import io.flotilla.proto.v1.JoinRequest;
import io.flotilla.proto.v1.JoinResponse;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.StubClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a broker tells a stub to retry elsewhere, and when it keeps the request. All times are simulated. */
@Tag("system")
class CutOffBrokerTest {
    private static final Duration DETECTION = Duration.ofMillis(1_300);

    private final QueueFixture fixture = new QueueFixture();

    @BeforeEach
    void createTheQueue() {
        fixture.create();
        fixture.publish(QueueFixture.job("a"));
        fixture.run(Duration.ofSeconds(6));
    }

    /** One of the three is the leader, and one the active controller. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void publishFailsUntilTheBrokerIsReconnected(int broker) {
        fixture.useBroker(broker - 1);
        fixture.cutOff(broker);

        var pending = publish();
        fixture.runUntil(DETECTION, pending::isDone);
        assertThat(pending).isDone();
        assertThat(pending.join().orElseThrow().message()).contains("retry on another broker");

        var later = publish();
        fixture.run(Duration.ofMillis(50));
        assertThat(later).isDone();
        assertThat(later.join().orElseThrow().outcome()).isEqualTo(Outcome.NOT_APPLIED);

        fixture.reconnect(broker);
        fixture.run(Duration.ofSeconds(1));
        assertSucceeds(publish());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void acknowledgeFails(int broker) {
        var accept = AcknowledgeRequest.newBuilder().setGroup(QUEUE);
        accept.addAcknowledgementsBuilder().setReceipt(fixture.receive().get(0).getReceipt());
        fixture.useBroker(broker - 1);
        fixture.cutOff(broker);

        var message = new CompletableFuture<String>();
        var unused = fixture.start(
                StreamServiceGrpc.getAcknowledgeMethod(),
                accept.build(),
                response -> message.complete(response.getResults(0).getError().getMessage()));
        fixture.runUntil(DETECTION, message::isDone);

        assertThat(message.getNow("pending")).contains("retry on another broker");
    }

    /** A member counts its session from its last accepted heartbeat, and the next coordinator from its election. */
    @Test
    void coordinatorAcceptsNoHeartbeat() {
        int coordinator = fixture.topic(InternalTopics.CONSUMER_OFFSETS)
                .orElseThrow()
                .partitions()
                .get(0)
                .leader();
        List<JoinResponse> responses = new ArrayList<>();
        var ended = new CompletableFuture<Optional<FlotillaError>>();
        var member = new StubClient(
                        fixture.cluster.env().network().wire(),
                        List.of(Node.clientEndpoint(coordinator)),
                        101,
                        "member")
                .call(GroupsServiceGrpc.getJoinMethod(), "member", responses::add, ended::complete);
        var hello = JoinRequest.newBuilder();
        hello.getHelloBuilder()
                .setGroup("billing")
                .setMemberId("m")
                .getSubscriptionBuilder()
                .addTopics(QUEUE);
        member.send(hello.build());
        fixture.run(Duration.ofSeconds(1));
        assertThat(responses).isNotEmpty().allMatch(JoinResponse::hasAssignment);

        fixture.cutOff(coordinator);
        fixture.run(DETECTION);
        member.send(JoinRequest.newBuilder()
                .setHeartbeat(JoinHeartbeat.getDefaultInstance())
                .build());
        fixture.run(Duration.ofMillis(100));

        assertThat(responses).noneMatch(JoinResponse::hasHeartbeat);
        assertThat(ended).isDone();
    }

    @Test
    void unreplicatedLocalPartitionStaysWritable() {
        fixture.operator.reassign(QUEUE, 0, List.of(1));
        fixture.run(Duration.ofSeconds(3));
        fixture.cutOff(1);
        fixture.run(DETECTION);

        assertSucceeds(publish());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void publishOutlastsTheFailoverOfAnotherNode(int frozen) {
        fixture.useBroker(frozen % 3);
        freeze(10_000, frozen);

        assertSucceeds(publish());
    }

    @Test
    void publishOutlastsAPauseOfAllNodes() {
        freeze(2_300, 2, 3);
        var pending = publish();
        fixture.run(Duration.ofMillis(100));
        freeze(1_500, 1);

        assertSucceeds(pending);
    }

    @Test
    void publishOutlastsAPauseOfPeersThatWereSlowBefore() {
        freeze(600, 2, 3);
        fixture.run(Duration.ofSeconds(2));
        freeze(1_800, 2, 3);

        assertSucceeds(publish());
    }

    @Test
    void publishOutlastsARestartOfTheMajority() {
        List<Node> peers = fixture.cluster.machines().subList(1, 3);
        peers.forEach(Node::kill);
        var pending = publish();
        fixture.run(Duration.ofSeconds(2));
        peers.forEach(Node::start);

        assertSucceeds(pending);
    }

    private void freeze(long ms, int... nodes) {
        for (int node : nodes) {
            fixture.cluster
                    .machines()
                    .get(node - 1)
                    .freeze(Duration.ofMillis(ms).toNanos());
        }
    }

    private CompletableFuture<Optional<FlotillaError>> publish() {
        var request = PublishRequest.newBuilder().setTopic(QUEUE).addRecords(QueueFixture.job("b"));
        return fixture.start(
                StreamServiceGrpc.getPublishMethod(),
                request.build(),
                response -> assertThat(response.hasError()).isFalse());
    }

    private void assertSucceeds(CompletableFuture<Optional<FlotillaError>> result) {
        assertThat(fixture.await(result)).isEmpty();
    }
}
