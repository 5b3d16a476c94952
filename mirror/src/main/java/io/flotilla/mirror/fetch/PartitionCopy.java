package io.flotilla.mirror.fetch;

import io.flotilla.broker.request.api.data.MirrorLogs;
import io.flotilla.kafka.protocol.MirrorTag;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.kafka.record.AppendTimes;
import io.flotilla.kafka.record.MirrorConverter;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.record.mirror.MirrorBatchWriter;
import io.flotilla.model.record.mirror.MirrorTail;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.v1.MirrorPartition;
import io.flotilla.proto.v1.MirrorState;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Copies one partition during one local leader epoch. After any failure or change of the source's leader, it starts a
 * new attempt from the local log, and checks that the source continues that log. Confined to the fetchers' loop.
 *
 * <p>An attempt goes through LOAD, PROBE, COMPARE and COPY. A failure in any of them returns to LOAD.
 *
 * <p>Invariant: a record has the same offset here as in the source. The copy therefore appends only in COPY, where
 * {@code fetchOffset == logEnd}, and it never truncates. Between local steps, the offsets are ordered as follows:
 *
 * <pre>{@code
 * this log:    logStart <= highWatermark <= logEnd
 * next fetch:  fetchOffset < logEnd in COMPARE, and fetchOffset == logEnd in PROBE and COPY
 * the source:  sourceStart <= sourceStableEnd
 * deletion:    logStart advances to min(deletableEnd, highWatermark)
 * }</pre>
 */
final class PartitionCopy {
    private static final Backoff.Limits BACKOFF = new Backoff.Limits(100, 1_600);

    /** Fewer failures in a row are normal while a leader changes. */
    private static final int PERSISTENT_FAILURES = 5;

    private static final int UNCOMMITTED_APPENDS_MAX = 4;

    /** A broker with stale metadata also reports a shorter log or no topic. Each attempt asks another broker. */
    private static final int SUSPICIONS_MAX = 7;

    private static final int EMPTY_READS_MIN = 3;

    enum Phase {
        /** Waits for the backoff, and reads the end and the last records of the local log. Fetches nothing. */
        LOAD,
        /** Fetches at logEnd and discards the records. The fetch fails if the source does not have that offset. */
        PROBE,
        /**
         * Asks for the source's log start, after an offset was out of range. If the local log may skip to that offset,
         * PROBE follows.
         */
        FIND_START,
        /** Fetches the last records of the local log again, and stops the copy if the source now has others. */
        COMPARE,
        /** Appends what it fetches. Only in this phase does a copying partition report the source's end offset. */
        COPY,
        /** The source has diverged, or a batch cannot be copied. No attempt follows, and no record is deleted. */
        STOPPED
    }

    final PartitionId id;
    final TopicPartition name;
    final int leaderEpoch;
    final CopyLag lag;
    private final MirrorFetcher owner;
    private final FetcherPorts ports;
    private final MissedTombstones tombstones;
    private final Backoff backoff = new Backoff(BACKOFF);
    private TopicImage topic;
    private Phase phase = Phase.LOAD;

    /** The results of earlier attempts are ignored. */
    private int attempt;

    /** Whether a local step is running, during which nothing is fetched. */
    private boolean busy;

    /** Keeps the error and the backoff until an append succeeds. */
    private boolean appendFailed;

    /** Whether the log was started at the source's log start, and has no record yet. */
    private boolean startedEmpty;

    /** Whether a step of {@link #maybeMaintain} is running. Unlike {@link #busy}, it does not delay a fetch. */
    private boolean maintaining;

    /** This attempt's appends that await the followers. At UNCOMMITTED_APPENDS_MAX, nothing is fetched. */
    private int uncommittedAppends;

    /** How many attempts have found the source diverged since the last one that reached COPY. */
    private int suspicions;

    private long retryAtNanos;
    private String error = "";

    /** The local log's start, as last read. */
    private long logStart;

