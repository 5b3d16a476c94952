package io.flotilla.broker.coordinator.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.Response;
import io.flotilla.broker.coordinator.runtime.RuntimeFixture;
import io.flotilla.broker.coordinator.transaction.core.TransactionCore;
import io.flotilla.broker.coordinator.transaction.core.TransactionQuota;
import io.flotilla.broker.coordinator.transaction.core.TransactionSettings;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.remote.backup.CheckpointHandler;
import io.flotilla.broker.remote.backup.CheckpointPorts;
import io.flotilla.broker.remote.backup.LogSaver;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.CheckpointPhase;
import io.flotilla.proto.internal.v1.CheckpointStepRequest;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import io.flotilla.proto.internal.v1.SavedSettings;
import io.flotilla.proto.internal.v1.WriteMarkersRequest;
import io.flotilla.proto.internal.v1.WriteMarkersResponse;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ParkedCommitsTest {
    private static final String ID = "app";
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final RuntimeFixture broker = new RuntimeFixture(InternalTopic.TRANSACTION_STATE);
    private final TransactionCoordinatorService coordinator = coordinator();
    private final SimulatedLoop loop = new SimulatedLoop();
    private final CheckpointHandler handler = handler();
    private final ProducerIdAndEpoch producer;

    ParkedCommitsTest() {
        broker.listen(coordinator).atFeatureLevel(FeatureRange.TRANSACTIONS).elect(1);
        producer = broker.<ProducerIdAndEpoch>call(
                        reply -> coordinator.init(ID, 60_000, ProducerIdAndEpoch.NONE, 0, CallContext.ANONYMOUS, reply))
                .result();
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

    @Test
    void brokerResumesAndFailsTheRoundIfItsLeaderFallsSilent() {
        prepareAndPark(1);
        Response<ProducerIdAndEpoch> commit = commit();
        assertThat(commit.isPending()).isTrue();

        loop.pass(1_000);
        broker.runLoop();

        assertThat(commit.result().epoch()).isEqualTo(1);
        assertThat(step(1, CheckpointPhase.CHECKPOINT_PHASE_RESUME)).isCompletedExceptionally();
    }

    @Test
    void lateRequestsNeitherResumeNorParkAnotherRound() {
        prepareAndPark(2);
        Response<ProducerIdAndEpoch> commit = commit();

        assertThat(step(1, CheckpointPhase.CHECKPOINT_PHASE_ABANDON)).isCompletedExceptionally();
        assertThat(commit.isPending()).isTrue();

        assertThat(step(2, CheckpointPhase.CHECKPOINT_PHASE_ABANDON)).isCompleted();
        assertThat(step(2, CheckpointPhase.CHECKPOINT_PHASE_PARK)).isCompletedExceptionally();
        assertThat(commit.result().epoch()).isEqualTo(1);
    }

    private void prepareAndPark(long round) {
        assertThat(step(round, CheckpointPhase.CHECKPOINT_PHASE_PREPARE)).isCompleted();
        assertThat(step(round, CheckpointPhase.CHECKPOINT_PHASE_PARK)).isCompleted();
    }

    private CompletableFuture<?> step(long round, CheckpointPhase phase) {
        CompletableFuture<?> response = handler.handle(CheckpointStepRequest.newBuilder()
                .setGeneration("0-a")
                .setRetained(RetainedCheckpoints.newBuilder().setNewest(round))
                .setPhase(phase)
                .build());
        loop.run();
        broker.runLoop();
        loop.run();
        return response;
    }

    /** Its image has no partitions, so it needs no store and no manifests. */
    private CheckpointHandler handler() {
        MetadataImage image = Cluster.threeBrokers().withRemote(new RemoteGenerations("0-a", List.of(), List.of()));
        var remote = new RemotePorts(
                null, new RemoteSettings(1 << 20, 1, 1, 1, 1, 1, RemoteSettings.Scrub.OFF), loop, loop, null);
        var ports = new CheckpointPorts(
                1,
                remote,
                loop,
                () -> image,
                revision -> CompletableFuture.completedFuture(image),
                null,
                () -> Optional.of(new ObjectKeys("c1", "0-a")),
                null,
                null,
                null,
                SavedSettings.getDefaultInstance());
        var saver = new LogSaver(remote, id -> Optional.empty(), loop, UUID::randomUUID);
        return new CheckpointHandler(ports, loop, saver, coordinator, null);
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
                broker.ports().locator(),
                CompletableFuture::new,
                new InFlightCalls(() -> MetadataImage.EMPTY),
                (to, request, timeoutMs) -> new CompletableFuture<>());
        return new TransactionCoordinatorService(
                broker.ports(),
                new TransactionCoordinatorService.Dependencies(
                        new MarkerSender(markers, timers), () -> CompletableFuture.completedFuture(1L), timers),
                () -> new TransactionSettings(900_000, 900_000),
                new TransactionQuota(CoordinatorRuntime.newUsage(1 << 20)));
    }
}
