package io.flotilla.gateway.queue.admin;

import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.AcquiredRecords;
import io.flotilla.proto.internal.v1.CancelRecord;
import io.flotilla.proto.internal.v1.LockRecord;
import io.flotilla.proto.internal.v1.ReadFinishedOffsets;
import io.flotilla.proto.internal.v1.ReadShareRecord;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.internal.v1.ShareState;
import io.flotilla.proto.internal.v1.UnfinishedBitmap;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** One job or dead letter, as its queue's group sees it. Checks no ACL. Futures fail with a FlotillaException. */
record QueueRecord(QueueCall call, TopicImage topic, PartitionId id, long offset) {

    /** Throws unless the request names a record that can be finished. A null is a field that it has not set. */
    static QueueRecord of(QueueCall call, TopicImage topic, @Nullable Integer partition, @Nullable Long offset) {
        FeatureRange.check(
                        "a request for one job needs",
                        FeatureRange.QUEUE_OPERATIONS,
                        call.image().featureLevel())
                .ifPresent(error -> {
                    throw error.exception();
                });
        topic.requireWritable();
        int count = topic.partitions().size();
        if (partition == null ? count > 1 : topic.partition(partition).isEmpty()) {
            throw QueueCall.error(
                    ErrorCode.INVALID_REQUEST,
                    "the partition is " + (partition == null ? "missing" : partition) + "; topic '" + topic.name()
                            + "' has 0 to " + (count - 1));
        } else if (offset == null || offset < 0) {
            throw QueueCall.error(
                    ErrorCode.INVALID_REQUEST,
                    "the offset is " + (offset == null ? "missing" : offset) + "; use 0 or more");
        }
        return new QueueRecord(call, topic, new PartitionId(topic.id(), partition == null ? 0 : partition), offset);
    }

    /** Completes with the state that it had, once it is durably finished. */
    CompletableFuture<ShareState> cancel() {
        var cancel =
                CancelRecord.newBuilder().setPartition(ShareGroups.message(id)).setOffset(offset);
        return toLeader(ShareRequest.newBuilder().setCancel(cancel))
                .thenApply(response -> response.getCancelled().getState());
    }

    /** Completes with the receipt, which is empty if the record is finished. Waits while it is locked. */
    CompletableFuture<String> lock(int lockMs) {
        var lock =
                LockRecord.newBuilder().setAt(ShareGroups.position(id, offset)).setLockMs(lockMs);
        return toLeader(ShareRequest.newBuilder().setLockRecord(lock))
                .thenApply(response -> response.getLockedRecord().getReceipt());
    }

    /** Takes no lock. */
    CompletableFuture<AcquiredRecords> read(int bytesMax) {
        var read = ReadShareRecord.newBuilder()
                .setAt(ShareGroups.position(id, offset))
                .setMaxBytes(bytesMax);
        return toLeader(ShareRequest.newBuilder().setReadRecord(read)).thenApply(ShareResponse::getAcquired);
    }

    /** The first offsets from this one on that the group has not finished. They may pass the end of the log. */
    CompletableFuture<List<Long>> nextUnfinished(int count) {
        var read = ReadFinishedOffsets.newBuilder()
                .setFrom(ShareGroups.position(id, offset))
                .setMaxPages(count);
        return call.toCoordinator(call.groupOf(topic), ShareRequest.newBuilder().setReadFinished(read))
                .thenApply(ShareResponse::getFinished)
                .thenApply(finished -> LongStream.concat(
                                finished.getPagesList().stream().flatMapToLong(QueueRecord::offsets),
                                LongStream.iterate(Math.max(offset, finished.getEndOffset()), next -> next + 1))
                        .limit(count)
                        .boxed()
                        .toList());
    }

    private static LongStream offsets(UnfinishedBitmap page) {
        return BitSet.valueOf(page.getBits().asReadOnlyByteBuffer()).stream()
                .mapToLong(bit -> page.getBaseOffset() + bit);
    }

    private CompletableFuture<ShareResponse> toLeader(ShareRequest.Builder request) {
        return call.retry(
                "the leader of partition " + topic.name() + "-" + id.partition(),
                () -> call.shares()
                        .router()
                        .toLeader(id, request.setGroup(call.groupOf(topic)).build()));
    }
}