    /** The local log's end, including an append that is still being written; -1 until the log has been read. */
    private long logEnd = -1;

    /** The local high watermark, which is reported as the copy's progress. It never moves back; -1 if unknown. */
    private long highWatermark = -1;

    /** Where the next fetch starts. */
    private long fetchOffset;

    /** Null if it has not been read since the last append. */
    private @Nullable CompletableFuture<Optional<MirrorTail>> tail;

    private @Nullable BrokerFetcher sourceLeader;
    private Uuid sourceId = Uuid.ZERO_UUID;
    private int sourceLeaderEpoch = -1;

    /** The source's log start in its last response. */
    private long sourceStart;

    /** The source's last stable offset in its last response. A fetch returns no record from here on. */
    private long sourceStableEnd;

    /**
     * The value of sourceStart when the copy was last in COPY, so that a source that has diverged deletes nothing here.
     * It outlasts the attempt, because deleting these records may be what frees a full disk.
     */
    private long deletableEnd;

    /** The value of fetchOffset at the last {@link #checkStalled}. */
    private long checkedOffset = -1;

    /** How often the source had no batch between fetchOffset and sourceStableEnd, since either changed. */
    private int emptyReads;

    /** The source's epoch of the batch that ends at logEnd; -1 if unknown. */
    private int lastEpoch = -1;

    /**
     * A converted response. It does not reference the response's buffer.
     *
     * @param gapEnd the source's cleaner has removed none of these offsets from here on
     */
    private record Batches(ByteBuffer bytes, long nextOffset, int lastEpoch, long gapEnd, OptionalLong difference) {}

    PartitionCopy(MirrorFetcher owner, FetcherPorts ports, TopicImage topic, int partition) {
        this.owner = owner;
        this.ports = ports;
        this.topic = topic;
        this.id = new PartitionId(topic.id(), partition);
        this.name = new TopicPartition(topic.name(), partition);
        this.leaderEpoch = topic.partitions().get(partition).leaderEpoch();
        this.lag = new CopyLag(ports.clock());
        this.tombstones = new MissedTombstones(owner, ports, lag);
        this.retryAtNanos = ports.clock().nanos();
    }

    TopicImage topic() {
        return topic;
    }

    void setTopic(TopicImage changed) {
        topic = changed;
    }

    Phase phase() {
        return phase;
    }

    String error() {
        return error;
    }

    Uuid sourceId() {
        return sourceId;
    }

    int sourceLeaderEpoch() {
        return sourceLeaderEpoch;
    }

    boolean risksTombstones() {
        return tombstones.isDetected(topic) || (phase != Phase.STOPPED && tombstones.isLagging(topic));
    }

    boolean needsLeader() {
        return phase == Phase.PROBE && sourceLeader == null;
    }

    boolean canSend() {
        return !busy && uncommittedAppends < UNCOMMITTED_APPENDS_MAX;
    }

    /** Starts the next attempt if it is due, and returns whether it read the log. A pause only reads the tail. */
    boolean maybeLoad(long nowNanos, boolean running) {
        if (phase != Phase.LOAD || busy || nowNanos - retryAtNanos < 0) {
            return false;
        }
        var previous = tail;
        if (tail == null || tail.isCompletedExceptionally()) {
            tail = ports.logs().tail(id, leaderEpoch);
            ports.whenDone(tail, read -> read.map(MirrorTail::timestampMs).ifPresent(lag::inherit), retriedLater -> {});
        }
        if (!running) {
            return !tail.equals(previous);
        }
        step(tail.thenCompose(read -> position()), position -> {
            lastEpoch = position.logEnd() == logEnd ? lastEpoch : -1;
            onPosition(position);
            probeAt(position.logEnd());
        });
        return true;
    }

    private void probeAt(long end) {
        logEnd = end;
        fetchOffset = end;
        phase = Phase.PROBE;
    }

