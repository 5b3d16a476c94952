package io.flotilla.gateway.queue;

import com.google.common.base.CharMatcher;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.broker.coordinator.share.core.ShareErrors;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.Retrier;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.gateway.json.RecordDecoder;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.gateway.stream.Outages;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AcknowledgeRecords;
import io.flotilla.proto.internal.v1.LockAcknowledgement;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResponse;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Receives and acknowledges records of share groups through any broker. Both need READ on the group and the topics. An
 * invalid request may throw a FlotillaException, and futures fail with one. Thread-safe; never blocks.
 */
public final class QueueApi {

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Heap estimates: per unary call besides its gRPC stream, and per partition that a Receive waits at. */
    private static final int CALL_BYTES = 4 << 10;

    private static final int PARTITION_BYTES = 256;

    private static final Comparator<Receipt> BY_SHARE_PARTITION =
            Comparator.comparing(Receipt::partition).thenComparingInt(Receipt::groupHash);
    private static final String OTHER_GROUP = "the receipt belongs to another group; use the group that received it";

    private final GatewayContext context;
    private final JsonContext json;
    private final Router<ShareRequest, ShareResponse> router;
    private final Authorizer authorizer;
    private final AtomicInteger calls = new AtomicInteger();
    private final AtomicInteger unaryCalls = new AtomicInteger();
    private final MemoryPool receives;

    /** Separate, so that waiting requests cannot block acknowledgements. */
    private final MemoryPool acknowledgements;

    /** By broker id: until when a leader that did not respond in time is asked last. */
    private final Map<Integer, Long> slowUntilNanos = new ConcurrentHashMap<>();

    private final Outages<Integer> outages = new Outages<>();
    private final ThrottledWarning misuse;

    public QueueApi(
            GatewayContext context,
            JsonContext json,
            Router<ShareRequest, ShareResponse> router,
            Authorizer authorizer) {
        this.context = context;
        this.json = json;
        this.router = router;
        this.authorizer = authorizer;
        this.misuse = new ThrottledWarning(QueueApi.class, context.clock());
        this.receives = new MemoryPool(context.budget().limitBytes() / 4, context.budget()::addPooled);
        this.acknowledgements = new MemoryPool(context.budget().limitBytes() / 16, context.budget()::addPooled);
    }

    /** Cancel the result to stop waiting; records that arrive afterwards are returned to the queue. */
    public CompletableFuture<ReceiveResponse> receive(ReceiveRequest request, CallContext caller) {
        check(request, caller);
        long bytes = (long) CALL_BYTES + request.getSerializedSize();
        for (String name : ReceiveRoute.topics(request, context.image().get())) {
            int partitions = context.image()
                    .get()
                    .topics()
                    .named(name)
                    .map(topic -> topic.partitions().size())
                    .orElse(1);
            bytes += (long) PARTITION_BYTES * partitions;
        }
        ControlLoop loop = nextLoop();
        return context.charged(
                receives,
                bytes,
                "Receive requests may use 1/4",
                () -> pending(request, new TreeMap<>(), decoder(request, loop, caller), loop, caller)
                        .start(calls.getAndIncrement(), () -> warn(request, caller)));
    }

    /** As {@link #receive}, for a stream, which has {@link #check checked} the request and reserved its memory. */
    public CompletableFuture<ReceiveResponse> receiveForStream(
            ReceiveRequest request,
            Map<String, LeaderRanking> rankings,
            @Nullable RecordDecoder decoder,
            ControlLoop loop,
            CallContext caller) {
        return pending(request, rankings, decoder, loop, caller)
                .startForStream(calls.getAndIncrement(), streamBrokerEpoch());
    }

    /** Tells a leader which broker holds a stream's locks; 0 while the leader could not store that. */
    private long streamBrokerEpoch() {
        return context.image().get().featureLevel() < FeatureRange.STREAM_BROKERS
                ? 0
                : context.registration().map(BrokerRegistration::epoch).orElse(0L);
    }

