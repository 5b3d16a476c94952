package io.flotilla.gateway.publish;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.request.api.transaction.TransactAttempts;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.Retrier;
import io.flotilla.gateway.consume.AckToken;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.TransactSequence;
import io.flotilla.proto.v1.CommitOffsetResult;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.EndTransactionRequest;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResult;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactResponse;
import io.flotilla.proto.v1.TransactTopic;
import io.flotilla.proto.v1.TransactionalProducer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One Transact call: begins an attempt, writes its records and offsets concurrently, and commits. Each step is retried
 * until the deadline or until this broker loses the controller, but the attempt is not repeated: two calls with one id
 * would keep fencing each other. Thread-safe.
 */
public final class PendingTransact {
    private static final int TIMEOUT_MS_DEFAULT = 10_000;
    /** If an abort takes longer, it is left to the transaction's timeout. */
    private static final long ABORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final String COORDINATOR = "the transaction coordinator";

    private final CompletableFuture<TransactResponse> response = new CompletableFuture<>();
    private final AbortSignal abort = new AbortSignal();
    private final GatewayContext context;
    private final TransactAttempts transactions;
    private final PublishRouter router;
    private final int number;
    private final int timeoutMs;
    private final @Nullable LockToken lock;
    private final CallContext caller;
    private final Retrier retrier;
    /** Until a commit is sent, every failure has the outcome NOT_APPLIED. */
    private volatile boolean committing;

    private record TopicWrite(TopicImage topic, PendingPublish pending, List<PendingBatch> batches) {}

    /** A validated and encoded request. */
    private record Plan(
            String id,
            TransactSequence sequence,
            List<TopicWrite> writes,
            @Nullable AckToken acks) {}

