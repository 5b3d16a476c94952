package io.flotilla.broker.coordinator.transaction;

import java.util.concurrent.CompletableFuture;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.transaction.core.Enlistment;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.model.image.InternalTopic;
import java.util.List;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.broker.coordinator.transaction.core.Participants;
import io.flotilla.broker.coordinator.transaction.core.ProducerIdAndEpoch;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.RuntimeFixture;
import io.flotilla.broker.loop.SimulatedLoop;
import org.junit.jupiter.api.Test;
import java.util.concurrent.TimeUnit;
import io.flotilla.broker.coordinator.transaction.core.TransactionCore;
import io.flotilla.broker.coordinator.transaction.core.TransactionQuota;
import io.flotilla.broker.coordinator.transaction.core.TransactionSettings;
import io.flotilla.proto.internal.v1.WriteMarkersRequest;
import io.flotilla.proto.internal.v1.WriteMarkersResponse;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.runtime.Response;
import io.flotilla.broker.membership.metadata.Cluster;

class ParkedCommitsTest {
    private static final String ID = "app";
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final RuntimeFixture broker = new RuntimeFixture(InternalTopic.TRANSACTION_STATE);
    private final TransactionCoordinatorService coordinator = coordinator();
    private final ProducerIdAndEpoch producer;

    ParkedCommitsTest() {
        broker.listen(coordinator).atFeatureLevel(FeatureRange.TRANSACTIONS).elect(1);
        producer = broker.<ProducerIdAndEpoch>call(reply -> coordinator.init(ID, 60_000, ProducerIdAndEpoch.NONE, 0, reply)).result();
        var enlistment = new Enlistment(ID, producer, Participants.ofPartitions(List.of(Cluster.ORDERS_0)), false);
        broker.<Long>call(reply -> coordinator.add(enlistment, 0, reply)).result();
    }

    @Test
    void commitWaitsForTheResumeAlsoInAShardThatLoadedMeanwhile() {
        assertThat(park()).isCompleted();
        broker.elect(1);

        Response<ProducerIdAndEpoch> commit = commit();
        assertThat(commit.isPending()).isTrue();

        assertThat(coordinator.resumeCommits()).isTrue();
        broker.runLoop();
        assertThat(commit.result().epoch()).isEqualTo(1);
    }

    @Test
    void parkingWaitsForTheDecisionsInFlight() {
        broker.log.holdCommits();
        commit();

        CompletableFuture<?> parked = park();
        assertThat(parked).isNotDone();

        broker.log.commit();
        broker.runLoop();
        assertThat(parked).isCompleted();
    }

    @Test
    void parkingFailsIfADecisionHasAnUnknownOutcome() {
        broker.log.holdCommits();
        commit();
        CompletableFuture<?> parked = park();

        broker.log.failInFlight(FlotillaError.unknown(ErrorCode.NOT_LEADER_OR_FOLLOWER, "deposed"), true);
        broker.runLoop();

        assertThat(parked).isCompletedExceptionally();
    }

    @Test
    void parkingEndsByItselfAndALateResumeReportsThat() {
        assertThat(park()).isCompleted();

        broker.advanceMs(1_000);

        assertThat(commit().result().epoch()).isEqualTo(1);
        assertThat(coordinator.resumeCommits()).isFalse();
    }

    private CompletableFuture<?> park() {
        CompletableFuture<?> parked = coordinator.parkCommits(SECOND);
        broker.runLoop();
        return parked;
    }

    private Response<ProducerIdAndEpoch> commit() {
        return broker.call(reply -> coordinator.end(new TransactionCore.End(ID, producer, true, true, null), reply));
    }

    private TransactionCoordinatorService coordinator() {
        var timers = new SimulatedLoop();
        var markers = new Router<WriteMarkersRequest, WriteMarkersResponse>(
                broker.ports().locator(), CompletableFuture::new, new InFlightCalls(() -> MetadataImage.EMPTY),
                (to, request, timeoutMs) -> new CompletableFuture<>());
        return new TransactionCoordinatorService(
                broker.ports(),
                new TransactionCoordinatorService.Dependencies(new MarkerSender(markers, timers), () -> CompletableFuture.completedFuture(1L), timers),
                new TransactionSettings(900_000, 900_000),
                new TransactionQuota(1 << 20, CoordinatorRuntime.newCounter()));
    }
}