    /** Follows the source's log start, or a high watermark that no append reports. Returns whether it had to. */
    boolean maybeMaintain() {
        long start = phase == Phase.STOPPED ? 0 : Math.min(deletableEnd, highWatermark);
        if (maintaining || (start <= logStart && (uncommittedAppends > 0 || highWatermark >= Math.max(0, logEnd)))) {
            return false;
        }
        maintaining = true;
        ports.whenDone(
                start > logStart
                        ? ports.logs().advanceLogStart(id, leaderEpoch, start).thenCompose(done -> position())
                        : position(),
                position -> {
                    maintaining = false;
                    onPosition(position);
                },
                retriedLater -> maintaining = false);
        return true;
    }

    private CompletableFuture<MirrorLogs.Position> position() {
        return ports.logs().position(id, leaderEpoch);
    }

    private void onPosition(MirrorLogs.Position position) {
        logStart = position.logStart();
        highWatermark = Math.max(highWatermark, position.highWatermark());
    }

    /** @param leader null if the partition has none */
    void onMetadata(
            MetadataResponseTopic source, @Nullable MetadataResponsePartition partition, @Nullable Endpoint leader) {
        Errors code = Errors.forCode(source.errorCode());
        Uuid pinned = topic.mirror()
                .flatMap(TopicMirror::sourceId)
                .map(TopicIds::toUuid)
                .orElse(source.topicId());
        if (!needsLeader()) {
            if (sourceLeader != null && partition != null && partition.leaderEpoch() > sourceLeaderEpoch) {
                restart();
            }
        } else if (code != Errors.NONE && code != Errors.UNKNOWN_TOPIC_OR_PARTITION) {
            retry(code.exception());
        } else if (!source.topicId().equals(Uuid.ZERO_UUID) && !source.topicId().equals(pinned)) {
            suspect("the topic was re-created in the source, with id " + source.topicId() + " instead of " + pinned);
        } else if (partition == null) {
            suspect("the topic was deleted in the source");
        } else if (leader == null) {
            retry("the partition has no leader in the source");
        } else {
            sourceId = source.topicId();
            sourceLeaderEpoch = partition.leaderEpoch();
            sourceLeader = owner.broker(leader);
            sourceLeader.onChanged(this);
        }
    }

    FetchPartition fetchRequest(int bytesMax) {
        return new FetchPartition()
                .setPartition(id.partition())
                .setCurrentLeaderEpoch(sourceLeaderEpoch)
                .setFetchOffset(fetchOffset)
                .setLastFetchedEpoch(phase == Phase.COMPARE ? -1 : lastEpoch)
                .setPartitionMaxBytes(
                        phase == Phase.PROBE ? 1 : phase == Phase.COMPARE ? Math.min(bytesMax, 128 << 10) : bytesMax);
    }

    /** Whether the source has further offsets, and has returned none since the last call. */
    boolean checkStalled() {
        boolean stalled = fetchOffset == checkedOffset && fetchOffset < sourceStableEnd;
        checkedOffset = fetchOffset;
        return stalled;
    }

