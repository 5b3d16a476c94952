package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.transaction.MarkerSender;
import io.flotilla.broker.coordinator.transaction.TransactionCoordinatorService;
import io.flotilla.broker.coordinator.transaction.core.TransactionQuota;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.replication.partition.request.TransactionClient;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.api.transaction.CoordinatorClient;
import io.flotilla.broker.request.api.transaction.KafkaTransactionApi;
import io.flotilla.broker.request.api.transaction.PeerTransactionHandler;
import io.flotilla.broker.request.api.transaction.TransactionAdminApi;
import io.flotilla.broker.request.api.transaction.TransactionDescriptions;
import io.flotilla.broker.request.rpc.transaction.TransactionServices;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.TransactionMetrics;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.CompletableFuture;

/** This broker's transaction coordinator, and the client with which its partitions and groups call coordinators. */
final class TransactionEngine {
    final TransactionClient client;
    final TransactionQuota quota;

    private final BrokerContext base;
    private final GrpcPeerClient peers;

    final Router<ForwardTransactionRequest, ForwardTransactionResponse> router;
    final TransactionCoordinatorService coordinator;

    TransactionEngine(BrokerContext base) {
        this.base = base;
        this.peers = base.coordinators.newPeerClient();
        this.quota = new TransactionQuota(
                CoordinatorRuntime.newUsage(base.settings().transactions().bytesMax()));
        var groups = new CoordinatorLocator(InternalTopic.OFFSETS, base.image, base.image);
        // Markers create no topic: a group joins a transaction only after its topic exists.
        var markers = new Router<>(
                groups,
                () -> CompletableFuture.completedFuture(true),
                base.calls,
                peers.method(TransactionCoordinationServiceGrpc.getWriteMarkersMethod()));
        ControlLoop timers = base.ports.lookups();
        var dependencies = new TransactionCoordinatorService.Dependencies(
                new MarkerSender(markers, timers), base.producerIds::next, timers);
        var hosted = base.coordinators.register(
                InternalTopic.TRANSACTION_STATE,
                () -> base.settings().transactions().topic(),
                ports -> new TransactionCoordinatorService(
                        ports,
                        dependencies,
                        () -> base.settings().transactions().coordinator(),
                        quota));
        this.coordinator = hosted.coordinator;
        this.router = hosted.router(peers.method(TransactionCoordinationServiceGrpc.getForwardTransactionMethod()));
        this.client = new CoordinatorClient(router, peers, base.coordinators.newLoop());
    }

    /** Must be notified after the image is published, so that the retries go to the new leaders. */
    MetadataListener peerListener() {
        return change -> peers.channels()
                .abortCallsToFenced(change.before().brokers(), change.after().brokers(), base.config.nodeId());
    }

    TransactionAdminApi adminApi() {
        return new TransactionAdminApi(router, base.security.authorizer());
    }

    MetricGroup metrics() {
        return new TransactionMetrics(coordinator, quota, base.clock);
    }

    KafkaTransactionApi kafkaApi(InternalTopicCreator offsetsTopic) {
        return new KafkaTransactionApi(coordinator, router, offsetsTopic, base.security.authorizer());
    }

    /** The service that other brokers call. */
    ServerServiceDefinition internal(GroupCoordinatorService groups) {
        var descriptions = new TransactionDescriptions(
                coordinator,
                base.security.authorizer(),
                base.image,
                base.clock,
                base.ports.readers().cached());
        var handler = new PeerTransactionHandler(coordinator, groups, descriptions, base.registry::find);
        return TransactionServices.forPeers(handler, base.admission::checkCluster, base.clock);
    }
}
