package io.flotilla.broker.request.rpc.admin;

import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.led;
import static io.flotilla.broker.membership.metadata.Cluster.orders;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.controller.GrpcControllerForwarder;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.membership.metadata.MetadataStage;
import io.flotilla.broker.membership.registration.ActiveController;
import io.flotilla.broker.membership.registration.FakeQuorum;
import io.flotilla.broker.membership.registration.GrpcControllerClient;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.admin.AdminApi;
import io.flotilla.broker.request.api.admin.LogLevels;
import io.flotilla.broker.request.api.admin.StaticBrokerConfig;
import io.flotilla.broker.request.rpc.InProcessBroker;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.model.delta.MetadataRecord.BrokerConfigSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AdministerRequest;
import io.flotilla.proto.internal.v1.AdministerResponse;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.ControllerServiceCreateTopicsRequest;
import io.flotilla.proto.internal.v1.ControllerServiceCreateTopicsResponse;
import io.flotilla.proto.internal.v1.ControllerServiceDeleteTopicsRequest;
import io.flotilla.proto.internal.v1.ControllerServiceDeleteTopicsResponse;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.ConfigSource;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteTopicResult;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import io.flotilla.proto.v1.DescribeConfigsResponse;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectLeadersResponse;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.proto.v1.ListPartitionReassignmentsRequest;
import io.flotilla.proto.v1.ListPartitionReassignmentsResponse;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.proto.v1.TopicToDelete;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

public class AdminServiceTest {
    private static final CreateTopicsRequest ORDERS = CreateTopicsRequest.newBuilder()
            .addTopics(NewTopic.newBuilder().setName("orders").setPartitions(3))
            .build();

    private final SimulatedLoop loop = new SimulatedLoop();
    private final Script script = new Script();
    private final FakeQuorum quorum = new FakeQuorum(3, script);
    private final GrpcChannels channels = quorum.channels();
    private final GrpcControllerForwarder forwarded = new GrpcControllerForwarder(
            loop, loop, new GrpcControllerClient(channels, new ActiveController(quorum.endpoints()), 1, 10_000));
    private final MetadataStage stage = new MetadataStage(loop);
    private MetadataImage image = threeBrokers();
    private final InProcessBroker broker = new InProcessBroker(AdminService.definition(
            new AdminApi(
                    forwarded,
                    new RevisionWaiter(stage.applied(), loop, loop),
                    new GrpcPeerClient(channels, () -> threeBrokers(), loop),
                    new InFlightCalls(() -> threeBrokers()),
                    () -> image,
                    new StaticBrokerConfig(
                            1,
                            List.of(new StaticBrokerConfig.Setting("node.id", "1", true, "")),
                            List.of(new StaticBrokerConfig.Setting("retention.ms", "60000", true, ""))),
                    LogLevels.NONE,
                    loop,
                    loop,
                    Authorizer.DISABLED,
                    new ClientQuotas(Optional::empty, loop),
                    group -> CompletableFuture.completedFuture(Set.of()),
                    request -> new CompletableFuture<>(),
                    (group, source, filter, caller) -> CompletableFuture.completedFuture(Optional.empty()),
                    Optional.empty()),
            "CLIENT",
            loop));
    private final AdminServiceGrpc.AdminServiceFutureStub admin = AdminServiceGrpc.newFutureStub(broker.channel());

    /** Records requests and responds with success, unless it is set to fail or stay silent. */
    private static final class Script extends ControllerServiceGrpc.ControllerServiceImplBase {
        final List<ControllerServiceCreateTopicsRequest> creations = new ArrayList<>();
        final List<ControllerServiceDeleteTopicsRequest> deletions = new ArrayList<>();
        final List<AdministerRequest> operations = new ArrayList<>();
        boolean silent;
        long revision;
        FlotillaError refusal;
        AdministrativeResult result;

