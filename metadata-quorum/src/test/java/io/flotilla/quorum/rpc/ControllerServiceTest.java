package io.flotilla.quorum.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AdministerRequest;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.AllocateProducerIdsRequest;
import io.flotilla.proto.internal.v1.AllocateProducerIdsResponse;
import io.flotilla.proto.internal.v1.AlterPartitionRequest;
import io.flotilla.proto.internal.v1.CallContext;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.ControllerServiceCreateTopicsRequest;
import io.flotilla.proto.internal.v1.ControllerServiceDeleteTopicsRequest;
import io.flotilla.proto.internal.v1.ControllerServiceDescribeQuorumRequest;
import io.flotilla.proto.internal.v1.FollowRequest;
import io.flotilla.proto.internal.v1.FollowResponse;
import io.flotilla.proto.internal.v1.IsrMember;
import io.flotilla.proto.internal.v1.PartitionProposal;
import io.flotilla.proto.internal.v1.RegisterBrokerRequest;
import io.flotilla.proto.internal.v1.RegisterBrokerResponse;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.NewPartitions;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.proto.v1.QuorumNode;
import io.flotilla.proto.v1.ReplicaAssignment;
import io.flotilla.proto.v1.TopicToDelete;
import io.flotilla.quorum.liveness.ProbeResult;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ControllerServiceTest {
    private ControllerNode controller;

    @BeforeEach
    void elected() throws IOException {
        controller = new ControllerNode().elected();
    }

    @AfterEach
    void close() {
        controller.close();
    }

    @Test
    void topicsAreCreatedWithTheControllersDefaultsAndDeleted() {
        TestBroker.serving(controller, 1);

        CreateTopicResult created = create("orders").getResults(0);

        assertThat(created.getTopic().getPartitionsCount()).isEqualTo(2);
        Command command = controller.submitted.get(controller.submitted.size() - 1);
        assertThat(command.getNowMs()).isPositive();
        assertThat(command.getCreateTopics().getTopics(0).getId().size()).isEqualTo(16);

        var deleted = controller
                .calls()
                .deleteTopics(ControllerServiceDeleteTopicsRequest.newBuilder()
                        .setRequest(DeleteTopicsRequest.newBuilder()
                                .addTopics(TopicToDelete.newBuilder().setName("orders")))
                        .build());
        assertThat(deleted.getResponse().getResults(0).hasError()).isFalse();
        assertThat(controller.image().topics().count()).isZero();
    }

    @Test
    void inactiveControllerRejectsRequestsWithAHint() {
        controller.deposed();

        FlotillaError rejection = StatusErrors.ofFailure(catchThrowable(() -> create("orders")));
        RegisterBrokerResponse registered = controller
                .calls()
                .registerBroker(new TestBroker(controller, 1, 1).registration().build());

        assertThat(rejection.code()).isEqualTo(ErrorCode.NOT_CONTROLLER);
        assertThat(rejection.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(rejection.leader().orElseThrow().endpoint()).isEqualTo("two:9093");
        assertThat(registered.getError().getReason()).isEqualTo(ErrorCode.NOT_CONTROLLER.name());
        assertThat(registered.getError().getLeader().getBrokerId()).isEqualTo(2);
    }

    @Test
    void aRunningBrokerIsNotReplacedByACloneOfItsDisks() {
        TestBroker broker = TestBroker.serving(controller, 1);
        controller.probes.put(1, ProbeResult.ALIVE);

        assertIsRejectedForGood(new TestBroker(controller, 1, 2).registration().setPreviousBrokerEpoch(broker.epoch()));
        assertThat(controller.broker(1).epoch()).isEqualTo(broker.epoch());
    }

    @Test
    void aFencedBrokerIsReplacedOnOtherDisksOnlyOnceItStopsAnswering() {
        new TestBroker(controller, 1, 1).register();
        RegisterBrokerRequest.Builder other =
                new TestBroker(controller, 1, 2).registration().clearLogDirs();
        controller.probes.put(1, ProbeResult.ALIVE);
        assertIsRejectedForGood(other);

        controller.probes.put(1, ProbeResult.NO_RESPONSE);

        assertThat(controller.calls().registerBroker(other.build()).hasError()).isFalse();
    }

    @Test
    void aBrokerThatWasReplacedWhileItWasDownMayRetry() {
        TestBroker original = new TestBroker(controller, 1, 1).register();
        RegisterBrokerRequest.Builder duplicate =
                new TestBroker(controller, 1, 2).registration().clearLogDirs();
        controller.probes.put(1, ProbeResult.REFUSED);
        assertThat(controller.calls().registerBroker(duplicate.build()).hasError())
                .isFalse();
        RegisterBrokerRequest restarted = new TestBroker(controller, 1, 3)
                .registration()
                .setPreviousBrokerEpoch(original.epoch())
                .build();
        controller.probes.put(1, ProbeResult.ALIVE);

        var error = controller.calls().registerBroker(restarted).getError();

        assertThat(error.getReason()).isEqualTo(ErrorCode.DUPLICATE_BROKER_REGISTRATION.name());
        assertThat(error.getMessage()).contains("127.0.0.1:9501").doesNotContain("empty log.dirs");
        assertThat(error.hasRetryAfter()).isTrue();
        controller.probes.put(1, ProbeResult.REFUSED);
        var superseded =
                controller.calls().registerBroker(original.registration().build());
        assertThat(superseded.getError().hasRetryAfter()).isTrue();
        assertThat(controller.calls().registerBroker(restarted).hasError()).isFalse();
    }

    @Test
    void brokerAheadOfTheControllerIsReportedUnlessItBelongsToAnotherCluster() {
        TestBroker broker = TestBroker.serving(controller, 1);
        List<Long> ahead = new ArrayList<>();
        controller.active.whenBrokerIsAhead(position -> ahead.add(position.revision()));

        broker.send(broker.state().setClusterId("c1"));
        broker.send(broker.state().setClusterId("other").setAppliedRevision(1001));
        broker.send(broker.state().setClusterId("c1").setAppliedRevision(1002));
        broker.send(broker.state().setAppliedRevision(1003));

        assertThat(ahead).containsExactly(1002L, 1003L);
    }

    @Test
    void brokerWhoseRegistrationWasLostIsReportedAndKeptAliveAfterTheRevisionHasCaughtUp() {
        TestBroker.serving(controller, 1);
        List<Integer> ahead = new ArrayList<>();
        controller.active.whenBrokerIsAhead(position -> ahead.add(position.brokerId()));
        TestBroker survivor = new TestBroker(controller, 4, 1).connect();

        var response = survivor.send(survivor.state().setClusterId("c1").setBrokerEpoch(2));

        assertThat(ahead).containsExactly(4);
        assertThat(response.getError().getReason()).isEqualTo(ErrorCode.NOT_CONTROLLER.name());
    }

    @Test
    void registrationIsReportedOnlyIfTheRegisteredProcessWroteTheNewerLogs() {
        TestBroker broker = TestBroker.serving(controller, 1);
        controller.probes.put(1, ProbeResult.REFUSED);
        List<Integer> ahead = new ArrayList<>();
        controller.active.whenBrokerIsAhead(position -> ahead.add(position.brokerId()));
        var restarted = new TestBroker(controller, 1, 2).registration().setPreviousRevision(1000);

        assertThat(controller
                        .calls()
                        .registerBroker(restarted.setPreviousBrokerEpoch(999).build())
                        .hasError())
                .isTrue();
        assertThat(ahead).as("a disk from elsewhere").isEmpty();

        assertThat(controller
                        .calls()
                        .registerBroker(
                                restarted.setPreviousBrokerEpoch(broker.epoch()).build())
                        .hasError())
                .isTrue();
        assertThat(ahead).containsExactly(1);
    }

    private void assertIsRejectedForGood(RegisterBrokerRequest.Builder request) {
        var error = controller.calls().registerBroker(request.build()).getError();
        assertThat(error.getReason()).isEqualTo(ErrorCode.DUPLICATE_BROKER_REGISTRATION.name());
        assertThat(error.getMessage()).contains("node.id 1 is in use", "127.0.0.1:9501");
        assertThat(error.hasRetryAfter()).isFalse();

        var foreign = controller
                .calls()
                .registerBroker(request.clone().setClusterId("other").build());
        assertThat(foreign.getError().getReason()).isEqualTo(ErrorCode.INCONSISTENT_CLUSTER_ID.name());
    }

    @Test
    void producerIdsComeInBlocksAndOnlyToRegisteredBrokers() {
        TestBroker broker = TestBroker.serving(controller, 1);

        AllocateProducerIdsResponse block = controller
                .calls()
                .allocateProducerIds(AllocateProducerIdsRequest.newBuilder()
                        .setBrokerId(1)
                        .setBrokerEpoch(broker.epoch())
                        .build());
        AllocateProducerIdsResponse refused = controller
                .calls()
                .allocateProducerIds(
                        AllocateProducerIdsRequest.newBuilder().setBrokerId(9).build());

        assertThat(block.getCount()).isEqualTo(1000);
        assertThat(refused.getError().getReason()).isEqualTo(ErrorCode.STALE_BROKER_EPOCH.name());
    }

    @Test
    void imagesAreComparedEveryThousandRevisions() {
        TestBroker broker = TestBroker.serving(controller, 1);
        while (controller.image().revision() < 2000) {
            controller
                    .calls()
                    .allocateProducerIds(AllocateProducerIdsRequest.newBuilder()
                            .setBrokerId(1)
                            .setBrokerEpoch(broker.epoch())
                            .build());
        }

        assertThat(controller.submitted)
                .filteredOn(Command::hasCompareImages)
                .allMatch(command -> command.getTerm() == 1)
                .extracting(command -> command.getCompareImages().getRevision())
                .containsExactly(1000L, 2000L);
    }

    @Test
    void alterPartitionFromAnUnregisteredBrokerFailsWithStaleBrokerEpoch() {
        var response = controller
                .calls()
                .alterPartition(AlterPartitionRequest.newBuilder()
                        .setBrokerId(1)
                        .setBrokerEpoch(7)
                        .build());

        assertThat(response.getError().getReason()).isEqualTo(ErrorCode.STALE_BROKER_EPOCH.name());
    }

    @Test
    void theLeaderDescribesTheQuorum() {
        DescribeQuorumResponse quorum = controller
                .calls()
                .describeQuorum(ControllerServiceDescribeQuorumRequest.getDefaultInstance())
                .getResponse();

        assertThat(quorum.getClusterId()).isEqualTo("c1");
        assertThat(quorum.getLeaderId()).isEqualTo(1);
        assertThat(quorum.getLeaderEpoch()).isEqualTo(1);
        assertThat(quorum.getHighWatermark()).isEqualTo(40);
        assertThat(quorum.getMaxFollowerLag()).isEqualTo(43);
        assertThat(quorum.getVotersList())
                .extracting(QuorumNode::getUnresponsive)
                .containsExactly(false, false, true);
        assertThat(quorum.getVotersList()).extracting(QuorumNode::getLag).containsExactly(0L, 3L, -1L);
        assertThat(quorum.getMetadataRevision()).isEqualTo(controller.image().revision());

        controller.deposed();
        FlotillaError rejection = StatusErrors.ofFailure(catchThrowable(
                () -> controller.calls().describeQuorum(ControllerServiceDescribeQuorumRequest.getDefaultInstance())));
        assertThat(rejection.code()).isEqualTo(ErrorCode.NOT_CONTROLLER);
    }

    @Test
    void leaderThatCannotCommitConfirmsNoRevision() {
        var request = ControllerServiceDescribeQuorumRequest.newBuilder()
                .setConfirmLeadership(true)
                .build();
        long revision = controller.image().revision();
        assertThat(controller.calls().describeQuorum(request).getResponse().getMetadataRevision())
                .isEqualTo(revision);

        controller.isCutOff = true;

        FlotillaError rejection =
                StatusErrors.ofFailure(catchThrowable(() -> controller.calls().describeQuorum(request)));
        assertThat(rejection.code()).isEqualTo(ErrorCode.NOT_CONTROLLER);
    }

    @Test
    void deposedControllerKeepsServingTheFeedAndNamesTheActiveOne() {
        TestBroker.serving(controller, 1);
        List<FollowResponse> received = follow("c1");
        controller.deposed();
        controller.feed().controllerChanged();

        assertThat(received.get(0).getSnapshot().getRevision())
                .isEqualTo(controller.image().revision());
        FollowResponse latest = received.get(received.size() - 1);
        assertThat(latest.getProgress().getActiveControllerId()).isEqualTo(2);
        assertThat(latest.getProgress().getActiveControllerEndpoint()).isEqualTo("two:9093");
    }

    @Test
    void operationCarriesItsPrincipalAndASeed() {
        TestBroker.serving(controller, 1);
        create("orders");

        AdministrativeResult result = controller
                .calls()
                .administer(AdministerRequest.newBuilder()
                        .setContext(CallContext.newBuilder().setPrincipal("ann"))
                        .setOperation(AdministrativeOperation.newBuilder()
                                .setCreatePartitions(CreatePartitionsRequest.newBuilder()
                                        .addTopics(NewPartitions.newBuilder()
                                                .setTopic("orders")
                                                .setCount(3))))
                        .build())
                .getResult();

        assertThat(result.getCreatePartitions().getResults(0).hasError()).isFalse();
        assertThat(result.getRevision()).isEqualTo(controller.image().revision());
        assertThat(controller.image().topics().named("orders").orElseThrow().partitions())
                .hasSize(3);
        Command command = controller.submitted.get(controller.submitted.size() - 1);
        assertThat(command.getContext().getPrincipal()).isEqualTo("ann");
        assertThat(command.getSeed()).isNotZero();
    }

    @Test
    void unknownOperationTypeIsRejected() {
        TestBroker.serving(controller, 1);

        FlotillaError rejection = StatusErrors.ofFailure(
                catchThrowable(() -> controller.calls().administer(AdministerRequest.getDefaultInstance())));

        assertThat(rejection.code()).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(rejection.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void preferredLeadersAreElectedAfterTheRebalanceInterval() {
        TestBroker one = TestBroker.serving(controller, 1);
        TestBroker two = TestBroker.serving(controller, 2);
        controller
                .calls()
                .createTopics(ControllerServiceCreateTopicsRequest.newBuilder()
                        .setRequest(CreateTopicsRequest.newBuilder()
                                .addTopics(NewTopic.newBuilder()
                                        .setName("orders")
                                        .addAssignments(
                                                ReplicaAssignment.newBuilder().addAllBrokerIds(List.of(1, 2)))))
                        .build());
        AlterPartitionRequest resign = AlterPartitionRequest.newBuilder()
                .setBrokerId(1)
                .setBrokerEpoch(one.epoch())
                .addProposals(PartitionProposal.newBuilder()
                        .setTopicId(Ids.bytes(controller
                                .image()
                                .topics()
                                .named("orders")
                                .orElseThrow()
                                .id()))
                        .addIsr(IsrMember.newBuilder().setBrokerId(1).setBrokerEpoch(one.epoch()))
                        .addIsr(IsrMember.newBuilder().setBrokerId(2).setBrokerEpoch(two.epoch()))
                        .setResign(true))
                .build();
        assertThat(controller.calls().alterPartition(resign).getResults(0).hasError())
                .isFalse();
        assertThat(partition().leader()).isEqualTo(2);

        controller.after(990);
        assertThat(partition().plan().movesLeader()).isFalse();
        controller.after(20);

        assertThat(partition().plan().nextLeader()).isEqualTo(1);
        assertThat(controller.submitted)
                .filteredOn(command -> command.getAdminister().hasElectLeaders())
                .singleElement()
                .matches(command -> command.getTerm() == 1);
    }

    private PartitionState partition() {
        return controller
                .image()
                .topics()
                .named("orders")
                .orElseThrow()
                .partitions()
                .get(0);
    }

    private List<FollowResponse> follow(String clusterId) {
        List<FollowResponse> received = new ArrayList<>();
        controller
                .feeds()
                .follow(FollowRequest.newBuilder().setClusterId(clusterId).build(), new StreamObserver<>() {
                    @Override
                    public void onNext(FollowResponse message) {
                        received.add(message);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        // Closing the node ends the feed.
                    }

                    @Override
                    public void onCompleted() {
                        // As above.
                    }
                });
        return received;
    }

    private CreateTopicsResponse create(String topic) {
        return controller
                .calls()
                .createTopics(ControllerServiceCreateTopicsRequest.newBuilder()
                        .setRequest(CreateTopicsRequest.newBuilder()
                                .addTopics(NewTopic.newBuilder().setName(topic)))
                        .build())
                .getResponse();
    }
}
