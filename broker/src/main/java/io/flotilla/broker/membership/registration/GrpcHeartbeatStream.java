package io.flotilla.broker.membership.registration;

import io.flotilla.broker.membership.registration.ControllerClient.Heartbeat;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatResult;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatSink;
import io.flotilla.broker.membership.registration.ControllerClient.HeartbeatStream;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc.ControllerServiceStub;
import io.flotilla.proto.internal.v1.HeartbeatRequest;
import io.flotilla.proto.internal.v1.HeartbeatResponse;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One Heartbeat call. The session's loop sends on it and closes it; responses arrive on gRPC's threads. */
final class GrpcHeartbeatStream
        implements HeartbeatStream, ClientResponseObserver<HeartbeatRequest, HeartbeatResponse> {
    private final Endpoint node;
    private final int brokerId;
    private final HeartbeatSink sink;
    private final FailureHandler failures;
    private volatile @Nullable ClientCallStreamObserver<HeartbeatRequest> call;

    /** Receives the failures that suggest that the node is not the active controller. */
    interface FailureHandler {
        FlotillaError onFailure(Throwable failure);

        void onRejection(FlotillaError error);

        void onTimeout();
    }

    GrpcHeartbeatStream(Endpoint node, int brokerId, HeartbeatSink sink, FailureHandler failures) {
        this.node = node;
        this.brokerId = brokerId;
        this.sink = sink;
        this.failures = failures;
    }

    void startOn(ControllerServiceStub stub) {
        stub.heartbeat(this);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<HeartbeatRequest> requests) {
        call = requests;
    }

    @Override
    public void onNext(HeartbeatResponse response) {
        Optional<FlotillaError> error =
                response.hasError() ? Optional.of(Errors.ofMessage(response.getError())) : Optional.empty();
        error.ifPresent(failures::onRejection);
        sink.onResponse(new HeartbeatResult(
                response.getFenced(),
                response.getMayShutDown(),
                response.getRevision(),
                response.getLeaderships(),
                error));
    }

    @Override
    public void onError(Throwable failure) {
        sink.onClosed(failures.onFailure(failure));
    }

    @Override
    public void onCompleted() {
        FlotillaError ended = FlotillaError.unknown(ErrorCode.NOT_CONTROLLER, "the node ended the heartbeat stream");
        failures.onRejection(ended);
        sink.onClosed(ended);
    }

    @Override
    public Endpoint controller() {
        return node;
    }

    @Override
    public void send(Heartbeat heartbeat) {
        ClientCallStreamObserver<HeartbeatRequest> started = call;
        if (started != null) {
            started.onNext(GrpcControllerMessages.heartbeat(brokerId, heartbeat));
        }
    }

    @Override
    public void close() {
        ClientCallStreamObserver<HeartbeatRequest> started = call;
        if (started != null) {
            started.cancel("the broker cancelled the heartbeat stream", null);
        }
    }

    @Override
    public void abandon() {
        failures.onTimeout();
        close();
    }
}
