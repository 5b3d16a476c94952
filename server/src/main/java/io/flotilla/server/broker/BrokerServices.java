package io.flotilla.server.broker;

import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.replication.isr.LastContactTimes;
import io.flotilla.broker.request.api.admin.AdminApi;
import io.flotilla.broker.request.api.admin.LogLevels;
import io.flotilla.broker.request.api.admin.RestoreApi;
import io.flotilla.broker.request.api.admin.StaticBrokerConfig;
import io.flotilla.broker.request.api.admin.TrashApi;
import io.flotilla.broker.request.api.data.ControllerRevision;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.MetadataPartitionResolver;
import io.flotilla.broker.request.api.data.MirrorLogs;
import io.flotilla.broker.request.api.data.PartitionLookup;
import io.flotilla.broker.request.api.data.ProducerIdSource;
import io.flotilla.broker.request.api.data.RackAwareReplicaSelector;
import io.flotilla.broker.request.api.data.RequestEvents;
import io.flotilla.broker.request.api.data.StreamLimits;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.api.kv.KvStoreClient;
import io.flotilla.broker.request.api.metadata.CutOffDetector;
import io.flotilla.broker.request.api.metadata.IsolationDetector;
import io.flotilla.broker.request.api.metadata.MetadataApi;
import io.flotilla.broker.request.api.metadata.WatchManager;
import io.flotilla.broker.request.api.transaction.KafkaTransactionApi;
import io.flotilla.broker.request.api.transaction.TransactionAdminApi;
import io.flotilla.broker.request.api.transaction.TransactionApi;
import io.flotilla.broker.request.network.ForwardedProduceCall;
import io.flotilla.broker.request.network.LargeResponses;
import io.flotilla.broker.request.rpc.admin.AdminService;
import io.flotilla.broker.request.rpc.admin.ControllerProxyService;
import io.flotilla.broker.request.rpc.admin.MetadataService;
import io.flotilla.broker.request.rpc.admin.RestoreService;
import io.flotilla.broker.request.rpc.admin.TrashService;
import io.flotilla.broker.request.rpc.data.LogService;
import io.flotilla.broker.request.rpc.group.GroupsService;
import io.flotilla.broker.request.rpc.replication.ProbeService;
import io.flotilla.broker.request.rpc.replication.ReplicationService;
import io.flotilla.broker.request.rpc.share.ShareServices;
import io.flotilla.broker.request.rpc.transaction.TransactionServices;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.TopicResolver;
import io.flotilla.gateway.consume.OutboundStreams;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.gateway.kv.KvApi;
import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.gateway.publish.TransactApi;
import io.flotilla.gateway.queue.QueueApi;
import io.flotilla.gateway.queue.admin.QueueAdminApi;
import io.flotilla.gateway.rpc.GrpcTransports;
import io.flotilla.gateway.rpc.KvServices;
import io.flotilla.gateway.rpc.QueuesService;
import io.flotilla.gateway.rpc.SchemaService;
import io.flotilla.gateway.rpc.StreamService;
import io.flotilla.gateway.schema.RecordSubjects;
import io.flotilla.gateway.schema.SchemaApi;
import io.flotilla.gateway.schema.SchemaResolver;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.proto.internal.v1.CoordinationServiceGrpc;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerKey;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/** A broker's request layer, and its gRPC services by listener. */
final class BrokerServices {
    private static final String CLIENT = BrokerRegistration.CLIENT_LISTENER;
    private static final String INTERNAL = BrokerRegistration.INTERNAL_LISTENER;

    final MetadataApi metadata;
    final IsolationDetector isolation;
    final CutOffDetector cutOff;
    final AdminApi admin;
    final GroupApi groups;
    final TransactionApi transactions;
    final KafkaTransactionApi kafkaTransactions;
    final TransactionAdminApi transactionAdmin;
    final TopicResolver topics;
    final ProducerIdSource ids;
    final DataPath clientPath;
    final PublishApi publish;
    final TransactApi transact;
    final OutboundStreams streams;
    final ShareEngine shares;
    final QueueApi queues;
    final QueueAdminApi queueAdmin;
    final KvApi kv;
    final GrpcTransports transports;
    final SchemaApi schemas;
    final List<ServerServiceDefinition> client;
    final List<ServerServiceDefinition> internal;

    /** Separate from the broker's other channels, so that client traffic does not delay heartbeats and replication. */
    final GrpcChannels gatewayChannels;

