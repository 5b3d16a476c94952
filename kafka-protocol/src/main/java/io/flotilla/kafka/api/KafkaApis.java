package io.flotilla.kafka.api;

import io.flotilla.broker.request.api.data.FetchApi;
import io.flotilla.broker.request.api.data.ProduceApi;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.kafka.api.admin.AclsHandler;
import io.flotilla.kafka.api.admin.ConfigsHandler;
import io.flotilla.kafka.api.admin.LogDirsHandler;
import io.flotilla.kafka.api.admin.QuorumHandler;
import io.flotilla.kafka.api.admin.QuotasHandler;
import io.flotilla.kafka.api.admin.ReplicasHandler;
import io.flotilla.kafka.api.admin.TopicsHandler;
import io.flotilla.kafka.api.admin.UsersHandler;
import io.flotilla.kafka.api.fetch.FetchRotation;
import io.flotilla.kafka.api.fetch.FetchSessionCache;
import io.flotilla.kafka.api.fetch.LogOffsetsHandler;
import io.flotilla.kafka.api.fetch.PendingFetch;
import io.flotilla.kafka.api.group.GroupAdminHandler;
import io.flotilla.kafka.api.group.GroupOffsetsHandler;
import io.flotilla.kafka.api.group.MembershipHandler;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.PendingResponse;
import io.flotilla.kafka.api.handler.ResponseEncoder;
import io.flotilla.kafka.api.metadata.FindCoordinatorHandler;
import io.flotilla.kafka.api.metadata.MetadataHandler;
import io.flotilla.kafka.api.metadata.StaleMetadataFilter;
import io.flotilla.kafka.api.metadata.TopicPartitionsHandler;
import io.flotilla.kafka.api.produce.ProduceHandler;
import io.flotilla.kafka.api.share.ShareFetchHandler;
import io.flotilla.kafka.api.share.ShareMembershipHandler;
import io.flotilla.kafka.api.share.ShareOffsetsHandler;
import io.flotilla.kafka.api.transaction.TransactionAdminHandler;
import io.flotilla.kafka.api.transaction.TransactionsHandler;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.SupportedApi;
import io.flotilla.kafka.record.StoredRecords;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.InitProducerResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Dispatches the requests of one connection. Confined to its event loop; never blocks. */
public final class KafkaApis {
    private static final long PRODUCER_ID_WAIT_SECONDS = 5;
    private static final short FEATURES_VERSION = 3;

    private final KafkaContext context;
    private final ScheduledExecutorService loop;
    private final CallMemory memory;
    private final ProduceHandler produce;
    private final FetchApi fetch;
    private final Supplier<StoredRecords.Factory> records;
    private final FetchSessionCache fetchSessions;
    private final FetchRotation rotation;
    private final StaleMetadataFilter staleMetadata;
    private final ShareFetchHandler shares;

    /** Whether the ApiVersions request named Apache Kafka's Java client as the client software. */
    private boolean javaClient;

    /**
     * @param memory counts what conversion adds to a request
     * @param records called once for each fetch
     * @param credentialsExpired whether the client must authenticate again before it gets records
     */
    public KafkaApis(
            KafkaContext context,
            KafkaSessions sessions,
            ScheduledExecutorService loop,
            CallMemory memory,
            Supplier<StoredRecords.Factory> records,
            BooleanSupplier credentialsExpired) {
        this.context = context;
        this.loop = loop;
        this.memory = memory;
        this.produce = new ProduceHandler(context, memory);
        this.fetch = new FetchApi(context.data());
        this.fetchSessions = sessions.fetches();
        this.rotation = new FetchRotation(sessions.fetchRotations());
        this.records = records;
        this.staleMetadata = new StaleMetadataFilter(context);
        this.shares = new ShareFetchHandler(context, sessions.shares(), loop, memory, credentialsExpired);
    }

