package io.flotilla.broker.peer;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.flotilla.proto.internal.v1.WhoAreYouRequest;
import io.flotilla.proto.internal.v1.WhoAreYouResponse;
import io.grpc.Channel;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls around a failed link, through a third broker, and does the same for other brokers. Thread-safe; does not
 * own the channels.
 */
public final class GrpcRelay {
    private static final long PROBE_TIMEOUT_MS = 1_000;

    private final int brokerId;
    private final GrpcChannels channels;
    private final Supplier<MetadataImage> image;
    private final PeerRoutes routes;
    private final List<Consumer<Endpoint>> listeners = new CopyOnWriteArrayList<>();

    /** @param channels used for nothing else */
    public GrpcRelay(int brokerId, GrpcChannels channels, Supplier<MetadataImage> image, ControlLoop loop) {
        this.brokerId = brokerId;
        this.channels = channels;
        this.image = image;
        this.routes = new PeerRoutes(
                this::peers, this::probe, loop, target -> listeners.forEach(each -> each.accept(target)));
    }

    /** @param listener receives a broker's endpoint once the calls to it are relayed; must not block */
    public void onLinkFailed(Consumer<Endpoint> listener) {
        listeners.add(listener);
    }

    /**
     * For the internal listener.
     *
     * @param heldBytesMax for the responses that wait for their callers
     */
    public ServerServiceDefinition service(long heldBytesMax) {
        return GrpcRelayService.definition(channels, this::peers, new RelayMemory(heldBytesMax));
    }

    Optional<Channel> channelTo(Endpoint target) {
        return routes.relayFor(target).map(relay -> GrpcRelayService.through(channels.to(relay), target));
    }

    void suspect(Endpoint target) {
        routes.suspect(target);
    }

    private List<Endpoint> peers() {
        return image.get().brokers().all().stream()
                .filter(broker -> broker.brokerId() != brokerId && !broker.fenced())
                .flatMap(broker -> broker.listener(BrokerRegistration.INTERNAL_LISTENER).stream())
                .toList();
    }

    private CompletableFuture<Boolean> probe(Endpoint target, @Nullable Endpoint relay) {
        Endpoint dialled = relay == null ? target : relay;
        channels.discardIfFailed(dialled);
        Channel channel = channels.to(dialled);
        var responded = new CompletableFuture<Boolean>();
        CallTimeout.set(
                        ProbeServiceGrpc.newStub(relay == null ? channel : GrpcRelayService.through(channel, target)),
                        PROBE_TIMEOUT_MS)
                .whoAreYou(WhoAreYouRequest.getDefaultInstance(), new StreamObserver<>() {
                    @Override
                    public void onNext(WhoAreYouResponse response) {}

                    @Override
                    public void onError(Throwable failure) {
                        responded.complete(false);
                    }

                    @Override
                    public void onCompleted() {
                        responded.complete(true);
                    }
                });
        return responded;
    }
}