        @Override
        public void createTopics(
                ControllerServiceCreateTopicsRequest request,
                StreamObserver<ControllerServiceCreateTopicsResponse> response) {
            creations.add(request);
            if (refusal != null) {
                response.onError(StatusErrors.toStatus(refusal));
            } else if (!silent) {
                CreateTopicsResponse.Builder results =
                        CreateTopicsResponse.newBuilder().setRevision(revision);
                request.getRequest()
                        .getTopicsList()
                        .forEach(topic -> results.addResults(
                                CreateTopicResult.newBuilder().setName(topic.getName())));
                response.onNext(ControllerServiceCreateTopicsResponse.newBuilder()
                        .setResponse(results)
                        .build());
                response.onCompleted();
            }
        }

        @Override
        public void administer(AdministerRequest request, StreamObserver<AdministerResponse> response) {
            operations.add(request);
            if (result != null) {
                response.onNext(
                        AdministerResponse.newBuilder().setResult(result).build());
                response.onCompleted();
                return;
            }
            response.onNext(AdministerResponse.newBuilder()
                    .setResult(AdministrativeResult.newBuilder()
                            .setRevision(revision)
                            .setElectLeaders(ElectLeadersResponse.newBuilder().setRevision(revision)))
                    .build());
            response.onCompleted();
        }

        @Override
        public void deleteTopics(
                ControllerServiceDeleteTopicsRequest request,
                StreamObserver<ControllerServiceDeleteTopicsResponse> response) {
            deletions.add(request);
            response.onNext(ControllerServiceDeleteTopicsResponse.newBuilder()
                    .setResponse(DeleteTopicsResponse.newBuilder()
                            .setRevision(revision)
                            .addResults(DeleteTopicResult.newBuilder().setName("orders")))
                    .build());
            response.onCompleted();
        }
    }

    @AfterEach
    void close() {
        broker.close();
        channels.close();
        quorum.close();
    }

    @Test
    void createTopicsIsForwardedWithTheCallersIdentity() throws Exception {
        script.revision = 3;
        stage.show(threeBrokers());
        ListenableFuture<CreateTopicsResponse> future = admin.createTopics(ORDERS);
        loop.run();

        assertThat(future.get().getRevision()).isEqualTo(3);
        assertThat(future.get().getResults(0).getName()).isEqualTo("orders");
        assertThat(script.creations).singleElement().satisfies(request -> {
            assertThat(request.getContext().getPrincipal()).isEqualTo("anonymous");
            assertThat(request.getContext().getListener()).isEqualTo("CLIENT");
            assertThat(request.getRequest().getTopicsList()).isEqualTo(ORDERS.getTopicsList());
        });
    }

    @Test
    void createTopicsRespondsOnceThisBrokerHasAppliedIt() throws Exception {
        stage.show(threeBrokers());
        script.revision = 4;
        ListenableFuture<CreateTopicsResponse> future = admin.createTopics(ORDERS);
        loop.pass(1_000);
        assertThat(script.creations).hasSize(1);
        assertThat(future.isDone()).isFalse();

        stage.show(change(threeBrokers(), orders(led(1, 4, 9))));

        assertThat(future.get().getRevision()).isEqualTo(4);
    }

    @Test
    void deleteTopicsRespondsOnceThisBrokerHasAppliedIt() throws Exception {
        MetadataImage created = change(threeBrokers(), orders(led(1, 4, 9))).after();
        stage.show(created);
        script.revision = 5;
        ListenableFuture<DeleteTopicsResponse> future = admin.deleteTopics(DeleteTopicsRequest.newBuilder()
                .addTopics(TopicToDelete.newBuilder().setName("orders"))
                .build());
        loop.pass(1_000);
        assertThat(future.isDone()).isFalse();

        stage.show(change(created, new TopicRemoved(Cluster.ORDERS)));

        assertThat(future.get().getRevision()).isEqualTo(5);
    }

