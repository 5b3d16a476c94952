package io.flotilla.gateway.rpc;

import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.gateway.consume.OutboundStreams;
import io.flotilla.gateway.kv.KvApi;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.grpc.ServerServiceDefinition;

/** Serves the key-value store over gRPC. */
public final class KvServices {
    private KvServices() {}

    public static ServerServiceDefinition forClients(KvApi kv, OutboundStreams streams, String listener, Clock clock) {
        return new ServiceBuilder(KvServiceGrpc.getServiceDescriptor(), listener, clock)
                        .unary(KvServiceGrpc.getGetMethod(), kv::get)
                        .unary(KvServiceGrpc.getListMethod(), kv::list)
                        .unary(KvServiceGrpc.getPutMethod(), kv::put)
                        .unary(KvServiceGrpc.getDeleteMethod(), kv::delete)
                        .unary(KvServiceGrpc.getTxnMethod(), kv::txn)
                        .unary(KvServiceGrpc.getTxnBatchMethod(), kv::txnBatch)
                        .stream(
                                KvServiceGrpc.getWatchKeysMethod(),
                                (call, caller) -> new ServerStreamCall<>(
                                        call,
                                        new CallSink<>(call),
                                        (request, sink) -> streams.watch(kv, request, caller, sink)))
                        .unary(KvServiceGrpc.getGrantLeaseMethod(), kv::grant)
                        .unary(KvServiceGrpc.getKeepAliveMethod(), kv::keepAlive)
                        .unary(KvServiceGrpc.getRevokeLeaseMethod(), kv::revoke)
                        .cancellable(KvServiceGrpc.getLockMethod(), kv::lock)
                        .unary(KvServiceGrpc.getUnlockMethod(), kv::unlock)
                        .unary(KvServiceGrpc.getDescribeStoreMethod(), (request, caller) -> kv.describe(caller))
                        .build();
    }
}
