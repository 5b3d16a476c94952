package io.flotilla.broker.peer;

import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.EnlistRequest;
import io.flotilla.proto.internal.v1.EnlistResponse;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import io.flotilla.proto.internal.v1.ResolveRequest;
import io.flotilla.proto.internal.v1.ResolveResponse;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import io.flotilla.proto.internal.v1.WriteMarkersRequest;
import io.flotilla.proto.internal.v1.WriteMarkersResponse;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Sends transaction requests over gRPC. Does not own the channels. */
public final class GrpcTransactionPeers implements TransactionPeers {
    private static final long TIMEOUT_MS = 5_000;

    private final GrpcChannels channels;
    private final Supplier<MetadataImage> image;

    /** @param image the applied metadata */
    public GrpcTransactionPeers(GrpcChannels channels, Supplier<MetadataImage> image) {
        this.channels = channels;
        this.image = image;
    }

    @Override
    public void enlist(int brokerId, EnlistRequest.Builder request, ResultCallback<EnlistResponse> callback) {
        send(
                brokerId,
                callback,
                (stub, observer) ->
                        stub.enlist(request.setClusterId(clusterId()).build(), observer));
    }

    @Override
    public void resolve(int brokerId, ResolveRequest.Builder request, ResultCallback<ResolveResponse> callback) {
        send(
                brokerId,
                callback,
                (stub, observer) ->
                        stub.resolve(request.setClusterId(clusterId()).build(), observer));
    }

    @Override
    public void writeMarkers(
            int brokerId, WriteMarkersRequest.Builder request, ResultCallback<WriteMarkersResponse> callback) {
        send(
                brokerId,
                callback,
                (stub, observer) ->
                        stub.writeMarkers(request.setClusterId(clusterId()).build(), observer));
    }

    @Override
    public void forward(
            int brokerId,
            ForwardTransactionRequest.Builder request,
            ResultCallback<ForwardTransactionResponse> callback) {
        send(
                brokerId,
                callback,
                (stub, observer) -> stub.forwardTransaction(
                        request.setClusterId(clusterId()).build(), observer));
    }

    private String clusterId() {
        return image.get().clusterId();
    }

    private <R> void send(
            int brokerId,
            ResultCallback<R> callback,
            BiConsumer<TransactionCoordinationServiceGrpc.TransactionCoordinationServiceStub, StreamObserver<R>> call) {
        Endpoint endpoint = image.get().brokers().internalEndpoint(brokerId).orElse(null);
        if (endpoint == null) {
            callback.onFailure(FlotillaError.notApplied(
                    ErrorCode.COORDINATOR_NOT_AVAILABLE, "broker " + brokerId + " is not registered"));
            return;
        }
        ManagedChannel channel = channels.to(endpoint);
        var stub = TransactionCoordinationServiceGrpc.newStub(channel)
                .withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        // In the root context, so that the end of the client call that this thread is serving does not cancel it.
        io.grpc.Context.ROOT.run(() -> call.accept(stub, new StreamObserver<>() {
            private boolean completed;

            @Override
            public void onNext(R response) {
                completed = !(response instanceof EnlistResponse enlisted) || enlisted.getConfirmed();
                callback.onResult(response);
            }

            @Override
            public void onError(Throwable failure) {
                channels.failed(endpoint, channel, failure);
                if (!completed) {
                    callback.onFailure(StatusErrors.ofFailure(failure));
                }
            }

            @Override
            public void onCompleted() {}
        }));
    }
}
