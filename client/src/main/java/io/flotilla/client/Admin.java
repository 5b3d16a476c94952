package io.flotilla.client;

import com.google.protobuf.ByteString;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetQuestion;
import io.flotilla.client.internal.fetch.OffsetLookup;
import io.flotilla.client.internal.loop.ClientLoop;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.client.internal.rpc.AdminTransports;
import io.flotilla.client.internal.rpc.GrpcFetchTransport;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AdoptRemoteStorageRequest;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.AlterPartitionReassignmentsRequest;
import io.flotilla.proto.v1.AlterPartitionReassignmentsResponse;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.CreatePartitionsResponse;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import io.flotilla.proto.v1.DescribeConfigsResult;
import io.flotilla.proto.v1.DescribeFeaturesRequest;
import io.flotilla.proto.v1.DescribeQuorumRequest;
import io.flotilla.proto.v1.DescribeRemoteStorageRequest;
import io.flotilla.proto.v1.DescribeRemoteStorageResponse;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectLeadersResponse;
import io.flotilla.proto.v1.ExplainPartitionRequest;
import io.flotilla.proto.v1.ListPartitionReassignmentsRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeResponse;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.proto.v1.RebalanceRequest;
import io.flotilla.proto.v1.ResumeExpiryRequest;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.proto.v1.TopicToDelete;
import io.flotilla.proto.v1.UnregisterBrokerRequest;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import io.flotilla.proto.v1.UpdateFeaturesResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The administrative client. Calls block the calling thread and are retried on any available broker until
 * {@code default.api.timeout.ms} expires; a retried change is applied only once. Each instance reads its own writes.
 * Thread-safe. The caller must close it.
 *
 * <p>Every method throws {@link FlotillaException} if the whole request fails.
 */
public final class Admin implements AutoCloseable {
    private final ClientEngine engine;
    private final AdminCalls calls;
    private final MetadataFollower metadata;
    private final OffsetLookup lookup;
    private final OffsetQueries queries;
    private final QuorumAdmin quorum;
    private final GroupAdmin groups;
    private final ShareGroupAdmin shareGroups;
    private final QueueAdmin queues;
    private final LogDirAdmin logDirs;
    private final SecurityAdmin security;
    /** The highest metadata revision produced by this client's changes; its reads wait for it. */
    private final AtomicLong revision = new AtomicLong();

    /** Creates an admin client from key-value pairs, such as {@link java.util.Properties}. */
    public Admin(Map<?, ?> config) {
        this(AdminConfig.of(config));
    }

    public Admin(AdminConfig config) {
        this(config, null);
    }

    /**
     * For a broker that acts on behalf of a caller.
     *
     * @param given replace the client's own connections
     * @hidden
     */
    public Admin(AdminConfig config, @Nullable AdminTransports given) {
        ClientConfig client = config.client();
        RandomGenerator random = ClientWiring.random();
        this.engine = new ClientEngine("flotilla-admin", client, new Body());
        AdminTransports transports = given == null ? engine.adminTransports() : given;
        this.calls = new AdminCalls(
                transports.channels(),
                client.bootstrap(),
                new AdminCalls.Timeouts(config.apiTimeoutMs(), client.requestTimeoutMs(), client.retryBackoff()),
                ClientWiring.clock(),
                ClientWiring.random());
        this.quorum = new QuorumAdmin(calls, ClientWiring.clock());
        this.groups = new GroupAdmin(calls);
        this.shareGroups = new ShareGroupAdmin(calls);
        this.queues = new QueueAdmin(calls);
        this.logDirs = new LogDirAdmin(calls);
        this.security = new SecurityAdmin(calls);
        this.metadata = engine.metadata(transports.watch().apply(engine.loop()), random);
        this.lookup = new OffsetLookup(
                metadata,
                new GrpcFetchTransport(
                        transports.channels(), engine.loop(), /* checkCrcs= */ false, /* readCommitted= */ false),
                client.retryBackoff(),
                random);
        this.queries = new OffsetQueries(engine.loop(), lookup, config.apiTimeoutMs());
        engine.start();
    }

