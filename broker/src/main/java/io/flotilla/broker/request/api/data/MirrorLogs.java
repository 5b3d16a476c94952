package io.flotilla.broker.request.api.data;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.TieredRetention;
import io.flotilla.broker.replication.partition.context.TieringConfig;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.replication.partition.request.LogBounds;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.broker.storage.segment.TimestampedOffset;
import io.flotilla.broker.storage.segment.VerifiedSlice;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.mirror.MirrorBatchWriter;
import io.flotilla.model.record.mirror.MirrorTail;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.MirrorLog;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A mirror's or a restore's access to the partitions that this broker leads. Every call is fenced by its leader epoch.
 * After a failure, the caller continues from a new {@link #position}. Thread-safe; results complete on partition loops
 * and log readers.
 */
public final class MirrorLogs {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final DataPath path;

    /** The log end includes uncommitted records. */
    public record Position(long logStart, long logEnd, long highWatermark) {}

    public MirrorLogs(DataPath path) {
        this.path = path;
    }

    /** The offsets after all earlier appends were written or rejected. */
    public CompletableFuture<Position> position(PartitionId id, int leaderEpoch) {
        return afterAppends(
                id,
                leaderEpoch,
                (partition, bounds) -> CompletableFuture.completedFuture(
                        new Position(partition.deletedEnd(), bounds.logEnd(), highWatermark(partition))));
    }

    /**
     * Describes a partition of a mirrored or promoted topic.
     *
     * @param executor may read the disk
     */
    public CompletableFuture<MirrorLog> describe(TopicImage topic, int number, Executor executor) {
        int leaderEpoch = topic.partitions().get(number).leaderEpoch();
        return afterAppends(new PartitionId(topic.id(), number), leaderEpoch, (partition, bounds) -> {
            if (partition.tiered().isLoading()) {
                return CompletableFuture.failedFuture(TieredLog.LOADING.exception());
            }
            var log = CommittedLog.of(partition.log(), highWatermark(partition), leaderEpoch, partition.tiered());
            long start = partition.deletedEnd();
            var result = MirrorLog.newBuilder()
                    .setTopicId(Ids.bytes(topic.id()))
                    .setPartition(number)
                    .setStartOffset(start)
                    .setRetainedOffset(start);
            if (!topic.isMirrored()) {
                return CompletableFuture.completedFuture(result.setCopiedEndOffset(
                                copiedEnd(partition, topic.mirror().orElseThrow()))
                        .build());
            }
            return CompletableFuture.completedFuture(partition.log())
                    .thenComposeAsync(
                            local -> {
                                result.setTombstonesOffset(tombstonesOffset(local, log));
                                return retainedOffset(local, log, TieringConfig.of(topic, number));
                            },
                            executor)
                    .thenApply(retained -> result.setRetainedOffset(Math.max(start, retained))
                            .setCopiedEndOffset(log.highWatermark())
                            .build());
        });
    }

    /** The log does not know what was cleaned before this leader started, so the records' age narrows that down. */
    private long tombstonesOffset(PartitionLog local, CommittedLog log) {
        if (!local.compaction().isEnabled()) {
            return 0;
        }
        long unknownBelow = Math.min(local.compaction().tombstonesFrom(), log.highWatermark());
        long expiredMs = path.clock().wallMs() - local.config().compaction().deleteRetentionMs();
        return log.view()
                .findByTimestamp(Math.max(0, expiredMs), unknownBelow)
                .map(TimestampedOffset::offset)
                .orElse(unknownBelow);
    }

    private CompletableFuture<Long> retainedOffset(
            PartitionLog local, CommittedLog log, @Nullable TieringConfig tiering) {
        if (!local.shareRetention().groups().isEmpty()) { // retention deletes only finished jobs
            return CompletableFuture.completedFuture(log.logStart());
        }
        log.view().loadAppendTimes(path.clock().wallMs());
        long nowMs = path.clock().expiryMs();
        return tiering == null
                ? CompletableFuture.completedFuture(
                        local.retentionStartIfFinished(log.view(), log.highWatermark(), nowMs))
                : new TieredRetention(local, log.view(), log.tiered(), tiering, nowMs)
                        .findTotalStart(log.highWatermark());
    }

    /** The first offset of a promoted partition that was not copied, or -1. Loop only. */
    private static long copiedEnd(Partition partition, TopicMirror state) {
        int number = partition.id().partition();
        if (number >= state.lastMirroredEpochs().size()) {
            return state.lastMirroredEpochs().isEmpty() ? -1 : 0;
        }
        int epoch = state.lastMirroredEpochs().get(number);
        EpochEnd end = partition.log().endOffsetForEpoch(epoch);
        if (end.epoch() == EpochEnd.NO_EPOCH && partition.tiered().hasObjects()) {
            end = partition.tiered().endOffsetForEpoch(epoch);
        }
        // Once no copied record is left, the log start is only an upper bound.
        boolean exact = end.epoch() != EpochEnd.NO_EPOCH
                || end.endOffset() <= Math.max(0, state.promotedEndOffsets().get(number));
        return exact ? end.endOffset() : -1;
    }

    /** The committed bytes that are not in remote storage. */
    public CompletableFuture<Long> bytesToUpload(PartitionId id, int leaderEpoch) {
        return afterAppends(id, leaderEpoch, (partition, bounds) -> {
            LogView view = partition.log().view();
            long from = Math.max(partition.tiered().endOffset(), view.logStart());
            long to = highWatermark(partition);
            return CompletableFuture.completedFuture(from < to ? view.estimateBytes(from, to) : 0);
        });
    }

    /** The last records, committed or not; empty if the log has none. */
    public CompletableFuture<Optional<MirrorTail>> tail(PartitionId id, int leaderEpoch) {
        return afterAppends(id, leaderEpoch, (partition, bounds) -> {
            LogView view = partition.log().view();
            var whole = new CommittedLog(view, view.logEnd(), view.logEnd(), leaderEpoch, partition.tiered());
            return findTail(whole, view);
        });
    }

    /** Searches a part of the log, and then the remote chunks before it. */
    private CompletableFuture<Optional<MirrorTail>> findTail(CommittedLog whole, LogView part) {
        long before = part.logStart() - 1;
        return CompletableFuture.supplyAsync(
                        () -> readTail(part, whole.view().logEnd()),
                        path.readers().executor(part, part.logStart(), ReadClass.LOOKUP))
                .thenCompose(tail -> tail.isPresent() || !whole.isRemote(before)
                        ? CompletableFuture.completedFuture(tail)
                        : whole.at(before).thenCompose(chunk -> findTail(whole, chunk.view())));
    }

    private static Optional<MirrorTail> readTail(LogView view, long logEnd) {
        for (long end = view.logEnd(); end > view.logStart(); ) {
            try (LogSlice slice = view.read(end - 1, 1, end)) {
                if (slice == null || slice.isEmpty()) {
                    throw unreadable("offset " + (end - 1) + " was deleted");
                }
                ByteBuffer bytes = ByteBuffer.allocate(slice.length());
                VerifiedSlice.copy(slice, bytes);
                BatchView batch = BatchView.at(bytes, 0);
                if (batch.recordCount() > 0) {
                    return Optional.of(DecompressionLimit.run(batch, () -> new MirrorTail(batch, logEnd)));
                }
                end = batch.baseOffset();
            } catch (LogTruncatedException | CorruptLogException | DiskException e) {
                throw unreadable(e.getMessage());
            }
        }
        return Optional.empty();
    }

    private static FlotillaException unreadable(@Nullable String cause) {
        return FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, "the log could not be read: " + cause)
                .exception();
    }

    /**
     * Appends the batches if the topic is read-only and the log ends at their base offset.
     *
     * @param batches from {@link MirrorBatchWriter}, not empty
     * @return the offset after them, once they are committed
     */
    public CompletableFuture<Long> append(PartitionId id, int leaderEpoch, ByteBuffer batches) {
        var request = new AppendRequest(
                CallContext.internal("mirror").until(deadlineNanos()), leaderEpoch, Acks.ALL, batches);
        return find(id).thenCompose(partition -> CallbackFuture.<AppendResult>of(
                        reply -> partition.appendMirrored(request, AppendCallback.of(reply))))
                .thenApply(result -> result.lastOffset() + 1);
    }

    /**
     * Starts a log that never had a record at an offset above its end. It appends fillers and deletes them, so that
     * replication needs no rule for a leader whose log jumps.
     *
     * @return false, with nothing changed, if the log has had records
     */
    public CompletableFuture<Boolean> startAt(PartitionId id, int leaderEpoch, long offset) {
        return tail(id, leaderEpoch)
                .thenCompose(tail -> afterAppends(id, leaderEpoch, (partition, local) -> {
                    // Retention may have deleted the fillers of an interrupted attempt.
                    if (tail.isPresent() || local.logStart() % MirrorBatchWriter.OFFSETS_MAX != 0) {
                        return CompletableFuture.completedFuture(false);
                    }
                    return fill(id, leaderEpoch, local.logEnd(), offset)
                            .thenCompose(end -> advanceLogStart(id, leaderEpoch, offset))
                            .thenApply(start -> true);
                }));
    }

    /** Appends fillers from the log end to the offset, and returns that once they are committed. */
    public CompletableFuture<Long> fill(PartitionId id, int leaderEpoch, long from, long to) {
        if (from >= to) {
            return CompletableFuture.completedFuture(from);
        }
        var filler = new MirrorBatchWriter(from, 0);
        try {
            filler.skipTo(to, BatchRewrite.NO_TIMESTAMP);
        } catch (CorruptBatchException e) {
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.INVALID_RECORD, e.defect().message())
                    .exception());
        }
        return append(id, leaderEpoch, filler.finish()).thenCompose(end -> fill(id, leaderEpoch, end, to));
    }

    /** Deletes the committed records below the offset, and returns the log start once the ISR has it. */
    public CompletableFuture<Long> advanceLogStart(PartitionId id, int leaderEpoch, long offset) {
        return afterAppends(id, leaderEpoch, (partition, bounds) -> {
            // Capped now, so that a promotion before the deletion cannot lose a local write.
            var params = new DeleteRecordsParams(Math.min(offset, highWatermark(partition)), deadlineNanos());
            return CallbackFuture.of(reply -> partition.deleteRecords(params, reply));
        });
    }

    /** Runs the step on the partition's loop, if this broker leads in the epoch. */
    private <T> CompletableFuture<T> afterAppends(
            PartitionId id, int leaderEpoch, BiFunction<Partition, LogBounds, CompletableFuture<T>> step) {
        return find(id).thenCompose(partition -> {
            var reply = new CallbackFuture<LogBounds>();
            CompletableFuture<T> result = reply.future().thenCompose(bounds -> step.apply(partition, bounds));
            partition.findBounds(leaderEpoch, reply);
            return result;
        });
    }

    private CompletableFuture<Partition> find(PartitionId id) {
        return CompletableFuture.completedFuture(id).thenApply(path.partitions()::find);
    }

    private static long highWatermark(Partition partition) {
        return partition.leaderState().orElseThrow().highWatermark();
    }

    private long deadlineNanos() {
        return path.clock().nanos() + TIMEOUT_NANOS;
    }
}