    /** Makes a waiting ShareFetch respond now. Cancelling it would drop the results of its acknowledgements. */
    public void endShareWait() {
        shares.endWait();
    }

    /** Closes the connection's fetch rotation and its share sessions, which releases their locks. */
    public void close() {
        shares.close();
        rotation.close();
    }

    /** Whether a response has omitted this broker. The connection must then close, or the client keeps using it. */
    public boolean hasRedirected() {
        return staleMetadata.hasRedirected();
    }

    /** Starts a request. The previous one must have been submitted. */
    public PendingResponse handle(KafkaRequest request, CallContext caller) {
        return switch (request.api()) {
            case PRODUCE -> {
                staleMetadata.onProduce();
                yield produce.handle(request, caller);
            }
            case FETCH ->
                PendingResponse.of(PendingFetch.start(
                        context, fetch, fetchSessions, rotation, records.get(), loop, request, caller));
            case LIST_OFFSETS ->
                PendingResponse.of(new LogOffsetsHandler(context).listOffsets(request, caller, encoder(request)));
            case OFFSET_FOR_LEADER_EPOCH ->
                PendingResponse.of(new LogOffsetsHandler(context).epochEnds(request, caller, encoder(request)));
            case METADATA ->
                PendingResponse.of(
                        new MetadataHandler(context).metadata(request, caller, encoder(request), staleMetadata));
            case DESCRIBE_CLUSTER -> PendingResponse.of(new MetadataHandler(context).describeCluster(request, caller));
            case FIND_COORDINATOR ->
                PendingResponse.of(
                        new FindCoordinatorHandler(context, staleMetadata, noTransactions()).handle(request, caller));
            case OFFSET_COMMIT -> PendingResponse.of(new GroupOffsetsHandler(context).commit(request, caller));
            case OFFSET_FETCH -> PendingResponse.of(new GroupOffsetsHandler(context).fetch(request, caller));
            case INIT_PRODUCER_ID -> PendingResponse.of(initProducerId(request, caller));
            case JOIN_GROUP, SYNC_GROUP, HEARTBEAT, LEAVE_GROUP, CONSUMER_GROUP_HEARTBEAT ->
                membership(request, caller);
            case SHARE_GROUP_HEARTBEAT, SHARE_GROUP_DESCRIBE, SHARE_FETCH, SHARE_ACKNOWLEDGE -> share(request, caller);
            case LIST_GROUPS, DESCRIBE_GROUPS, CONSUMER_GROUP_DESCRIBE, DELETE_GROUPS ->
                coordinator(request, new GroupAdminHandler(context, request, caller)::handle);
            case DESCRIBE_SHARE_GROUP_OFFSETS, ALTER_SHARE_GROUP_OFFSETS, DELETE_SHARE_GROUP_OFFSETS ->
                coordinator(request, new ShareOffsetsHandler(context, request, caller)::handle);
            case OFFSET_DELETE -> coordinator(request, () -> new GroupOffsetsHandler(context).delete(request, caller));
            case CREATE_TOPICS, DELETE_TOPICS, CREATE_PARTITIONS, DELETE_RECORDS ->
                admin(request, new TopicsHandler(context, request, caller)::handle);
            case DESCRIBE_TOPIC_PARTITIONS ->
                admin(request, new TopicPartitionsHandler(context, request, caller, encoder(request))::handle);
            case DESCRIBE_CONFIGS, ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS, LIST_CONFIG_RESOURCES ->
                admin(request, new ConfigsHandler(context, request, caller)::handle);
            case ELECT_LEADERS, ALTER_PARTITION_REASSIGNMENTS, LIST_PARTITION_REASSIGNMENTS, UNREGISTER_BROKER ->
                admin(request, new ReplicasHandler(context, request, caller)::handle);
            case DESCRIBE_LOG_DIRS, ALTER_REPLICA_LOG_DIRS ->
                admin(request, new LogDirsHandler(context, request, caller, encoder(request))::handle);
            case DESCRIBE_QUORUM, ADD_RAFT_VOTER, REMOVE_RAFT_VOTER, UNREGISTER_CONTROLLER ->
                admin(request, new QuorumHandler(context, request, caller)::handle);
            case UPDATE_FEATURES -> admin(request, () -> Features.update(context, request, caller));
            case DESCRIBE_ACLS, CREATE_ACLS, DELETE_ACLS ->
                admin(request, new AclsHandler(context, request, caller)::handle);
            case DESCRIBE_USER_SCRAM_CREDENTIALS, ALTER_USER_SCRAM_CREDENTIALS ->
                admin(request, new UsersHandler(context, request, caller)::handle);
            case DESCRIBE_CLIENT_QUOTAS, ALTER_CLIENT_QUOTAS ->
                admin(request, new QuotasHandler(context, request, caller)::handle);
            case ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, END_TXN, TXN_OFFSET_COMMIT -> transaction(request, caller);
            case DESCRIBE_PRODUCERS, DESCRIBE_TRANSACTIONS, LIST_TRANSACTIONS, WRITE_TXN_MARKERS ->
                coordinator(request, new TransactionAdminHandler(context, request, caller)::handle);
            case CREATE_DELEGATION_TOKEN, RENEW_DELEGATION_TOKEN, EXPIRE_DELEGATION_TOKEN, DESCRIBE_DELEGATION_TOKEN ->
                noDelegationTokens(request);
            case STREAMS_GROUP_HEARTBEAT, STREAMS_GROUP_DESCRIBE -> noStreamsGroups(request);
            case API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE -> throw request.noHandler(); // see KafkaConnection
        };
    }

