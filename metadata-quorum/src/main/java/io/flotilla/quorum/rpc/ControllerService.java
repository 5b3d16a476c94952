package io.flotilla.quorum.rpc;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AdministerRequest;
import io.flotilla.proto.internal.v1.AdministerResponse;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AllocateProducerIdsRequest;
import io.flotilla.proto.internal.v1.AllocateProducerIdsResponse;
import io.flotilla.proto.internal.v1.AlterPartitionRequest;
import io.flotilla.proto.internal.v1.AlterPartitionResponse;
import io.flotilla.proto.internal.v1.AssignedReplicas;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.proto.internal.v1.ControllerServiceCreateTopicsRequest;
import io.flotilla.proto.internal.v1.ControllerServiceCreateTopicsResponse;
import io.flotilla.proto.internal.v1.ControllerServiceDeleteTopicsRequest;
import io.flotilla.proto.internal.v1.ControllerServiceDeleteTopicsResponse;
import io.flotilla.proto.internal.v1.ControllerServiceDescribeQuorumRequest;
import io.flotilla.proto.internal.v1.ControllerServiceDescribeQuorumResponse;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.internal.v1.CreateTopicsCommand;
import io.flotilla.proto.internal.v1.DeleteTopicsCommand;
import io.flotilla.proto.internal.v1.HeartbeatRequest;
import io.flotilla.proto.internal.v1.HeartbeatResponse;
import io.flotilla.proto.internal.v1.NoopCommand;
import io.flotilla.proto.internal.v1.RegisterBrokerRequest;
import io.flotilla.proto.internal.v1.RegisterBrokerResponse;
import io.flotilla.proto.internal.v1.RegisterControllerRequest;
import io.flotilla.proto.internal.v1.RegisterControllerResponse;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.proto.internal.v1.TopicToCreate;
import io.flotilla.proto.internal.v1.TopicToRemove;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.proto.v1.TopicToDelete;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Translates the brokers' requests into commands. Thread-safe and non-blocking, so it can run on a direct executor. The
 * node shuts down the gRPC server that hosts it.
 */
public final class ControllerService extends ControllerServiceGrpc.ControllerServiceImplBase {
    private static final Logger LOG = LoggerFactory.getLogger(ControllerService.class);

    private final Commands commands;
    private final ActiveController active;
    private final QuorumDescription quorum;
    private final TopicDefaults topicDefaults;
    private final Origin origin;

    /**
     * The source of the timestamps and ids in commands.
     *
     * @param ids generates random ids
     */
    public record Origin(Clock clock, Supplier<UUID> ids) {}

    public ControllerService(
            Commands commands,
            ActiveController active,
            QuorumDescription quorum,
            TopicDefaults topicDefaults,
            Origin origin) {
        this.commands = commands;
        this.active = active;
        this.quorum = quorum;
        this.topicDefaults = topicDefaults;
        this.origin = origin;
    }

    @Override
    public void registerBroker(RegisterBrokerRequest request, StreamObserver<RegisterBrokerResponse> observer) {
        Consumer<FlotillaError> refuse = error -> respond(
                observer,
                RegisterBrokerResponse.newBuilder()
                        .setError(Errors.toMessage(error))
                        .build());
        active.registering(request);
        active.findDuplicate(request).whenComplete((duplicate, failure) -> {
            if (failure != null) {
                refuse.accept(StatusErrors.ofFailure(failure));
            } else if (duplicate.isPresent()) {
                LOG.warn("Rejected a second broker process: {}", duplicate.get().message());
                refuse.accept(duplicate.get());
            } else {
                register(request, observer, refuse);
            }
        });
    }

    private void register(
            RegisterBrokerRequest request,
            StreamObserver<RegisterBrokerResponse> observer,
            Consumer<FlotillaError> refuse) {
        submit(
                Command.newBuilder().setRegisterBroker(request),
                observer,
                result -> {
                    LOG.info(
                            "broker {} registered with epoch {} after a{} shutdown",
                            request.getBrokerId(),
                            result.getRegisterBroker().getBrokerEpoch(),
                            request.getCleanStart() ? " clean" : "n unclean or unknown");
                    return result.getRegisterBroker();
                },
                refuse);
    }

    @Override
    public void registerController(
            RegisterControllerRequest request, StreamObserver<RegisterControllerResponse> observer) {
        submit(
                Command.newBuilder().setRegisterController(request),
                observer,
                result -> RegisterControllerResponse.getDefaultInstance(),
                error -> observer.onError(StatusErrors.toStatus(error)));
    }

    @Override
    public StreamObserver<HeartbeatRequest> heartbeat(StreamObserver<HeartbeatResponse> observer) {
        return new GrpcHeartbeatCall((ServerCallStreamObserver<HeartbeatResponse>) observer, active);
    }

    @Override
    public void alterPartition(AlterPartitionRequest request, StreamObserver<AlterPartitionResponse> observer) {
        submit(
                Command.newBuilder().setAlterPartition(request),
                observer,
                CommandResult::getAlterPartition,
                error -> respond(
                        observer,
                        AlterPartitionResponse.newBuilder()
                                .setError(Errors.toMessage(error))
                                .build()));
    }

    @Override
    public void allocateProducerIds(
            AllocateProducerIdsRequest request, StreamObserver<AllocateProducerIdsResponse> observer) {
        submit(
                Command.newBuilder().setAllocateProducerIds(request),
                observer,
                CommandResult::getAllocateProducerIds,
                error -> respond(
                        observer,
                        AllocateProducerIdsResponse.newBuilder()
                                .setError(Errors.toMessage(error))
                                .build()));
    }

