package io.flotilla.mirror.rpc;

import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.mirror.MirrorApi;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.MirrorPeerServiceGrpc;
import io.flotilla.proto.v1.MirrorServiceGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.function.Consumer;

/** Serves {@link MirrorApi} over gRPC. */
public final class MirrorServices {
    private MirrorServices() {}

    public static ServerServiceDefinition forClients(MirrorApi api, String listener, Clock clock) {
        return new ServiceBuilder(MirrorServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(MirrorServiceGrpc.getCheckMirrorMethod(), api::check)
                .unary(MirrorServiceGrpc.getCreateMirrorMethod(), api::create)
                .unary(MirrorServiceGrpc.getDescribeMirrorsMethod(), api::describe)
                .unary(MirrorServiceGrpc.getAlterMirrorMethod(), api::alter)
                .unary(MirrorServiceGrpc.getPromoteMirrorMethod(), api::promote)
                .unary(MirrorServiceGrpc.getDeleteMirrorMethod(), api::delete)
                .build();
    }

    /** @param checkCluster throws a FlotillaException for the id of another cluster */
    public static ServerServiceDefinition forPeers(MirrorApi api, Consumer<String> checkCluster, Clock clock) {
        return new ServiceBuilder(
                        MirrorPeerServiceGrpc.getServiceDescriptor(), BrokerRegistration.INTERNAL_LISTENER, clock)
                .unary(MirrorPeerServiceGrpc.getMirrorProgressMethod(), (request, caller) -> {
                    checkCluster.accept(request.getClusterId());
                    return api.progress(request, caller);
                })
                .build();
    }
}