    /** Null unless the request asks for JSON. */
    @Nullable
    RecordDecoder decoder(ReceiveRequest request, ControlLoop loop, CallContext caller) {
        return request.getDecode() ? new RecordDecoder(json, caller, context.clock(), loop) : null;
    }

    private PendingReceive pending(
            ReceiveRequest request,
            Map<String, LeaderRanking> rankings,
            @Nullable RecordDecoder decoder,
            ControlLoop loop,
            CallContext caller) {
        return new PendingReceive(
                context,
                loop,
                router,
                slowUntilNanos,
                outages,
                rankings,
                request,
                caller,
                () -> checkGroups(request, caller),
                decoder);
    }

    /** Logs and returns the warnings about a request whose caller may read its topics. */
    List<String> warn(ReceiveRequest request, CallContext caller) {
        List<String> warnings = ReceiveWarnings.of(request, context.image().get());
        if (!warnings.isEmpty()) {
            misuse.warn("Receive from client " + caller.host() + ": "
                    + CharMatcher.javaIsoControl().replaceFrom(String.join("; ", warnings), '?'));
        }
        return warnings;
    }

    /** Includes the leaders from which this broker replicates nothing, which takes longer. */
    List<Integer> unreachableBrokers() {
        return Stream.concat(
                        context.unreachable().get().stream(),
                        outages.unreachable(context.clock().nanos()).stream())
                .toList();
    }

    /** A queue's topic has the name of its group, so a worker need not name it. */
    public static List<String> topics(ReceiveRequest request) {
        if (request.getQueuesCount() > 0) {
            return request.getQueuesList();
        }
        return request.getTopicsCount() == 0 ? List.of(request.getGroup()) : request.getTopicsList();
    }

    /** The group that reads one of the request's topics. */
    static String group(ReceiveRequest request, String topic) {
        return request.getQueuesCount() > 0 ? topic : request.getGroup();
    }

    static List<String> groups(ReceiveRequest request) {
        return request.getQueuesCount() > 0 ? request.getQueuesList() : List.of(request.getGroup());
    }

    /** The receipts of a response, compact or not, that has records. */
    public static List<Receipt> receipts(List<ReceivedRecord> records) {
        Receipt first = Receipt.decode(records.get(0).getReceipt()).orElseThrow();
        List<Receipt> receipts = new ArrayList<>(records.size());
        for (ReceivedRecord record : records) {
            receipts.add(first.at(record.getRecord().getOffset()));
        }
        return receipts;
    }

    /** Throws if the request is invalid, or the caller may not use its group. */
    public void check(ReceiveRequest request, CallContext caller) {
        QueueValidator.check(request);
        checkGroups(request, caller);
    }

    public CompletableFuture<AcknowledgeResponse> acknowledge(AcknowledgeRequest request, CallContext caller) {
        long bytes = CALL_BYTES
                + request.getSerializedSize()
                + RecordAcknowledgement.heapBytes(request.getAcknowledgementsList());
        return context.charged(
                acknowledgements,
                bytes,
                "Acknowledge requests may use 1/16",
                () -> acknowledge(request, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT, context.cutOff(), caller));
    }

    /** As {@link #acknowledge}, for a stream, which accounts for the memory. */
    public CompletableFuture<AcknowledgeResponse> acknowledgeForStream(AcknowledgeRequest request, CallContext caller) {
        return acknowledge(request, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT, () -> false, caller);
    }

    /** Returns records to the queue without counting their delivery. The acknowledgements must have no type. */
    public CompletableFuture<AcknowledgeResponse> undo(AcknowledgeRequest request, CallContext caller) {
        return acknowledge(request, AcknowledgeType.ACKNOWLEDGE_TYPE_UNSPECIFIED, () -> false, caller);
    }

