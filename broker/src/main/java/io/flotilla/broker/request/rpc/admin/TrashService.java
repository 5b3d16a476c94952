package io.flotilla.broker.request.rpc.admin;

import static java.util.concurrent.CompletableFuture.supplyAsync;

import io.flotilla.broker.replication.replica.BrokerTrash;
import io.flotilla.broker.request.api.admin.TrashApi;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.TrashServiceGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.Executor;

/** Serves trash.proto over gRPC: for clients through {@link TrashApi}, and for other brokers from the disks. */
public final class TrashService {
    private TrashService() {}

    public static ServerServiceDefinition forClients(TrashApi api, String listener, Clock clock) {
        return new ServiceBuilder(TrashServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(TrashServiceGrpc.getListTrashMethod(), api::list)
                .unary(TrashServiceGrpc.getReadTrashMethod(), api::read)
                .unary(TrashServiceGrpc.getPurgeTrashMethod(), api::purge)
                .unary(TrashServiceGrpc.getReleaseTrashMethod(), api::release)
                .build();
    }

    /** @param disk runs one request at a time, and may block */
    public static ServerServiceDefinition forBrokers(BrokerTrash trash, Executor disk, Clock clock) {
        return new ServiceBuilder(TrashServiceGrpc.getServiceDescriptor(), BrokerRegistration.INTERNAL_LISTENER, clock)
                .unary(
                        TrashServiceGrpc.getListTrashMethod(),
                        (request, caller) -> supplyAsync(() -> trash.list(request), disk))
                .unary(
                        TrashServiceGrpc.getReadTrashMethod(),
                        (request, caller) -> supplyAsync(() -> trash.read(request), disk))
                .unary(
                        TrashServiceGrpc.getPurgeTrashMethod(),
                        (request, caller) -> supplyAsync(() -> trash.purge(request), disk))
                .unary(
                        TrashServiceGrpc.getReleaseTrashMethod(),
                        (request, caller) -> supplyAsync(() -> trash.release(request), disk))
                .build();
    }
}
