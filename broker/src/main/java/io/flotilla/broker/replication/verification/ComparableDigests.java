package io.flotilla.broker.replication.verification;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.verification.DigestCollector.BrokerDigest;
import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.FinishedShareOffsets;
import io.flotilla.proto.internal.v1.ReadFinishedOffsets;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Collects digests that are equal on healthy replicas. Each replica of a queue removes finished records on its own, so
 * a cleaned range whose bytes differ is digested again without those records. Thread-safe.
 */
record ComparableDigests(
        DigestCollector collector, Function<ShareRequest.Builder, CompletableFuture<ShareResponse>> shareCoordinator) {
    /** A record can be finished and removed between the coordinator's response and a replica's digest. */
    private static final int ATTEMPTS = 3;

    /** @param groups the topic's retention.share.groups */
    CompletableFuture<List<BrokerDigest>> of(
            List<Integer> brokers, DigestReplicaRequest params, List<String> groups, CallContext caller) {
        return collect(brokers, params, caller).thenCompose(stored -> {
            List<DigestReplicaResponse> read = readable(stored);
            if (groups.isEmpty() || agree(stored) || read.stream().noneMatch(DigestReplicaResponse::getCleaned)) {
                return CompletableFuture.completedFuture(stored);
            }
            DigestReplicaRequest range = params.toBuilder()
                    .setStartOffset(read.get(0).getStartOffset())
                    .setEndOffset(read.get(0).getEndOffset())
                    .clearBytesMax()
                    .build();
            boolean more = read.stream().anyMatch(DigestReplicaResponse::getMore);
            return ofUnfinished(brokers, range, groups, caller, ATTEMPTS)
                    .thenApply(digests -> digests.stream()
                            .map(digest -> digest.withMore(more))
                            .toList())
                    .exceptionally(failure -> brokers.stream()
                            .map(broker -> DigestCollector.failed(broker, StatusErrors.ofFailure(failure)))
                            .toList());
        });
    }

    private CompletableFuture<List<BrokerDigest>> ofUnfinished(
            List<Integer> brokers, DigestReplicaRequest range, List<String> groups, CallContext caller, int attempts) {
        return CompletableFutures.allAsList(
                        groups.stream().map(group -> finished(group, range)).toList())
                .thenCompose(finished -> collect(
                        brokers, range.toBuilder().addAllFinished(finished).build(), caller))
                .thenCompose(digests -> agree(digests) || attempts == 1
                        ? CompletableFuture.completedFuture(digests)
                        : ofUnfinished(brokers, range, groups, caller, attempts - 1));
    }

    private CompletableFuture<FinishedShareOffsets> finished(String group, DigestReplicaRequest range) {
        long pages = range.getEndOffset() / FinishedOffsets.PAGE_OFFSETS
                - range.getStartOffset() / FinishedOffsets.PAGE_OFFSETS
                + 1;
        var read =
                ReadFinishedOffsets.newBuilder().setMaxPages((int) Math.min(pages, FinishedOffsetMessages.PAGES_MAX));
        read.getFromBuilder()
                .setTopicId(range.getTopicId())
                .setPartition(range.getPartition())
                .setOffset(range.getStartOffset());
        return shareCoordinator
                .apply(ShareRequest.newBuilder().setGroup(group).setReadFinished(read))
                .thenApply(ShareResponse::getFinished);
    }

    private CompletableFuture<List<BrokerDigest>> collect(
            List<Integer> brokers, DigestReplicaRequest params, CallContext caller) {
        return collector.of(brokers, params, collector.peers().remainingMs(caller));
    }

    private static boolean agree(List<BrokerDigest> digests) {
        return readable(digests).stream()
                        .map(DigestReplicaResponse::getSha256)
                        .distinct()
                        .count()
                < 2;
    }

    private static List<DigestReplicaResponse> readable(List<BrokerDigest> digests) {
        return digests.stream()
                .map(BrokerDigest::digest)
                .filter(digest -> !digest.hasError())
                .toList();
    }
}