    BrokerServices(
            BrokerContext base,
            ReplicaEngine engine,
            GroupEngine coordinator,
            TransactionEngine transactionEngine,
            KvStoreClient kvStore,
            WatchManager watch,
            StreamLimits rpc,
            Optional<RemoteEngine> remote) {
        this.ids = base.producerIds::next;
        var lookups =
                new PartitionLookup.Ports(base.ports.lookups(), new ControllerRevision(base.forwarder, base.clock));
        this.metadata = new MetadataApi(
                base.applied,
                base.revisions,
                watch,
                base.forwarder,
                base.security.authorizer(),
                new LargeResponses(base.ports.largeResponses(), base.budget));
        this.groups = coordinator.api();
        this.isolation = isolationDetector(base);
        this.cutOff = cutOffDetector(base);
        this.transactions =
                new TransactionApi(transactionEngine.router, kvStore, isolation, base.security.authorizer());
        this.transactionAdmin = transactionEngine.adminApi();
        this.kafkaTransactions = transactionEngine.kafkaApi(coordinator.hosted.topicCreator);

        DataPath gatewayPath = path(base, lookups, rpc, INTERNAL, base.traffic.ofClients());
        var forwardedLogs = new LogService(gatewayPath, ids, base.ports.messages()).definition();
        var forwardedGroups = GroupsService.definition(groups, INTERNAL, base.clock);
        Endpoint self =
                Objects.requireNonNull(base.config.listeners().advertised().get(INTERNAL));
        this.gatewayChannels = base.newChannels(() -> ownServices(base, forwardedLogs, forwardedGroups));
        this.transports = transports(base, self, gatewayPath, coordinator);
        this.topics = topicResolver(base, lookups);
        GatewayContext gateway = gateway(base, self, engine);
        SchemaResolver resolver = SchemaResolver.create(
                gateway, base.schemaStore, base.security.authorizer(), base.ports.schemaWorkers());
        base.recordSubjects.complete(new RecordSubjects(resolver));
        JsonContext json = JsonContext.of(resolver, base.ports.schemaWorkers(), base.budget);
        this.publish = new PublishApi(gateway, json);
        this.transact = new TransactApi(gateway, json, transactions);
        this.streams = new OutboundStreams(gateway, json);
        this.shares = new ShareEngine(base, coordinator, publish, resolver);
        this.schemas = SchemaApi.create(resolver, shares.admin::topicsOf);
        this.admin = adminApi(base, remote);
        this.queues = new QueueApi(gateway, json, shares.router, base.security.authorizer());
        this.queueAdmin = new QueueAdminApi(gateway, admin, groups, shares.admin, queues, publish);
        this.kv = new KvApi(gateway, kvStore, base.security.authorizer());
        this.clientPath = path(base, lookups, rpc, CLIENT, base.traffic.ofClients());
        this.client = clientServices(base);
        this.internal = List.of(
                replication(base, engine, path(base, lookups, rpc, INTERNAL, base.traffic.ofFollowers())),
                probeService(base).bindService(),
                new ControllerProxyService(base.controller).bindService(),
                ForwardedProduceCall.intercept(forwardedLogs, base.budget),
                TrashService.forBrokers(engine.trash(), base.ports.readers().newQueue(), base.clock),
                forwardedGroups);
    }

    private static TopicResolver topicResolver(BrokerContext base, PartitionLookup.Ports lookups) {
        return new TopicResolver(
                base.applied::image,
                lookups.controllerRevision(),
                ControllerRevision.confirmed(base.forwarder, base.clock),
                base.revisions::await,
                base.security.authorizer());
    }

    private ProbeService probeService(BrokerContext base) {
        return new ProbeService(
                base.config.nodeId(),
                base.ports.incarnation(),
                base.statics.report(),
                base.ports.clock(),
                cutOff::onContact);
    }

    private AdminApi adminApi(BrokerContext base, Optional<RemoteEngine> remote) {
        return new AdminApi(
                base.forwarder,
                base.revisions,
                base.peers,
                base.calls,
                base.image,
                configs(base.config),
                logLevels(),
                base.clock,
                base.ports.lookups(),
                base.security.authorizer(),
                base.security.quotas(),
                shares.admin::topicsOf,
                shares::toCoordinator,
                schemas.filterCheck(),
                remote.map(RemoteEngine::generationPorts));
    }

    private RestoreApi restoreApi(BrokerContext base) {
        var coordinators = shares.admin.router().with(base.peers.method(CoordinationServiceGrpc.getCoordinateMethod()));
        return new RestoreApi(
                admin,
                new RestoreApi.Ports(
                        base.forwarder,
                        base.revisions,
                        base.applied::image,
                        base.security.authorizer(),
                        new MirrorLogs(clientPath),
                        coordinators::toCoordinator,
                        base.ports.uuids(),
                        base.ports.mirrorConverters(),
                        base.config
                                .remote()
                                .map(remote -> remote.settings().objectBytes())
                                .orElse(0)));
    }

    private static IsolationDetector isolationDetector(BrokerContext base) {
        long sessionNanos =
                TimeUnit.MILLISECONDS.toNanos(base.config.replication().sessionTimeoutMs());
        return new IsolationDetector(base.config.nodeId(), sessionNanos, base.incarnation, base.clock);
    }

    private CutOffDetector cutOffDetector(BrokerContext base) {
        return new CutOffDetector(
                isolation,
                base.applied,
                base.peers.method(ProbeServiceGrpc.getWhoAreYouMethod()),
                base.ports.metadataLoop(),
                base.config.replication().probeTimeoutMs());
    }

