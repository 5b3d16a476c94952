package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.gateway.stream.ConsumeSession;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.Subscribe;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A stream has a backlog, has delivered one record, and delivers the next after each acknowledgement. */
class DeliveryLeaseTest {
    private final ConsumeFixture gateway = new ConsumeFixture();
    private final FakeCoordinator coordinator = gateway.coordinator;
    private final ConsumeFixture.Sink<ConsumeResponse> sink = gateway.new Sink<>();
    private final ConsumeSession<ConsumeRequest> session = gateway.consume(sink);

    @BeforeEach
    void join() {
        gateway.leader.append(0, 20, 1);
        send(ConsumeRequest.newBuilder()
                .setSubscribe(Subscribe.newBuilder()
                        .setGroup("g")
                        .addTopics("orders")
                        .setMaxBatchRecords(1)
                        .setMaxUnackedRecords(1)));
        coordinator.assign(0);
        gateway.pass(0);
        assertThat(delivered()).isOne();
    }

    @AfterEach
    void nothingLeaks() {
        gateway.assertNothingLeaks();
    }

    @Test
    void aMemberDeliversNothingBetweenTheEndOfItsLeaseAndTheNextOne() {
        coordinator.heartbeatMs = 400;
        gateway.pass(DeliveryLease.DURATION_MS_MIN - 1);
        ack();
        assertThat(delivered()).isEqualTo(2);

        gateway.pass(1);
        ack();
        assertThat(delivered()).isEqualTo(2);

        gateway.pass(400);
        assertThat(delivered()).isEqualTo(3);
    }

    @Test
    void aLeaseEndsWhileTheMachineIsSuspended() {
        coordinator.heartbeatMs = 10;
        gateway.suspend(DeliveryLease.DURATION_MS_MIN);
        ack();
        assertThat(delivered()).isOne();

        gateway.pass(10);
        assertThat(delivered()).isEqualTo(2);
    }

    @Test
    void aBusyMemberRenewsInTimeAndAnIdleOneDoesNotRenew() {
        coordinator.heartbeatMs = 10;
        for (int records = 2; records <= 20; records++) {
            gateway.pass(100);
            ack();
            assertThat(delivered()).isEqualTo(records);
        }
        coordinator.leasesMs.clear();

        gateway.pass(10_000);
        assertThat(coordinator.leasesMs).isEmpty();
    }

    @Test
    void aMemberWhoseLeaseHasEndedStillFetchesANewPartition() {
        for (int i = 0; i < 20; i++) {
            ack();
        }
        gateway.pass(2_000);
        gateway.leader.append(1, 1, 1);

        coordinator.assign(0, 1);
        gateway.pass(1_000);

        assertThat(delivered()).isEqualTo(21);
    }

    @Test
    void theLeaseGrowsForASlowCoordinatorAndShrinksAgain() {
        coordinator.heartbeatMs = 1_500;
        gateway.pass(1_000);
        coordinator.leasesMs.clear();
        ack();
        gateway.pass(8_000);
        assertThat(delivered()).isEqualTo(2);
        assertThat(coordinator.leasesMs).containsSubsequence(1_000, 2_000, 4_000);

        coordinator.heartbeatMs = 0;
        for (int i = 0; i < 5; i++) {
            gateway.pass(2_000);
            ack();
        }
        assertThat(coordinator.leasesMs).containsSubsequence(4_000, 2_000, 1_000, 500);
    }

    private long delivered() {
        return sink.responses.stream()
                .mapToLong(ConsumeResponse::getRecordsCount)
                .sum();
    }

    private void ack() {
        send(ConsumeRequest.newBuilder().setAck(delivered()));
    }

    private void send(ConsumeRequest.Builder request) {
        session.onRequest(request.build(), () -> {});
        gateway.pass(0);
    }
}
