package io.flotilla.broker.request.rpc.admin;

import io.flotilla.broker.membership.registration.GrpcControllerClient;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.proto.internal.v1.ControllerProxyServiceGrpc;
import io.flotilla.proto.internal.v1.ForwardRegistrationRequest;
import io.flotilla.proto.internal.v1.ForwardRegistrationResponse;
import io.grpc.stub.StreamObserver;
import java.util.Optional;

/** Forwards a standby controller's registration to the active one. Served on the internal listener. Thread-safe. */
public final class ControllerProxyService extends ControllerProxyServiceGrpc.ControllerProxyServiceImplBase {
    private static final long TIMEOUT_MS = 2_000;

    private final GrpcControllerClient controller;

    public ControllerProxyService(GrpcControllerClient controller) {
        this.controller = controller;
    }

    @Override
    public void forwardRegistration(
            ForwardRegistrationRequest request, StreamObserver<ForwardRegistrationResponse> observer) {
        ServiceBuilder.respond(
                observer,
                () -> controller.attempt(
                        TIMEOUT_MS,
                        stub -> stub.registerController(request.getRequest()),
                        response -> Optional.empty(),
                        response -> ForwardRegistrationResponse.getDefaultInstance()));
    }
}
