package io.flotilla.gateway.queue.admin;

import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.gateway.queue.QueueApi;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.share.DeadLetterHeaders;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AcquireRecords;
import io.flotilla.proto.internal.v1.AcquiredRecords;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.RedriveQueueRequest;
import io.flotilla.proto.v1.RedriveQueueResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One redrive request. It locks dead letters as their share group, publishes them to the queue, and accepts those that
 * the queue has acknowledged. A letter that the queue refuses stays locked until the request ends, so that those behind
 * it move. Confined to the call's loop.
 */
final class QueueRedrive {
    private static final int BATCH_BYTES = 1 << 20;
    private static final int BATCH_RECORDS = 1_000;

    /** Of a batch: parsed, encoded, and the input and output of a compression. */
    private static final int COPIES = 4;

    private static final int WAIT_MS = 500;
    /** Outlasts a publish, so that no other redrive takes a letter meanwhile. */
    private static final int LOCK_MS = 30_000;

    private static final long PUBLISH_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long DURATION_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final QueueCall call;
    private final QueueApi queues;
    private final PublishApi publish;
    private final MemoryPool memory;
    private final TopicImage jobs;
    private final TopicImage letters;
    /** The caller without its deadline: a letter that is published but not accepted would be published again. */
    private final CallContext mover;
    /** No batch starts after this, once a letter has moved. */
    private final long stopNanos;

    private final RedriveQueueResponse.Builder response = RedriveQueueResponse.newBuilder();
    /** The receipts of the letters that stay; at most as many as the group may lock. */
    private final List<String> kept = new ArrayList<>();

    private @Nullable FlotillaException firstRefusal;
    private MemoryPool.Lease lease;
    /** Limits a batch. Doubles when the leader reports a larger letter. */
    private int bytesMax = BATCH_BYTES;

    private boolean finished;

    QueueRedrive(QueueCall call, QueueApi queues, PublishApi publish, MemoryPool memory, TopicImage jobs) {
        this.call = call;
        this.queues = queues;
        this.publish = publish;
        this.memory = memory;
        this.lease = memory.emptyLease();
        this.jobs = jobs;
        this.letters = call.requireDeadLetterTopic();
        CallContext caller = call.caller();
        this.mover =
                CallContext.ofClient(caller.principal(), caller.clientId(), caller.host(), caller.clientListener());
        this.stopNanos = nowNanos() + Math.min(DURATION_NANOS, (caller.deadlineNanos() - nowNanos()) / 2);
    }

    CompletableFuture<RedriveQueueResponse> start(RedriveQueueRequest request) {
        return call.endOffsets(letters, request.getEndOffsetsList(), request.getTopicId())
                .thenComposeAsync(
                        ends -> {
                            response.addAllEndOffsets(ends)
                                    .setTopicId(letters.id().toString());
                            return moveBatches();
                        },
                        call.loop())
                .handle((moved, failure) -> failure)
                .thenComposeAsync(this::finish, call.loop());
    }

    /**
     * Instead of {@link #start}: moves one letter. False if it is finished, perhaps by a redrive that it waited for.
     */
    CompletableFuture<Boolean> moveOne(QueueRecord letter) {
        return call.retry("the dead letter, or memory for it", () -> readIfUnfinished(letter))
                .thenCompose(found -> found.isEmpty()
                        ? CompletableFuture.completedFuture(found)
                        : letter.lock(LOCK_MS).thenApply(receipt -> withReceipt(found.getFirst(), receipt)))
                .thenComposeAsync(this::moveOwn, call.loop())
                .handle((moved, failure) -> failure)
                .thenComposeAsync(this::finishOne, call.loop());
    }

    private CompletableFuture<List<ReceivedRecord>> readIfUnfinished(QueueRecord letter) {
        return reserve()
                .thenCompose(reserved -> letter.nextUnfinished(1))
                .thenCompose(next -> next.contains(letter.offset())
                        ? letter.read(bytesMax)
                        : CompletableFuture.completedFuture(AcquiredRecords.getDefaultInstance()))
                .thenApplyAsync(
                        read -> {
                            checkRead(read);
                            return read.getRecordsList();
                        },
                        call.loop());
    }

