package io.flotilla.broker.request.rpc.share;

import io.flotilla.broker.request.api.share.PeerShareHandler;
import io.flotilla.broker.request.api.share.ShareAdminApi;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.internal.v1.ShareServiceGrpc;
import io.flotilla.proto.v1.ShareGroupsServiceGrpc;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Serves share group administration, and the share requests of other brokers, over gRPC. */
public final class ShareServices {

    private ShareServices() {}

    public static ServerServiceDefinition forClients(ShareAdminApi api, String listener, Clock clock) {
        return new ServiceBuilder(ShareGroupsServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(ShareGroupsServiceGrpc.getListShareGroupsMethod(), (request, caller) -> api.list(caller))
                .unary(ShareGroupsServiceGrpc.getDescribeShareGroupMethod(), api::describe)
                .unary(ShareGroupsServiceGrpc.getResetShareGroupOffsetsMethod(), api::reset)
                .unary(ShareGroupsServiceGrpc.getDeleteShareGroupOffsetsMethod(), api::deleteOffsets)
                .unary(ShareGroupsServiceGrpc.getDeleteShareGroupMethod(), api::delete)
                .unary(ShareGroupsServiceGrpc.getRedriveMethod(), api::redrive)
                .build();
    }

    /**
     * For the internal listener only.
     *
     * @param checkCluster throws a FlotillaException for the id of another cluster
     */
    public static ServerServiceDefinition forPeers(
            PeerShareHandler handler, Consumer<String> checkCluster, Clock clock) {
        return new ServiceBuilder(ShareServiceGrpc.getServiceDescriptor(), BrokerRegistration.INTERNAL_LISTENER, clock)
                .add(
                        ShareServiceGrpc.getShareMethod(),
                        caller -> ServerCalls.asyncUnaryCall((request, observer) ->
                                ServiceBuilder.respond(observer, () -> {
                                    checkCluster.accept(request.getClusterId());
                                    return handle(handler, request, (ServerCallStreamObserver<ShareResponse>) observer);
                                })))
                .build();
    }

    private static CompletableFuture<ShareResponse> handle(
            PeerShareHandler handler, ShareRequest request, ServerCallStreamObserver<ShareResponse> call) {
        var sent = new CompletableFuture<Boolean>();
        CompletableFuture<ShareResponse> response = handler.handle(request, sent);
        call.setOnCloseHandler(() -> sent.complete(true));
        call.setOnCancelHandler(() -> {
            response.cancel(false);
            sent.complete(false);
        });
        return response;
    }
}