    @Override
    public void createTopics(
            ControllerServiceCreateTopicsRequest request,
            StreamObserver<ControllerServiceCreateTopicsResponse> observer) {
        CreateTopicsCommand.Builder create = CreateTopicsCommand.newBuilder()
                .setValidateOnly(request.getRequest().getValidateOnly())
                .setRequestId(request.getRequest().getRequestId())
                .setDefaults(topicDefaults());
        request.getRequest().getTopicsList().forEach(topic -> create.addTopics(toCreate(topic)));
        submit(
                Command.newBuilder().setContext(request.getContext()).setCreateTopics(create),
                observer,
                CommandResult::getCreateTopics,
                error -> observer.onError(StatusErrors.toStatus(error)));
    }

    /** Those of the cluster's settings; those of this controller's file below feature level 17. */
    private TopicDefaults topicDefaults() {
        MetadataImage image = quorum.image();
        if (!ClusterSettings.isInForce(image)) {
            return topicDefaults;
        }
        return TopicDefaults.newBuilder()
                .setPartitions(Integer.parseInt(ClusterSettings.value(image, BrokerConfigKey.NUM_PARTITIONS)))
                .setReplicationFactor(
                        Integer.parseInt(ClusterSettings.value(image, BrokerConfigKey.DEFAULT_REPLICATION_FACTOR)))
                .putConfigs(
                        TopicConfigKey.DURABILITY.key(), ClusterSettings.value(image, BrokerConfigKey.LOG_DURABILITY))
                .build();
    }

    private TopicToCreate toCreate(NewTopic topic) {
        TopicToCreate.Builder requested = TopicToCreate.newBuilder()
                .setName(topic.getName())
                .setId(Ids.bytes(new TopicId(origin.ids().get())))
                .setPartitions(topic.getPartitions())
                .setReplicationFactor(topic.getReplicationFactor())
                .setAutoCreated(topic.getAutoCreated())
                .putAllConfigs(topic.getConfigsMap());
        topic.getAssignmentsList()
                .forEach(assigned -> requested.addAssignments(AssignedReplicas.newBuilder()
                        .setPartition(assigned.getPartition())
                        .addAllBrokerIds(assigned.getBrokerIdsList())));
        return requested.build();
    }

    @Override
    public void deleteTopics(
            ControllerServiceDeleteTopicsRequest request,
            StreamObserver<ControllerServiceDeleteTopicsResponse> observer) {
        DeleteTopicsCommand.Builder delete = DeleteTopicsCommand.newBuilder()
                .setRequestId(request.getRequest().getRequestId());
        for (TopicToDelete topic : request.getRequest().getTopicsList()) {
            ByteString id = topic.getId();
            delete.addTopics(TopicToRemove.newBuilder().setName(topic.getName()).setId(id));
        }
        submit(
                Command.newBuilder().setContext(request.getContext()).setDeleteTopics(delete),
                observer,
                CommandResult::getDeleteTopics,
                error -> observer.onError(StatusErrors.toStatus(error)));
    }

    @Override
    public void administer(AdministerRequest request, StreamObserver<AdministerResponse> observer) {
        AdministrativeOperation.Builder operation = request.getOperation().toBuilder();
        operation.setSkipRetiredBrokers(operation.hasUpdateFeatures() && quorum.noVoterIsFenced());
        Command.Builder command =
                Command.newBuilder().setContext(request.getContext()).setAdminister(operation);
        if (operation.getMirror().hasSync() || operation.getTopicRestore().hasCreate()) {
            command.setTopicDefaults(topicDefaults());
        }
        submit(
                command,
                observer,
                result -> AdministerResponse.newBuilder()
                        .setResult(result.getAdminister())
                        .build(),
                error -> observer.onError(StatusErrors.toStatus(error)));
    }

    @Override
    public void describeQuorum(
            ControllerServiceDescribeQuorumRequest request,
            StreamObserver<ControllerServiceDescribeQuorumResponse> observer) {
        if (!request.getConfirmLeadership()) {
            describe(observer);
            return;
        }
        var unused = commands.submit(Command.newBuilder()
                        .setNoop(NoopCommand.getDefaultInstance())
                        .build())
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        describe(observer);
                    } else {
                        observer.onError(StatusErrors.toStatus(StatusErrors.ofFailure(failure)));
                    }
                });
    }

    private void describe(StreamObserver<ControllerServiceDescribeQuorumResponse> observer) {
        try {
            respond(
                    observer,
                    ControllerServiceDescribeQuorumResponse.newBuilder()
                            .setResponse(quorum.describe())
                            .build());
        } catch (RuntimeException e) {
            observer.onError(StatusErrors.toStatus(e));
        }
    }

    private <T> void submit(
            Command.Builder command,
            StreamObserver<T> observer,
            Function<CommandResult, T> response,
            Consumer<FlotillaError> refuse) {
        command.setNowMs(origin.clock().wallMs()).setSeed(origin.ids().get().getLeastSignificantBits());
        commands.submit(command.build()).whenComplete((result, failure) -> {
            if (failure == null) {
                respond(observer, response.apply(result));
            } else {
                FlotillaError error = StatusErrors.ofFailure(failure);
                LOG.debug("{} was rejected: {}", command.getCommandCase(), error);
                refuse.accept(error);
            }
        });
    }

    private static <T> void respond(StreamObserver<T> observer, T response) {
        observer.onNext(response);
        observer.onCompleted();
    }
}