    @Test
    void createTopicsRespondsAfterTwoSecondsIfTheMetadataLags() throws Exception {
        stage.show(threeBrokers());
        script.revision = 4;
        ListenableFuture<CreateTopicsResponse> future =
                admin.withDeadlineAfter(60, TimeUnit.SECONDS).createTopics(ORDERS);
        loop.pass(1_900);
        assertThat(future.isDone()).isFalse();

        loop.pass(200);

        assertThat(future.get(10, TimeUnit.SECONDS).getRevision()).isEqualTo(4);
    }

    @Test
    void deleteTopicsRespondsAfterTwoSecondsIfTheMetadataLags() throws Exception {
        stage.show(threeBrokers());
        script.revision = 4;
        ListenableFuture<DeleteTopicsResponse> future = admin.deleteTopics(DeleteTopicsRequest.newBuilder()
                .addTopics(TopicToDelete.newBuilder().setName("orders"))
                .build());

        loop.pass(2_100);

        assertThat(future.get(10, TimeUnit.SECONDS).getRevision()).isEqualTo(4);
    }

    @Test
    void createTopicsRespondsBeforeTheCallersDeadline() throws Exception {
        stage.show(threeBrokers());
        script.revision = 4;
        ListenableFuture<CreateTopicsResponse> future =
                admin.withDeadlineAfter(1, TimeUnit.SECONDS).createTopics(ORDERS);

        loop.pass(950);

        assertThat(future.get(10, TimeUnit.SECONDS).getRevision()).isEqualTo(4);
    }

    @Test
    void aTopicIsCreatedAcrossAControllerChangeWithOneRequestId() throws Exception {
        script.silent = true;
        ListenableFuture<CreateTopicsResponse> future = admin.createTopics(ORDERS);
        loop.run();
        assertThat(script.creations).hasSize(1);

        script.silent = false;
        quorum.activate(3);
        quorum.kill(1);
        loop.pass(200);

        assertThat(future.get().getResultsCount()).isEqualTo(1);
        assertThat(script.creations).hasSize(2);
        assertThat(script.creations.get(0).getRequest())
                .isEqualTo(script.creations.get(1).getRequest());
        assertThat(script.creations.get(0).getRequest().getRequestId().size()).isEqualTo(16);
    }

    @Test
    void rejectionAfterALostResponseIsUnknown() {
        script.refusal = FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "lost");
        ListenableFuture<CreateTopicsResponse> future = admin.createTopics(ORDERS);
        loop.run();

        script.refusal = FlotillaError.notApplied(ErrorCode.TOPIC_ALREADY_EXISTS, "exists");
        loop.pass(1_000);

