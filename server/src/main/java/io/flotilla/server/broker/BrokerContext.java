package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.schema.SchemaCoordinatorService;
import io.flotilla.broker.membership.clock.BrokerClock;
import io.flotilla.broker.membership.controller.GrpcControllerForwarder;
import io.flotilla.broker.membership.controller.GrpcFeatureCheck;
import io.flotilla.broker.membership.metadata.AppliedMetadata;
import io.flotilla.broker.membership.metadata.KnownVoters;
import io.flotilla.broker.membership.metadata.TopicNameCache;
import io.flotilla.broker.membership.registration.ActiveController;
import io.flotilla.broker.membership.registration.GrpcControllerClient;
import io.flotilla.broker.membership.registration.ProducerIds;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.peer.GrpcRelay;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.replica.ReplicaRegistry;
import io.flotilla.broker.replication.verification.ScrubVerifier;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.data.ControllerRevision;
import io.flotilla.broker.request.api.schema.SchemaStoreClient;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.rpc.replication.ReplicaAdmission;
import io.flotilla.gateway.schema.RecordSubjects;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreServiceGrpc;
import io.flotilla.server.config.EffectiveConfig;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.StaticConfigs;
import io.flotilla.server.metrics.BrokerTraffic;
import io.flotilla.server.security.NodeSecurity;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The state and clients that the components of a broker share. */
public final class BrokerContext {
    private static final long CONTROLLER_TIMEOUT_MS = 2_000;

    final NodeConfig config;
    final BrokerClock clock;
    final BrokerPorts ports;
    final NodeSecurity security;
    final BrokerIncarnation incarnation = new BrokerIncarnation();
    final AppliedImage image = new AppliedImage();
    final TopicNameCache topicNames = new TopicNameCache();
    final InFlightCalls calls = new InFlightCalls(image);
    final ReplicaRegistry registry = new ReplicaRegistry();
    final BrokerTraffic traffic;
    final MemoryBudget budget;
    final GrpcChannels channels;

    /** Separate connections, so that no other call waits behind replicated batches. */
    final GrpcChannels replicaChannels;

    final GrpcChannels relayChannels;
    final GrpcRelay relay;
    final KnownVoters voters;
    final GrpcControllerClient controller;
    final GrpcPeerClient peers;
    final ProducerIds producerIds;
    final ScrubVerifier comparator;
    final ReplicaAdmission admission = new ReplicaAdmission(image, incarnation::epoch);
    final GrpcControllerForwarder forwarder;
    final StaticConfigs statics;
    final EffectiveConfig effective;
    final AppliedMetadata applied;
    final RevisionWaiter revisions;
    final CoordinatorHost coordinators;
    final SchemaCoordinatorService schemaCoordinator;
    final SchemaStoreClient schemaStore;

    /** Replaced before the broker starts, if it has an object store. Otherwise tiered leaders delete nothing. */
    volatile Consumer<TieredLeader> tiering;

    /** Completed before the broker starts, by the gateway, which parses schemas and is built after the replicas. */
    final CompletableFuture<RecordSubjects> recordSubjects = new CompletableFuture<>();

    public BrokerContext(NodeConfig config, BrokerPorts ports, NodeSecurity security) {
        this.security = security;
        this.config = config;
        this.ports = ports;
        this.clock = new BrokerClock(ports.clock(), config.clock());
        this.tiering = RemoteEngine.withoutStore(clock);
        this.traffic = new BrokerTraffic(clock);
        this.budget = new MemoryBudget(
                config.network().effectiveMemoryBytes(), config.network().stallMs(), clock);
        this.relayChannels = new GrpcChannels(ports.channels());
        this.relay = new GrpcRelay(config.nodeId(), relayChannels, image, ports.lookups());
        this.channels = new GrpcChannels(ports.channels(), relay);
        this.replicaChannels = new GrpcChannels(ports.channels());
        Endpoint internal = config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER);
        this.voters = new KnownVoters(
                config.quorum().controllers(),
                config.controller() || config.quorum().controllers().contains(internal) ? internal : null);
        this.controller = new GrpcControllerClient(
                channels, new ActiveController(voters), config.nodeId(), CONTROLLER_TIMEOUT_MS);
        this.peers = new GrpcPeerClient(channels, image, clock);
        this.producerIds = new ProducerIds(
                ports.control(),
                controller,
                incarnation::epoch,
                () -> image.get().featureLevel() >= FeatureRange.DISTINCT_IDS);
        this.comparator = new ScrubVerifier(config.nodeId(), peers, image, registry::find);
        var features = new GrpcFeatureCheck(config.clusterId(), voters, image, ports.channels());
        this.forwarder = new GrpcControllerForwarder(ports.control(), clock, controller, features);
        this.statics = new StaticConfigs(config);
        this.effective = new EffectiveConfig(config);
        this.applied = new AppliedMetadata(ports.metadataLoop(), List.of(), statics.forBroker());
        this.revisions = new RevisionWaiter(applied, ports.metadataLoop(), clock);
        this.coordinators = new CoordinatorHost(this);
        var schemas = coordinators.register(
                InternalTopic.SCHEMAS,
                () -> new InternalTopicCreator.Settings(1, settings().schemas().replicationFactor()),
                hosted -> new SchemaCoordinatorService(
                        hosted, () -> settings().schemas().bytesMax(), security.authorizer()::subjectsOf));
        this.schemaCoordinator = schemas.coordinator;
        var controllerRevision = new ControllerRevision(forwarder, clock);
        this.schemaStore = new SchemaStoreClient(
                schemas.serve(
                        SchemaStoreServiceGrpc.getSchemaStoreMethod(),
                        SchemaStoreRequest::getClusterId,
                        SchemaCoordinatorService::handle),
                () -> controllerRevision
                        .get()
                        .thenCompose(revision ->
                                revisions.await(revision, CallContext.internal(InternalTopic.SCHEMAS.clientId()))));
    }

    /** @param own the services that calls to this broker reach, in process */
    GrpcChannels newChannels(Supplier<List<ServerServiceDefinition>> own) {
        Endpoint self = config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER);
        var created = new GrpcChannels(
                endpoint -> endpoint.equals(self)
                        ? ports.loopback().apply(own.get())
                        : ports.channels().apply(endpoint),
                relay);
        relay.onLinkFailed(created::abortCallsTo);
        return created;
    }

    /** The configuration that is in effect now. Components read cluster keys from here, and never from the file. */
    EffectiveConfig.Values settings() {
        return effective.at(applied.image());
    }

    public BrokerClock clock() {
        return clock;
    }

    public MemoryBudget budget() {
        return budget;
    }
}
