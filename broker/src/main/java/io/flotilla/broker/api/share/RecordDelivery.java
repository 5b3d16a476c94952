package io.flotilla.broker.api.share;

import io.flotilla.broker.api.CallbackFuture;
import io.flotilla.broker.queue.AcquireResult;
import io.flotilla.broker.queue.ShareLogReader;
import io.flotilla.broker.queue.SharePartitionManager;
import io.flotilla.broker.share.AcquireParams;
import io.flotilla.broker.share.Acquisition;
import io.flotilla.broker.share.LockAck;
import io.flotilla.broker.share.LockAction;
import io.flotilla.broker.share.Receipt;
import io.flotilla.broker.share.ShareGroups;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.AcquireRecords;
import io.flotilla.proto.internal.v1.AcquiredRecords;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReceivedRecord;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * One AcquireRecords request at a leader: locks records, reads them, and returns the locks of those that it cannot
 * deliver.
 */
final class RecordDelivery {

    private static final int BYTES_MAX = 1 << 20;

    private final SharePartitionManager partitions;
    private final Executor readers;
    private final String group;
    private final AcquireRecords request;
    private final CompletableFuture<ShareResponse> response = new CompletableFuture<>();

    RecordDelivery(SharePartitionManager partitions, Executor readers, String group, AcquireRecords request) {
        this.partitions = partitions;
        this.readers = readers;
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
                        Math.min(BYTES_MAX, request.getMaxRecordBytes()),
                        request.getLockMs(),
                        false),
                request.getWaitMs());
        var unused = response.whenComplete((done, failure) -> acquired.cancel(false));
        var unusedRead = acquired.thenAccept(result -> {
            if (result.locked() != null) {
                read(result.locked());
            } else {
                AcquiredRecords.Builder none = AcquiredRecords.newBuilder().setFound(result.found());
                result.errors().values().stream()
                        .findFirst()
                        .map(Errors::toMessage)
                        .ifPresent(none::setError);
                respond(none);
            }
        });
        return response;
    }

    private boolean respond(AcquiredRecords.Builder records) {
        return response.complete(ShareResponse.newBuilder().setAcquired(records).build());
    }

    private void read(AcquireResult.Locked locked) {
        List<Acquisition.Delivery> deliveries = locked.acquisition().records();
        List<Long> offsets =
                deliveries.stream().map(Acquisition.Delivery::offset).toList();
        var unused = ShareLogReader.async(
                        readers,
                        () -> locked.reader()
                                .read(
                                        offsets,
                                        locked.topic(),
                                        deliveries.get(0).sizeBytes(),
                                        request.getMaxRecordBytes()))
                .whenComplete((read, failure) -> {
                    if (failure != null) {
                        end(locked, offsets, LockAction.UNDO, "");
                        response.completeExceptionally(CallbackFuture.cause(failure));
                        return;
                    }
                    end(locked, read.missing(), LockAction.GAP, "");
                    end(locked, read.tooLarge(), LockAction.RELEASE, "too large for its consumer");
                    end(locked, offsets.subList(read.offsets(), offsets.size()), LockAction.UNDO, "");
                    if (!respond(records(locked, offsets, read))) {
                        end(
                                locked,
                                read.records().stream()
                                        .map(ConsumedRecord.Builder::getOffset)
                                        .toList(),
                                LockAction.UNDO,
                                "");
                    }
                });
    }

    private AcquiredRecords.Builder records(AcquireResult.Locked locked, List<Long> offsets, ShareLogReader.Read read) {
        AcquiredRecords.Builder records = AcquiredRecords.newBuilder().setFound(true);
        Acquisition acquisition = locked.acquisition();
        int groupHash = Receipt.hash(group);
        for (ConsumedRecord.Builder record : read.records()) {
            records.addRecords(ReceivedRecord.newBuilder()
                    .setRecord(record.setTopic(locked.topic())
                            .setPartition(locked.partition().partition()))
                    .setReceipt(new Receipt(locked.partition(), record.getOffset(), acquisition.lockId(), groupHash)
                            .encode())
                    .setDeliveryCount(acquisition
                            .records()
                            .get(Collections.binarySearch(offsets, record.getOffset()))
                            .deliveryCount()));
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
                offsets.forEach(offset -> state.acknowledge(
                        new LockAck(offset, locked.acquisition().lockId(), action, LockAck.DEFAULT_DELAY, reason),
                        now));
                return offsets;
            });
        }
    }
}
