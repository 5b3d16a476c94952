package io.flotilla.broker.request.api.share;

import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.SharePeers;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Sends share requests to coordinators and leaders, without retries. Futures fail with a FlotillaException.
 * Thread-safe.
 */
public record ShareRouter(
        InternalTopicCreator offsetsTopic,
        CoordinatorLocator coordinators,
        SharePeers peers,
        Supplier<MetadataImage> image,
        ControlLoop timers) {

    public static final long TIMEOUT_MS = 5_000;

    private static final long COORDINATOR_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The first call in a cluster creates __consumer_offsets. */
    public CompletableFuture<ShareResponse> toCoordinator(ShareRequest.Builder request) {
        String group = request.getGroup();
        return offsetsTopic.ensureExists().toCompletableFuture().thenCompose(created -> {
            int broker = coordinatorOf(group);
            if (broker == PartitionState.NO_LEADER) {
                throw coordinators.notCoordinator(group).exception();
            }
            CompletableFuture<ShareResponse> response = peers.call(broker, request, TIMEOUT_MS);
            failWhenReplaced(group, broker, response);
            return response;
        });
    }

    private int coordinatorOf(String group) {
        return coordinators
                .locate(group)
                .map(location -> location.state().leader())
                .orElse(PartitionState.NO_LEADER);
    }

    /**
     * A dead host does not close its connections. Waiting for the timeout would pause delivery, and franz-go gives up
     * its share session, and so its locks, when a fetch is 5 s late.
     */
    private void failWhenReplaced(String group, int broker, CompletableFuture<ShareResponse> response) {
        ControlLoop.Timer timer = timers.after(COORDINATOR_CHECK_NANOS, () -> {
            if (coordinatorOf(group) == broker) {
                failWhenReplaced(group, broker, response);
            } else {
                response.completeExceptionally(FlotillaError.unknown(
                                ErrorCode.REQUEST_TIMED_OUT,
                                "broker " + broker + " did not respond, and is no longer the group's coordinator")
                        .exception());
            }
        });
        var unused = response.whenComplete((done, failure) -> timer.cancel());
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