    private ResponseEncoder encoder(KafkaRequest request) {
        return new ResponseEncoder(context.apis().metadata().largeResponses(), memory, request.version());
    }

    private PendingResponse transaction(KafkaRequest request, CallContext caller) {
        staleMetadata.onProduce();
        return PendingResponse.of(new TransactionsHandler(context, request, caller).handle());
    }

    private PendingResponse membership(KafkaRequest request, CallContext caller) {
        return orError(
                request,
                request.api() == SupportedApi.SYNC_GROUP ? KafkaErrors::ofSyncGroup : KafkaErrors::ofMembership,
                new MembershipHandler(context, request, caller)::handle);
    }

    private PendingResponse share(KafkaRequest request, CallContext caller) {
        return switch (request.api()) {
            case SHARE_GROUP_HEARTBEAT ->
                orError(
                        request,
                        KafkaErrors::ofShareHeartbeat,
                        new ShareMembershipHandler(context, request, caller)::heartbeat);
            case SHARE_GROUP_DESCRIBE ->
                coordinator(request, new ShareMembershipHandler(context, request, caller)::describe);
            case SHARE_FETCH -> PendingResponse.of(shares.fetch(request.body(ShareFetchRequestData.class), caller));
            case SHARE_ACKNOWLEDGE ->
                PendingResponse.of(shares.acknowledge(request.body(ShareAcknowledgeRequestData.class), caller));
            default -> throw request.noHandler();
        };
    }

    private static PendingResponse admin(
            KafkaRequest request, Supplier<CompletionStage<? extends ApiMessage>> handler) {
        return orError(request, KafkaErrors::ofAdmin, handler);
    }

    private static PendingResponse coordinator(
            KafkaRequest request, Supplier<CompletionStage<? extends ApiMessage>> handler) {
        return orError(request, KafkaErrors::ofCoordinator, handler);
    }

    /** Responds as Kafka does when delegation tokens are disabled. */
    private static PendingResponse noDelegationTokens(KafkaRequest request) {
        return PendingResponse.of(CompletableFuture.completedFuture(
                request.errorResponse(Errors.DELEGATION_TOKEN_AUTH_DISABLED, "Flotilla has no delegation tokens")));
    }

