package io.flotilla.kafka.api.share;

import io.flotilla.broker.coordinator.share.AcquireResult;
import io.flotilla.broker.coordinator.share.ShareLogReader;
import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.record.AcquiredBatchReader;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.security.QuotaKey;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.internals.ShareAcquireMode;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.requests.ShareRequestMetadata;

/**
 * One ShareFetch request. It waits for records of one partition, adds those that others have at once, reads them, and
 * responds when its acknowledgements are durable. The locks of records that it does not send are undone. Confined to
 * the connection's event loop.
 */
final class PendingShareFetch {
    /** Each partition of a response costs a pass over the session's. Requests start at different ones. */
    private static final int PARTITIONS_MAX = 32;

    /** Delays a response without records whose cause would otherwise make the client spin. */
    private static final int RETRY_PAUSE_MS = 50;

    private final KafkaContext context;
    private final ScheduledExecutorService loop;
    private final CallMemory memory;
    private final ShareSession session;
    private final ShareFetchRequestData body;
    private final CallContext caller;
    private final BooleanSupplier credentialsExpired;
    private final ShareResponses response;
    private final CompletableFuture<ShareFetchResponseData> result = new CompletableFuture<>();
    private final Set<PartitionId> remaining;
    private final Set<PartitionId> failed = new LinkedHashSet<>();
    private final List<AcquireResult.Locked> locked = new ArrayList<>();
    private final int bytesMax;
    private final int generation;
    private Future<?> acquiring = CompletableFuture.completedFuture(null);
    private CompletableFuture<Map<PartitionId, Optional<FlotillaError>>> acknowledged = new CompletableFuture<>();
    private int lockedRecords;

    /** An estimate, before compression. */
    private long lockedBytes;

    private int chargedBytes;

    PendingShareFetch(
            KafkaContext context,
            ScheduledExecutorService loop,
            CallMemory memory,
            ShareSession session,
            ShareFetchRequestData body,
            CallContext caller,
            BooleanSupplier credentialsExpired) {
        this.context = context;
        this.loop = loop;
        this.memory = memory;
        this.session = session;
        this.body = body;
        this.caller = caller;
        this.credentialsExpired = credentialsExpired;
        this.response = new ShareResponses(context, session.group);
        this.remaining = session.copyPartitions();
        this.generation = session.generation();
        this.bytesMax = context.responseBytesMax(body.maxBytes(), caller);
    }

    /** Cancel the result, on the event loop, to stop waiting. */
    CompletableFuture<ShareFetchResponseData> start(CompletableFuture<Map<PartitionId, Optional<FlotillaError>>> acks) {
        acknowledged = acks;
        var unused = result.whenComplete((done, failure) -> {
            endWait();
            memory.release(chargedBytes);
            if (failure != null) {
                undoAll();
            }
        });
        if (!fetches() || context.security().quotas().delayNanos(caller, QuotaKey.Type.CONSUMER_BYTE_RATE) > 0) {
            respond(List.of());
        } else {
            acquire(body.maxWaitMs());
        }
        return result;
    }

    private boolean fetches() {
        return body.maxRecords() > 0 && body.shareSessionEpoch() != ShareRequestMetadata.FINAL_EPOCH;
    }

    private boolean isBatchOptimized() {
        return body.shareAcquireMode() != ShareAcquireMode.RECORD_LIMIT.id();
    }

    void endWait() {
        acquiring.cancel(false);
    }

    private void acquire(int waitMs) {
        var params = new AcquireParams(
                session.owner,
                body.maxRecords() - lockedRecords,
                (int) (bytesMax - lockedBytes),
                0,
                isBatchOptimized(),
                caller.principal(),
                0);
        CompletableFuture<AcquireResult> next =
                context.shares().acquire(session.group, session.memberId, remaining, params, waitMs, caller);
        acquiring = next;
        then(next.exceptionally(cancelled -> new AcquireResult(null, null, Map.of())), this::onAcquired);
    }

