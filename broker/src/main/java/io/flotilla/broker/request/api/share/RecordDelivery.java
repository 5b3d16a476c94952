package io.flotilla.broker.request.api.share;

import io.flotilla.broker.coordinator.share.AcquireResult;
import io.flotilla.broker.coordinator.share.ShareLogReader;
import io.flotilla.broker.coordinator.share.SharePartitionManager;
import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.broker.coordinator.share.core.LockAck;
import io.flotilla.broker.coordinator.share.core.LockAction;
import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AcquireRecords;
import io.flotilla.proto.internal.v1.AcquiredRecords;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReceivedRecord;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One AcquireRecords request at a leader: locks records, reads them, and returns the locks of those that it cannot
 * deliver.
 */
final class RecordDelivery {
    private static final Logger LOG = LoggerFactory.getLogger(RecordDelivery.class);

    private static final int BYTES_MAX = 1 << 20;

    /** The heap that a record takes in a response, besides its bytes. */
    private static final int RECORD_OVERHEAD_BYTES = 512;

    private final SharePartitionManager partitions;
    private final LogReaders readers;
    private final MemoryPool memory;
    private final String group;
    private final AcquireRecords request;
    private final CompletableFuture<?> sent;
    private final CompletableFuture<ShareResponse> response = new CompletableFuture<>();

    /** @param sent completes when the transport no longer holds the response */
    RecordDelivery(PeerShareHandler handler, String group, AcquireRecords request, CompletableFuture<?> sent) {
        this.partitions = handler.partitions();
        this.readers = handler.readers();
        this.memory = handler.readMemory();
        this.sent = sent;
        this.group = group;
        this.request = request;
    }

    CompletableFuture<ShareResponse> start() {
        CompletableFuture<AcquireResult> acquired = partitions.acquire(
                group,
                request.getPartitionsList().stream()
                        .map(ShareGroups::partitionId)
                        .toList(),
                new AcquireParams(
                        null,
                        request.getMaxRecords(),
                        Math.min(
                                request.getMaxBytes() == 0 ? BYTES_MAX : Math.min(BYTES_MAX, request.getMaxBytes()),
                                request.getMaxRecordBytes()),
                        request.getLockMs(),
                        false,
                        request.getPrincipal(),
                        request.getStreamBrokerEpoch()),
                request.getWaitMs(),
                request.hasWokenBy() ? ShareGroups.partitionId(request.getWokenBy()) : null);
        var unused = response.whenComplete((done, failure) -> acquired.cancel(false));
        var started = acquired.thenAccept(result -> {
            AcquireResult.Locked locked = result.locked();
            if (locked != null) {
                logFailure(locked.reader()
                        .load(readers, locked.acquisition().records())
                        .thenAccept(executor -> reserveAndRead(locked, executor)));
            } else {
                AcquiredRecords.Builder none = AcquiredRecords.newBuilder();
                if (result.reservedBy() != null) {
                    none.setWokenBy(ShareGroups.message(result.reservedBy()));
                }
                result.errors().values().stream()
                        .findFirst()
                        .map(Errors::toMessage)
                        .ifPresent(none::setError);
                result.errors().keySet().forEach(id -> none.addFailed(ShareGroups.message(id)));
                respond(none);
            }
        });
        logFailure(started);
        return response;
    }

    private void logFailure(CompletableFuture<?> step) {
        CompletableFutures.logFailure(step, LOG, "delivering records to share group", group);
    }

    private boolean respond(AcquiredRecords.Builder records) {
        return response.complete(ShareResponse.newBuilder().setAcquired(records).build());
    }