    /** Kafka's clients show the message of these errors, and do not retry. */
    private static PendingResponse noStreamsGroups(KafkaRequest request) {
        return PendingResponse.of(CompletableFuture.completedFuture(request.errorResponse(
                request.api() == SupportedApi.STREAMS_GROUP_DESCRIBE
                        ? Errors.GROUP_ID_NOT_FOUND
                        : Errors.INVALID_REQUEST,
                "Flotilla does not support the streams group protocol (KIP-1071); run Kafka Streams with"
                        + " group.protocol=classic, and describe it as a consumer group")));
    }

    /** Turns the failure of a whole request into its error response. */
    private static PendingResponse orError(
            KafkaRequest request,
            Function<FlotillaError, Errors> code,
            Supplier<CompletionStage<? extends ApiMessage>> handler) {
        return PendingResponse.of(CompletableFuture.completedFuture(handler)
                .thenCompose(run -> run.get().<ApiMessage>thenApply(response -> response))
                .exceptionally(failure -> {
                    FlotillaError error = KafkaErrors.of(failure);
                    return request.errorResponse(code.apply(error), KafkaErrors.message(error));
                }));
    }

    public ApiVersionsResponseData apiVersions(KafkaRequest request) {
        var response = new ApiVersionsResponseData();
        Errors target = request.body() instanceof ApiVersionsRequestData sent ? checkTarget(sent) : Errors.NONE;
        if (target != Errors.NONE) {
            return response.setErrorCode(target.code());
        }
        for (SupportedApi api : SupportedApi.values()) {
            response.apiKeys().add(api.advertised());
        }
        if (request.body() instanceof ApiVersionsRequestData body) {
            javaClient = body.clientSoftwareName().equals("apache-kafka-java");
            if (request.version() >= FEATURES_VERSION) {
                Features.addTo(response, context.image(), request.version());
            }
            return response;
        }
        return response.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
    }

    /** KIP-1242: the client's metadata is stale if another node or cluster has taken over the address. */
    private Errors checkTarget(ApiVersionsRequestData body) {
        if ((body.clusterId() == null) != (body.nodeId() == -1)) {
            return Errors.INVALID_REQUEST;
        } else if (body.clusterId() == null) {
            return Errors.NONE;
        }
        MetadataImage image = context.image();
        boolean sameCluster = image.revision() == 0 || body.clusterId().equals(image.clusterId());
        return sameCluster && body.nodeId() == context.brokerId() ? Errors.NONE : Errors.REBOOTSTRAP_REQUIRED;
    }

    /**
     * The error code for a cluster below the feature level of transactions, which makes this client fail at once and
     * show the broker's message. The Java client hides the message of an authorization error, and librdkafka retries
     * every other error.
     */
    private Errors noTransactions() {
        return javaClient ? Errors.UNSUPPORTED_VERSION : Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }

    private CompletableFuture<InitProducerIdResponseData> initProducerId(KafkaRequest request, CallContext caller) {
        if (request.body(InitProducerIdRequestData.class).transactionalId() != null) {
            return new TransactionsHandler(context, request, caller).initProducerId();
        }
        var response = new InitProducerIdResponseData().setProducerId(-1).setProducerEpoch((short) -1);

        CompletableFuture<InitProducerResponse> id =
                ProduceApi.initProducer(context.apis().producerIds(), context.authorizer(), caller);
        Future<?> timer = loop.schedule(() -> id.cancel(false), PRODUCER_ID_WAIT_SECONDS, TimeUnit.SECONDS);
        return id.handle((allocated, failure) -> {
            timer.cancel(false);
            if (failure instanceof FlotillaException known
                    && known.error().code() == ErrorCode.CLUSTER_AUTHORIZATION_FAILED) {
                return response.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
            }
            if (failure != null) {
                staleMetadata.onNoProducerId();
                return response.setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
            }
            return response.setProducerId(allocated.getProducerId()).setProducerEpoch((short) 0);
        });
    }
}
