package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.share.QueueSweeper;
import io.flotilla.broker.coordinator.share.RetentionPoller;
import io.flotilla.broker.coordinator.share.SharePartitionManager;
import io.flotilla.broker.coordinator.share.SharePorts;
import io.flotilla.broker.coordinator.share.ShareQuota;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.request.api.group.PartitionLagClient;
import io.flotilla.broker.request.api.share.KafkaShareApi;
import io.flotilla.broker.request.api.share.PeerShareHandler;
import io.flotilla.broker.request.api.share.ShareAdminApi;
import io.flotilla.broker.request.api.share.ShareWorkers;
import io.flotilla.broker.request.rpc.share.ShareServices;
import io.flotilla.gateway.json.FilterSchemas;
import io.flotilla.gateway.publish.DeadLetterPublisher;
import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.gateway.schema.SchemaSource;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.internal.v1.ShareServiceGrpc;
import io.flotilla.server.metrics.MetricGroup;
import java.util.concurrent.CompletableFuture;

/** The share partitions that this broker leads, and the router with which it reaches those of other brokers. */
final class ShareEngine {

    final ShareQuota quota;
    final Router<ShareRequest, ShareResponse> router;
    final SharePartitionManager partitions;
    final RetentionPoller retention;
    final QueueSweeper sweeper;
    final KafkaShareApi kafka;
    final ShareAdminApi admin;

    private final PeerShareHandler handler;

    ShareEngine(BrokerContext base, GroupEngine groups, PublishApi publish, SchemaSource schemas) {
        this.quota = new ShareQuota(base.settings().groups().quota().shareBytesMax());
        this.router = groups.hosted.router(ShareServiceGrpc.getShareMethod(), this::handle);
        this.partitions = new SharePartitionManager(
                new SharePorts(
                        base.config.nodeId(),
                        base.clock,
                        base.image,
                        base.registry::find,
                        base.ports.readers(),
                        this::toCoordinator,
                        new DeadLetterPublisher(publish, base.image, base.security.authorizer()),
                        new FilterSchemas(schemas, base.clock),
                        quota),
                base.ports.gatewayLoops());
        this.retention = new RetentionPoller(this::toCoordinator, base.ports.lookups(), quota.limitBytes() / 4);
        var workers = new ShareWorkers(base.clock);
        this.kafka = new KafkaShareApi(groups.shards, partitions, base.security.authorizer(), base.image, workers);
        this.sweeper = new QueueSweeper(partitions);
        this.handler = new PeerShareHandler(
                groups.shards,
                partitions,
                base.ports.readers(),
                new MemoryPool(base.budget.limitBytes() / 16, base.budget::addPooled),
                workers);
        base.coordinators.addService(ShareServices.forPeers(handler, base.admission::checkCluster, base.clock));
        this.admin = new ShareAdminApi(
                base.config.nodeId(),
                router,
                new PartitionLagClient(base.peers, base.calls),
                base.security.authorizer());
    }

    CompletableFuture<ShareResponse> toCoordinator(ShareRequest.Builder request) {
        return router.toCoordinator(request.getGroup(), request.build());
    }

    private CompletableFuture<ShareResponse> handle(ShareRequest request) {
        return handler.handle(request);
    }

    MetricGroup metrics() {
        return readings -> {
            readings.gauge(
                    "share_partitions_bytes", "Estimated heap of the share partitions led here.", quota.usedBytes());
            readings.gauge(
                    "share_partitions_limit_bytes", "The value of share.partitions.max.bytes.", quota.limitBytes());
            readings.gauge(
                    "share_batch_cache_bytes",
                    "Estimated heap of the batches that groups with a filter share.",
                    partitions.cachedBytes());
        };
    }
}
