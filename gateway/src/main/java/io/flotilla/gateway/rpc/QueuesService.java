package io.flotilla.gateway.rpc;

import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.gateway.queue.admin.QueueAdminApi;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.grpc.ServerServiceDefinition;

/** Serves queue administration over gRPC. */
public final class QueuesService {
    private QueuesService() {}

    public static ServerServiceDefinition definition(QueueAdminApi api, String listener, Clock clock) {
        return new ServiceBuilder(QueuesServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(QueuesServiceGrpc.getCreateQueueMethod(), api::create)
                .unary(QueuesServiceGrpc.getListQueuesMethod(), (request, caller) -> api.list(caller))
                .unary(QueuesServiceGrpc.getDescribeQueueMethod(), api::describe)
                .unary(QueuesServiceGrpc.getAlterQueueMethod(), api::alter)
                .unary(QueuesServiceGrpc.getPurgeQueueMethod(), api::purge)
                .unary(QueuesServiceGrpc.getRedriveQueueMethod(), api::redrive)
                .unary(QueuesServiceGrpc.getCancelJobMethod(), api::cancel)
                .unary(QueuesServiceGrpc.getRedriveDeadLetterMethod(), api::redriveOne)
                .unary(QueuesServiceGrpc.getDeleteQueueMethod(), api::delete)
                .build();
    }
}