    /** What the gateway may call on its own broker, for a caller. No listener serves this list. */
    private List<ServerServiceDefinition> ownServices(
            BrokerContext base, ServerServiceDefinition logs, ServerServiceDefinition groupService) {
        return List.of(
                logs,
                groupService,
                AdminService.definition(admin, INTERNAL, base.clock),
                MetadataService.definition(metadata, INTERNAL, base.clock),
                ShareServices.forClients(shares.admin, INTERNAL, base.clock),
                TrashService.forClients(trashApi(base), INTERNAL, base.clock));
    }

    private static TrashApi trashApi(BrokerContext base) {
        return new TrashApi(
                base.peers,
                base.security.authorizer(),
                new ControllerRevision(base.forwarder, base.clock),
                ControllerRevision.confirmed(base.forwarder, base.clock));
    }

    private GrpcTransports transports(BrokerContext base, Endpoint self, DataPath path, GroupEngine coordinator) {
        return new GrpcTransports(
                self,
                path,
                base.ports.messages(),
                gatewayChannels,
                metadata,
                base.image,
                coordinator.hosted.locator,
                base.calls);
    }

    private GatewayContext gateway(BrokerContext base, Endpoint self, ReplicaEngine engine) {
        return new GatewayContext(
                self,
                base.applied::image, // not base.image, which is updated separately and can lag behind this one
                () -> cutOff.isCutOff() || isolation.isControllerLost(),
                cutOff::isCutOff,
                () -> base.incarnation.confirmedGeneration() == LastContactTimes.UNCONFIRMED,
                () -> engine.fetcher().unreachableBrokers(2 * isolation.sessionNanos()),
                name -> isolation.isIsolatedLeader(base.applied.image(), name.topic(), name.partition()),
                topics,
                ids,
                transports,
                base.ports.gatewayLoops(),
                base.ports.publishLoops(),
                base.budget,
                base.clock,
                base.ports.uuids());
    }

    private List<ServerServiceDefinition> clientServices(BrokerContext base) {
        return List.of(
                StreamService.definition(publish, transact, streams, queues, CLIENT, base.clock),
                new LogService(clientPath, ids, base.ports.messages()).definition(),
                AdminService.definition(admin, CLIENT, base.clock),
                AdminService.quorumDefinition(admin, CLIENT, base.clock),
                AdminService.securityDefinition(admin.security(), CLIENT, base.clock),
                RestoreService.definition(restoreApi(base), CLIENT, base.clock),
                TrashService.forClients(trashApi(base), CLIENT, base.clock),
                MetadataService.definition(metadata, CLIENT, base.clock),
                GroupsService.definition(groups, CLIENT, base.clock),
                KvServices.forClients(kv, streams, CLIENT, base.clock),
                SchemaService.definition(schemas, CLIENT, base.clock),
                QueuesService.definition(queueAdmin, CLIENT, base.clock),
                ShareServices.forClients(shares.admin, CLIENT, base.clock),
                TransactionServices.forClients(transactions, transactionAdmin, CLIENT, base.clock));
    }

    private static ServerServiceDefinition replication(BrokerContext base, ReplicaEngine engine, DataPath path) {
        var logDirs = new ReplicationService.LogDirAccess(
                engine::directories,
                engine.moves()::move,
                base.image,
                base.ports.readers().newQueue());
        return new ReplicationService(
                        path,
                        base.admission,
                        engine.streams(),
                        logDirs,
                        base.comparator,
                        base.traffic::totals,
                        base.revisions::awaitBestEffort)
                .definition();
    }

    /** An application that embeds the test kit may not have Logback. */
    private static LogLevels logLevels() {
        return LoggerFactory.getILoggerFactory().getClass().getName().startsWith("ch.qos.logback.")
                ? new LogbackLevels()
                : LogLevels.NONE;
    }

    private static StaticBrokerConfig configs(NodeConfig config) {
        return new StaticBrokerConfig(
                config.nodeId(),
                settings(config.settings()),
                settings(config.storage().logs().ofTopics()));
    }

    private static List<StaticBrokerConfig.Setting> settings(List<NodeConfig.Setting> settings) {
        return settings.stream()
                .map(one -> new StaticBrokerConfig.Setting(
                        one.key(),
                        one.value(),
                        one.given(),
                        ServerKey.named(one.key())
                                .flatMap(ServerKey::defaultValue)
                                .orElse("")))
                .toList();
    }

    private static DataPath path(
            BrokerContext base,
            PartitionLookup.Ports lookups,
            StreamLimits rpc,
            String listener,
            RequestEvents events) {
        return new DataPath(
                new MetadataPartitionResolver(base.config.nodeId(), base.image, base.registry::find, base.image),
                lookups,
                base.clock,
                base.ports.readers(),
                rpc,
                listener,
                events,
                base.security.authorizer(),
                new RackAwareReplicaSelector(base.config.replication().followerFetching(), isolationDetector(base)));
    }
}
