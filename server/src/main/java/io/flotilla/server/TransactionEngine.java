package io.flotilla.server;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.PartitionShardLog;
import io.flotilla.broker.coordinator.transaction.MarkerSender;
import io.flotilla.broker.coordinator.transaction.TransactionCoordinatorService;
import io.flotilla.broker.coordinator.transaction.core.TransactionQuota;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.membership.metadata.MetadataListener;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.peer.controller.GrpcControllerForwarder;
import io.flotilla.broker.replication.partition.request.TransactionClient;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.api.InternalTopicGrower;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.transaction.CoordinatorClient;
import io.flotilla.broker.request.api.transaction.KafkaTransactionApi;
import io.flotilla.broker.request.api.transaction.PeerTransactionHandler;
import io.flotilla.broker.request.api.transaction.TransactionAdminApi;
import io.flotilla.broker.request.api.transaction.TransactionDescriptions;
import io.flotilla.broker.request.rpc.replication.ReplicaAdmission;
import io.flotilla.broker.request.rpc.transaction.TransactionServices;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import io.flotilla.server.config.Transactions;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.TransactionMetrics;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * This broker's transaction coordinator with its event loop, and the client with which its partitions and groups call
 * coordinators. Stopped before the partitions.
 */
final class TransactionEngine {
    final TransactionClient client;
    final TransactionQuota quota;

    private final BrokerContext base;
    private final CoordinatorLocator locator;
    private final PartitionLoop loop;
    /** Separate from the broker's other channels, so that markers do not wait behind replicated batches. */
    private final GrpcChannels channels;

    final Router<ForwardTransactionRequest, ForwardTransactionResponse> router;
    private final TransactionCoordinatorService coordinator;

    /** @param ownService the result of {@link #internal}, for this broker's calls to itself */
    TransactionEngine(
            BrokerContext base,
            Supplier<ServerServiceDefinition> ownService,
            Supplier<InternalTopicCreator> topicCreator) {
        this.base = base;
        Transactions config = base.config.transactions();
        InternalTopic topic = InternalTopic.TRANSACTION_STATE;
        Endpoint self = base.config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER);
        this.locator = new CoordinatorLocator(topic, base.image, base.image);
        this.loop = new PartitionLoop(LoopSettings.defaults(), base.clock);
        this.channels = new GrpcChannels(endpoint -> endpoint.equals(self)
                ? base.ports.loopback().apply(List.of(ownService.get()))
                : base.ports.channels().apply(endpoint));
        var peers = new GrpcPeerClient(channels, base.image, base.clock);
        this.router = new Router<>(
                locator,
                () -> topicCreator.get().ensureExists(),
                base.calls,
                peers.method(TransactionCoordinationServiceGrpc.getForwardTransactionMethod()));
        this.client = new CoordinatorClient(router, peers, loop);
        this.quota = new TransactionQuota(config.bytesMax());
        var groups = new CoordinatorLocator(InternalTopic.OFFSETS, base.image, base.image);
        // Markers create no topic: a group joins a transaction only after its topic exists.
        var markers = new Router<>(
                groups,
                () -> CompletableFuture.completedFuture(true),
                base.calls,
                peers.method(TransactionCoordinationServiceGrpc.getWriteMarkersMethod()));
        ControlLoop timers = base.ports.lookups();
        this.coordinator = new TransactionCoordinatorService(
                new CoordinatorRuntime.Ports(
                        base.config.nodeId(),
                        loop,
                        base.clock,
                        PartitionShardLog.factory(
                                topic, base.registry::find, base.ports.readers().cached(), base.clock),
                        locator),
                new TransactionCoordinatorService.Dependencies(
                        new MarkerSender(markers, timers), base.producerIds::next, timers),
                config.coordinator(),
                quota);
    }

    PartitionLoop loop() {
        return loop;
    }

    /** Must be notified of a metadata change before the listeners that look up coordinators. */
    MetadataListener listener() {
        return coordinator;
    }

    /** Must be notified after the image is published, so that the retries go to the new leaders. */
    MetadataListener peerListener() {
        return change -> channels.abortCallsToFenced(
                change.before().brokers(), change.after().brokers(), base.config.nodeId());
    }

    MetadataListener stateTopicGrower() {
        return new InternalTopicGrower(
                InternalTopic.TRANSACTION_STATE,
                new GrpcControllerForwarder(base.ports.control(), base.clock, base.controller),
                base.ports.metadataLoop(),
                base.config.transactions().topic().replicationFactor());
    }

    InternalTopicCreator topicCreator(GrpcControllerForwarder controller, RevisionWaiter revisions) {
        return new InternalTopicCreator(
                InternalTopic.TRANSACTION_STATE,
                controller,
                revisions,
                base.image,
                new InternalTopicCreator.Environment(base.clock, base.ports.uuids()),
                base.config.transactions().topic());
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
    ServerServiceDefinition internal(GroupCoordinatorService groups, ReplicaAdmission admission) {
        var descriptions = new TransactionDescriptions(
                coordinator,
                base.security.authorizer(),
                base.image,
                base.clock,
                base.ports.readers().cached());
        var handler = new PeerTransactionHandler(coordinator, groups, descriptions, base.registry::find);
        return TransactionServices.forPeers(handler, admission::checkCluster, base.clock);
    }

    /** Fails the pending requests, then closes the loop. */
    void stop() {
        coordinator.stop(loop::close);
    }

    void close() {
        channels.close();
    }
}
