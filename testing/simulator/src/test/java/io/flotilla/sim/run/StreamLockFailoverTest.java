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

/** The broker of a ReceiveStream dies while the stream holds a job. All times are simulated. */
@Tag("system")
class StreamLockFailoverTest {
    private final QueueFixture fixture = new QueueFixture();
    private final List<ReceivedRecord> held = new ArrayList<>();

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
        var renew = AcknowledgeRequest.newBuilder().setGroup(QUEUE);
        renew.addAcknowledgementsBuilder()
                .setReceipt(held.getFirst().getReceipt())
                .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW);

        assertThat(fixture.call(StreamServiceGrpc.getAcknowledgeMethod(), renew.build())
                        .getResultsList())
                .noneMatch(AcknowledgeResult::hasError);
        assertThat(fixture.receive()).isEmpty();
    }

    @Test
    void orderedJobStaysLockedBecauseItsWorkerMayStillRun() {
        fixture.create();
        fixture.configureGroup(QUEUE, "share.ordering", "key");
        killHolder(false);

        assertThat(fixture.receive()).isEmpty();
    }

    private void killHolder(boolean leads) {
        fixture.publish(QueueFixture.job("a").setKey(ByteString.copyFromUtf8("k")));
        int leader = fixture.topic(QUEUE).orElseThrow().partitions().getFirst().leader();
        int broker = leads ? leader : leader % 3 + 1;
        var subscribe = ReceiveStreamRequest.newBuilder();
        subscribe.getSubscribeBuilder().setGroup(QUEUE).addTopics(QUEUE).setPrefetch(1);
        new StubClient(fixture.cluster.env().network().wire(), List.of(Node.clientEndpoint(broker)), 101, "worker")
                .call(
                        StreamServiceGrpc.getReceiveStreamMethod(),
                        "worker",
                        response -> held.addAll(response.getRecordsList()),
                        error -> {})
                .send(subscribe.build());
        fixture.run(Duration.ofSeconds(3));
        assertThat(held).hasSize(1);
        fixture.cluster.machines().get(broker - 1).kill();
        fixture.useBroker(broker);
    }
}