        assertThat(failure(future)).isEqualTo(FlotillaError.unknown(ErrorCode.TOPIC_ALREADY_EXISTS, "exists"));
    }

    @Test
    void retryWaitsAsLongAsTheControllerAsks() {
        script.refusal = FlotillaError.notApplied(ErrorCode.OVERLOADED, "busy").withRetryAfterMs(1_000);
        ListenableFuture<CreateTopicsResponse> future = admin.createTopics(ORDERS);

        loop.pass(1_500);

        assertThat(script.creations).hasSize(2);
        assertThat(future.isDone()).isFalse();
    }

    @Test
    void theCallersOwnRequestIdIsKept() throws Exception {
        ByteString mine = ByteString.copyFrom(new byte[16]);

        admin.createTopics(ORDERS.toBuilder().setRequestId(mine).build());
        loop.run();

        assertThat(script.creations.get(0).getRequest().getRequestId()).isEqualTo(mine);
    }

    @Test
    void timeoutHasOutcomeNotAppliedIfEveryAttemptWasRejected() {
        quorum.withoutHints();
        quorum.activate(0);
        ListenableFuture<CreateTopicsResponse> future =
                admin.withDeadlineAfter(60, TimeUnit.SECONDS).createTopics(ORDERS);

        loop.pass(61_000);

        FlotillaError error = failure(future);
        assertThat(error.code()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
        assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(script.creations).isEmpty();
    }

    @Test
    void whenAnAttemptMayHaveBeenAppliedTheOutcomeIsUnknown() {
        script.silent = true;
        ListenableFuture<CreateTopicsResponse> future =
                admin.withDeadlineAfter(60, TimeUnit.SECONDS).createTopics(ORDERS);
        loop.run();
        quorum.activate(0);
        quorum.kill(1);

        loop.pass(61_000);

        assertThat(failure(future).code()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
        assertThat(failure(future).outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void controllersErrorIsReturnedUnchanged() {
        script.refusal = FlotillaError.notApplied(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "not you");

        ListenableFuture<CreateTopicsResponse> future = admin.createTopics(ORDERS);
        loop.pass(1_000);

        assertThat(failure(future)).isEqualTo(script.refusal);
        assertThat(script.creations).hasSize(1);
    }

    @Test
    void deleteTopicsIsForwardedWithARequestId() throws Exception {
        ListenableFuture<DeleteTopicsResponse> future = admin.deleteTopics(DeleteTopicsRequest.newBuilder()
                .addTopics(TopicToDelete.newBuilder().setName("orders"))
                .build());
        loop.run();

        assertThat(future.get().getResults(0).getName()).isEqualTo("orders");
        assertThat(script.deletions.get(0).getRequest().getRequestId().size()).isEqualTo(16);
    }

    @Test
    void operationIsForwardedAndRespondsOnceThisBrokerHasAppliedIt() throws Exception {
        stage.show(threeBrokers());
        script.revision = 4;

        ListenableFuture<ElectLeadersResponse> future = admin.electLeaders(ElectLeadersRequest.newBuilder()
                .setType(ElectionType.ELECTION_TYPE_PREFERRED)
                .build());
        loop.pass(1_000);
        assertThat(future.isDone()).isFalse();
        stage.show(change(threeBrokers(), orders(led(1, 4, 9))));

        assertThat(future.get().getRevision()).isEqualTo(4);
        assertThat(script.operations).singleElement().satisfies(request -> {
            assertThat(request.getContext().getListener()).isEqualTo("CLIENT");
            assertThat(request.getOperation().getRequestId().size()).isEqualTo(16);
            assertThat(request.getOperation().getElectLeaders().getType())
                    .isEqualTo(ElectionType.ELECTION_TYPE_PREFERRED);
        });
    }

    @Test
    void topicWithConflictingCompactionLagsIsRejectedLocally() {
        ListenableFuture<CreateTopicsResponse> future = admin.createTopics(CreateTopicsRequest.newBuilder()
                .addTopics(NewTopic.newBuilder().setName("orders"))
                .addTopics(NewTopic.newBuilder()
                        .setName("profiles")
                        .putConfigs("min.compaction.lag.ms", "2000")
                        .putConfigs("max.compaction.lag.ms", "1000"))
                .build());
        loop.run();

        assertContradiction(future);
        assertThat(script.creations).isEmpty();
    }

    @Test
    void equalOrUnparsableCompactionLagsAreForwarded() throws Exception {
        admin.createTopics(CreateTopicsRequest.newBuilder()
                .addTopics(NewTopic.newBuilder()
                        .setName("profiles")
                        .putConfigs("min.compaction.lag.ms", "1000")
                        .putConfigs("max.compaction.lag.ms", "1000"))
                .addTopics(NewTopic.newBuilder()
                        .setName("others")
                        .putConfigs("min.compaction.lag.ms", "long")
                        .putConfigs("max.compaction.lag.ms", "1000"))
                .build());
        loop.run();

        assertThat(script.creations).hasSize(1);
    }

    @Test
    void compactionLagThatConflictsWithTheTopicsConfigIsRejectedLocally() throws Exception {
        stage.show(change(
                        change(threeBrokers(), orders(led(1, 4, 9))).after(),
                        new TopicConfigSet(Cluster.ORDERS, "max.compaction.lag.ms", Optional.of("1000")))
                .after());

        ListenableFuture<AlterConfigsResponse> refused =
                admin.alterConfigs(alteration(setting("min.compaction.lag.ms", "2000")));
        loop.run();

        assertContradiction(refused);
        assertThat(script.operations).isEmpty();

        admin.alterConfigs(alteration(setting("min.compaction.lag.ms", "1000")));
        admin.alterConfigs(alteration(setting("min.compaction.lag.ms", "2000"), reset("max.compaction.lag.ms")));
        admin.alterConfigs(alteration(setting("max.message.bytes", "2048")));
        loop.run();
        assertThat(script.operations).hasSize(3);
    }

    @Test
    void changeOfAFilterThatOtherBrokersDoNotConfirmIsReportedAsStoredButNotInForce() throws Exception {
        image = threeBrokers().withFeatureLevel(FeatureRange.BOUND_QUEUES);
        stage.show(image);
        var group = resource(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP, "eu");
        var stored = AdministrativeResult.newBuilder().setRevision(image.revision());
        stored.getAlterConfigsBuilder()
                .setRevision(image.revision())
                .addResultsBuilder()
                .setResource(group);
        script.result = stored.build();
        var request = AlterConfigsRequest.newBuilder();
        request.addAlterationsBuilder().setResource(group).addChanges(setting("share.filter", "region LIKE 'e%'"));

        ListenableFuture<AlterConfigsResponse> response = admin.alterConfigs(request.build());
        loop.pass(29_000);
        assertThat(response.isDone()).isFalse();
        loop.pass(1_000);

        assertThat(response.get(0, TimeUnit.SECONDS).getResults(0).getError().getMessage())
                .startsWith("the change is stored, but not yet in force everywhere: brokers [2, 3]");
    }

    @Test
    void overlongConfigsDoNotReachTheController() {
        String padded = "0".repeat(257);
        List<ListenableFuture<?>> responses = List.of(
                admin.createTopics(CreateTopicsRequest.newBuilder()
                        .addTopics(NewTopic.newBuilder().setName("orders").putConfigs("retention.ms", padded))
                        .build()),
                admin.alterConfigs(alteration(setting("retention.ms", padded))),
                admin.alterConfigs(alteration(reset(padded))));
        var unused = admin.alterConfigs(alteration(setting("retention.ms", "0".repeat(256))));
        loop.run();

        assertThat(script.creations).isEmpty();
        assertThat(script.operations).hasSize(1);
        for (ListenableFuture<?> response : responses) {
            assertThat(failure(response).code()).isEqualTo(ErrorCode.INVALID_CONFIG);
            assertThat(failure(response).message()).contains("257 characters", "at most 256");
        }
    }

    private static AlterConfigsRequest alteration(ConfigChange.Builder... changes) {
        ConfigAlteration.Builder alteration = ConfigAlteration.newBuilder()
                .setResource(resource(ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC, "orders"));
        List.of(changes).forEach(alteration::addChanges);
        return AlterConfigsRequest.newBuilder().addAlterations(alteration).build();
    }

    private static ConfigChange.Builder setting(String key, String value) {
        return ConfigChange.newBuilder().setKey(key).setValue(value);
    }

    private static ConfigChange.Builder reset(String key) {
        return ConfigChange.newBuilder().setKey(key);
    }

    private static void assertContradiction(ListenableFuture<?> future) {
        FlotillaError error = failure(future);
        assertThat(error.code()).isEqualTo(ErrorCode.INVALID_CONFIG);
        assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(error.message())
                .contains("min.compaction.lag.ms=2000 is larger than max.compaction.lag.ms=1000", "lower the minimum");
    }

    @Test
    void configsAreDescribedWithTheirSources() throws Exception {
        stage.show(change(
                        change(threeBrokers(), orders(led(1, 4, 9))).after(),
                        new TopicConfigSet(Cluster.ORDERS, "max.message.bytes", Optional.of("2048")),
                        new BrokerConfigSet(-1, "num.partitions", Optional.of("7")),
                        new BrokerConfigSet(1, "cordoned.log.dirs", Optional.of("*")))
                .after());

        DescribeConfigsRequest.Builder request = DescribeConfigsRequest.newBuilder();
        for (ConfigResource.Builder resource : List.of(
                resource(ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC, "orders"),
                resource(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER, "1"),
                resource(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER, "2"),
                resource(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER, "9"))) {
            request.addResources(resource);
        }
        ListenableFuture<DescribeConfigsResponse> requested = admin.describeConfigs(request.build());
        loop.run();
        DescribeConfigsResponse future = requested.get();

        assertThat(source(future, 0, "max.message.bytes")).isEqualTo(ConfigSource.CONFIG_SOURCE_DYNAMIC_TOPIC);
        assertThat(source(future, 0, "min.insync.replicas")).isEqualTo(ConfigSource.CONFIG_SOURCE_DEFAULT);
        assertThat(source(future, 0, "retention.ms")).isEqualTo(ConfigSource.CONFIG_SOURCE_STATIC_BROKER);
        assertThat(source(future, 0, "retention.bytes")).isEqualTo(ConfigSource.CONFIG_SOURCE_DEFAULT);
        assertThat(source(future, 1, "node.id")).isEqualTo(ConfigSource.CONFIG_SOURCE_STATIC_BROKER);
        assertThat(source(future, 1, "num.partitions")).isEqualTo(ConfigSource.CONFIG_SOURCE_DYNAMIC_DEFAULT_BROKER);
        assertThat(source(future, 1, "cordoned.log.dirs")).isEqualTo(ConfigSource.CONFIG_SOURCE_DYNAMIC_BROKER);
        assertThat(future.getResults(2).getError().getMessage()).contains("broker 1", "client2:9092");
        assertThat(future.getResults(3).getError().getReason()).isEqualTo("BROKER_ID_NOT_REGISTERED");
    }

    private static ConfigResource.Builder resource(ConfigResourceType type, String name) {
        return ConfigResource.newBuilder().setType(type).setName(name);
    }

    private static ConfigSource source(DescribeConfigsResponse future, int result, String key) {
        return future.getResults(result).getEntriesList().stream()
                .filter(entry -> entry.getKey().equals(key))
                .findFirst()
                .orElseThrow()
                .getSource();
    }

    @Test
    void onlyPartitionsBeingReassignedAreListed() throws Exception {
        PartitionState still = led(1, 4, 9);
        PartitionState moving = new PartitionState(
                still.replicas(),
                still.isr(),
                still.elr(),
                still.leader(),
                still.leaderEpoch(),
                still.partitionEpoch(),
                still.lastKnownLeader(),
                new PartitionPlan(List.of(1, 3), List.of(3), -1));
        stage.show(change(threeBrokers(), orders(still, moving)).after());

        ListenableFuture<ListPartitionReassignmentsResponse> future =
                admin.listPartitionReassignments(ListPartitionReassignmentsRequest.getDefaultInstance());
        loop.run();

        assertThat(future.get().getReassignmentsList()).singleElement().satisfies(move -> {
            assertThat(move.getPartition()).isEqualTo(1);
            assertThat(move.getAddingList()).containsExactly(3);
            assertThat(move.getRemovingList()).containsExactly(2);
        });
    }

    public static FlotillaError failure(ListenableFuture<?> future) {
        try {
            throw new AssertionError("no failure but " + future.get(10, TimeUnit.SECONDS));
        } catch (ExecutionException e) {
            return StatusErrors.ofFailure(e.getCause());
        } catch (InterruptedException | TimeoutException e) {
            throw new AssertionError(e);
        }
    }
}