    private static List<ReceivedRecord> withReceipt(ReceivedRecord letter, String receipt) {
        return receipt.isEmpty()
                ? List.of()
                : List.of(letter.toBuilder().setReceipt(receipt).build());
    }

    private CompletableFuture<Void> moveOwn(List<ReceivedRecord> batch) {
        List<ReceivedRecord> own = refuseForeign(batch);
        return own.isEmpty() ? QueueCall.done() : move(own, mover.until(nowNanos() + PUBLISH_TIMEOUT_NANOS));
    }

    private CompletableFuture<Boolean> finishOne(@Nullable Throwable failure) {
        return finish(failure).thenApply(moved -> {
            if (failure != null) { // the job is published, but its letter may stay
                FlotillaError error = StatusErrors.ofFailure(failure);
                throw FlotillaError.unknown(error.code(), error.message()).exception();
            } else if (firstRefusal != null) {
                throw firstRefusal;
            }
            return moved.getRedriven() > 0;
        });
    }

    /** After progress the caller needs the count and the end offsets. Its next request gets a lasting error. */
    private CompletableFuture<RedriveQueueResponse> finish(@Nullable Throwable failure) {
        finished = true;
        lease.release();
        return undo(kept).thenApply(returned -> {
            if (failure != null && response.getRedriven() == 0) {
                throw StatusErrors.ofFailure(failure).exception();
            }
            return response.build();
        });
    }

    private CompletableFuture<Void> moveBatches() {
        if (response.getDone() || (response.getRedriven() > 0 && nowNanos() - stopNanos >= 0)) {
            return QueueCall.done();
        }
        return call.retry("the dead letters of queue '" + call.name() + "', or memory for them", this::nextBatch)
                .thenComposeAsync(
                        batch -> {
                            response.setDone(batch.isEmpty());
                            return moveOwn(batch);
                        },
                        call.loop())
                .thenComposeAsync(moved -> moveBatches(), call.loop());
    }

    /** Empty only if every letter below the end offsets is finished. */
    private CompletableFuture<List<ReceivedRecord>> nextBatch() {
        if (Stream.of(jobs, letters)
                .anyMatch(topic -> call.image().topics().withId(topic.id()).isEmpty())) {
            throw QueueCall.error(ErrorCode.RESOURCE_NOT_FOUND, "queue '" + call.name() + "' was deleted");
        }
        return reserve()
                .thenCompose(reserved -> call.startOffsets(letters.name()))
                .thenComposeAsync(
                        starts -> QueueCall.partitions(letters).stream()
                                .limit(response.getEndOffsetsCount())
                                .filter(id -> starts.getOrDefault(id, 0L) < response.getEndOffsets(id.partition()))
                                .findFirst()
                                .map(this::lock)
                                .orElseGet(() -> CompletableFuture.completedFuture(List.of())),
                        call.loop());
    }

    /** Each batch takes a new lease, so that redrives take turns. */
    private CompletableFuture<Boolean> reserve() {
        var granted = new CompletableFuture<Boolean>();
        lease.release();
        lease = memory.acquire((long) COPIES * bytesMax, () -> call.loop().execute(() -> granted.complete(true)));
        return granted;
    }

    CompletableFuture<List<ReceivedRecord>> lock(PartitionId id) {
        var request = ShareRequest.newBuilder()
                .setGroup(letters.name())
                .setAcquire(AcquireRecords.newBuilder()
                        .addPartitions(ShareGroups.message(id))
                        .setMaxRecords(BATCH_RECORDS)
                        .setMaxRecordBytes(bytesMax)
                        .setLockMs(LOCK_MS)
                        .setWaitMs(WAIT_MS));
        return call.shares()
                .router()
                .with(this::acquire)
                .toLeader(id, request.build())
                .thenComposeAsync(locked -> onLocked(id, locked.getAcquired()), call.loop());
    }