    /** Drives metadata and offset lookups on the client loop. */
    private final class Body implements ClientLoop.Body {

        @Override
        public long advance(long nowNanos) {
            long wait = Math.min(metadata.advance(nowNanos), lookup.advance(nowNanos));
            if (lookup.isStuck()) {
                return Math.min(wait, metadata.suspectStale(nowNanos));
            }
            metadata.clearSuspicion();
            return wait;
        }

        @Override
        public void crashed(Throwable cause) {
            metadata.close();
        }
    }

    /** Returns the client for the cluster's health. */
    public HealthAdmin health() {
        return new HealthAdmin(calls);
    }

    /** Returns the client for the schema registry. */
    public SchemaAdmin schemas() {
        return new SchemaAdmin(calls);
    }

    /** Returns the client for ACLs, users and quotas. */
    public SecurityAdmin security() {
        return security;
    }

    /** Creates topics. Each succeeds or fails independently; results are in request order. */
    public List<TopicResult> createTopics(Collection<NewTopic> topics) {
        return createTopics(topics, false);
    }

    /** Validates topics without creating them. */
    public List<TopicResult> validateTopics(Collection<NewTopic> topics) {
        return createTopics(topics, true);
    }

    private List<TopicResult> createTopics(Collection<NewTopic> topics, boolean validateOnly) {
        CreateTopicsResponse response = calls.call(
                AdminServiceGrpc.getCreateTopicsMethod(),
                CreateTopicsRequest.newBuilder()
                        .addAllTopics(
                                topics.stream().map(AdminMessages::message).toList())
                        .setValidateOnly(validateOnly)
                        .setRequestId(requestId())
                        .build());
        observeRevision(response.getRevision());
        return response.getResultsList().stream().map(AdminMessages::result).toList();
    }

    /** Deletes topics and their records. Each succeeds or fails independently; results are in request order. */
    public List<TopicResult> deleteTopics(Collection<String> topics) {
        DeleteTopicsResponse response = calls.call(
                AdminServiceGrpc.getDeleteTopicsMethod(),
                DeleteTopicsRequest.newBuilder()
                        .addAllTopics(topics.stream()
                                .map(name ->
                                        TopicToDelete.newBuilder().setName(name).build())
                                .toList())
                        .setRequestId(requestId())
                        .build());
        observeRevision(response.getRevision());
        return response.getResultsList().stream().map(AdminMessages::result).toList();
    }

    /**
     * Deletes the records below each offset; -1 means the high watermark. Each partition succeeds or fails
     * independently; results are in partition order.
     */
    public List<DeletedRecords> deleteRecords(Map<TopicPartition, Long> beforeOffsets) {
        return calls
                .call(AdminServiceGrpc.getDeleteRecordsMethod(), OperationMessages.deletion(beforeOffsets))
                .getResultsList()
                .stream()
                .map(OperationMessages::result)
                .toList();
    }

    /** Elects partition leaders. In a preferred election, the old leader first finishes its pending writes. */
    public List<ElectionOutcome> electLeaders(ElectionKind kind, Collection<TopicPartition> partitions) {
        return elect(ElectLeadersRequest.newBuilder()
                .setType(OperationMessages.message(kind))
                .addAllTopics(OperationMessages.message(partitions)));
    }

    /** Elects leaders for all partitions, and returns only the leader changes and failures. */
    public List<ElectionOutcome> electLeadersOfAll(ElectionKind kind) {
        return elect(ElectLeadersRequest.newBuilder()
                .setType(OperationMessages.message(kind))
                .setEveryPartition(true));
    }

    private List<ElectionOutcome> elect(ElectLeadersRequest.Builder request) {
        ElectLeadersResponse response = calls.call(
                AdminServiceGrpc.getElectLeadersMethod(),
                request.setRequestId(requestId()).build());
        observeRevision(response.getRevision());
        return response.getResultsList().stream()
                .map(OperationMessages::outcome)
                .toList();
    }

