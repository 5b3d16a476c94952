package io.flotilla.quorum.rpc;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.model.wire.ConnectionRefusal;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.flotilla.proto.internal.v1.WhoAreYouRequest;
import io.flotilla.proto.internal.v1.WhoAreYouResponse;
import io.flotilla.quorum.liveness.ProbeResult;
import io.grpc.ManagedChannel;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Probes over gRPC. A single probe uses a new channel: an existing one may have stale state or be in reconnect backoff.
 * Thread-safe; nothing to close.
 */
public final class GrpcProber implements Prober {
    /** Long enough for a busy machine; the session timeout covers brokers that do not respond. */
    private static final long TIMEOUT_MS = 1000;

    private static final int INCARNATION_LENGTH = 16;

    /** Port 1 (tcpmux) is obsolete, so a connection to it is almost certainly refused. */
    private static final Endpoint CLOSED_PORT = new Endpoint("127.0.0.1", 1);

    private final Function<Endpoint, ManagedChannel> channels;
    private final long timeoutMs;

    /** @param channels opens a channel to an endpoint without blocking; the prober shuts it down */
    public GrpcProber(Function<Endpoint, ManagedChannel> channels) {
        this(channels, TIMEOUT_MS);
    }

    GrpcProber(Function<Endpoint, ManagedChannel> channels, long timeoutMs) {
        this.channels = channels;
        this.timeoutMs = timeoutMs;
    }

    /** Provokes a refused connection to load the classes on that path, which is slow on a busy machine. */
    @Override
    public void prepare() {
        send(CLOSED_PORT, new FutureCallback<>() {
            @Override
            public void onSuccess(@Nullable WhoAreYouResponse response) {
                // Unexpected but harmless.
            }

            @Override
            public void onFailure(Throwable failure) {
                ConnectionRefusal.caused(failure);
            }
        });
    }

    @Override
    public CompletableFuture<ProbeResult> probe(BrokerRegistration broker) {
        return broker.listener(BrokerRegistration.INTERNAL_LISTENER)
                .map(endpoint -> probe(broker, callback -> send(endpoint, callback)))
                .orElse(CompletableFuture.completedFuture(ProbeResult.NO_RESPONSE));
    }

    private static CompletableFuture<ProbeResult> probe(
            BrokerRegistration broker, Consumer<FutureCallback<WhoAreYouResponse>> send) {
        CompletableFuture<ProbeResult> result = new CompletableFuture<>();
        send.accept(new FutureCallback<>() {
            @Override
            public void onSuccess(@Nullable WhoAreYouResponse response) {
                result.complete(toResult(broker, response));
            }

            @Override
            public void onFailure(Throwable failure) {
                result.complete(ConnectionRefusal.caused(failure) ? ProbeResult.REFUSED : ProbeResult.NO_RESPONSE);
            }
        });
        return result;
    }

    @Override
    public Connection connect(BrokerRegistration broker) {
        Optional<Endpoint> endpoint = broker.listener(BrokerRegistration.INTERNAL_LISTENER);
        if (endpoint.isEmpty()) {
            return Prober.super.connect(broker);
        }
        ManagedChannel channel = channels.apply(endpoint.get());
        var stub = ProbeServiceGrpc.newFutureStub(channel);
        return new Connection() {
            @Override
            public CompletableFuture<ProbeResult> probe() {
                var response = stub.whoAreYou(WhoAreYouRequest.getDefaultInstance());
                return GrpcProber.probe(
                        broker, callback -> Futures.addCallback(response, callback, MoreExecutors.directExecutor()));
            }

            @Override
            public void close() {
                channel.shutdownNow();
            }
        };
    }

    /** Whether a connection to the endpoint is refused now; never fails. */
    CompletableFuture<Boolean> refuses(Endpoint endpoint) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        send(endpoint, new FutureCallback<>() {
            @Override
            public void onSuccess(@Nullable WhoAreYouResponse response) {
                result.complete(false);
            }

            @Override
            public void onFailure(Throwable failure) {
                result.complete(ConnectionRefusal.caused(failure));
            }
        });
        return result;
    }

    private void send(Endpoint endpoint, FutureCallback<WhoAreYouResponse> callback) {
        ManagedChannel channel = channels.apply(endpoint);
        ListenableFuture<WhoAreYouResponse> response = CallTimeout.set(
                        ProbeServiceGrpc.newFutureStub(channel), timeoutMs)
                .whoAreYou(WhoAreYouRequest.getDefaultInstance());
        response.addListener(channel::shutdownNow, MoreExecutors.directExecutor());
        Futures.addCallback(response, callback, MoreExecutors.directExecutor());
    }

    private static ProbeResult toResult(BrokerRegistration broker, @Nullable WhoAreYouResponse response) {
        if (response == null || response.getIncarnation().size() != INCARNATION_LENGTH) {
            return ProbeResult.NO_RESPONSE;
        }
        return response.getIncarnation().equals(Ids.bytes(broker.incarnation()))
                ? ProbeResult.ALIVE
                : ProbeResult.ANOTHER_INCARNATION;
    }
}