    /** A move fails the result but does not cancel the call: the new leader may have loaded the old one's locks. */
    private CompletableFuture<ShareResponse> acquire(int leader, ShareRequest request, long timeoutMs) {
        CompletableFuture<ShareResponse> sent = call.shares().router().method().call(leader, request, timeoutMs);
        var awaited = new CompletableFuture<ShareResponse>();
        var unused = sent.whenComplete((locked, failure) -> {
            if (failure != null) {
                awaited.completeExceptionally(failure);
            } else if (!awaited.complete(locked)) {
                var unusedUndo =
                        undo(Lists.transform(locked.getAcquired().getRecordsList(), ReceivedRecord::getReceipt));
            }
        });
        return awaited;
    }

    private void checkRead(AcquiredRecords read) {
        if (read.getError().getCode() == ErrorCode.MESSAGE_TOO_LARGE.number()) {
            if (bytesMax >= call.image().batchBytesMax()) {
                throw QueueCall.error(
                        ErrorCode.MESSAGE_TOO_LARGE,
                        "a dead letter exceeds " + (bytesMax >> 20)
                                + " MiB or 10,000 headers; read it with a consumer of '" + letters.name()
                                + "', then purge it");
            }
            bytesMax *= 2;
            throw QueueCall.error(ErrorCode.OVERLOADED, "a large letter needs a larger reservation");
        }
        QueueCall.throwIfSet(read.getError());
    }

    /** Fails unless it has letters to move. */
    private CompletableFuture<List<ReceivedRecord>> onLocked(PartitionId id, AcquiredRecords locked) {
        checkRead(locked);
        List<ReceivedRecord> covered = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (ReceivedRecord letter : locked.getRecordsList()) {
            if (!finished && letter.getRecord().getOffset() < response.getEndOffsets(id.partition())) {
                covered.add(letter);
            } else {
                others.add(letter.getReceipt());
            }
        }
        return undo(others)
                .thenApplyAsync(
                        returned -> {
                            if (covered.isEmpty()) {
                                throw firstRefusal != null
                                        ? firstRefusal
                                        : QueueCall.error(
                                                ErrorCode.REQUEST_TIMED_OUT,
                                                "another redrive or consumer holds the remaining ones;"
                                                        + " retry when its locks have ended");
                            }
                            return covered;
                        },
                        call.loop());
    }

    /** Returns the other letters, including those without an origin, which a producer wrote. */
    private List<ReceivedRecord> refuseForeign(List<ReceivedRecord> batch) {
        List<ReceivedRecord> own = new ArrayList<>();
        for (ReceivedRecord letter : batch) {
            if (letter.getRecord().getHeadersList().stream().anyMatch(this::namesAnotherOrigin)) {
                refuse(
                        letter,
                        ErrorCode.INVALID_RECORD,
                        "it comes from another group or topic; to retry it, run flotilla share-groups --redrive"
                                + " for its group; then remove it with flotilla queues --cancel --dead-letters"
                                + " --queue " + jobs.name() + " --partition "
                                + letter.getRecord().getPartition() + " --offset "
                                + letter.getRecord().getOffset());
            } else {
                own.add(letter);
            }
        }
        return own;
    }

    private boolean namesAnotherOrigin(Header header) {
        return switch (header.getKey()) {
            case DeadLetterHeaders.GROUP -> !header.getValue().toStringUtf8().equals(jobs.name());
            case DeadLetterHeaders.TOPIC ->
                !List.of(jobs.name(), call.source()).contains(header.getValue().toStringUtf8());
            default -> false;
        };
    }

    private void refuse(ReceivedRecord letter, ErrorCode code, String reason) {
        kept.add(letter.getReceipt());
        if (firstRefusal == null) {
            firstRefusal = QueueCall.error(
                    code,
                    "the dead letter at offset " + letter.getRecord().getOffset() + " stays in '" + letters.name()
                            + "', because " + reason);
        }
    }

    private CompletableFuture<Void> move(List<ReceivedRecord> batch, CallContext caller) {
        List<PublishRecord> records =
                batch.stream().map(letter -> job(letter.getRecord()).build()).toList();
        TopicImage current = call.image().topics().withId(jobs.id()).orElse(jobs);
        return publish.republish(current, records, caller)
                .thenComposeAsync(published -> onPublished(batch, published, caller), call.loop());
    }