    /** Alters configs, atomically per resource. Other keys are unchanged. */
    public List<OperationResult<ConfigResource>> alterConfigs(
            Map<ConfigResource, ? extends Collection<ConfigChange>> changes) {
        return alterConfigs(changes, false);
    }

    /** Validates config changes without applying them. */
    public List<OperationResult<ConfigResource>> validateConfigs(
            Map<ConfigResource, ? extends Collection<ConfigChange>> changes) {
        return alterConfigs(changes, true);
    }

    private List<OperationResult<ConfigResource>> alterConfigs(
            Map<ConfigResource, ? extends Collection<ConfigChange>> changes, boolean validateOnly) {
        Map<ConfigResource, Collection<ConfigChange>> stored = new TreeMap<>(changes);
        List<ConfigResource> loggers = stored.keySet().stream()
                .filter(resource -> resource.type() == ConfigResource.Type.BROKER_LOGGER)
                .toList();
        loggers.forEach(stored::remove);
        List<OperationResult<ConfigResource>> results = new ArrayList<>();
        if (loggers.isEmpty() || !stored.isEmpty()) {
            results.addAll(alterConfigs(stored, validateOnly, Optional.empty()));
        }
        for (ConfigResource logger : loggers) {
            results.addAll(alterConfigs(
                    Map.of(logger, Objects.requireNonNull(changes.get(logger))), validateOnly, brokerOf(logger)));
        }
        return List.copyOf(results);
    }

    /** Empty if every broker can describe the resource. */
    private Optional<Endpoint> brokerOf(ConfigResource resource) {
        return resource.type() == ConfigResource.Type.BROKER_LOGGER
                        || (resource.type() == ConfigResource.Type.BROKER
                                && !resource.name().isEmpty())
                ? Optional.of(AdminMessages.endpoint(describeCluster(), resource.name()))
                : Optional.empty();
    }

    private List<OperationResult<ConfigResource>> alterConfigs(
            Map<ConfigResource, Collection<ConfigChange>> changes, boolean validateOnly, Optional<Endpoint> broker) {
        AlterConfigsRequest.Builder request =
                AlterConfigsRequest.newBuilder().setValidateOnly(validateOnly).setRequestId(requestId());
        changes.forEach((resource, resourceChanges) ->
                request.addAlterations(OperationMessages.message(resource, resourceChanges)));
        AlterConfigsResponse response = calls.call(AdminServiceGrpc.getAlterConfigsMethod(), request.build(), broker);
        observeRevision(response.getRevision());
        return response.getResultsList().stream().map(OperationMessages::result).toList();
    }

    /**
     * Returns the effective configs of a topic, broker or group, sorted by key. Broker configs are fetched from that
     * broker.
     *
     * @throws FlotillaException UNKNOWN_TOPIC_OR_PARTITION or BROKER_ID_NOT_REGISTERED if the resource does not exist
     */
    public List<ConfigEntry> describeConfigs(ConfigResource resource) {
        return configs(resource, false).stream().map(OperationMessages::entry).toList();
    }

    /**
     * As {@link #describeConfigs}, but also returns the values that others override, and those of the broker configs
     * that a topic's fall back to. A value that a topic overrides may have the source UNKNOWN.
     */
    public List<ConfigEntry> describeConfigSynonyms(ConfigResource resource) {
        Set<ConfigEntry> entries = new LinkedHashSet<>();
        for (var entry : configs(resource, true)) {
            entry.getSynonymsList().forEach(synonym -> entries.add(OperationMessages.entry(synonym)));
            if (entry.getSynonymsCount() == 0) {
                entries.add(OperationMessages.entry(entry));
            } else if (entry.hasInheritedValue()) {
                entries.add(
                        new ConfigEntry(entry.getKey(), entry.getInheritedValue(), ConfigEntry.Source.UNKNOWN, false));
            }
        }
        return List.copyOf(entries);
    }

