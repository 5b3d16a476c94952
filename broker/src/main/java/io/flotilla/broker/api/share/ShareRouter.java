package io.flotilla.broker.api.share;

import io.flotilla.broker.api.InternalTopicCreator;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.peer.SharePeers;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Sends share requests to coordinators and leaders, without retries. Futures fail with a FlotillaException.
 * Thread-safe.
 */
public record ShareRouter(
        InternalTopicCreator offsetsTopic,
        CoordinatorLocator coordinators,
        SharePeers peers,
        Supplier<MetadataImage> image) {

    public static final long TIMEOUT_MS = 5_000;

    /** The first call in a cluster creates __consumer_offsets. */
    public CompletableFuture<ShareResponse> toCoordinator(ShareRequest.Builder request) {
        return offsetsTopic.ensureExists().toCompletableFuture().thenCompose(created -> {
            int broker = coordinators
                    .locate(request.getGroup())
                    .map(CoordinatorLocator.Location::state)
                    .filter(PartitionState::hasLeader)
                    .orElseThrow(() ->
                            coordinators.notCoordinator(request.getGroup()).exception())
                    .leader();
            return peers.call(broker, request, TIMEOUT_MS);
        });
    }

    public CompletableFuture<ShareResponse> toLeader(PartitionId partition, ShareRequest.Builder request) {
        return peers.call(
                image.get()
                        .topics()
                        .partition(partition)
                        .map(PartitionState::leader)
                        .orElse(PartitionState.NO_LEADER),
                request,
                TIMEOUT_MS);
    }
}
