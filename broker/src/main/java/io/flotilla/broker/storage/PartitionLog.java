package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.TruncationTracker;
import io.flotilla.broker.storage.trash.LogTrash;
import io.flotilla.broker.storage.trash.TrashMark;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The log of one partition. The partition loop appends, and begins and completes flushes. It does not use the log while
 * another thread runs the steps of a truncation. Readers on any thread use the published {@link #view}. A
 * {@link DiskException} takes the directory offline unless its kind is FULL and the operation had no effect or, like a
 * failed append, could be rolled back.
 */
public final class PartitionLog {
    private final LogStorage storage;
    private final LogSegments segments;
    private final CorruptionMarker corruption;
    private final TruncationTracker truncations = new TruncationTracker();
    private final IndexFiles indexFiles = new IndexFiles();
    private final UncommittedMarkers uncommittedMarkers = new UncommittedMarkers();
    private final FlushState durable;
    private final SegmentsPendingDeletion pendingDeletion;
    private final CompactionState compaction;
    private final LogTrash trash;
    private final ShareRetention shareRetention = new ShareRetention(this);

    private LeaderEpochCache epochs;
    private ProducerState producers;
    private long logStart;
    private long logEnd;

    /** The last value reported by the partition, for the next checkpoint. */
    private volatile long highWatermark;

    /** The last stable offset at that high watermark, for the cleaner. */
    private volatile long stableOffset;

    private volatile LogView view;

    /** The directory's defaults with the topic's overrides. */
    private volatile LogConfig config;

    private volatile boolean followsSource;

    private volatile @Nullable CompletableFuture<?> retentionParkedUntil;

    /** Guarded by this. A shutdown that has timed out can overtake the steps of a truncation. */
    private boolean closed;

    PartitionLog(LogStorage storage, LogRecovery.Result recovered, LogOffsets checkpointed) {
        this.storage = storage;
        this.segments = new LogSegments(storage, recovered.segments());
        this.epochs = recovered.epochs();
        this.producers = recovered.producers();
        this.corruption = new CorruptionMarker(storage, recovered.corruption());
        this.logStart = recovered.logStart();
        this.logEnd = segments.active().nextOffset();
        indexFiles.setBytesUncovered(recovered.bytesRead());
        this.durable = new FlushState(this, storage, segments, recovered.durableEnd());
        this.highWatermark = checkpointed.highWatermark();
        this.config = storage.config();
        this.view = newView();
        uncommittedMarkers.load(segments.all(), highWatermark, producers.lastMarkerOffset());
        this.stableOffset = lastStableOffset(Math.min(highWatermark, logEnd));
        this.compaction = new CompactionState(this, storage, indexFiles, () -> config);
        this.trash = new LogTrash(storage.trash(), storage.folder(), compaction);
        this.pendingDeletion = new SegmentsPendingDeletion(
                storage, logStart, this::offsets, () -> config.retention(), this::view, trash);
        producers.attach();
        if (corruption() == null && rollIfEmptiedBy(logStart)) { // a crash came before the new segment's file
            view = newView();
            removeSegmentsBelowStart();
        }
    }

    private void setProducers(ProducerState next) {
        producers.detach();
        producers = next;
        next.attach();
    }

    /** Applies the topic's overrides, effective from the next append or retention check. */
    public void configure(LogSettings topic) {
        if (!LogFolder.isInternal(folder())) { // a coordinator must be able to write and compact
            shareRetention.configure(topic);
        }
        LogConfig merged = storage.config().with(topic);
        config = LogFolder.hasShortLivedKeys(folder())
                ? merged.withSegmentBytes(InternalTopic.segmentBytes(merged.segmentBytes()))
                : merged;
        followsSource = topic.followsSource();
    }

    /** Whether a mirror advances the log start offset, in place of retention. Any thread. */
    public boolean followsSource() {
        return followsSource;
    }

    /** Any thread. */
    public ShareRetention shareRetention() {
        return shareRetention;
    }

    /** A full log takes no append that would roll it, and the cleaner leaves the active segment alone. */
    public void rollIfFull() {
        if (shareRetention.isFull() && segments.active().sizeBytes() > config.segmentBytes()) {
            rollForCleaner();
        }
    }

    /** Rolls if the active segment's first batch is older than {@code max.compaction.lag.ms}. */
    public void rollIfOverdue(long nowMs) {
        var rules = config.compaction();
        var active = segments.active();
        if (rules.hasMaxLag() && active.sizeBytes() > 0 && active.spans(rules.lagMsMax(), nowMs)) {
            rollForCleaner();
        }
    }

    private void rollForCleaner() {
        checkWritable();
        storage.health().runOrFail(() -> {
            DirectoryHealth.runIfSpace(this::roll);
            view = newView();
            return logEnd;
        });
    }

    /** Whether the cleaner needs a rolled segment that awaits its flush, for space or by a deadline. */
    public boolean blocksCleaning() {
        return !indexFiles.isEmpty()
                && (shareRetention.excessBytes() > 0 || config.compaction().hasMaxLag());
    }

    /** Any thread. */
    public LogConfig config() {
        return config;
    }

    /** Until this completes, no record is removed because it has since been consumed or tiered. Any thread. */
    public void parkRetention(CompletableFuture<?> until) {
        retentionParkedUntil = until;
    }

    /** Any thread. */
    public boolean isRetentionParked() {
        var until = retentionParkedUntil;
        return until != null && !until.isDone();
    }

    /** Runs the task now, or on the thread that resumes retention. Any thread. */
    public void afterRetentionResumes(Runnable task) {
        var until = retentionParkedUntil;
        if (until == null || until.isDone()) {
            task.run();
        } else {
            var unused = until.thenRun(task);
        }
    }

    public TimestampBounds timestampBounds() {
        return config.timestamps();
    }

    public RetentionPolicy retention() {
        return config.retention();
    }

    /** The broker's static retention, without the topic's overrides. Any thread. */
    public RetentionPolicy defaultRetention() {
        return storage.config().retention();
    }

    /** The log start offset that retention calls for; unchanged for a compact-only or mirrored topic. Any thread. */
    public long retentionStartOffset(long highWatermark, long nowMs) {
        if (followsSource) {
            return view.logStart();
        }
        return retentionStartIfFinished(
                Math.min(highWatermark, shareRetention.finished().firstUnfinished()), nowMs);
    }

    /** Caps the offset at where the retention before a recent tightening would let the log start. */
    public long ordinaryStartOffset(long offset, long nowMs) {
        var now = view;
        return trash.earlierLimits()
                .map(earlier -> new RetentionPolicy(earlier.retentionMs(), earlier.retentionBytes(), 0)
                        .startOf(now.extents(), now.sizeBytes(), offset, nowMs))
                .orElse(offset);
    }

    /**
     * As {@link #retentionStartOffset}, if all records below {@code end} were committed and finished, and the topic
     * promoted.
     */
    public long retentionStartIfFinished(long end, long nowMs) {
        return retentionStartIfFinished(view, end, nowMs);
    }

    public long retentionStartIfFinished(LogView now, long end, long nowMs) {
        var limits = config;
        return limits.compaction().policy().deletes()
                ? Math.max(
                        shareRetention.startForSpace(now, end),
                        limits.retention().startOf(now.extents(), now.sizeBytes(), end, nowMs))
                : now.logStart();
    }

    /** Assigns offsets and the epoch to validated batches in place, and appends them in one write. */
    public AppendedRange appendAsLeader(ByteBuffer region, int leaderEpoch, long appendTimeMs) {
        Invariant.check(
                leaderEpoch >= lastEpoch(),
                "cannot append in leader epoch %d after epoch %d",
                leaderEpoch,
                lastEpoch());
        var batches = BatchRegion.of(region);
        BatchPatch.assign(batches, logEnd, leaderEpoch, appendTimeMs);
        return append(batches);
    }

    /**
     * Appends validated, replicated batches. Rejects them unless they are contiguous from the log end offset and their
     * epochs neither decrease nor exceed {@code ownEpoch} (R10). An empty region has no effect.
     */
    public FollowerAppendResult appendAsFollower(ByteBuffer region, int ownEpoch) {
        var batches = BatchRegion.of(region);
        trimLeadingFiller(batches);
        long offset = logEnd;
        int epoch = Math.max(0, lastEpoch());
        for (var batch : batches) {
            if (batch.baseOffset() != offset) {
                return new FollowerAppendResult.Rejected(
                        "the next offset is " + offset + ", the leader sent " + batch.baseOffset());
            }
            if (batch.leaderEpoch() < epoch || batch.leaderEpoch() > ownEpoch) {
                return new FollowerAppendResult.Rejected("the batch at offset " + offset + " has epoch "
                        + batch.leaderEpoch() + ", it must be between " + epoch + " and " + ownEpoch);
            }
            offset = batch.nextOffset();
            epoch = batch.leaderEpoch();
        }
        compaction.advanceTombstonesFrom(offset);
        return new FollowerAppendResult.Appended(
                batches.isEmpty() ? new AppendedRange(logEnd, logEnd - 1, 0) : append(batches));
    }

    /** A compacted leader may send a filler batch that straddles this log's end offset. */
    private void trimLeadingFiller(BatchRegion batches) {
        if (!batches.isEmpty()) {
            var first = batches.iterator().next();
            if (first.isFiller() && first.baseOffset() < logEnd && first.nextOffset() > logEnd) {
                BatchPatch.beginAt(first, logEnd);
            }
        }
    }

    private AppendedRange append(BatchRegion batches) {
        Invariant.check(!batches.isEmpty(), "nothing to append to %s", storage.folder());
        checkWritable();
        long baseOffset = logEnd;
        write(batches);
        for (var batch : batches) {
            segments.active().indexBatch(batch);
            epochs.assign(batch.leaderEpoch(), batch.baseOffset());
            producers.update(batch);
            uncommittedMarkers.maybeAdd(batch);
        }
        logEnd = segments.active().nextOffset();
        indexFiles.countAppend(batches.sizeBytes());
        durable.countAppend(batches.sizeBytes());
        view = newView();
        return new AppendedRange(baseOffset, logEnd - 1, batches.sizeBytes());
    }

    private void write(BatchRegion batches) {
        try {
            var limits = config;
            if (!segments.active().fits(batches, limits.segmentBytes(), limits.segmentMs())) {
                roll();
            }
            segments.writable().append(batches.bytes());
        } catch (DiskException e) {
            segments.undoAppend(e);
            throw e;
        }
    }

    private void roll() {
        var rolled = segments.active();
        segments.roll(logEnd); // first, so that attempts on a full disk queue no index files
        indexFiles.onRoll(rolled, epochs, producers);
    }

    /** Throws {@link DiskException} if the log directory is offline. */
    public void checkOnline() {
        storage.health().checkOnline();
    }

    public long logStart() {
        return logStart;
    }

    public long logEnd() {
        return logEnd;
    }

    /** All offsets below survive a power loss. Any thread. */
    public long durableEnd() {
        return durable.end();
    }

    /** The durable end, or the first offset of the oldest transaction that has no durable marker. Any thread. */
    long durableStableOffset() {
        return durable.stableEnd();
    }

    /** Evicts the indexes of idle segments. Any thread, about once a second. */
    public void dropIdleIndexes(long nowNanos) {
        view().dropIdleIndexes(nowNanos, indexFiles.pendingFrom());
    }

    /** No flush will write an index file for a rolled segment below this offset. Any thread. */
    long indexFilesEnd() {
        return Math.min(durable.end(), indexFiles.pendingFrom());
    }

    /** The leader epoch of the last batch, even if retention has deleted it; {@link EpochEnd#NO_EPOCH} if unknown. */
    public int lastEpoch() {
        return epochs.latest();
    }

    /** The largest epoch at or below the requested one, and its end offset (R1). */
    public EpochEnd endOffsetForEpoch(int requestedEpoch) {
        return epochs.endOffsetFor(requestedEpoch, logStart, logEnd);
    }

    /** Loop only. */
    public LeaderEpochCache epochs() {
        return epochs;
    }

    /** Loop only, and valid only until the next truncation. */
    public ProducerState producers() {
        return producers;
    }

    /** Takes over the epochs and producer state of a move's source log, since they also cover deleted batches. */
    public void inherit(PartitionLog original) {
        retentionParkedUntil = original.retentionParkedUntil;
        epochs = original.epochs;
        var replayed = producers;
        producers = original.producers;
        original.producers = replayed; // closing the source releases its state
        original.segments.all().forEach(LogSegment::markReplaced);
    }

    /** Null unless the log is corrupt and therefore read-only. Any thread. */
    public @Nullable LogCorruption corruption() {
        return corruption.found();
    }

    /** Makes the log read-only and hides the corrupt suffix. Call {@link #writeCorruptionMarker} next. */
    public void markCorrupt(LogCorruption found) {
        truncations.forgetVerifiedRanges();
        if (corruption.mark(found)) {
            view = newView();
        }
    }

    /** Persists the corruption, after which the log is listed as lost. Blocks: not on a loop. */
    public void writeCorruptionMarker() {
        corruption.write(this::offsets);
    }

    /** Whether recovery found the log corrupt, or {@link #writeCorruptionMarker} has run. Any thread. */
    public boolean isLost() {
        return corruption.isPersisted();
    }

    /** @param listener called on the thread of a reader that finds corruption; must not block */
    public void onCorruption(Consumer<CorruptLogException> listener) {
        truncations.onCorruption(listener);
    }

    /** The log as it is now, for readers on any thread. */
    public LogView view() {
        return view;
    }

    /** The offsets to checkpoint. Any thread. */
    public LogOffsets offsets() {
        var now = view;
        return new LogOffsets(
                trash.checkpointableStart(now.logStart()), durable.end(), Math.min(highWatermark, now.logEnd()));
    }

    /** The folder name within the log directory. */
    public String folder() {
        return storage.folder();
    }

    /** Bytes appended since the last sync began. */
    public long bytesUnsynced() {
        return durable.bytesUnsynced();
    }

    /** True when {@link #beginSync} would make something durable. */
    public boolean needsSync() {
        return durable.isBehind(logEnd);
    }

    /** Begins a flush of everything not yet durable. The task must be run or abandoned, then completed here. */
    public FlushTask beginSync() {
        return durable.begin(logEnd, indexFiles.pending(truncations.currentGeneration()), false);
    }

    /** Like {@link #beginSync}, but may use the commit journal. For flushes that acknowledgements wait for. */
    public FlushTask beginCommit() {
        return durable.begin(logEnd, indexFiles.pending(truncations.currentGeneration()), true);
    }

    /** Completes a flush. If it was checkpointed, {@link #durableEnd} advances as far as truncations allow. */
    public void completeSync(FlushTask flushTask) {
        if (durable.complete(flushTask)) {
            indexFiles.written(flushTask.indexFiles());
        }
        removeSegmentsBelowStart();
    }

    /**
     * Truncates to the offset, or to the start of the batch containing it, and returns the new end. The epoch cache is
     * truncated even if no data is (R11). {@link #durableEnd} drops immediately.
     */
    public long truncateTo(long offset) {
        return truncate(planTruncation(offset));
    }

    /**
     * Whether the cleaner has used, or may now be using, records from this offset on to remove earlier ones. Such
     * records were committed, so only an election that loses data truncates them.
     */
    public boolean mayBeCleanedPast(long offset) {
        long cleanableEnd = Math.min(highWatermark, segments.active().baseOffset());
        return offset < compaction.cleanedTo() || (compaction.isEnabled() && offset < cleanableEnd);
    }

    /** Does no I/O. */
    public TruncationPlan planTruncation(long offset) {
        return new TruncationPlan(storage, segments, view, producers, offset);
    }

    /** False if the plan is of another log, or this one has changed under it. */
    public boolean isCurrent(TruncationPlan plan) {
        return plan.appliesTo(segments, logEnd);
    }

    /**
     * {@link #truncateTo} for a current plan, as blocking steps. Logs whose first steps have run share one checkpoint
     * write. Reads no segment if the plan's read has succeeded.
     */
    public List<Runnable> truncationSteps(TruncationPlan plan) {
        var planned = plan.result();
        return planned == null || plan.offset() >= logEnd
                ? steps(() -> truncate(plan))
                : steps(() -> stageTruncation(planned.cut().end()), () -> truncate(plan));
    }

    /** {@link #truncateTransaction}, as blocking steps. */
    public List<Runnable> transactionTruncationSteps(long firstOffset) {
        return steps(() -> truncateTransaction(firstOffset));
    }

    private List<Runnable> steps(Runnable... steps) {
        return Stream.of(steps).<Runnable>map(step -> () -> runStep(step)).toList();
    }

    private synchronized void runStep(Runnable step) {
        if (closed) {
            throw new DiskException(DiskException.Kind.CLOSED, "log " + folder() + " is closed");
        }
        checkWritable();
        step.run();
    }

    private long truncate(TruncationPlan plan) {
        long offset = plan.offset();
        checkWritable();
        Invariant.check(
                offset <= logEnd, "cannot truncate %s to %d above its end %d", storage.folder(), offset, logEnd);
        return compaction.abortCleaningAndRun(
                segments, () -> truncateSegments(offset, isCurrent(plan) ? plan.result() : null));
    }

    /**
     * Truncates in order to refetch the transaction that starts at this offset. That can remove the marker of an
     * overlapping one, which a producer snapshot then shows as open although its batches are already cleaned. Such a
     * one is truncated too.
     */
    public void truncateTransaction(long firstOffset) {
        checkWritable();
        compaction.abortCleaningAndRun(segments, () -> {
            view = newView(); // cleaned segments may have been installed, and the search can throw
            return truncateSegments(refetchOffset(firstOffset), null);
        });
    }

    private long refetchOffset(long firstOffset) {
        long offset = firstOffset;
        while (true) {
            long end = Truncation.at(segments.containing(offset), offset).end();
            var remaining = ProducerStateLoader.upTo(storage, segments.all(), end);
            offset = ProducerStateLoader.firstCleanedOpenOffset(remaining, segments.all(), logStart);
            if (offset >= end) {
                return end;
            }
        }
    }

    private ProducerState producersAfter(Truncation cut, TruncationPlan.@Nullable Result planned) {
        var rebuilt = planned == null ? null : planned.producers();
        return rebuilt != null ? rebuilt : ProducerStateLoader.upTo(storage, segments.all(), cut.end());
    }

    private long truncateSegments(long offset, TruncationPlan.@Nullable Result planned) {
        view = newView();
        var cut = planned != null ? planned.cut() : Truncation.at(segments.containing(offset), offset);
        if (cut.end() < logStart) {
            resetTo(cut.end());
            return checkpointReset();
        }
        boolean shortens = offset < logEnd;
        if (shortens) {
            prepareTruncation(cut.end(), () -> Truncation.writeMarker(storage));
        }
        return storage.health().runOrFail(() -> {
            if (shortens) {
                cut.apply(storage, segments);
                indexFiles.setBytesUncovered(storage.config().indexFilesThresholdBytes()); // its index was deleted
                epochs.truncateTo(cut.end());
                if (!producers.isUnaffectedByTruncation(cut.end())) {
                    setProducers(producersAfter(cut, planned));
                }
                uncommittedMarkers.truncateTo(cut.end());
                durable.lowerStableEnd(producers.firstOpenOffset());
                logEnd = cut.end();
                view = newView();
                stableOffset = lastStableOffset(highWatermark);
            }
            epochs.truncateTo(logEnd);
            return logEnd;
        });
    }

    /** Deletes all records and restarts the log at the offset. Durable on return. */
    public void truncateFullyAndStartAt(long offset) {
        truncateFullyAndStartAt(offset, null);
    }

    /** Also installs the producer snapshot, if given. If the disk is full, the snapshot is kept only in memory. */
    public void truncateFullyAndStartAt(long offset, @Nullable ByteBuffer producerSnapshot) {
        fullTruncationSteps(offset, producerSnapshot).forEach(Runnable::run);
    }

    /** {@link #truncateFullyAndStartAt}, as blocking steps that share checkpoint writes with those of other logs. */
    public List<Runnable> fullTruncationSteps(long offset, @Nullable ByteBuffer producerSnapshot) {
        var adopted = producerSnapshot == null
                ? null
                : ProducerState.decode(
                        producerSnapshot.duplicate(), storage.config().producers());
        return steps(
                () -> stageTruncation(recoveryPointForReset(offset)),
                () -> restartAt(offset, adopted),
                this::checkpointReset);
    }

    private void restartAt(long offset, @Nullable ProducerState adopted) {
        compaction.abortCleaningAndRun(segments, () -> resetTo(offset));
        if (offset < pendingDeletion.checkpointedStart()) {
            checkpointReset(); // at once: the checkpointed start must not exceed the log's
        }
        if (adopted != null) {
            adopted.setSnapshotOffset(offset);
            setProducers(adopted);
            storage.health().runOrFail(() -> {
                DirectoryHealth.runIfSpace(() -> IndexFiles.writeSnapshot(storage, offset, adopted));
                return offset;
            });
        }
        storage.checkpoint().stageReplace(this::offsets);
    }

    private long checkpointReset() {
        return storage.health().runOrFail(() -> {
            storage.checkpoint().replace(this::offsets);
            pendingDeletion.onFullTruncation(logStart);
            return logStart;
        });
    }

    /** At most the checkpointed start, so that recovery does not expect the deleted data. */
    private long recoveryPointForReset(long offset) {
        return Math.min(pendingDeletion.checkpointedStart(), offset);
    }

    private long resetTo(long offset) {
        view = newView();
        trash.flush();
        prepareTruncation(recoveryPointForReset(offset), () -> {});
        return storage.health().runOrFail(() -> {
            pendingDeletion.beforeFullTruncation();
            IndexFiles.deleteAbove(storage, -1);
            segments.restartAt(offset);
            epochs.clear();
            uncommittedMarkers.truncateTo(0);
            stableOffset = offset;
            setProducers(new ProducerState(storage.config().producers()));
            logStart = offset;
            logEnd = offset;
            indexFiles.setBytesUncovered(0);
            view = newView(); // first: checkpointing the new end with the old start would look like corruption
            durable.restartAt(offset);
            highWatermark = offset;
            compaction.onFullTruncation(offset);
            return offset;
        });
    }

    private LogOffsets lowerOffsets(long offset) {
        trash.flush(); // the result has the log start offset
        durable.lowerTo(offset);
        highWatermark = Math.min(highWatermark, offset);
        stableOffset = Math.min(stableOffset, logStart); // removing a marker reopens its transaction
        return new LogOffsets(logStart, offset, highWatermark);
    }

    private void stageTruncation(long offset) {
        storage.health().runOrFailUnlessFull(() -> storage.checkpoint().stageLower(lowerOffsets(offset)));
    }

    /** Lowers every durable offset before data is removed. On a full disk it throws, and nothing is truncated. */
    private void prepareTruncation(long offset, Runnable announcement) {
        storage.health().runOrFailUnlessFull(() -> storage.checkpoint().lower(lowerOffsets(offset)));
        storage.health().runOrFailUnlessFull(() -> compaction.truncateCheckpoint(offset));
        storage.health().runOrFailUnlessFull(announcement);
        truncations.begin();
        indexFiles.clear();
        shareRetention.forget();
    }

    /** Advances the log start offset and queues segments below it for deletion. Open slices stay readable. */
    public void advanceLogStart(long offset) {
        checkWritable();
        Invariant.check(offset <= logEnd, "%s cannot start at %d above its end %d", storage.folder(), offset, logEnd);
        if (offset <= logStart) {
            return;
        }
        storage.health().runOrFail(() -> {
            rollIfEmptiedBy(offset);
            logStart = offset;
            epochs.truncateFromStart(offset, logEnd);
            view = newView();
            removeSegmentsBelowStart();
            return offset;
        });
    }

    /** As {@link #advanceLogStart}, for a removal that is no ordinary expiry. The offset must be committed. */
    public void trashBelow(TrashMark mark) {
        long offset = mark.end();
        checkWritable();
        if (offset > logStart) {
            trash.beforeAdvance(view, mark, Math.min(offset, producers.firstOpenOffset()));
            advanceLogStart(offset);
        }
    }

    /** Any thread. */
    public LogTrash trash() {
        return trash;
    }

    /** Rolls if the active segment has only records below this start, so that it can be deleted too. No I/O. */
    private boolean rollIfEmptiedBy(long start) {
        boolean emptied = start == logEnd && segments.active().sizeBytes() > 0;
        if (emptied) {
            indexFiles.onRoll(segments.active(), epochs, producers);
            segments.rollDeferred(logEnd);
        }
        return emptied;
    }

    /**
     * Removes segments below both the log start and the durable end. Until the new start is checkpointed, recovery
     * expects all data below the recovery point, so unflushed segments must stay.
     */
    private void removeSegmentsBelowStart() {
        long below = Math.min(logStart, durable.end());
        boolean cleaned = segments.holdsBelow(below) && compaction.beforeDeleteBelow(below, segments);
        if (pendingDeletion.takeFrom(segments, below) || cleaned) {
            view = newView();
        }
        compaction.onViewPublished();
    }

    /** Any thread. */
    public SegmentsPendingDeletion pendingDeletion() {
        return pendingDeletion;
    }

    /** Any thread. */
    public CompactionState compaction() {
        return compaction;
    }

    /** Switches reads to the segments that the cleaner has swapped in. */
    public void installCleanedSegments() {
        compaction.install(segments, () -> view = newView());
    }

    /** Remembers the partition's high watermark for the next checkpoint. */
    public void updateHighWatermark(long offset) {
        highWatermark = offset;
        stableOffset = lastStableOffset(offset);
    }

    /**
     * The last stable offset (LSO): the high watermark, or the first offset of the oldest transaction that has no
     * committed marker. Loop only.
     */
    public long lastStableOffset(long highWatermark) {
        long unstable = Math.min(producers.firstOpenOffset(), uncommittedMarkers.firstOffset(highWatermark));
        if (corruption() != null) { // readers cannot see the markers of the segments after the corruption
            for (LogSegment segment : segments.from(view.logEnd())) {
                unstable = Math.min(unstable, segment.firstAbortedOffset());
            }
        }
        return Math.min(highWatermark, Math.max(logStart, unstable));
    }

    /** The last stable offset as of {@link #updateHighWatermark}. Any thread; read it before the {@link #view}. */
    long stableOffset() {
        return stableOffset;
    }

    /** The last reported high watermark; initially the checkpointed one. */
    public long highWatermark() {
        return highWatermark;
    }

    private void checkWritable() {
        checkOnline();
        Invariant.check(corruption() == null, "log %s is corrupt and read-only", storage.folder());
    }

    private LogView newView() {
        return corruption.bound(new LogView(
                segments.snapshot(), logStart, logEnd, segments.active().sizeBytes(), truncations.currentGeneration()));
    }

    /** Flushes the log and, unless replay is cheap, writes its index files. No writes may follow. */
    public synchronized void flushForShutdown() {
        if (corruption() != null || storage.health().isOffline()) {
            return;
        }
        if (indexFiles.bytesUncovered() >= storage.config().indexFilesThresholdBytes()) {
            indexFiles.onRoll(segments.active(), epochs, producers);
        }
        if (needsSync() || !indexFiles.isEmpty() || durable.isJournaled()) {
            var flushTask = beginSync();
            flushTask.run();
            completeSync(flushTask);
        }
    }

    /** Closes the files without syncing. */
    public synchronized void close() {
        closed = true;
        producers.detach();
        pendingDeletion.close();
        compaction.close(segments);
        segments.release();
    }
}
