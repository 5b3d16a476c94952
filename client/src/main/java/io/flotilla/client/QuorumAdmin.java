package io.flotilla.client;

import com.google.protobuf.ByteString;
import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.AddControllerRequest;
import io.flotilla.proto.v1.AddControllerResponse;
import io.flotilla.proto.v1.QuorumAdminServiceGrpc;
import io.flotilla.proto.v1.QuorumChangeState;
import io.flotilla.proto.v1.QuorumNode;
import io.flotilla.proto.v1.RemoveControllerRequest;
import io.flotilla.proto.v1.RemoveControllerResponse;
import io.flotilla.proto.v1.TransferLeadershipRequest;
import io.flotilla.proto.v1.TransferLeadershipResponse;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Changes the voters or the leader of the metadata quorum. Calls block until the change completes. Owned and closed by
 * an {@link Admin}. Thread-safe.
 *
 * <p>Every method throws {@link io.flotilla.model.error.FlotillaException}: POLICY_VIOLATION if the change is unsafe
 * for the current quorum or has failed, DUPLICATE_VOTER, VOTER_NOT_FOUND, or REQUEST_TIMED_OUT, after which the change
 * may still complete.
 */
public final class QuorumAdmin {
    private final AdminCalls calls;
    private final Clock clock;

    QuorumAdmin(AdminCalls calls, Clock clock) {
        this.calls = calls;
        this.clock = clock;
    }

    /**
     * A timeout and a progress callback, which is invoked every one to two seconds.
     *
     * @param atMost the time after which the call fails; the change itself continues
     */
    public record Patience(Duration atMost, Consumer<QuorumStep> progress) {
        /** Returns a timeout without a progress callback. */
        public static Patience of(Duration atMost) {
            return new Patience(atMost, step -> {});
        }
    }

    /**
     * Adds a voter, which was started without {@code controller.quorum.voters}. It catches up first.
     *
     * @param endpoint the node's INTERNAL listener, "host:port"
     */
    public QuorumStep addController(int nodeId, String endpoint, Patience patience) {
        AddControllerRequest request = AddControllerRequest.newBuilder()
                .setNodeId(nodeId)
                .setEndpoint(endpoint)
                .setRequestId(requestId())
                .build();
        return await(patience, QuorumAdmin::describeVoters, () -> {
            AddControllerResponse response = calls.call(QuorumAdminServiceGrpc.getAddControllerMethod(), request);
            return step(response.getState(), response.getDetail(), response.getVotersList());
        });
    }

    /** Permanently removes a voter, whether or not it is running. A running voter shuts down. */
    public QuorumStep removeController(int nodeId, Patience patience) {
        RemoveControllerRequest request = RemoveControllerRequest.newBuilder()
                .setNodeId(nodeId)
                .setRequestId(requestId())
                .build();
        return await(patience, QuorumAdmin::describeVoters, () -> {
            RemoveControllerResponse response = calls.call(QuorumAdminServiceGrpc.getRemoveControllerMethod(), request);
            return step(response.getState(), response.getDetail(), response.getVotersList());
        });
    }

    /** Transfers leadership to another voter, making it the active controller. */
    public QuorumStep transferLeadership(int nodeId, Patience patience) {
        TransferLeadershipRequest request = TransferLeadershipRequest.newBuilder()
                .setNodeId(nodeId)
                .setRequestId(requestId())
                .build();
        return await(patience, voters -> "node " + nodeId + " is the leader", () -> {
            TransferLeadershipResponse response =
                    calls.call(QuorumAdminServiceGrpc.getTransferLeadershipMethod(), request);
            return step(response.getState(), response.getDetail(), response.getVotersList());
        });
    }

    private static ByteString requestId() {
        return AdminMessages.bytes(ClientWiring.requestId());
    }

    private static String describeVoters(List<Integer> voters) {
        return "the voters are " + voters;
    }

    /**
     * The server holds each request for a second or two before it reports progress, so this needs no backoff.
     *
     * @param doneDetail describes the completed change, given the voters
     */
    private QuorumStep await(
            Patience patience, Function<List<Integer>, String> doneDetail, Supplier<QuorumStep> attempt) {
        long beganNanos = clock.nanos();
        for (boolean started = false; ; started = true) {
            QuorumStep step = attempt.get();
            if (started && step.state() == QuorumStep.State.NOT_NEEDED) {
                // A new leader does not know which request started the change that it finds complete.
                return new QuorumStep(QuorumStep.State.DONE, doneDetail.apply(step.voters()), step.voters());
            }
            if (step.state() != QuorumStep.State.UNDER_WAY) {
                return step;
            }
            if (clock.nanos() - beganNanos > patience.atMost().toNanos()) {
                throw FlotillaError.unknown(
                                ErrorCode.REQUEST_TIMED_OUT,
                                "timed out after " + patience.atMost().toMillis()
                                        + " ms; the operation is still in progress: " + step.detail())
                        .exception();
            }
            patience.progress().accept(step);
        }
    }

    private static QuorumStep step(QuorumChangeState state, String detail, List<QuorumNode> voters) {
        return new QuorumStep(
                switch (state) {
                    case QUORUM_CHANGE_STATE_DONE -> QuorumStep.State.DONE;
                    case QUORUM_CHANGE_STATE_NOT_NEEDED -> QuorumStep.State.NOT_NEEDED;
                    case QUORUM_CHANGE_STATE_UNDER_WAY, QUORUM_CHANGE_STATE_UNSPECIFIED, UNRECOGNIZED ->
                        QuorumStep.State.UNDER_WAY;
                },
                detail,
                voters.stream().map(QuorumNode::getNodeId).toList());
    }
}