    /** @param number distinguishes the calls of this broker */
    PendingTransact(
            GatewayContext context,
            TransactAttempts transactions,
            PublishRouter router,
            int number,
            CallContext caller,
            TransactRequest request) {
        long nowNanos = context.clock().nanos();
        this.context = context;
        this.transactions = transactions;
        this.router = router;
        this.number = number;
        this.lock = request.hasLock() ? request.getLock() : null;
        this.timeoutMs = request.getTimeoutMs() == 0 ? TIMEOUT_MS_DEFAULT : request.getTimeoutMs();
        this.caller =
                OrderedSession.withMargin(caller, nowNanos).until(nowNanos + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
        this.retrier = new Retrier(context, context.loop(number), this.caller.deadlineNanos(), this::givesUp);
    }

    /** A broker without a controller cannot learn of a new coordinator, but it can wait for a busy one. */
    private boolean givesUp(ErrorCode code) {
        boolean busy = code == ErrorCode.CONCURRENT_TRANSACTIONS
                || code == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
                || code == ErrorCode.OVERLOADED;
        return abort.isCancelled() || (!busy && context.controllerLost().getAsBoolean());
    }

    /** Completes on any thread, or fails with a FlotillaException. */
    public CompletableFuture<TransactResponse> response() {
        return response;
    }

    /** Stops sending and retrying, which aborts the transaction unless all its writes are already in flight. */
    public void cancel() {
        abort.cancel();
    }

    void start(TransactRequest request, JsonContext json) {
        var unused = CompletableFuture.completedFuture(request)
                .thenCompose(given -> resolveTopics(given, json))
                .thenCompose(this::begin)
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        response.complete(result);
                    } else {
                        FlotillaError error = StatusErrors.ofFailure(failure);
                        Outcome outcome = committing ? error.outcome() : Outcome.NOT_APPLIED;
                        response.completeExceptionally(new FlotillaError(
                                        error.code(), error.message(), outcome, Optional.empty(), error.retryAfterMs())
                                .exception());
                    }
                });
    }

    private CompletableFuture<Plan> resolveTopics(TransactRequest request, JsonContext json) {
        PublishValidator.checkFields(request, context.image().get());
        List<CompletableFuture<TopicImage>> lookups = new ArrayList<>();
        for (TransactTopic topic : request.getTopicsList()) {
            int highest = topic.getRecordsList().stream()
                    .mapToInt(PublishRecord::getPartition)
                    .reduce(0, Math::max);
            lookups.add(context.topics().resolve(topic.getTopic(), highest, AclOperation.WRITE, caller));
        }
        boolean hasJson = request.getTopicsList().stream()
                .anyMatch(topic -> topic.getRecordsList().stream().anyMatch(JsonEncoder::hasJson));
        if (hasJson) {
            PublishValidator.checkJsonLevel(context.image().get());
        } else if (lookups.stream().allMatch(CompletableFuture::isDone)) {
            return CompletableFuture.completedFuture(plan(request, records(request, lookups), lookups));
        }
        ByteString serialized = request.toByteString(); // which is what the memory budget counts
        return retrier.call(
                        "the topics' metadata",
                        () -> CompletableFuture.allOf(lookups.toArray(CompletableFuture<?>[]::new))
                                .handle((none, reportedByPlan) -> serialized))
                .thenCompose(bytes -> {
                    TransactRequest parsed = parse(bytes);
                    List<RawPublishRequest> records = records(parsed, lookups);
                    return hasJson
                            ? new JsonEncoder(json, records, true, caller)
                                    .encode(response)
                                    .thenApply(encoded -> plan(parse(bytes), encoded, lookups))
                            : CompletableFuture.completedFuture(plan(parsed, records, lookups));
                });
    }

    private static TransactRequest parse(ByteString serialized) {
        try {
            return TransactRequest.parseFrom(serialized);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The records of each topic. Throws if a topic does not exist, or the caller may not write to it. */
    private List<RawPublishRequest> records(TransactRequest request, List<CompletableFuture<TopicImage>> lookups) {
        List<RawPublishRequest> records = new ArrayList<>();
        for (TransactTopic entry : request.getTopicsList()) {
            TopicImage topic = OrderedSession.topic(context, entry.getTopic(), lookups.get(records.size()));
            records.add(RawPublishRequest.of(PublishRequest.newBuilder()
                    .setTopic(topic.name())
                    .addAllRecords(entry.getRecordsList())
                    .build()));
        }
        return records;
    }

    private Plan plan(
            TransactRequest request, List<RawPublishRequest> byTopic, List<CompletableFuture<TopicImage>> lookups) {
        AckToken acks = request.getAckTokensCount() == 0 ? null : AckToken.merge(request.getAckTokensList());
        List<TopicWrite> writes = new ArrayList<>();
        for (int i = 0; i < lookups.size(); i++) {
            RawPublishRequest records = byTopic.get(i);
            TopicImage topic = OrderedSession.topic(context, records.topic(), lookups.get(i));
            if (records.recordCount() > 0) {
                PublishValidator.checkDelays(records, context.image().get().featureLevel());
                var pending = new PendingPublish(abort, i, false, caller.deadlineNanos());
                try {
                    writes.add(new TopicWrite(topic, pending, router.encode(records, null, topic, number, pending)));
                } catch (FlotillaException e) {
                    throw inTopic(topic, e.error());
                }
            }
        }
        byte[] content = request.toBuilder().clearTimeoutMs().build().toByteArray();
        var sequence = TransactSequence.newBuilder()
                .setSequence(request.getSequence())
                .setLockToken(request.getLock().getToken())
                .setDigest(
                        ByteString.copyFrom(Hashing.sha256().hashBytes(content).asBytes()));
        return acks == null || request.hasSequence()
                ? new Plan(request.getTransactionalId(), sequence.build(), writes, acks)
                : new Plan(
                        acks.transactionalId(),
                        sequence.setSequence(acks.deliveryId()).build(),
                        writes,
                        acks);
    }

    private CompletableFuture<TransactResponse> begin(Plan plan) {
        var init = InitTransactionsRequest.newBuilder()
                .setTransactionalId(plan.id())
                .setTimeoutMs(timeoutMs);
        if (lock != null) {
            init.setLock(lock);
        }
        return retrier.call(COORDINATOR, () -> transactions.beginAttempt(init.build(), plan.sequence(), caller))
                .thenCompose(producer -> producer.isPresent()
                        ? attempt(plan, producer.get())
                        : CompletableFuture.completedFuture(
                                TransactResponse.newBuilder().setDuplicate(true).build()));
    }

    private CompletableFuture<TransactResponse> attempt(Plan plan, TransactionalProducer producer) {
        List<CompletableFuture<List<PublishResult>>> results =
                plan.writes().stream().map(write -> publish(write, producer)).toList();
        List<CompletableFuture<?>> writes = new ArrayList<>(results);
        if (plan.acks() != null) {
            writes.add(commitOffsets(
                    plan.acks().commit().toBuilder().setTransaction(producer).build()));
        }
        CompletableFuture<Void> written = CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new));
        for (CompletableFuture<?> write : writes) {
            var unused = write.whenComplete((result, failure) -> {
                if (failure != null) {
                    written.completeExceptionally(failure); // without waiting for the other writes
                }
            });
        }
        TransactSequence sequence = plan.sequence();
        return written.thenCompose(none -> {
                    committing = true;
                    return end(retrier, producer, sequence, true);
                })
                .thenApply(committed -> {
                    TransactResponse.Builder all = TransactResponse.newBuilder();
                    results.forEach(topic -> all.addAllResults(topic.join()));
                    return all.build();
                })
                .whenComplete((result, failure) -> {
                    if (failure != null) { // if a commit was decided after all, the coordinator rejects the abort
                        abort.cancel();
                        long deadlineNanos = context.clock().nanos() + ABORT_NANOS;
                        var unused = end(
                                new Retrier(context, retrier.loop(), deadlineNanos, code -> false),
                                producer,
                                sequence,
                                false);
                    }
                });
    }

    private CompletableFuture<List<PublishResult>> publish(TopicWrite write, TransactionalProducer producer) {
        Map<Integer, Integer> recordsSent = new HashMap<>();
        for (PendingBatch batch : write.batches()) {
            int end = recordsSent.merge(batch.partition(), batch.recordCount(), Integer::sum);
            batch.joinTransaction(producer.getProducerEpoch(), end - batch.recordCount());
        }
        router.submit(
                new LoopShards.Submission(
                        caller.principal(),
                        producer.getProducerId(),
                        producer,
                        write.topic().id(),
                        write.batches()),
                Runnable::run);
        return write.pending().response().thenApply(published -> {
            if (published.hasError()) {
                throw inTopic(write.topic(), write.pending().firstError());
            }
            return published.getResultsList();
        });
    }

    private CompletableFuture<?> commitOffsets(CommitOffsetsRequest request) {
        return retrier.call(
                "the group coordinator",
                () -> context.transports()
                        .commitOffsets(request, caller)
                        .thenAccept(committed -> committed.getResultsList().stream()
                                .filter(CommitOffsetResult::hasError)
                                .map(result -> Errors.ofMessage(result.getError()))
                                .min(Comparator.comparing(error -> error.code().mayPass())) // a final error comes first
                                .ifPresent(error -> {
                                    throw error.exception();
                                })));
    }

    private CompletableFuture<?> end(
            Retrier retries, TransactionalProducer producer, TransactSequence sequence, boolean commit) {
        var request = EndTransactionRequest.newBuilder()
                .setProducer(producer)
                .setCommit(commit)
                .build();
        return retries.call(
                COORDINATOR,
                () -> transactions.endAttempt(request, sequence, caller).thenApply(ended -> commit));
    }

    private static FlotillaException inTopic(TopicImage topic, FlotillaError error) {
        return FlotillaError.notApplied(error.code(), "topic '" + topic.name() + "', " + error.message())
                .withRetryAfterMs(error.retryAfterMs())
                .exception();
    }
}
