package io.flotilla.gateway.queue.admin;

import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.request.api.share.ShareAdminApi;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.gateway.cluster.TopicResolver;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** Requests for the queue "jobs" that need only its leaders. */
final class QueueCalls {
    private QueueCalls() {}

    static QueueCall of(Supplier<MetadataImage> image, ManualLoop loop, Router<ShareRequest, ShareResponse> router) {
        var topics = new TopicResolver(
                image,
                CompletableFuture::new,
                CompletableFuture::new,
                (revision, caller) -> new CompletableFuture<>(),
                Authorizer.DISABLED);
        return of(image, topics, loop, router);
    }

    /** The broker and a deposed controller know only the stale image. No coordinator or leader responds. */
    @SuppressWarnings("NullAway") // the router is not reached
    static QueueCall afterFailover(MetadataImage stale, MetadataImage latest) {
        var applied = new AtomicReference<>(stale);
        var topics = new TopicResolver(
                applied::get,
                () -> CompletableFuture.completedFuture(1L),
                () -> CompletableFuture.completedFuture(2L),
                (revision, caller) -> CompletableFuture.completedFuture(
                        applied.updateAndGet(image -> revision == 2 ? latest : image)),
                Authorizer.DISABLED);
        return of(applied::get, topics, new ManualLoop(), null);
    }

    @SuppressWarnings("NullAway") // the leaders are reached through the router alone
    private static QueueCall of(
            Supplier<MetadataImage> image,
            TopicResolver topics,
            ManualLoop loop,
            Router<ShareRequest, ShareResponse> router) {
        var context = new GatewayContext(
                new Endpoint("localhost", 1),
                image,
                () -> false,
                () -> false,
                () -> false,
                List::of,
                name -> false,
                topics,
                CompletableFuture::new,
                null,
                List.of(loop),
                List.of(loop),
                new MemoryBudget(64 << 20, 10_000, loop),
                loop,
                () -> new UUID(0, 0));
        var shares = new ShareAdminApi(1, router, null, Authorizer.DISABLED);
        return new QueueCall(context, null, shares, "jobs", CallContext.internal("test"));
    }
}
