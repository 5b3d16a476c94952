package io.flotilla.gateway.admin;

import com.google.common.collect.Streams;
import com.google.common.primitives.Ints;
import io.flotilla.broker.share.ShareGroups;
import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.gateway.queue.QueueApi;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.DeadLetterHeaders;
import io.flotilla.proto.internal.v1.AcquireRecords;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.RedriveQueueResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * One RedriveQueue request. It locks dead letters as their share group, publishes them to the queue, and accepts those
 * that the queue has acknowledged. Its steps run one after another.
 */
final class QueueRedrive {
    static final int BATCH_BYTES = 1 << 20;

    private static final int BATCH_RECORDS = 1_000;
    private static final int RECORD_BYTES_MAX = 16 << 20;
    private static final int WAIT_MS = 500;
    private static final int PUBLISH_TIMEOUT_MS = 10_000;
    /** Outlasts the request, so that no other redrive takes a letter while this one publishes it. */
    private static final int LOCK_MS = 30_000;

    private static final long DURATION_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final QueueCall call;
    private final QueueApi queues;
    private final PublishApi publish;
    private final TopicImage jobs;
    private final TopicImage letters;
    /** No batch starts after this. */
    private final long stopNanos;

    private final RedriveQueueResponse.Builder response = RedriveQueueResponse.newBuilder();

    QueueRedrive(QueueCall call, QueueApi queues, PublishApi publish, TopicImage jobs) {
        this.call = call;
        this.queues = queues;
        this.publish = publish;
        this.jobs = jobs;
        this.letters = call.requireDeadLetterTopic();
        long nowNanos = call.context().clock().nanos();
        this.stopNanos = nowNanos + Math.min(DURATION_NANOS, (call.caller().deadlineNanos() - nowNanos) / 2);
    }

    CompletableFuture<RedriveQueueResponse> start(List<Long> given) {
        if (given.size() > letters.partitions().size() || given.stream().anyMatch(offset -> offset < 0)) {
            throw QueueCall.error(
                    ErrorCode.INVALID_REQUEST,
                    "end_offsets do not match topic '" + letters.name()
                            + "'; pass those of the last response, or none");
        }
        return call.endOffsets(letters)
                .thenCompose(ends -> {
                    response.addAllEndOffsets(
                            given.isEmpty()
                                    ? ends
                                    : Streams.zip(given.stream(), ends.stream(), Long::min)
                                            .toList());
                    return moveBatches();
                })
                .handle((moved, failure) -> {
                    // After progress the caller needs the count and the end offsets. Its next request gets a lasting
                    // error.
                    if (failure != null && response.getRedriven() == 0) {
                        throw QueueCall.cause(failure).exception();
                    }
                    return response.build();
                });
    }

    private CompletableFuture<Void> moveBatches() {
        return call.retry("the dead letters of queue '" + call.name() + "'", this::nextBatch)
                .thenCompose(batch -> {
                    response.setDone(batch.isEmpty());
                    return batch.isEmpty()
                            ? QueueCall.done()
                            : move(batch)
                                    .thenCompose(moved -> call.context().clock().nanos() < stopNanos
                                            ? moveBatches()
                                            : QueueCall.done());
                });
    }

    /** Empty only if every letter below the end offsets is finished. */
    private CompletableFuture<List<ReceivedRecord>> nextBatch() {
        return call.startOffsets(letters.name())
                .thenCompose(starts -> QueueCall.partitions(letters).stream()
                        .limit(response.getEndOffsetsCount())
                        .filter(id -> starts.getOrDefault(id, 0L) < response.getEndOffsets(id.partition()))
                        .findFirst()
                        .map(this::lock)
                        .orElseGet(() -> CompletableFuture.completedFuture(List.of())));
    }

    private CompletableFuture<List<ReceivedRecord>> lock(PartitionId id) {
        var request = ShareRequest.newBuilder()
                .setGroup(letters.name())
                .setAcquire(AcquireRecords.newBuilder()
                        .addPartitions(ShareGroups.message(id))
                        .setMaxRecords(BATCH_RECORDS)
                        .setMaxBytes(BATCH_BYTES)
                        .setMaxRecordBytes(RECORD_BYTES_MAX)
                        .setLockMs(LOCK_MS)
                        .setWaitMs(WAIT_MS));
        return call.shares().router().toLeader(id, request).thenCompose(locked -> {
            QueueCall.throwIfSet(locked.getAcquired().getError());
            List<ReceivedRecord> covered = new ArrayList<>();
            List<ReceivedRecord> newer = new ArrayList<>();
            for (ReceivedRecord letter : locked.getAcquired().getRecordsList()) {
                (letter.getRecord().getOffset() < response.getEndOffsets(id.partition()) ? covered : newer).add(letter);
            }
            return unlock(newer, queues::undo).thenApply(returned -> {
                if (covered.isEmpty()) {
                    throw QueueCall.error(
                            ErrorCode.REQUEST_TIMED_OUT,
                            "another redrive or consumer holds the remaining ones; retry when its locks have ended");
                }
                return covered;
            });
        });
    }

    private CompletableFuture<Void> move(List<ReceivedRecord> batch) {
        var request = PublishRequest.newBuilder().setTopic(jobs.name()).setTimeoutMs(PUBLISH_TIMEOUT_MS);
        batch.forEach(letter -> request.addRecords(job(letter.getRecord())));
        return publish.open(call.caller()).publish(request.build()).thenCompose(published -> {
            List<ReceivedRecord> stored = new ArrayList<>();
            List<ReceivedRecord> failed = new ArrayList<>();
            for (int i = 0; i < batch.size(); i++) {
                (i < published.getResultsCount() && published.getResults(i).hasOffset() ? stored : failed)
                        .add(batch.get(i));
            }
            response.setRedriven(response.getRedriven() + stored.size());
            return CompletableFuture.allOf(unlock(stored, queues::acknowledgeForStream), unlock(failed, queues::undo))
                    .thenRun(() -> QueueCall.throwIfSet(published.getError()));
        });
    }

    private PublishRecord.Builder job(ConsumedRecord letter) {
        PublishRecord.Builder job = PublishRecord.newBuilder();
        for (Header header : letter.getHeadersList()) {
            if (!header.getKey().startsWith(DeadLetterHeaders.PREFIX)) {
                job.addHeaders(header);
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

    /** Ignores the caller's deadline: a letter that is published but not accepted would be published again. */
    private CompletableFuture<Void> unlock(
            List<ReceivedRecord> locked,
            BiFunction<AcknowledgeRequest, CallContext, CompletableFuture<AcknowledgeResponse>> action) {
        var request = AcknowledgeRequest.newBuilder().setGroup(letters.name());
        locked.forEach(letter -> request.addAcknowledgementsBuilder().setReceipt(letter.getReceipt()));
        CallContext caller = call.caller();
        return locked.isEmpty()
                ? QueueCall.done()
                : action.apply(
                                request.build(),
                                CallContext.ofClient(
                                        caller.principal(), caller.clientId(), caller.host(), caller.clientListener()))
                        .thenAccept(ended ->
                                ended.getResultsList().forEach(result -> QueueCall.throwIfSet(result.getError())));
    }
}
