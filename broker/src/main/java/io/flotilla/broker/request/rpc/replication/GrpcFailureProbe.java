package io.flotilla.broker.request.rpc.replication;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.model.wire.ConnectionRefusal;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.flotilla.proto.internal.v1.WhoAreYouRequest;
import io.flotilla.proto.internal.v1.WhoAreYouResponse;
import io.grpc.ManagedChannel;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Probes the internal listener until two consecutive probes confirm the failure, or for about one session timeout. Each
 * probe opens a new connection, because an existing one may be stale. Thread-safe.
 */
public final class GrpcFailureProbe implements FailureProbe {
    /** Probe timeout. A refusal is immediate, but a busy machine may be slow to report it. */
    public static final long TIMEOUT_MS = 2_000;

    private static final int CONFIRMATIONS = 2;
    private static final long CONFIRMATION_DELAY_NANOS = 50_000_000L;
    private static final long RETRY_NANOS = 250_000_000L;
    /** About one session timeout in total, after which the controller fences the broker anyway. */
    private static final int RETRIES_MAX = 12;

    private static final int INCARNATION_BYTES = 16;

    private final Function<Endpoint, ManagedChannel> channels;
    private final Supplier<MetadataImage> image;
    private final ControlLoop loop;
    private final long timeoutMs;

    /**
     * @param channels opens a channel to an endpoint without blocking; the probe shuts it down
     * @param image the applied metadata
     * @param loop schedules the probes
     * @param timeoutMs the timeout of one probe, normally {@link #TIMEOUT_MS}
     */
    public GrpcFailureProbe(
            Function<Endpoint, ManagedChannel> channels,
            Supplier<MetadataImage> image,
            ControlLoop loop,
            long timeoutMs) {
        this.channels = channels;
        this.image = image;
        this.loop = loop;
        this.timeoutMs = timeoutMs;
    }

    @Override
    public void probe(int brokerId, long brokerEpoch, Runnable proven) {
        Optional<BrokerRegistration> suspect =
                image.get().brokers().broker(brokerId).filter(known -> known.epoch() == brokerEpoch);
        if (suspect.isEmpty()) {
            // A later incarnation has registered, so the controller has already handled this one.
            return;
        }
        IncarnationId incarnation = suspect.get().incarnation();
        suspect.get()
                .listener(BrokerRegistration.INTERNAL_LISTENER)
                .ifPresent(endpoint -> attempt(new Suspicion(endpoint, incarnation, proven), 0, RETRIES_MAX));
    }

    /** The incarnation to probe, and the action to run if it is dead. */
    private record Suspicion(Endpoint endpoint, IncarnationId incarnation, Runnable proven) {}

    /** An exiting process closes its connections before its listener, so an inconclusive probe is retried. */
    private void attempt(Suspicion suspicion, int confirmations, int retriesLeft) {
        isGone(suspicion.endpoint(), suspicion.incarnation(), gone -> {
            if (gone && confirmations + 1 == CONFIRMATIONS) {
                suspicion.proven().run();
            } else if (gone) {
                loop.after(CONFIRMATION_DELAY_NANOS, () -> attempt(suspicion, confirmations + 1, retriesLeft));
            } else if (retriesLeft > 0) {
                loop.after(RETRY_NANOS, () -> attempt(suspicion, 0, retriesLeft - 1));
            }
        });
    }

    private void isGone(Endpoint endpoint, IncarnationId incarnation, Consumer<Boolean> found) {
        ManagedChannel channel = channels.apply(endpoint);
        Futures.addCallback(
                CallTimeout.set(ProbeServiceGrpc.newFutureStub(channel), timeoutMs)
                        .whoAreYou(WhoAreYouRequest.getDefaultInstance()),
                new FutureCallback<WhoAreYouResponse>() {
                    @Override
                    public void onSuccess(@Nullable WhoAreYouResponse response) {
                        found.accept(response != null
                                && response.getIncarnation().size() == INCARNATION_BYTES
                                && !response.getIncarnation().equals(Ids.bytes(incarnation)));
                        channel.shutdownNow();
                    }

                    @Override
                    public void onFailure(Throwable failure) {
                        found.accept(ConnectionRefusal.caused(failure));
                        channel.shutdownNow();
                    }
                },
                MoreExecutors.directExecutor());
    }
}
