package io.flotilla.broker.membership.registration;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS;
import static io.flotilla.broker.membership.metadata.Cluster.ORDERS_0;
import static io.flotilla.broker.membership.metadata.Cluster.node;
import static io.flotilla.broker.membership.metadata.Cluster.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.SettableFuture;
import io.flotilla.broker.membership.registration.ControllerClient.Heartbeat;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatResult;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatSink;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatStream;
import io.flotilla.broker.membership.registration.ControllerClient.Registered;
import io.flotilla.broker.membership.registration.ControllerClient.Registration;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.replication.isr.IsrMember;
import io.flotilla.broker.replication.isr.IsrProposal;
import io.flotilla.broker.replication.replica.LocalLogs.DirectoryMark;
import io.flotilla.broker.replication.replica.LostLog;
import io.flotilla.broker.storage.directory.MetadataPosition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AllocateProducerIdsRequest;
import io.flotilla.proto.internal.v1.AllocateProducerIdsResponse;
import io.flotilla.proto.internal.v1.AlterPartitionRequest;
import io.flotilla.proto.internal.v1.AlterPartitionResponse;
import io.flotilla.proto.internal.v1.BrokerHealth;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.internal.v1.HeartbeatRequest;
import io.flotilla.proto.internal.v1.HeartbeatResponse;
import io.flotilla.proto.internal.v1.LogDirReport;
import io.flotilla.proto.internal.v1.PartitionProposal;
import io.flotilla.proto.internal.v1.PartitionProposalResult;
import io.flotilla.proto.internal.v1.RegisterBrokerRequest;
import io.flotilla.proto.internal.v1.RegisterBrokerResponse;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GrpcControllerClientTest {
    private static final long WAIT_S_MAX = 10;
    private static final FlotillaError STALE =
            FlotillaError.notApplied(ErrorCode.STALE_BROKER_EPOCH, "broker 1 has epoch 9");

    private final BlockingQueue<Object> requests = new LinkedBlockingQueue<>();
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private volatile StreamObserver<HeartbeatResponse> heartbeatResponses;
    private volatile FlotillaError producerIdError = STALE;
    private final FakeQuorum quorum = new FakeQuorum(3, new Script());
    private final GrpcChannels channels = quorum.channels();
    private final ActiveController active = new ActiveController(quorum.endpoints());
    private final GrpcControllerClient client = new GrpcControllerClient(channels, active, 1, 10_000);

    /** Records each request, and returns a fixed response. */
    private final class Script extends ControllerServiceGrpc.ControllerServiceImplBase {
        @Override
        public void registerBroker(RegisterBrokerRequest request, StreamObserver<RegisterBrokerResponse> response) {
            respond(
                    request,
                    response,
                    RegisterBrokerResponse.newBuilder()
                            .setBrokerEpoch(4)
                            .setRevision(5)
                            .build());
        }

        @Override
        public void alterPartition(AlterPartitionRequest request, StreamObserver<AlterPartitionResponse> response) {
            respond(
                    request,
                    response,
                    AlterPartitionResponse.newBuilder()
                            .addResults(PartitionProposalResult.newBuilder().setPartitionEpoch(8))
                            .addResults(PartitionProposalResult.newBuilder().setError(Errors.toMessage(STALE)))
                            .build());
        }

        @Override
        public void allocateProducerIds(
                AllocateProducerIdsRequest request, StreamObserver<AllocateProducerIdsResponse> response) {
            respond(
                    request,
                    response,
                    AllocateProducerIdsResponse.newBuilder()
                            .setError(Errors.toMessage(producerIdError))
                            .build());
        }

        @Override
        public StreamObserver<HeartbeatRequest> heartbeat(StreamObserver<HeartbeatResponse> responses) {
            heartbeatResponses = responses;
            return new StreamObserver<>() {
                @Override
                public void onNext(HeartbeatRequest request) {
                    requests.add(request);
                }

                @Override
                public void onError(Throwable failure) {
                    requests.add("cancelled");
                }

                @Override
                public void onCompleted() {
                    requests.add("completed");
                }
            };
        }

        private <P> void respond(Object request, StreamObserver<P> response, P message) {
            requests.add(request);
            response.onNext(message);
            response.onCompleted();
        }
    }

    @AfterEach
    void close() {
        channels.close();
        quorum.close();
    }

    @Test
    void failoverEndsOnlyTheCallsToTheReplacedController() {
        var unanswered = client.attemptOn(
                channel -> SettableFuture.create(), response -> Optional.empty(), response -> response);
        client.failOverTo(active.endpoint());
        assertThat(unanswered).isNotDone();

        client.failOverTo(quorum.endpoints().get(2));

        assertThat(failure(unanswered).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(active.endpoint()).isEqualTo(quorum.endpoints().get(2));
    }

    @Test
    void registrationRequestCarriesEveryField() throws Exception {
        DirectoryId directory = new DirectoryId(new UUID(3, 3));
        var file =
                StaticConfigReport.newBuilder().putValues("num.partitions", "2").build();
        Registration registration = new Registration(
                "c1",
                1,
                run(4),
                3,
                new MetadataPosition(7, 1001),
                true,
                Optional.of("rack-a"),
                Map.of(BrokerRegistration.INTERNAL_LISTENER, node(1)),
                FeatureRange.CURRENT,
                0,
                file,
                List.of(new DirectoryMark(directory, List.of(run(3), run(4)))));

        assertThat(result(client.register(registration))).isEqualTo(new Registered(4, 5));
        assertThat(requests.take())
                .isEqualTo(RegisterBrokerRequest.newBuilder()
                        .setClusterId("c1")
                        .setBrokerId(1)
                        .setIncarnation(Ids.bytes(run(4)))
                        .setPreviousBrokerEpoch(3)
                        .setPreviousRevision(7)
                        .setPreviousNextProducerId(1001)
                        .setCleanStart(true)
                        .setStaticConfig(file)
                        .setRack("rack-a")
                        .putListeners("INTERNAL", "node1:9093")
                        .setFeatureLevelMin(1)
                        .setFeatureLevelMax(FeatureRange.CURRENT.max())
                        .addLogDirs(LogDirReport.newBuilder()
                                .setDirectoryId(Ids.bytes(directory))
                                .addIncarnations(Ids.bytes(run(3)))
                                .addIncarnations(Ids.bytes(run(4))))
                        .build());
    }

    @Test
    void eachProposalGetsItsOwnResult() throws Exception {
        List<Optional<FlotillaError>> results = result(client.propose(
                4,
                List.of(
                        new Proposal(ORDERS_0, new IsrProposal(2, 7, List.of(new IsrMember(1, 4)), true)),
                        new Proposal(ORDERS_0, new IsrProposal(2, 7, List.of(), false)))));

        assertThat(results).containsExactly(Optional.empty(), Optional.of(STALE));
        assertThat(((AlterPartitionRequest) requests.take()).getProposals(0))
                .isEqualTo(PartitionProposal.newBuilder()
                        .setTopicId(Ids.bytes(ORDERS))
                        .setLeaderEpoch(2)
                        .setPartitionEpoch(7)
                        .setResign(true)
                        .addIsr(io.flotilla.proto.internal.v1.IsrMember.newBuilder()
                                .setBrokerId(1)
                                .setBrokerEpoch(4))
                        .build());
    }

    @Test
    void errorInTheResponseFailsTheCall() {
        assertThat(failure(client.allocateProducerIds(3))).isEqualTo(STALE);
        assertThat(active.endpoint()).isEqualTo(node(1));
    }

    @Test
    void anotherClusterIsFatalOnlyAtAConfiguredAddress() {
        producerIdError = FlotillaError.notApplied(ErrorCode.INCONSISTENT_CLUSTER_ID, "cluster c2");
        assertThat(failure(client.allocateProducerIds(3))).isEqualTo(producerIdError);

        var corrected = new ActiveController(List.of(node(2)));
        corrected.isAt(node(1));
        var call = new GrpcControllerClient(channels, corrected, 1, 10_000).allocateProducerIds(3);

        assertThat(failure(call).code()).isEqualTo(ErrorCode.NOT_CONTROLLER);
        assertThat(corrected.endpoint()).isEqualTo(node(2));
    }

    @Test
    void malformedHintFailsTheCallAndSelectsTheNextNode() {
        producerIdError = FlotillaError.notApplied(ErrorCode.NOT_CONTROLLER, "ask another")
                .withLeader(new LeaderHint(2, "nowhere", 0));

        assertThat(failure(client.allocateProducerIds(3))).isEqualTo(producerIdError);
        assertThat(active.endpoint()).as("the next in turn").isEqualTo(node(2));
    }

    @Test
    void exceptionWhileConvertingAResponseFailsTheCall() {
        CompletionStage<Object> call = client.attempt(
                10_000,
                stub -> stub.alterPartition(AlterPartitionRequest.getDefaultInstance()),
                response -> Optional.empty(),
                response -> {
                    throw new IllegalStateException("not to be read");
                });

        assertThat(failure(call).message()).contains("node1:9093", "not to be read");
        assertThat(failure(call).outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void aChannelThatCannotBeOpenedFailsTheCallAndTheNextGoesElsewhere() {
        GrpcChannels none = new GrpcChannels(endpoint -> {
            throw new IllegalArgumentException("no transport");
        });

        FlotillaError error = failure(new GrpcControllerClient(none, active, 1, 10_000).propose(4, List.of()));

        assertThat(error.message()).contains("node1:9093", "no transport");
        assertThat(active.endpoint()).isEqualTo(node(2));
    }

    @Test
    void notControllerHintRedirectsTheNextCallToTheActiveController() throws Exception {
        quorum.activate(3);

        FlotillaError refusal = failure(client.propose(4, List.of()));

        assertThat(refusal.code()).isEqualTo(ErrorCode.NOT_CONTROLLER);
        assertThat(refusal.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(active.endpoint()).isEqualTo(node(3));
        assertThat(result(client.propose(4, List.of()))).hasSize(2);
    }

    @Test
    void withoutHintsEveryNodeIsTriedInTurn() throws Exception {
        quorum.activate(3);
        quorum.withoutHints();

        failure(client.propose(4, List.of()));
        assertThat(active.endpoint()).isEqualTo(node(2));
        failure(client.propose(4, List.of()));

        assertThat(result(client.propose(4, List.of()))).hasSize(2);
    }

    @Test
    void refusedConnectionSendsTheNextCallToAnotherNode() throws Exception {
        quorum.kill(1);
        quorum.activate(2);

        FlotillaError refusal = failure(client.propose(4, List.of()));

        assertThat(refusal.outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(result(client.propose(4, List.of()))).hasSize(2);
    }

    @Test
    void heartbeatRequestsAndResponsesAreConverted() throws Exception {
        HeartbeatStream stream = client.openHeartbeats(sink());
        stream.send(new Heartbeat(
                "c1",
                4,
                17,
                true,
                false,
                List.of(new LostLog(ORDERS_0, 4)),
                List.of(new DirectoryId(new UUID(3, 3))),
                true,
                BrokerHealth.getDefaultInstance()));

        HeartbeatRequest request = (HeartbeatRequest) requests.poll(WAIT_S_MAX, TimeUnit.SECONDS);
        assertThat(request.getClusterId()).isEqualTo("c1");
        assertThat(request.getAppliedRevision()).isEqualTo(17);
        assertThat(request.getWantUnfenced()).isTrue();
        assertThat(request.getRecoveryReported()).isTrue();
        assertThat(request.getLostReplicas(0).getTopicId()).isEqualTo(Ids.bytes(ORDERS));
        assertThat(request.getLostReplicas(0).getLogRevision()).isEqualTo(4);
        assertThat(request.getFailedLogDirs(0)).isEqualTo(Ids.bytes(new DirectoryId(new UUID(3, 3))));

        heartbeatResponses.onNext(
                HeartbeatResponse.newBuilder().setRevision(18).setLeaderships(2).build());
        assertThat(received.poll(WAIT_S_MAX, TimeUnit.SECONDS))
                .isEqualTo(new HeartbeatResult(false, false, 18, 2, Optional.empty()));
        assertThat(stream.controller()).isEqualTo(node(1));
    }

    @Test
    void anAbandonedStreamIsCancelledAndTheNextOneGoesElsewhere() throws Exception {
        HeartbeatStream stream = client.openHeartbeats(sink());

        stream.abandon();

        assertThat(requests.poll(WAIT_S_MAX, TimeUnit.SECONDS)).isEqualTo("cancelled");
        assertThat(client.openHeartbeats(sink()).controller()).isEqualTo(node(2));
    }

    @Test
    void heartbeatStreamToAnInactiveControllerEndsAndTheNextFollowsTheHint() throws Exception {
        quorum.activate(3);

        client.openHeartbeats(sink());

        assertThat(((FlotillaError) received.poll(WAIT_S_MAX, TimeUnit.SECONDS)).code())
                .isEqualTo(ErrorCode.NOT_CONTROLLER);
        assertThat(client.openHeartbeats(sink()).controller()).isEqualTo(node(3));
    }

    @Test
    void afterTheChannelsCloseACallFailsAndThrowsNothing() {
        channels.close();

        assertThat(failure(client.allocateProducerIds(4)).outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void singleNodeQuorumIsRetriedAtThatNode() {
        ActiveController alone = new ActiveController(List.of(node(1)));

        alone.isNotAt(node(1));

        assertThat(alone.endpoint()).isEqualTo(node(1));
        assertThatThrownBy(() -> new ActiveController(List.of())).hasMessageContaining("at least one quorum node");
    }

    private HeartbeatSink sink() {
        return new HeartbeatSink() {
            @Override
            public void onResponse(HeartbeatResult respond) {
                received.add(respond);
            }

            @Override
            public void onClosed(FlotillaError reason) {
                received.add(reason);
            }
        };
    }

    private static <T> T result(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(WAIT_S_MAX, TimeUnit.SECONDS);
    }

    private static FlotillaError failure(CompletionStage<?> stage) {
        return stage.toCompletableFuture()
                .orTimeout(WAIT_S_MAX, TimeUnit.SECONDS)
                .handle((result, failure) -> StatusErrors.ofFailure(failure))
                .join();
    }
}