    /**
     * Completes once the records are no longer in memory.
     *
     * @param hadRoom whether neither a quota nor other partitions' records limited the response
     */
    CompletableFuture<?> onFetched(PartitionData data, boolean hadRoom) {
        Errors code = Errors.forCode(data.errorCode());
        if (code == Errors.OFFSET_OUT_OF_RANGE) {
            phase = Phase.FIND_START;
            changed();
        } else if (code != Errors.NONE) {
            retry(code.exception());
        } else if (FetchResponse.isDivergingEpoch(data)) {
            onDiverging(data.divergingEpoch().endOffset());
        } else {
            sourceStart = data.logStartOffset();
            deletableEnd = phase == Phase.COPY ? sourceStart : deletableEnd;
            emptyReads = sourceStableEnd == data.lastStableOffset() ? emptyReads : 0;
            sourceStableEnd = data.lastStableOffset();
            if (lag.sourceEnd() < 0 && loadedTail().isEmpty()) {
                tombstones.onFirstCopy(data.highWatermark());
            }
            confirmLag();
            lag.onProgress(logEnd, data.highWatermark());
            if (phase == Phase.PROBE) {
                compareFrom(Math.max(
                        sourceStart, loadedTail().map(MirrorTail::firstOffset).orElse(logEnd)));
                changed();
            } else if (FetchResponse.recordsSize(data) > 0) {
                return consume(data);
            } else if (hadRoom
                    && isCompactedAway(data)
                    && fetchOffset == checkedOffset
                    && ++emptyReads >= EMPTY_READS_MIN) {
                var filler = new MirrorBatchWriter(fetchOffset, 0);
                filler.skipTo(
                        Math.min(sourceStableEnd, fetchOffset + MirrorBatchWriter.OFFSETS_MAX),
                        BatchRewrite.NO_TIMESTAMP);
                return onConverted(new Batches(
                        filler.finish(), filler.nextOffset(), -1, filler.nextOffset(), OptionalLong.empty()));
            }
        }
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Before KAFKA-17076, the cleaner could remove a log's last batches. A read that finds no batch in any segment has
     * no list of aborted transactions, whereas one that may not return its batch yet has an empty list.
     */
    private boolean isCompactedAway(PartitionData empty) {
        return fetchOffset < sourceStableEnd && empty.abortedTransactions() == null && mayLackRecords();
    }

    void onBatchTooLarge(String reason) {
        stop("the source's batch at offset " + fetchOffset + " cannot be fetched: " + reason);
    }

    private void onDiverging(long epochEnd) {
        if (epochEnd < logEnd) {
            suspect("the source was truncated below offset " + logEnd + ", to " + epochEnd);
        } else {
            lastEpoch = -1; // a replica that copied a compacted log may never have seen that epoch
            restart();
        }
    }

    private Optional<MirrorTail> loadedTail() {
        return tail == null ? Optional.empty() : tail.join();
    }

    private void compareFrom(long offset) {
        fetchOffset = Math.min(offset, logEnd);
        phase = offset < logEnd ? Phase.COMPARE : Phase.COPY;
        if (phase == Phase.COPY) {
            suspicions = 0;
            deletableEnd = sourceStart;
            if (lag.offsets() == 0 || !appendFailed) {
                onHealthy();
            }
        }
    }

    private void onHealthy() {
        appendFailed = false;
        backoff.reset();
        error = "";
    }

    private CompletableFuture<?> consume(PartitionData data) {
        long from = fetchOffset;
        Optional<MirrorTail> compared = phase == Phase.COMPARE ? loadedTail() : Optional.empty();
        boolean compacted = compared.isPresent() && mayLackRecords();
        return stepWithRecords(
                CompletableFuture.supplyAsync(() -> convert(data, from, compared, compacted), ports.converters()),
                this::onConverted,
                failure -> onUnconvertible(owner.describe(failure)));
    }

    /** Completes once the fetched records are written or abandoned. */
    private <T> CompletableFuture<?> stepWithRecords(
            CompletableFuture<T> result, Function<T, CompletableFuture<?>> next, Consumer<Throwable> onFailure) {
        var released = new CompletableFuture<@Nullable Void>();
        int started = attempt;
        busy = true;
        changed();
        ports.whenDone(
                result,
                value -> {
                    CompletableFuture<?> written =
                            started == attempt ? next.apply(value) : CompletableFuture.completedFuture(null);
                    var unused = written.whenComplete((done, failure) -> released.complete(null));
                },
                failure -> {
                    released.complete(null);
                    if (started == attempt) {
                        onFailure.accept(failure);
                    }
                });
        return released;
    }

    /** The transfer may have corrupted the batch, so it is fetched again first. */
    private void onUnconvertible(String reason) {
        if (appendFailed && backoff.failures() >= PERSISTENT_FAILURES) {
            stop(reason);
        } else {
            appendFailed = true;
            retry(reason);
        }
    }

    private boolean mayLackRecords() {
        LogSettings log = topic.settings().log();
        return log.compaction().policy().filter(CleanupPolicy::compacts).isPresent()
                || !log.retainingGroups().isEmpty();
    }

    /** Runs on a converter thread. */
    private Batches convert(PartitionData data, long from, Optional<MirrorTail> compared, boolean compacted) {
        var records = (MemoryRecords) FetchResponse.recordsOrFail(data);
        var converted = MirrorConverter.convert(
                records.buffer(),
                data.abortedTransactions(),
                from,
                ports.image().get().batchBytesMax());
        MirrorTag.APPEND_TIMES.in(data).ifPresent(times -> AppendTimes.apply(times, converted.batches()));
        int epoch = -1;
        long gapEnd = from;
        long expected = from;
        for (RecordBatch batch : records.batches()) {
            if (Objects.requireNonNullElse(batch.countOrNull(), 0) < batch.nextOffset() - batch.baseOffset()) {
                gapEnd = batch.nextOffset();
            } else if (batch.baseOffset() > expected) {
                gapEnd = batch.baseOffset();
            }
            expected = batch.nextOffset();
            if (batch.nextOffset() >= converted.nextOffset()) {
                epoch = batch.nextOffset() == converted.nextOffset() ? batch.partitionLeaderEpoch() : -1;
                break;
            }
        }
        return new Batches(
                converted.batches(),
                converted.nextOffset(),
                epoch,
                gapEnd,
                compared.map(ours -> ours.firstDifference(converted.batches(), compacted))
                        .orElse(OptionalLong.empty()));
    }

    private CompletableFuture<?> onConverted(Batches batches) {
        busy = false;
        emptyReads = 0;
        if (batches.difference().isPresent()) {
            stopDiverged("the source was truncated or replaced: its offset "
                    + batches.difference().getAsLong() + " differs from the copy");
        } else if (phase == Phase.COMPARE) {
            compareFrom(batches.nextOffset());
        } else if (batches.nextOffset() > logEnd) {
            return batches.gapEnd() > logEnd && tombstones.needsMark(topic, batches.gapEnd())
                    ? markAndAppend(batches)
                    : append(batches);
        }
        changed();
        return CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<?> markAndAppend(Batches batches) {
        return stepWithRecords(tombstones.mark(topic), marked -> append(batches), failure -> {
            appendFailed = true;
            retry(failure);
        });
    }

    /** The next fetch waits for the write, but not for the followers. */
    private CompletableFuture<?> append(Batches batches) {
        Invariant.check(
                phase == Phase.COPY && fetchOffset == logEnd,
                "%s appends the source's offset %d at offset %d, in phase %s",
                name,
                fetchOffset,
                logEnd,
                phase);
        tail = null;
        logEnd = batches.nextOffset();
        fetchOffset = logEnd;
        lastEpoch = batches.lastEpoch();
        startedEmpty = false;
        tombstones.onAppend();
        uncommittedAppends++;
        whenDone(ports.logs().append(id, leaderEpoch, batches.bytes()), end -> {
            Invariant.check(
                    end == batches.nextOffset(),
                    "%s stored the source's offset %d as %d",
                    name,
                    batches.nextOffset() - 1,
                    end - 1);
            highWatermark = Math.max(highWatermark, end);
            lag.onProgress(highWatermark, lag.sourceEnd());
            onHealthy();
            if (uncommittedAppends-- == UNCOMMITTED_APPENDS_MAX) {
                changed();
            }
        });
        CompletableFuture<MirrorLogs.Position> written = position();
        step(written, this::onPosition);
        return written;
    }

    void onSourceStart(long start) {
        if (start <= fetchOffset) {
            suspect("the source was truncated below offset " + fetchOffset + ", which the copy has reached");
        } else if (start <= logEnd) {
            restart(); // the compared records expired meanwhile
        } else {
            tail = null;
            lastEpoch = -1;
            step(
                    startedEmpty || deletesProcessedRecords()
                            ? ports.logs().fill(id, leaderEpoch, logEnd, start).thenApply(end -> true)
                            : ports.logs().startAt(id, leaderEpoch, start),
                    skipped -> {
                        if (skipped) {
                            startedEmpty |= !deletesProcessedRecords();
                            probeAt(start);
                        } else {
                            suspect("offsets " + logEnd + " to " + (start - 1)
                                    + " expired in the source before they were copied, so raise its retention");
                        }
                    });
        }
    }

    /**
     * A queue, or a repartition topic of Kafka Streams, can lose records seconds after they are processed, and no
     * earlier.
     */
    private boolean deletesProcessedRecords() {
        LogSettings log = topic.settings().log();
        return !log.retainingGroups().isEmpty()
                || (topic.name().endsWith("-repartition") && log.retentionMs().orElse(0) < 0);
    }

    private <T> void step(CompletableFuture<T> result, Consumer<T> next) {
        busy = true;
        changed();
        whenDone(result, value -> {
            busy = false;
            next.accept(value);
            changed();
        });
    }

    private <T> void whenDone(CompletableFuture<T> result, Consumer<T> next) {
        int started = attempt;
        ports.whenDone(
                result,
                value -> {
                    if (started == attempt) {
                        next.accept(value);
                    }
                },
                failure -> {
                    if (started == attempt) {
                        appendFailed |= uncommittedAppends > 0;
                        retry(failure);
                    }
                });
    }

    private void changed() {
        if (sourceLeader != null) {
            sourceLeader.onChanged(this);
        }
    }

    private void confirmLag() {
        if (sourceLeader != null) {
            lag.confirm(sourceLeader.confirmedAtNanos());
        }
    }

    /** Abandons the current attempt. */
    void restart() {
        attempt++;
        phase = phase == Phase.STOPPED ? phase : Phase.LOAD;
        busy = false;
        uncommittedAppends = 0;
        emptyReads = 0;
        confirmLag();
        lag.onContactLost();
        if (sourceLeader != null) {
            sourceLeader.remove(this);
            sourceLeader = null;
        }
    }

    void retry(Throwable failure) {
        retry(owner.describe(failure));
    }

    void retry(String reason) {
        restart();
        retryAtNanos = ports.clock().nanos() + backoff.nextNanos();
        error = reason;
        if (backoff.failures() >= PERSISTENT_FAILURES) {
            owner.onFailing(this);
        }
    }

    private void suspect(String reason) {
        if (++suspicions < SUSPICIONS_MAX) {
            retry(reason);
        } else {
            stopDiverged(reason);
        }
    }

    private void stopDiverged(String reason) {
        stop(reason + "; to copy the topic again, delete it here; to keep it as it is, promote with --accept stopped:"
                + name.topic());
    }

    private void stop(String reason) {
        markStopped(reason);
        owner.onStopped(this);
    }

    void markStopped(String reason) {
        if (phase != Phase.STOPPED) {
            phase = Phase.STOPPED;
            error = reason;
            restart();
        }
    }

    MirrorPartition progress(boolean paused) {
        MirrorState state = error.isEmpty() ? MirrorState.MIRROR_STATE_COPYING : MirrorState.MIRROR_STATE_RETRYING;
        if (phase == Phase.STOPPED) {
            state = MirrorState.MIRROR_STATE_STOPPED;
        } else if (paused) {
            state = MirrorState.MIRROR_STATE_PAUSED;
        }
        // A promotion must not take a copy that is still being compared for complete.
        boolean unverified = state == MirrorState.MIRROR_STATE_COPYING && phase != Phase.COPY;
        return MirrorPartition.newBuilder()
                .setPartition(id.partition())
                .setState(state)
                .setEndOffset(highWatermark)
                .setMayLackTombstones(tombstones.isDetected(topic))
                .setSourceEndOffset(unverified ? -1 : lag.sourceEnd())
                .setError(state == MirrorState.MIRROR_STATE_PAUSED ? "" : error)
                .build();
    }
}