    /** Waits for the memory of the records and of their serialized copy, and holds it until the response is sent. */
    private void reserveAndRead(AcquireResult.Locked locked, Executor executor) {
        long bytes = locked.acquisition().records().stream()
                .mapToLong(record -> 2L * record.sizeBytes() + RECORD_OVERHEAD_BYTES)
                .sum();
        var done = new CompletableFuture<Boolean>();
        MemoryPool.Lease lease = memory.acquire(bytes, () -> {
            try {
                executor.execute(() -> {
                    try {
                        read(locked);
                    } finally {
                        done.complete(true);
                    }
                });
            } catch (RejectedExecutionException shuttingDown) {
                // The call ends with the broker, and the locks expire.
            }
        });
        var unused = done.runAfterBoth(sent, lease::release);
    }

    /** Blocks. */
    private void read(AcquireResult.Locked locked) {
        List<Acquisition.Delivery> deliveries = locked.acquisition().records();
        List<Long> offsets =
                deliveries.stream().map(Acquisition.Delivery::offset).toList();
        var responded = ShareLogReader.async(
                        Runnable::run,
                        () -> locked.reader()
                                .read(
                                        offsets,
                                        locked.topic(),
                                        deliveries.get(0).sizeBytes(),
                                        request.getMaxRecordBytes()))
                .handle((read, failure) -> {
                    if (failure != null) {
                        end(locked, offsets, LockAction.UNDO, "");
                        response.completeExceptionally(StatusErrors.unwrap(failure));
                        return null;
                    }
                    end(locked, read.missing(), LockAction.GAP, "");
                    end(locked, read.tooLarge(), LockAction.RELEASE, "too large for its consumer");
                    end(locked, offsets.subList(read.offsets(), offsets.size()), LockAction.UNDO, "");
                    if (!respond(records(locked, read))) {
                        end(
                                locked,
                                read.records().stream()
                                        .map(ConsumedRecord.Builder::getOffset)
                                        .toList(),
                                LockAction.UNDO,
                                "");
                    }
                    return null;
                });
        logFailure(responded);
    }

    private AcquiredRecords.Builder records(AcquireResult.Locked locked, ShareLogReader.Read read) {
        Acquisition acquisition = locked.acquisition();
        AcquiredRecords.Builder records =
                AcquiredRecords.newBuilder().setFound(true).setSinceMs(acquisition.sinceMs());
        int groupHash = Receipt.hash(group);
        Iterator<Acquisition.Delivery> deliveries = acquisition.records().iterator();
        for (ConsumedRecord.Builder record : read.records()) {
            Acquisition.Delivery delivery = deliveries.next();
            while (delivery.offset() != record.getOffset()) { // missing, or too large
                delivery = deliveries.next();
            }
            var received = ReceivedRecord.newBuilder().setDeliveryCount(delivery.deliveryCount());
            if (!request.getCompact() || records.getRecordsCount() == 0) {
                record.setTopic(locked.topic()).setPartition(locked.partition().partition());
                received.setReceipt(
                        new Receipt(locked.partition(), record.getOffset(), acquisition.lockId(), groupHash).encode());
            }
            records.addRecords(received.setRecord(record.build()).build());
        }
        if (read.records().isEmpty() && !read.tooLarge().isEmpty()) {
            records.setError(Errors.toMessage(FlotillaError.notApplied(
                    ErrorCode.MESSAGE_TOO_LARGE,
                    "the record at offset " + read.tooLarge().get(0) + " of " + locked.topic() + "-"
                            + locked.partition().partition() + " exceeds " + request.getMaxRecordBytes()
                            + " bytes or 10,000 headers, and was released; raise max_message_bytes")));
        }
        return records;
    }

    /** If this fails, the locks expire instead. */
    private void end(AcquireResult.Locked locked, List<Long> offsets, LockAction action, String reason) {
        if (!offsets.isEmpty()) {
            var unused = partitions.update(group, locked.partition(), (state, now) -> {
                offsets.forEach(offset -> state.locks()
                        .acknowledge(
                                new LockAck(
                                        offset, locked.acquisition().lockId(), action, LockAck.DEFAULT_DELAY, reason),
                                now));
                return offsets;
            });
        }
    }
}
