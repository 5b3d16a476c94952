package io.flotilla.kafka.api.admin;

import static io.flotilla.proto.v1.QuorumChangeState.QUORUM_CHANGE_STATE_DONE;
import static io.flotilla.proto.v1.QuorumChangeState.QUORUM_CHANGE_STATE_NOT_NEEDED;
import static io.flotilla.proto.v1.QuorumChangeState.QUORUM_CHANGE_STATE_UNDER_WAY;

import com.google.protobuf.ByteString;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.AddControllerRequest;
import io.flotilla.proto.v1.DescribeQuorumRequest;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.QuorumChangeState;
import io.flotilla.proto.v1.QuorumNode;
import io.flotilla.proto.v1.RemoveControllerRequest;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.NodeCollection;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.message.UnregisterControllerRequestData;
import org.apache.kafka.common.message.UnregisterControllerResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Describes the metadata quorum and changes its voters. Reports Raft indexes as offsets, and terms as epochs. The node
 * id alone identifies a voter, so directory ids are ignored.
 */
public record QuorumHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    private static final short NODES_VERSION = 2;

    /** Below the 30 s that Kafka's clients wait for a response. */
    private static final int WAIT_MS_MAX = 25_000;

    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case DESCRIBE_QUORUM -> describe();
            case ADD_RAFT_VOTER -> add(request.body(AddRaftVoterRequestData.class));
            case REMOVE_RAFT_VOTER -> remove(request.body(RemoveRaftVoterRequestData.class));
            case UNREGISTER_CONTROLLER ->
                unregister(request.body(UnregisterControllerRequestData.class).controllerId());
            default -> throw request.noHandler();
        };
    }

    /** The controller listener of a Kafka file is the node's INTERNAL listener. */
    private CompletionStage<ApiMessage> add(AddRaftVoterRequestData body) {
        String command =
                "flotilla metadata-quorum add-controller --controller-id " + body.voterId() + " --endpoint HOST:PORT";
        return ifPermitted(body.clusterId(), () -> {
            if (body.listeners().isEmpty()) {
                return refuse(Errors.INVALID_REQUEST, "the request names no listener; run " + command);
            }
            AddRaftVoterRequestData.Listener listener = Objects.requireNonNullElse(
                    body.listeners().find("INTERNAL"),
                    body.listeners().iterator().next());
            var add = AddControllerRequest.newBuilder()
                    .setNodeId(body.voterId())
                    .setEndpoint((listener.host().contains(":") ? "[" + listener.host() + "]" : listener.host()) + ":"
                            + listener.port())
                    .setRequestId(requestId())
                    .build();
            return await(
                            () -> context.admin()
                                    .addController(add, caller)
                                    .thenApply(step -> new Step(step.getState(), step.getDetail())),
                            deadlineNanos(body.timeoutMs()))
                    .thenApply(last -> respond(
                            last,
                            new AddRaftVoterResponseData().setErrorMessage(null),
                            Errors.DUPLICATE_VOTER,
                            command));
        });
    }

    private CompletionStage<ApiMessage> remove(RemoveRaftVoterRequestData body) {
        var remove = RemoveControllerRequest.newBuilder()
                .setNodeId(body.voterId())
                .setRequestId(requestId())
                .build();
        return ifPermitted(
                body.clusterId(),
                () -> await(
                                () -> context.admin()
                                        .removeController(remove, caller)
                                        .thenApply(step -> new Step(step.getState(), step.getDetail())),
                                deadlineNanos(0))
                        .thenApply(last -> respond(
                                last,
                                new RemoveRaftVoterResponseData().setErrorMessage(null),
                                Errors.VOTER_NOT_FOUND,
                                removeCommand(body.voterId()))));
    }

    /** Controllers do not register, so nothing is left of one that is not a voter. */
    private CompletionStage<ApiMessage> unregister(int id) {
        return ifPermitted(
                null,
                () -> quorum().thenApply(quorum ->
                        quorum.getVotersList().stream().anyMatch(voter -> voter.getNodeId() == id)
                                ? request.errorResponse(
                                        Errors.INVALID_REQUEST, "node " + id + " is a voter; run " + removeCommand(id))
                                : new UnregisterControllerResponseData().setErrorMessage(null)));
    }

    private static String removeCommand(int id) {
        return "flotilla metadata-quorum remove-controller --controller-id " + id;
    }

    private CompletionStage<ApiMessage> ifPermitted(
            @Nullable String clusterId, Supplier<CompletionStage<ApiMessage>> change) {
        context.authorizer().require(caller, AclOperation.ALTER, Resource.CLUSTER);
        return context.currentImage(caller)
                .thenCompose(image -> clusterId == null || clusterId.equals(image.clusterId())
                        ? change.get()
                        : refuse(
                                Errors.INCONSISTENT_CLUSTER_ID,
                                "the request is for another cluster than " + image.clusterId()));
    }

    private CompletionStage<ApiMessage> refuse(Errors error, String message) {
        return CompletableFuture.completedFuture(request.errorResponse(error, message));
    }

    private record Step(QuorumChangeState state, String detail) {}

    /** The controller holds each attempt for a second or two before it reports progress, so this needs no backoff. */
    private CompletionStage<Step> await(Supplier<CompletionStage<Step>> attempt, long deadlineNanos) {
        return attempt.get().thenCompose(step -> {
            if (step.state() != QUORUM_CHANGE_STATE_UNDER_WAY || context.nowNanos() - deadlineNanos > 0) {
                return CompletableFuture.completedFuture(step);
            }
            // A new leader does not know which request started the change that it finds complete.
            return await(attempt, deadlineNanos)
                    .thenApply(last -> last.state() == QUORUM_CHANGE_STATE_NOT_NEEDED
                            ? new Step(QUORUM_CHANGE_STATE_DONE, last.detail())
                            : last);
        });
    }

    private ApiMessage respond(Step last, ApiMessage done, Errors notNeeded, String command) {
        return switch (last.state()) {
            case QUORUM_CHANGE_STATE_DONE -> done;
            case QUORUM_CHANGE_STATE_NOT_NEEDED -> request.errorResponse(notNeeded, last.detail());
            default ->
                request.errorResponse(
                        Errors.REQUEST_TIMED_OUT,
                        "the change continues: " + last.detail() + "; to wait for it, run " + command);
        };
    }

    private long deadlineNanos(int timeoutMs) {
        int waitMs = timeoutMs > 0 ? Math.min(timeoutMs, WAIT_MS_MAX) : WAIT_MS_MAX;
        return context.nowNanos() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    }

    private static ByteString requestId() {
        return Ids.bytes(TopicIds.of(Uuid.randomUuid()));
    }

    private CompletionStage<DescribeQuorumResponse> quorum() {
        return context.apis().metadata().describeQuorum(DescribeQuorumRequest.getDefaultInstance(), caller);
    }

    private CompletionStage<DescribeQuorumResponseData> describe() {
        return quorum().thenApply(quorum -> new DescribeQuorumResponseData()
                .setErrorMessage(null)
                .setNodes(nodes(request.version() >= NODES_VERSION ? quorum.getVotersList() : List.of()))
                .setTopics(List.of(new DescribeQuorumResponseData.TopicData()
                        .setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME)
                        .setPartitions(List.of(new DescribeQuorumResponseData.PartitionData()
                                .setErrorMessage(null)
                                .setLeaderId(quorum.getLeaderId())
                                .setLeaderEpoch((int) quorum.getLeaderEpoch())
                                .setHighWatermark(quorum.getHighWatermark())
                                .setCurrentVoters(states(quorum.getVotersList()))
                                .setObservers(states(quorum.getObserversList())))))));
    }

    private List<ReplicaState> states(List<QuorumNode> nodes) {
        long nowMs = context.data().clock().wallMs();
        return nodes.stream()
                .map(node -> {
                    long contactMs = node.getLastContactMs() < 0 ? -1 : nowMs - node.getLastContactMs();
                    return new ReplicaState()
                            .setReplicaId(node.getNodeId())
                            .setLogEndOffset(node.getLogEndIndex())
                            .setLastFetchTimestamp(contactMs)
                            .setLastCaughtUpTimestamp(node.getLag() == 0 ? contactMs : -1);
                })
                .toList();
    }

    private static NodeCollection nodes(List<QuorumNode> voters) {
        var nodes = new NodeCollection();
        for (QuorumNode voter : voters) {
            Endpoint endpoint = Endpoint.parse(voter.getEndpoint());
            var node = new Node().setNodeId(voter.getNodeId());
            node.listeners()
                    .add(new Listener().setName("RAFT").setHost(endpoint.host()).setPort(endpoint.port()));
            nodes.add(node);
        }
        return nodes;
    }
}
