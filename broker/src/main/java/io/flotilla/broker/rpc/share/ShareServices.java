package io.flotilla.broker.rpc.share;

import io.flotilla.broker.api.share.PeerShareHandler;
import io.flotilla.broker.rpc.ServiceBuilder;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.ShareServiceGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.function.Consumer;

/** Serves the share requests of other brokers over gRPC. */
public final class ShareServices {

    private ShareServices() {}

    /**
     * For the internal listener only.
     *
     * @param checkCluster throws a FlotillaException for the id of another cluster
     */
    public static ServerServiceDefinition forPeers(
            PeerShareHandler handler, Consumer<String> checkCluster, Clock clock) {
        return new ServiceBuilder(ShareServiceGrpc.getServiceDescriptor(), BrokerRegistration.INTERNAL_LISTENER, clock)
                .cancellable(ShareServiceGrpc.getShareMethod(), (request, caller) -> {
                    checkCluster.accept(request.getClusterId());
                    return handler.handle(request);
                })
                .build();
    }
}