    private List<io.flotilla.proto.v1.ConfigEntry> configs(ConfigResource resource, boolean withSynonyms) {
        DescribeConfigsRequest request = DescribeConfigsRequest.newBuilder()
                .addResources(OperationMessages.message(resource))
                .setIncludeSynonyms(withSynonyms)
                .setMinRevision(revision.get())
                .build();
        DescribeConfigsResult result = calls.call(
                        AdminServiceGrpc.getDescribeConfigsMethod(), request, brokerOf(resource))
                .getResults(0);
        if (result.hasError()) {
            throw Errors.ofMessage(result.getError()).exception();
        }
        return result.getEntriesList();
    }

    /** Adds partitions to at most 1,000 topics. Each succeeds or fails independently; results are in request order. */
    public List<OperationResult<String>> createPartitions(Collection<NewPartitions> topics) {
        CreatePartitionsResponse response = calls.call(
                AdminServiceGrpc.getCreatePartitionsMethod(),
                CreatePartitionsRequest.newBuilder()
                        .addAllTopics(
                                topics.stream().map(OperationMessages::message).toList())
                        .setRequestId(requestId())
                        .build());
        observeRevision(response.getRevision());
        return response.getResultsList().stream().map(OperationMessages::result).toList();
    }

    /**
     * Starts or changes the reassignment of at most 1,000 partitions. Each succeeds or fails independently.
     *
     * @param targets target replicas, preferred leader first; an empty list cancels the ongoing reassignment
     */
    public List<OperationResult<TopicPartition>> alterPartitionReassignments(
            Map<TopicPartition, List<Integer>> targets) {
        AlterPartitionReassignmentsResponse response = calls.call(
                AdminServiceGrpc.getAlterPartitionReassignmentsMethod(),
                AlterPartitionReassignmentsRequest.newBuilder()
                        .addAllReassignments(OperationMessages.message(targets))
                        .setRequestId(requestId())
                        .build());
        observeRevision(response.getRevision());
        return response.getResultsList().stream().map(OperationMessages::result).toList();
    }

    /**
     * Makes the controller balance replicas and leaders, and returns at once. Needs feature level 13.
     *
     * @param drain the brokers to cordon and to move all replicas off; may be empty
     */
    public void rebalance(Collection<Integer> drain) {
        observeRevision(calls.call(
                        AdminServiceGrpc.getRebalanceMethod(),
                        RebalanceRequest.newBuilder()
                                .addAllDrainBrokerIds(drain)
                                .setRequestId(requestId())
                                .build())
                .getRevision());
    }

    /**
     * Removes a broker from the cluster. Drain it first, or its partitions stay under-replicated. Needs feature level
     * 13.
     *
     * @throws FlotillaException BROKER_ID_NOT_REGISTERED, or POLICY_VIOLATION if it has a partition's last complete
     *     replica
     */
    public void unregisterBroker(int brokerId) {
        observeRevision(calls.call(
                        AdminServiceGrpc.getUnregisterBrokerMethod(),
                        UnregisterBrokerRequest.newBuilder()
                                .setBrokerId(brokerId)
                                .setRequestId(requestId())
                                .build())
                .getRevision());
    }

    /**
     * Lets the cluster delete the objects and checkpoints from before a restore or recovery. The cluster that it was
     * restored from must never run again. Needs feature level 15.
     *
     * @return the adopted generations that still exist
     */
    public List<String> adoptRemoteStorage() {
        return List.copyOf(calls.call(
                        AdminServiceGrpc.getAdoptRemoteStorageMethod(), AdoptRemoteStorageRequest.getDefaultInstance())
                .getGenerationsList());
    }

