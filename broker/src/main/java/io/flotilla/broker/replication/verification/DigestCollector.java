package io.flotilla.broker.replication.verification;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;

/**
 * Collects digests of the committed range that all replicas of a partition hold. If the ranges of the first round
 * differ, a second round digests their intersection. Thread-safe.
 *
 * @param cancelled no round starts once it is true
 */
record DigestCollector(GrpcPeerClient peers, BooleanSupplier cancelled) {

    /** If the replica could not be read, its digest holds the error. */
    record BrokerDigest(int brokerId, DigestReplicaResponse digest) {
        BrokerDigest withMore(boolean more) {
            return new BrokerDigest(brokerId, digest.toBuilder().setMore(more).build());
        }
    }

    /**
     * The resulting ranges can still differ, because retention may delete records between the rounds.
     *
     * @param params the widest range to digest
     */
    CompletableFuture<List<BrokerDigest>> of(List<Integer> brokers, DigestReplicaRequest params, long timeoutMs) {
        return round(brokers, params, timeoutMs).thenCompose(first -> {
            List<DigestReplicaResponse> read = first.stream()
                    .map(BrokerDigest::digest)
                    .filter(digest -> !digest.hasError())
                    .toList();
            long start = read.stream()
                    .mapToLong(DigestReplicaResponse::getStartOffset)
                    .max()
                    .orElse(0);
            long end = Math.max(
                    start,
                    read.stream()
                            .mapToLong(DigestReplicaResponse::getEndOffset)
                            .min()
                            .orElse(0));
            if (haveSameRange(first)) {
                return CompletableFuture.completedFuture(first);
            }
            boolean more = end > start && read.stream().anyMatch(DigestReplicaResponse::getMore);
            DigestReplicaRequest common = params.toBuilder()
                    .setStartOffset(start)
                    .setEndOffset(end)
                    .clearBytesMax()
                    .build();
            return round(brokers, common, timeoutMs)
                    .thenApply(second -> second.stream()
                            .map(response -> response.withMore(more))
                            .toList());
        });
    }

    /** Whether all readable replicas digested the same offsets. */
    static boolean haveSameRange(List<BrokerDigest> responses) {
        return isSame(responses, DigestReplicaResponse::getStartOffset)
                && isSame(responses, DigestReplicaResponse::getEndOffset);
    }

    private static boolean isSame(List<BrokerDigest> responses, ToLongFunction<DigestReplicaResponse> offset) {
        return responses.stream()
                        .map(BrokerDigest::digest)
                        .filter(digest -> !digest.hasError())
                        .mapToLong(offset)
                        .distinct()
                        .count()
                < 2;
    }

    private CompletableFuture<List<BrokerDigest>> round(
            List<Integer> brokers, DigestReplicaRequest params, long timeoutMs) {
        if (cancelled.getAsBoolean()) {
            return CompletableFuture.failedFuture(new CancellationException());
        }
        return CompletableFutures.allAsList(brokers.stream()
                .map(broker -> peers.method(ReplicationServiceGrpc.getDigestReplicaMethod())
                        .call(broker, params, timeoutMs)
                        .handle((digest, failure) -> failure == null
                                ? new BrokerDigest(broker, digest)
                                : failed(broker, StatusErrors.ofFailure(failure))))
                .toList());
    }

    static BrokerDigest failed(int broker, FlotillaError error) {
        return new BrokerDigest(
                broker,
                DigestReplicaResponse.newBuilder()
                        .setError(Errors.toMessage(error))
                        .build());
    }
}
