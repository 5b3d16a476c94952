package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.GetTrafficRequest;
import io.flotilla.proto.internal.v1.GetTrafficResponse;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/** Collects the traffic counters of all unfenced brokers. Thread-safe. */
record DescribeTrafficHandler(GrpcPeerClient peers, Supplier<MetadataImage> image) {
    /** By broker id. Omits a broker that does not respond. */
    CompletionStage<SortedMap<Integer, GetTrafficResponse>> describe(CallContext caller) {
        MetadataImage now = image.get();
        var request = GetTrafficRequest.getDefaultInstance();
        SortedMap<Integer, GetTrafficResponse> totals = new ConcurrentSkipListMap<>();
        CompletableFuture<?>[] responses = now.brokers().all().stream()
                .filter(broker -> !broker.fenced())
                .map(BrokerRegistration::brokerId)
                .map(broker -> peers.method(ReplicationServiceGrpc.getGetTrafficMethod())
                        .call(broker, request, peers.remainingMs(caller))
                        .thenAccept(response -> totals.put(broker, response)))
                .toArray(CompletableFuture[]::new);
        return CompletableFuture.allOf(responses).handle((done, failure) -> totals);
    }
}