    private CompletableFuture<AcknowledgeResponse> acknowledge(
            AcknowledgeRequest request, AcknowledgeType defaultType, BooleanSupplier giveUp, CallContext caller) {
        if (!request.getGroup().isEmpty()) {
            QueueValidator.checkGroup(request.getGroup());
        }
        var acks = RecordAcknowledgement.decode(request.getAcknowledgementsList());
        var retrier = new Retrier(context, nextLoop(), deadlineNanos(caller), code -> giveUp.getAsBoolean());
        return sendAll(request.getGroup(), acks, defaultType, AcknowledgeRecords.getDefaultInstance(), retrier, caller);
    }

    /**
     * For a stream, which has checked the group's name and accounts for the memory.
     *
     * @param group empty for the groups of the receipts' queues
     * @param defaultType for acknowledgements without one; unspecified undoes their deliveries
     * @param deferrable as in ReceiveStreamRequest
     * @param giveUp checked on the loop before each retry
     */
    public CompletableFuture<AcknowledgeResponse> acknowledge(
            String group,
            List<RecordAcknowledgement> acks,
            AcknowledgeType defaultType,
            boolean deferrable,
            BooleanSupplier giveUp,
            ControlLoop loop,
            CallContext caller) {
        var retrier = new Retrier(context, loop, deadlineNanos(caller), code -> giveUp.getAsBoolean());
        var options =
                AcknowledgeRecords.newBuilder().setDeferrable(deferrable).setStreamBrokerEpoch(streamBrokerEpoch());
        return sendAll(group, acks, defaultType, options.build(), retrier, caller);
    }

    /** @param options the fields that the requests to all leaders share */
    private CompletableFuture<AcknowledgeResponse> sendAll(
            String group,
            List<RecordAcknowledgement> acks,
            AcknowledgeType defaultType,
            AcknowledgeRecords options,
            Retrier retrier,
            CallContext caller) {
        if (!group.isEmpty()) {
            checkGroup(group, caller);
        }
        var results = new AcknowledgeResult[acks.size()];
        Optional<FlotillaError> cannotPostpone = FeatureRange.check(
                "postponing a job needs",
                FeatureRange.JOB_CONTROL,
                context.image().get().featureLevel());
        int groupHash = Receipt.hash(group);
        Map<Receipt, Batch> batches = new TreeMap<>(BY_SHARE_PARTITION);
        for (int i = 0; i < results.length; i++) {
            Acknowledgement ack = acks.get(i).message();
            Receipt receipt = acks.get(i).receipt();
            if (receipt == null || (!group.isEmpty() && receipt.groupHash() != groupHash)) {
                results[i] = failed(FlotillaError.notApplied(
                        ErrorCode.INVALID_REQUEST,
                        receipt == null
                                ? "the receipt is malformed; pass it exactly as it was received"
                                : OTHER_GROUP));
            } else if (ack.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_POSTPONE && cannotPostpone.isPresent()) {
                results[i] = failed(cannotPostpone.get());
            } else {
                batches.computeIfAbsent(receipt, Batch::new).add(i, receipt, ack, defaultType);
            }
        }
        batches.values().forEach(batch -> batch.records.mergeFrom(options));
        List<CompletableFuture<Batch>> sent = new ArrayList<>();
        batches.values()
                .forEach(batch -> sent.add(send(group, batch, retrier, caller).handle((response, failure) -> {
                    AcknowledgeResult shared = failure == null ? null : failed(StatusErrors.ofFailure(failure));
                    for (int i = 0; i < batch.indexes.size(); i++) {
                        results[batch.indexes.get(i)] = shared == null ? response.getResults(i) : shared;
                    }
                    return batch;
                })));
        return CompletableFutures.allAsList(sent).thenApply(all -> response(results));
    }

    /** For a unary call. A stream passes its own loop, which saves two thread switches per request. */
    private ControlLoop nextLoop() {
        return context.loop(unaryCalls.getAndIncrement());
    }

