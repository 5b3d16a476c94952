package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ListLogDirsRequest;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.v1.BrokerLogDirs;
import io.flotilla.proto.v1.DescribeLogDirsRequest;
import io.flotilla.proto.v1.DescribeLogDirsResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Handles DescribeLogDirs by querying each broker. Thread-safe. */
final class DescribeLogDirsHandler {
    private final GrpcPeerClient peers;
    private final Supplier<MetadataImage> image;

    DescribeLogDirsHandler(GrpcPeerClient peers, Supplier<MetadataImage> image) {
        this.peers = peers;
        this.image = image;
    }

    /** Errors are reported per broker. */
    CompletionStage<DescribeLogDirsResponse> describe(DescribeLogDirsRequest request, CallContext caller) {
        MetadataImage now = image.get();
        List<Integer> brokers = request.getBrokerIdsCount() > 0
                ? request.getBrokerIdsList().stream().distinct().sorted().toList()
                : now.brokers().all().stream().map(BrokerRegistration::brokerId).toList();
        ListLogDirsRequest params = ListLogDirsRequest.newBuilder()
                .addAllTopics(request.getTopicsList())
                .build();
        List<CompletableFuture<BrokerLogDirs>> responses = brokers.stream()
                .map(broker -> peers.method(ReplicationServiceGrpc.getListLogDirsMethod())
                        .call(broker, params, peers.remainingMs(caller))
                        .handle((found, failure) -> failure == null
                                ? BrokerLogDirs.newBuilder()
                                        .setBrokerId(broker)
                                        .addAllDirs(found.getDirsList())
                                        .build()
                                : BrokerLogDirs.newBuilder()
                                        .setBrokerId(broker)
                                        .setError(Errors.toMessage(StatusErrors.ofFailure(failure)))
                                        .build()))
                .toList();
        return CompletableFutures.allAsList(responses)
                .thenApply(all ->
                        DescribeLogDirsResponse.newBuilder().addAllBrokers(all).build());
    }
}
