package io.flotilla.quorum.rpc;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.IntroduceRequest;
import io.flotilla.proto.internal.v1.IntroduceResponse;
import io.flotilla.proto.internal.v1.QuorumServiceGrpc;
import io.grpc.ManagedChannel;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Sends Introduce requests to joining nodes, each on a new connection. Thread-safe; nothing to close. */
public final class GrpcIntroduceClient implements QuorumChanges.IntroduceClient {
    /** This is the first request, and TLS handshake, of a new process. A refused connection fails at once. */
    private static final long TIMEOUT_MS = 10_000;

    private final Function<Endpoint, ManagedChannel> channels;
    private final IntroduceRequest introduction;

    /** @param channels opens a channel to an endpoint without blocking; it is shut down here */
    public GrpcIntroduceClient(Function<Endpoint, ManagedChannel> channels, String clusterId, int nodeId) {
        this.channels = channels;
        this.introduction = IntroduceRequest.newBuilder()
                .setClusterId(clusterId)
                .setNodeId(nodeId)
                .build();
    }

    @Override
    public CompletionStage<IntroduceResponse> introduce(Endpoint node) {
        CompletableFuture<IntroduceResponse> result = new CompletableFuture<>();
        ManagedChannel channel = channels.apply(node);
        ListenableFuture<IntroduceResponse> response = CallTimeout.set(
                        QuorumServiceGrpc.newFutureStub(channel), TIMEOUT_MS)
                .introduce(introduction);
        response.addListener(channel::shutdownNow, MoreExecutors.directExecutor());
        Futures.addCallback(
                response,
                new FutureCallback<>() {
                    @Override
                    public void onSuccess(@Nullable IntroduceResponse identity) {
                        result.complete(Objects.requireNonNull(identity, "response"));
                    }

                    @Override
                    public void onFailure(Throwable failure) {
                        result.completeExceptionally(toError(node, failure).exception());
                    }
                },
                MoreExecutors.directExecutor());
        return result;
    }

    /** Not retriable: the operator must start the node or correct the endpoint. */
    private static FlotillaError toError(Endpoint node, Throwable failure) {
        FlotillaError error = StatusErrors.ofFailure(failure);
        if (error.code() == ErrorCode.INCONSISTENT_CLUSTER_ID) {
            return error;
        }
        return FlotillaError.notApplied(
                ErrorCode.POLICY_VIOLATION,
                "no controller responds at " + node + " (" + error.message()
                        + "); start the new node with the controller role and without controller.quorum.voters,"
                        + " and specify its INTERNAL listener");
    }
}
