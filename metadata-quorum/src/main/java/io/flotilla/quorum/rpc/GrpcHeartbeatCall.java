package io.flotilla.quorum.rpc;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.HeartbeatRequest;
import io.flotilla.proto.internal.v1.HeartbeatResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** A gRPC heartbeat stream. Requests arrive on gRPC threads; only the active controller's loop writes responses. */
final class GrpcHeartbeatCall implements HeartbeatCall, StreamObserver<HeartbeatRequest> {
    private final ServerCallStreamObserver<HeartbeatResponse> responses;
    private final ActiveController active;
    /** Written and read on the loop only. */
    private boolean closedHere;

    GrpcHeartbeatCall(ServerCallStreamObserver<HeartbeatResponse> responses, ActiveController active) {
        this.responses = responses;
        this.active = active;
        responses.setOnCancelHandler(() -> {
            // onError reports the cancellation; setting a handler keeps onNext from throwing.
        });
    }

    @Override
    public void onNext(HeartbeatRequest request) {
        active.heartbeat(this, request);
    }

    @Override
    public void onError(Throwable failure) {
        active.streamClosed(this, true);
    }

    @Override
    public void onCompleted() {
        active.streamClosed(this, true);
    }

    @Override
    public void respond(HeartbeatResponse response) {
        if (!closedHere && !responses.isCancelled()) {
            responses.onNext(response);
        }
    }

    @Override
    public void refuse(FlotillaError error) {
        respond(HeartbeatResponse.newBuilder()
                .setFenced(true)
                .setError(Errors.toMessage(error))
                .build());
        if (!closedHere && !responses.isCancelled()) {
            closedHere = true;
            responses.onCompleted();
        }
    }
}