    /** Describes the cluster's generation in the object store, and whether a restore holds expiry. */
    public RemoteStorageDescription describeRemoteStorage() {
        var response = remoteStorage(false);
        return new RemoteStorageDescription(
                response.getGeneration(),
                List.copyOf(response.getInheritedGenerationsList()),
                response.getExpiryHeld(),
                Map.copyOf(response.getSavedDefaultsMap()),
                response.getHiddenTopics());
    }

    /** The pins that keep the objects of earlier generations from being deleted after their adoption. */
    public List<RemoteStorageDescription.Pin> listBlockingPins() {
        return remoteStorage(true).getBlockingPinsList().stream()
                .map(pin -> new RemoteStorageDescription.Pin(pin.getCheckpoint(), pin.getName()))
                .toList();
    }

    private DescribeRemoteStorageResponse remoteStorage(boolean includePins) {
        return calls.call(
                AdminServiceGrpc.getDescribeRemoteStorageMethod(),
                DescribeRemoteStorageRequest.newBuilder()
                        .setIncludePins(includePins)
                        .build());
    }

    /** Ends a restore's expiry hold without adopting the original's objects. */
    public void resumeExpiry() {
        calls.call(AdminServiceGrpc.getResumeExpiryMethod(), ResumeExpiryRequest.getDefaultInstance());
    }

    /** Returns all ongoing reassignments, sorted by topic and partition. */
    public List<PartitionReassignment> listPartitionReassignments() {
        return calls
                .call(
                        AdminServiceGrpc.getListPartitionReassignmentsMethod(),
                        ListPartitionReassignmentsRequest.newBuilder()
                                .setMinRevision(revision.get())
                                .build())
                .getReassignmentsList()
                .stream()
                .map(OperationMessages::reassignment)
                .toList();
    }

    /**
     * Explains a partition's state. Requires a reachable active controller.
     *
     * @throws FlotillaException UNKNOWN_TOPIC_OR_PARTITION if the partition does not exist
     */
    public PartitionExplanation explainPartition(TopicPartition partition) {
        return OperationMessages.explanation(calls.call(
                AdminServiceGrpc.getExplainPartitionMethod(),
                ExplainPartitionRequest.newBuilder()
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .build()));
    }

    /** Returns the cluster's feature level. */
    public FeatureDescription describeFeatures() {
        return OperationMessages.features(calls.call(
                AdminServiceGrpc.getDescribeFeaturesMethod(),
                DescribeFeaturesRequest.newBuilder()
                        .setMinRevision(revision.get())
                        .build()));
    }

    /**
     * Upgrades the feature level. Downgrades are not supported.
     *
     * @param level the target level; 0 means the highest that all brokers support
     * @return the resulting level
     * @throws FlotillaException FEATURE_UPDATE_FAILED if a broker does not support the level
     */
    public int upgradeFeatures(int level) {
        UpdateFeaturesResponse response = calls.call(
                AdminServiceGrpc.getUpdateFeaturesMethod(),
                UpdateFeaturesRequest.newBuilder()
                        .setLevel(level)
                        .setRequestId(requestId())
                        .build());
        observeRevision(response.getRevision());
        if (response.hasError()) {
            throw Errors.ofMessage(response.getError()).exception();
        }
        return response.getLevel();
    }

    private static ByteString requestId() {
        return AdminMessages.bytes(ClientWiring.requestId());
    }

    private void observeRevision(long observed) {
        revision.accumulateAndGet(observed, Math::max);
    }

    /** Returns all topic names, sorted. */
    public List<String> listTopics() {
        return List.copyOf(new TreeSet<>(
                describe(List.of()).getTopicsList().stream().map(Topic::getName).toList()));
    }

    /** Describes all topics, keyed by name. */
    public Map<String, TopicDescription> describeTopics() {
        return AdminMessages.topics(describe(List.of()));
    }