    private CompletableFuture<Void> onPublished(
            List<ReceivedRecord> batch, PublishResponse published, CallContext caller) {
        ErrorCode code = ErrorCode.ofNumber(published.getError().getCode());
        if (published.getResultsCount() == 0
                && (code == ErrorCode.MESSAGE_TOO_LARGE || code == ErrorCode.INVALID_RECORD)) {
            if (batch.size() > 1) { // nothing was sent; find the letters at fault
                List<ReceivedRecord> rest = batch.subList(batch.size() / 2, batch.size());
                return move(batch.subList(0, batch.size() / 2), caller)
                        .whenCompleteAsync(
                                (moved, failure) -> {
                                    if (failure != null) {
                                        rest.forEach(letter -> kept.add(letter.getReceipt()));
                                    }
                                },
                                call.loop())
                        .thenCompose(moved -> move(rest, caller));
            }
            refuse(
                    batch.get(0),
                    code,
                    "the queue refuses it: " + published.getError().getMessage());
            return QueueCall.done();
        }
        List<String> stored = new ArrayList<>();
        for (int i = 0; i < batch.size(); i++) {
            (i < published.getResultsCount() && published.getResults(i).hasOffset() ? stored : kept)
                    .add(batch.get(i).getReceipt());
        }
        response.setRedriven(response.getRedriven() + stored.size());
        return unlock(stored, queues::acknowledgeForStream).thenRun(() -> QueueCall.throwIfSet(published.getError()));
    }

    private PublishRecord.Builder job(ConsumedRecord letter) {
        PublishRecord.Builder job = PublishRecord.newBuilder();
        if (call.image().shareGroupConfig(jobs.name()).delayMs() > 0) {
            job.setDelayMs(0); // the queue has delayed it once
        }
        for (Header header : letter.getHeadersList()) {
            if (!header.getKey().startsWith(DeadLetterHeaders.PREFIX)) {
                job.addHeaders(header);
            } else if (header.getKey().equals(DeadLetterHeaders.MESSAGE)
                    && DeadLetterHeaders.isUnreadable(header.getValue().toStringUtf8())) {
                ByteBuffer mark = DeadLetterHeaders.unreadableMark(
                        jobs.name(), letter.getValue().asReadOnlyByteBuffer());
                job.addHeadersBuilder().setKey(DeadLetterHeaders.UNREADABLE).setValue(ByteString.copyFrom(mark));
            } else if (header.getKey().equals(DeadLetterHeaders.DUE_MS)) {
                Long dueMs = Longs.tryParse(header.getValue().toStringUtf8());
                long nowMs = call.context().clock().wallMs();
                if (dueMs != null && dueMs > nowMs) {
                    job.setDelayMs(dueMs - nowMs);
                }
            } else if (letter.hasKey() && header.getKey().equals(DeadLetterHeaders.PARTITION)) {
                // Key order holds within a partition, and the producer's partitioner may differ from the broker's.
                Integer source = Ints.tryParse(header.getValue().toStringUtf8());
                if (source != null && jobs.partition(source).isPresent()) {
                    job.setPartition(source);
                }
            }
        }
        if (letter.hasKey()) {
            job.setKey(letter.getKey());
        }
        return letter.hasValue() ? job.setValue(letter.getValue()) : job;
    }

    /** If this fails, the locks expire instead. */
    private CompletableFuture<Boolean> undo(List<String> receipts) {
        return unlock(receipts, queues::undo).handle((returned, failure) -> failure == null);
    }

    private CompletableFuture<Void> unlock(
            List<String> receipts,
            BiFunction<AcknowledgeRequest, CallContext, CompletableFuture<AcknowledgeResponse>> action) {
        var request = AcknowledgeRequest.newBuilder().setGroup(letters.name());
        receipts.forEach(receipt -> request.addAcknowledgementsBuilder().setReceipt(receipt));
        return receipts.isEmpty()
                ? QueueCall.done()
                : QueueCall.done()
                        .thenCompose(start -> action.apply(request.build(), mover))
                        .thenAccept(ended ->
                                ended.getResultsList().forEach(result -> QueueCall.throwIfSet(result.getError())));
    }

    private long nowNanos() {
        return call.context().clock().nanos();
    }
}
