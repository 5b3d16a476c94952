package io.flotilla.broker.request.rpc.admin;

import io.flotilla.broker.request.api.admin.RestoreApi;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.RestoreServiceGrpc;
import io.grpc.ServerServiceDefinition;

/** Serves {@link RestoreApi} over gRPC. */
public final class RestoreService {
    private RestoreService() {}

    public static ServerServiceDefinition definition(RestoreApi api, String listener, Clock clock) {
        return new ServiceBuilder(RestoreServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(RestoreServiceGrpc.getBeginTopicRestoreMethod(), api::begin)
                .unary(RestoreServiceGrpc.getRestoreBatchesMethod(), api::restoreBatches)
                .unary(RestoreServiceGrpc.getRestoreGroupMethod(), api::restoreGroup)
                .unary(RestoreServiceGrpc.getCompleteTopicRestoreMethod(), api::complete)
                .build();
    }
}