    /** Earlier than the caller's deadline, so that one slow partition does not fail the whole call. */
    private long deadlineNanos(CallContext caller) {
        long nowNanos = context.clock().nanos();
        return nowNanos + (caller.until(nowNanos + TIMEOUT_NANOS).deadlineNanos() - nowNanos) / 10 * 9;
    }

    private void checkGroups(ReceiveRequest request, CallContext caller) {
        groups(request).forEach(group -> checkGroup(group, caller));
    }

    private void checkGroup(String group, CallContext caller) {
        authorizer.require(caller, AclOperation.READ, Resource.group(group));
        ShareErrors.checkFeatureLevel(context.image().get().featureLevel()).ifPresent(error -> {
            throw error.exception();
        });
    }

    private CompletableFuture<AcknowledgeResponse> send(
            String group, Batch batch, Retrier retrier, CallContext caller) {
        return context.topics()
                .resolve(batch.partition, AclOperation.READ, caller.until(retrier.deadlineNanos()))
                .thenApply(topic -> group.isEmpty() ? checkQueue(topic, batch, caller) : group)
                .thenCompose(owner -> retrier.call(
                        "the partition's leader",
                        () -> router.toLeader(
                                        batch.partition,
                                        ShareRequest.newBuilder()
                                                .setGroup(owner)
                                                .setAcknowledge(batch.records)
                                                .build())
                                .thenApply(ShareResponse::getAcknowledged)));
    }

    /** Returns the queue that issued the receipts: the topic's own, or a bound one. Throws if the caller may not. */
    private String checkQueue(TopicImage topic, Batch batch, CallContext caller) {
        List<String> queues = batch.groupHash == Receipt.hash(topic.name())
                ? List.of(topic.name())
                : Queues.retainingGroups(topic.configs()).stream()
                        .filter(group -> Receipt.hash(group) == batch.groupHash
                                && Queues.source(context.image().get(), group).equals(topic.name()))
                        .toList();
        if (queues.size() != 1) {
            throw Limits.invalid(OTHER_GROUP);
        }
        checkGroup(queues.getFirst(), caller);
        return queues.getFirst();
    }

    /** Leaves out all but the first 100 messages, so that the response fits into a stock client's limit. */
    private static AcknowledgeResponse response(AcknowledgeResult[] results) {
        AcknowledgeResponse.Builder response = AcknowledgeResponse.newBuilder();
        int errors = 0;
        for (AcknowledgeResult result : results) {
            response.addResults(
                    result.hasError() && ++errors > QueueValidator.MESSAGES_MAX
                            ? result.toBuilder()
                                    .setError(result.getError().toBuilder().clearMessage())
                                    .build()
                            : result);
        }
        return response.build();
    }

    private static AcknowledgeResult failed(FlotillaError error) {
        return AcknowledgeResult.newBuilder().setError(Errors.toMessage(error)).build();
    }

    /** A request's acknowledgements for one partition and group. */
    private static final class Batch {
        final PartitionId partition;
        final int groupHash;
        final AcknowledgeRecords.Builder records;
        final List<Integer> indexes = new ArrayList<>();

        Batch(Receipt first) {
            this.partition = first.partition();
            this.groupHash = first.groupHash();
            this.records = AcknowledgeRecords.newBuilder().setPartition(ShareGroups.message(partition));
        }

        void add(int index, Receipt receipt, Acknowledgement ack, AcknowledgeType defaultType) {
            indexes.add(index);
            var forwarded = LockAcknowledgement.newBuilder()
                    .setOffset(receipt.offset())
                    .setLockId(receipt.lockId())
                    .setReason(ack.getReason())
                    .setType(
                            ack.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_UNSPECIFIED
                                    ? defaultType
                                    : ack.getType());
            records.addAcknowledgements(ack.hasDelayMs() ? forwarded.setDelayMs(ack.getDelayMs()) : forwarded);
        }
    }
}