    /**
     * Describes the given topics, keyed by name.
     *
     * @throws FlotillaException UNKNOWN_TOPIC_OR_PARTITION when one of them does not exist
     */
    public Map<String, TopicDescription> describeTopics(Collection<String> topics) {
        if (topics.isEmpty()) {
            return Map.of();
        }
        MetadataServiceDescribeResponse response = describe(topics);
        if (response.getUnknownTopicsCount() > 0) {
            throw AdminMessages.unknown(response.getUnknownTopicsList()).exception();
        }
        return AdminMessages.topics(response);
    }

    /** Returns the brokers, the active controller and the cluster id. */
    public ClusterDescription describeCluster() {
        return AdminMessages.cluster(describe(AdminMessages.NO_TOPIC));
    }

    private MetadataServiceDescribeResponse describe(Collection<String> topics) {
        return describe(topics.stream()
                .map(name -> TopicRef.newBuilder().setName(name).build())
                .toArray(TopicRef[]::new));
    }

    private MetadataServiceDescribeResponse describe(TopicRef... topics) {
        return calls.describe(MetadataServiceDescribeRequest.newBuilder()
                .addAllTopics(List.of(topics))
                .setMinRevision(revision.get())
                .build());
    }

    /** Returns the mirror operations. */
    public MirrorAdmin mirrors() {
        return new MirrorAdmin(calls);
    }

    /** Returns the operations on the records that brokers keep after a deletion. They need feature level 17. */
    public TrashAdmin trash() {
        return new TrashAdmin(calls, this::describeCluster);
    }

    /** Returns the operations that restore a topic from a checkpoint. */
    public RestoreAdmin restores() {
        return new RestoreAdmin(calls, revision);
    }

    /** Returns the queue operations. */
    public QueueAdmin queues() {
        return queues;
    }

    /** Returns the share group operations. */
    public ShareGroupAdmin shareGroups() {
        return shareGroups;
    }

    /** Returns the consumer group operations. */
    public GroupAdmin groups() {
        return groups;
    }

    /** Returns the transaction operations. */
    public TransactionAdmin transactions() {
        return new TransactionAdmin(calls);
    }

    /** Returns the log directory operations. */
    public LogDirAdmin logDirs() {
        return logDirs;
    }

    /** Returns the metadata quorum operations. */
    public QuorumAdmin quorum() {
        return quorum;
    }

    /** Describes the metadata quorum. Requires a reachable active controller. */
    public QuorumDescription describeQuorum() {
        return AdminMessages.quorum(
                calls.call(MetadataServiceGrpc.getDescribeQuorumMethod(), DescribeQuorumRequest.getDefaultInstance()));
    }

    /** Looks up an offset for each partition; -1 if no record matches. */
    public Map<TopicPartition, Long> listOffsets(Map<TopicPartition, OffsetSpec> specs) {
        Map<TopicPartition, OffsetQuestion> queriesByPartition = new TreeMap<>();
        specs.forEach((partition, spec) -> queriesByPartition.put(partition, OffsetSpec.question(spec)));
        Map<TopicPartition, Long> offsets = new TreeMap<>();
        queries.find(queriesByPartition).forEach((partition, found) -> offsets.put(partition, found.offset()));
        return offsets;
    }

    /**
     * Returns a digest of each replica's log below the high watermark. Consistent replicas have equal digests.
     *
     * @param partitions the partitions to verify; empty means all
     */
    public List<ReplicaDigest> verifyReplicas(String topic, Collection<Integer> partitions) {
        Collection<Integer> requested = partitions.isEmpty()
                ? describeTopics(List.of(topic)).values().stream()
                        .flatMap(found -> found.partitions().stream())
                        .map(PartitionDescription::partition)
                        .toList()
                : partitions;
        return new ReplicaDigests(calls).of(topic, requested);
    }

    /** The same as {@link LogDirAdmin#describe}. */
    public List<BrokerLogDirs> describeLogDirs(Collection<Integer> brokers, Collection<String> topics) {
        return logDirs.describe(brokers, topics);
    }

    @Override
    public void close() {
        engine.close(metadata::close);
    }
}