    private void onAcquired(AcquireResult acquired) {
        AcquireResult.Locked records = acquired.locked();
        acquired.errors().forEach(this::onFailure);
        if (records != null) {
            locked.add(records);
            session.onLocked(records.partition());
            remaining.remove(records.partition());
            lockedRecords += records.acquisition().records().size();
            lockedBytes += records.acquisition().records().stream()
                    .mapToLong(Acquisition.Delivery::sizeBytes)
                    .sum();
        }
        if (result.isDone()) {
            undoAll();
        } else if (records != null
                && !remaining.isEmpty()
                && locked.size() < PARTITIONS_MAX
                && lockedRecords < body.maxRecords()
                && lockedBytes < bytesMax) {
            acquire(0);
        } else if (locked.isEmpty() && failed.isEmpty()) {
            respond(List.of());
        } else if (!locked.isEmpty() && context.budget().makeRoom(bytesMax)) {
            read();
        } else {
            undoAll();
            var unused = loop.schedule(
                    () -> respond(List.of()), Math.min(body.maxWaitMs(), RETRY_PAUSE_MS), TimeUnit.MILLISECONDS);
        }
    }

    private void onFailure(PartitionId id, FlotillaError error) {
        failed.add(id);
        remaining.remove(id);
        response.setFailed(id, error);
    }

    private void read() {
        var reader = new AcquiredBatchReader(context.settings().recompress(), bytesMax, context.nowNanos());
        List<AcquiredBatchReader.Batches> batches = new ArrayList<>();
        CompletableFuture<?> read = CompletableFuture.completedFuture(null);
        for (AcquireResult.Locked partition : locked) {
            CompletableFuture<Executor> loaded = partition
                    .reader()
                    .load(context.data().readers(), partition.acquisition().records());
            read = read.thenCompose(previous -> loaded)
                    .thenCompose(executor -> ShareLogReader.async(executor, () -> batches.add(reader.read(partition))));
        }
        then(read.thenApply(all -> batches), this::respond);
    }

    /** @param read one for each locked partition */
    private void respond(List<AcquiredBatchReader.Batches> read) {
        if (result.isDone()) {
            return;
        }
        chargedBytes = read.stream()
                .mapToInt(batches -> batches.records().sizeInBytes())
                .sum();
        memory.charge(chargedBytes);
        then(acknowledged, acks -> {
            // Either can happen during the wait. A client whose credentials expired authenticates and fetches again.
            if (credentialsExpired.getAsBoolean() || !session.isOpen(generation)) {
                undoAll();
            } else if (fetches()) {
                session.takeUnreported(failed).forEach(response::include);
            }
            for (int i = 0; i < locked.size(); i++) {
                add(locked.get(i), read.get(i));
            }
            acks.forEach(response::setAcknowledged);
            result.complete(response.toFetchResponse());
        });
    }

    private void add(AcquireResult.Locked partition, AcquiredBatchReader.Batches batches) {
        context.shares().undo(session.group, partition, batches.nextOffset());
        if (batches.records().sizeInBytes() > 0) {
            context.data().events().onSent(batches.records().sizeInBytes());
            var topic = new TopicReference("", Optional.of(partition.partition().topic()));
            context.data().events().onPartitionRead(topic, batches.records().sizeInBytes());
            response.setRecords(
                    partition.partition(),
                    batches.records(),
                    partition.acquisition().records().stream()
                            .filter(record -> record.offset() < batches.nextOffset())
                            .toList(),
                    isBatchOptimized() && body.batchSize() > 0 ? body.batchSize() : Integer.MAX_VALUE);
        } else if (batches.failure() != null) {
            response.setFailed(partition.partition(), batches.failure());
        }
    }

    private void undoAll() {
        locked.forEach(partition -> context.shares().undo(session.group, partition, 0));
        locked.clear();
    }

    /** Continues on the event loop. Any failure closes the connection. */
    private <T> void then(CompletableFuture<T> future, Consumer<T> step) {
        var unused = future.handleAsync(
                        (value, failure) -> {
                            step.accept(future.join());
                            return value;
                        },
                        loop)
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    }
                });
    }
}
