package io.flotilla.broker.request.rpc.group;

import io.flotilla.broker.coordinator.group.MemberStream;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.request.api.group.GroupMessages;
import io.flotilla.broker.request.api.group.MemberConnection;
import io.flotilla.broker.request.rpc.ResponseQueue;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.GroupHeartbeat;
import io.flotilla.proto.v1.JoinRequest;
import io.flotilla.proto.v1.JoinResponse;
import io.grpc.ServerCall;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Adapts one Join stream to a {@link MemberConnection}, one request at a time. The stream of a member that stops
 * reading is closed, so that it cannot block the coordinator. gRPC calls it on one thread; responses arrive from the
 * coordinator's loop.
 */
final class JoinStream extends ServerCall.Listener<JoinRequest>
        implements MemberStream, ResponseQueue.Hooks<JoinResponse> {
    /** Limit on unsent responses, far above what a healthy member accumulates. */
    static final int WAITING_MAX = 64;

    private final ServerCall<JoinRequest, JoinResponse> call;
    private final CallContext context;
    private final MemberConnection member;
    private final ResponseQueue<JoinResponse> responses;
    private final AtomicInteger waiting = new AtomicInteger();
    /** Only the first error is sent. */
    private final AtomicBoolean errorSent = new AtomicBoolean();

    JoinStream(ServerCall<JoinRequest, JoinResponse> call, CallContext context, MemberConnection member) {
        this.call = call;
        this.context = context;
        this.member = member;
        this.responses = new ResponseQueue<>(call, Runnable::run, this);
    }

    @Override
    public void onMessage(JoinRequest request) {
        member.handle(request, context, this);
    }

    /** A half-close counts as a disconnect. */
    @Override
    public void onHalfClose() {
        member.disconnect();
        responses.finish();
    }

    @Override
    public void onCancel() {
        member.disconnect();
        responses.stop();
    }

    @Override
    public void onJoined(Assignment assignment) {
        assign(assignment);
        call.request(1);
    }

    @Override
    public void assign(Assignment assignment) {
        send(JoinResponse.newBuilder()
                .setAssignment(GroupMessages.assignment(assignment))
                .build());
    }

    @Override
    public void onHeartbeatAccepted(int memberEpoch) {
        send(JoinResponse.newBuilder()
                .setHeartbeat(GroupHeartbeat.newBuilder().setMemberEpoch(memberEpoch))
                .build());
        call.request(1);
    }

    @Override
    public void onLeft() {
        member.onEnded();
        responses.finish();
    }

    @Override
    public void end(FlotillaError error) {
        member.onEnded();
        if (!errorSent.compareAndSet(false, true)) {
            return;
        }
        responses.add(
                JoinResponse.newBuilder().setError(Errors.toMessage(error)).build());
        responses.finish();
    }

    private void send(JoinResponse response) {
        if (waiting.incrementAndGet() <= WAITING_MAX) {
            responses.add(response);
            return;
        }
        member.disconnect();
        responses.fail(FlotillaError.notApplied(
                ErrorCode.OVERLOADED, "the member has " + WAITING_MAX + " unread messages from its coordinator"));
    }

    @Override
    public void onReady() {
        responses.resume();
    }

    @Override
    public void onWritten(JoinResponse response) {
        waiting.decrementAndGet();
    }
}
