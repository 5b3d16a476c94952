package io.flotilla.sim.run;

import static io.flotilla.sim.run.QueueFixture.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.StubClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The broker of a ReceiveStream fails while the stream holds a job. All times are simulated. */
@Tag("system")
class StreamLockFailoverTest {
    private final QueueFixture fixture = new QueueFixture();
    private final List<ReceivedRecord> held = new ArrayList<>();
    private StubClient.Call<ReceiveStreamRequest> stream;

    @ParameterizedTest(name = "it leads the queue: {0}")
    @ValueSource(booleans = {false, true})
    void anotherWorkerGetsTheJobPromptlyAndNoAttemptIsLost(boolean leads) {
        fixture.create();
        killHolder(leads);
        long killedNanos = fixture.world.nowNanos();

        assertThat(fixture.receive())
                .extracting(ReceivedRecord::getDeliveryCount)
                .containsExactly(1);
        assertThat(Duration.ofNanos(fixture.world.nowNanos() - killedNanos)).isLessThan(Duration.ofMillis(2_500));
    }

    @Test
    void workerKeepsTheJobByRenewingItOnAnotherBroker() {
        fixture.create();
        killHolder(false);
        fixture.run(Duration.ofMillis(200));
        renew();

        assertThat(fixture.receive()).isEmpty();
    }

    @Test
    void orderedJobStaysLockedBecauseItsWorkerMayStillRun() {
        fixture.create();
        fixture.configureGroup(QUEUE, "share.ordering", "key");
        killHolder(false);

        assertThat(fixture.receive()).isEmpty();
    }

    @ParameterizedTest(name = "frozen for {0} ms")
    @ValueSource(ints = {1_200, 2_500, 9_000})
    void thawedBrokerLeavesAJobThatWasRenewedElsewhere(int ms) {
        fixture.create();
        freezeHolderAndDisconnect(ms);
        renew();
        fixture.run(Duration.ofMillis(ms));

        assertThat(fixture.receive()).isEmpty();
    }

    @Test
    void workerThatLeavesAFrozenBrokerCostsItsJobNoAttempt() {
        fixture.create();
        freezeHolderAndDisconnect(1_200);

        assertThat(fixture.receive())
                .extracting(ReceivedRecord::getDeliveryCount)
                .containsExactly(1);
    }

    @Test
    void workerThatLeavesAHealthyBrokerCostsItsJobAnAttempt() {
        fixture.create();
        hold(false);
        stream.cancel();

        assertThat(fixture.receive())
                .extracting(ReceivedRecord::getDeliveryCount)
                .containsExactly(2);
    }

    @ParameterizedTest(name = "the worker renews it: {0}")
    @ValueSource(booleans = {false, true})
    void stoppingBrokerLeavesItsJobsToTheirWorkersForASecond(boolean renews) {
        fixture.create();
        Node holder = hold(false);
        holder.shutDown();
        while (!holder.applied().brokers().broker(holder.id()).orElseThrow().shuttingDown()) {
            fixture.run(Duration.ofMillis(1));
        }
        stream.cancel();
        fixture.run(Duration.ofMillis(300));
        if (renews) {
            renew();
        }

        assertThat(fixture.receive())
                .extracting(ReceivedRecord::getDeliveryCount)
                .isEqualTo(renews ? List.of() : List.of(1));
    }

    private void renew() {
        var renew = AcknowledgeRequest.newBuilder().setGroup(QUEUE);
        renew.addAcknowledgementsBuilder()
                .setReceipt(held.getFirst().getReceipt())
                .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW);

        assertThat(fixture.call(StreamServiceGrpc.getAcknowledgeMethod(), renew.build())
                        .getResultsList())
                .noneMatch(AcknowledgeResult::hasError);
    }

    private void freezeHolderAndDisconnect(int ms) {
        hold(false).freeze(Duration.ofMillis(ms).toNanos());
        fixture.run(Duration.ofMillis(1_000));
        stream.cancel();
    }

    private void killHolder(boolean leads) {
        hold(leads).kill();
    }

    /** Returns the stream's broker. The fixture's calls then go to another. */
    private Node hold(boolean leads) {
        fixture.publish(QueueFixture.job("a").setKey(ByteString.copyFromUtf8("k")));
        int leader = fixture.topic(QUEUE).orElseThrow().partitions().getFirst().leader();
        int broker = leads ? leader : leader % 3 + 1;
        var subscribe = ReceiveStreamRequest.newBuilder();
        subscribe.getSubscribeBuilder().setGroup(QUEUE).addTopics(QUEUE).setPrefetch(1);
        stream = new StubClient(
                        fixture.cluster.env().network().wire(), List.of(Node.clientEndpoint(broker)), 101, "worker")
                .call(
                        StreamServiceGrpc.getReceiveStreamMethod(),
                        "worker",
                        response -> held.addAll(response.getRecordsList()),
                        error -> {});
        stream.send(subscribe.build());
        fixture.run(Duration.ofSeconds(3));
        assertThat(held).hasSize(1);
        fixture.useBroker(broker);
        return fixture.cluster.machines().get(broker - 1);
    }
}
