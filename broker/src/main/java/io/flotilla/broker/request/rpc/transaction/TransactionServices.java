package io.flotilla.broker.request.rpc.transaction;

import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.api.transaction.PeerTransactionHandler;
import io.flotilla.broker.request.api.transaction.TransactionAdminApi;
import io.flotilla.broker.request.api.transaction.TransactionApi;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.EnlistRequest;
import io.flotilla.proto.internal.v1.EnlistResponse;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/** Serves the transaction requests of clients and of other brokers over gRPC. */
public final class TransactionServices {
    private TransactionServices() {}

    public static ServerServiceDefinition forClients(
            TransactionApi api, TransactionAdminApi admin, String listener, Clock clock) {
        return new ServiceBuilder(TransactionServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(TransactionServiceGrpc.getInitTransactionsMethod(), api::init)
                .unary(TransactionServiceGrpc.getEndTransactionMethod(), api::end)
                .unary(TransactionServiceGrpc.getListTransactionsMethod(), admin::list)
                .unary(TransactionServiceGrpc.getDescribeTransactionMethod(), admin::describe)
                .build();
    }

    /**
     * For the internal listener only.
     *
     * @param checkCluster throws a FlotillaException for the id of another cluster
     */
    public static ServerServiceDefinition forPeers(
            PeerTransactionHandler handler, Consumer<String> checkCluster, Clock clock) {
        return new ServiceBuilder(
                        TransactionCoordinationServiceGrpc.getServiceDescriptor(),
                        BrokerRegistration.INTERNAL_LISTENER,
                        clock)
                .add(
                        TransactionCoordinationServiceGrpc.getEnlistMethod(),
                        caller -> ServerCalls.asyncServerStreamingCall(
                                (request, observer) -> enlist(handler, checkCluster, request, observer)))
                .unary(TransactionCoordinationServiceGrpc.getResolveMethod(), (request, caller) -> {
                    checkCluster.accept(request.getClusterId());
                    return handler.resolve(request);
                })
                .unary(TransactionCoordinationServiceGrpc.getWriteMarkersMethod(), (request, caller) -> {
                    checkCluster.accept(request.getClusterId());
                    return handler.writeMarkers(request, caller);
                })
                .unary(TransactionCoordinationServiceGrpc.getForwardTransactionMethod(), (request, caller) -> {
                    checkCluster.accept(request.getClusterId());
                    return handler.forward(request);
                })
                .build();
    }

    private static void enlist(
            PeerTransactionHandler handler,
            Consumer<String> checkCluster,
            EnlistRequest request,
            StreamObserver<EnlistResponse> observer) {
        // With a handler, gRPC drops the responses of a cancelled call instead of throwing on the coordinator's loop.
        ((ServerCallStreamObserver<EnlistResponse>) observer).setOnCancelHandler(() -> {});
        ServiceBuilder.respond(observer, () -> {
            checkCluster.accept(request.getClusterId());
            return CallbackFuture.of(last -> handler.enlist(
                    request,
                    ResultCallback.of(
                            response -> {
                                if (response.getConfirmed()) {
                                    last.onResult(response);
                                } else {
                                    observer.onNext(response);
                                }
                            },
                            last::onFailure)));
        });
    }
}
