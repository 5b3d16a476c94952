package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.producer.SequenceCheckResult;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;

/** Models an uncompacted log as a list of batches, and tracks which of them must be durable. */
public final class ModelledLog implements LogModel {
    private final PartitionId id;

    private PartitionLog log;

    /** The log's batches, preceded by deleted ones that a restart may bring back. */
    private final ArrayList<ByteBuffer> batches = new ArrayList<>();

    /** The batches of the append in progress; any prefix of them may survive a crash. */
    private final ArrayList<ByteBuffer> arriving = new ArrayList<>();

    /** Offsets below this were reported as durable. */
    private long promised;

    /** The lowest log start offset that a restart may find. */
    private long checkpointedStart;

    private long start;
    /** The log start offset that the operation in progress sets. */
    private long pendingStart;
    /** Producers whose batches all lie below this may be evicted, even if a restart brings those batches back. */
    private long forgettableBelow;

    /** The operation in progress empties the log, and restarts it at {@code pendingStart}. */
    private boolean restarting;

    /** The truncation in progress removes the batches that end above this. */
    private long cut = Long.MAX_VALUE;

    public ModelledLog(PartitionId id) {
        this.id = id;
    }

    @Override
    public PartitionId id() {
        return id;
    }

    @Override
    public LogSettings settings() {
        return LogSettings.NONE;
    }

    @Override
    public void opened(PartitionLog opened) {
        log = opened;
    }

    @Override
    public void append(int epoch, long nowMs, Random random) {
        var drawn = new ArrayList<ByteBuffer>();
        for (int i = 0; i <= random.nextInt(3); i++) {
            drawn.add(
                    random.nextBoolean()
                            ? Batches.from(random.nextInt(8), epoch, random.nextInt(1000), 1 + random.nextInt(3))
                            : Batches.at(random.nextInt(1000), random.nextInt(1000)));
        }
        var region = Batches.together(drawn.toArray(ByteBuffer[]::new));
        long offset = log.logEnd();
        for (var batch : BatchRegion.of(region)) {
            BatchPatch.assign(batch, offset, epoch, 7);
            offset = batch.nextOffset();
        }
        BatchRegion.of(region).forEach(batch -> arriving.add(batch.entry()));
        assertThat(log.appendAsFollower(region, epoch)).isInstanceOf(FollowerAppendResult.Appended.class);
        batches.addAll(arriving);
        arriving.clear();
    }

    @Override
    public void truncateTo(long offset) {
        beginTruncation(offset);
        assertThat(log.truncateTo(offset)).isLessThanOrEqualTo(offset);
        if (restarting) {
            restarted(log.logStart());
        }
        batches.removeIf(batch -> Batches.view(batch).nextOffset() > offset);
        cut = Long.MAX_VALUE;
    }

    private void beginTruncation(long target) {
        long end = batches.isEmpty() ? target : Batches.view(batches.get(0)).baseOffset();
        for (var batch : batches) {
            long next = Batches.view(batch).nextOffset();
            end = next <= target ? next : end;
        }
        if (end < start) { // the batch spans the log start, so truncating it empties the log
            beginRestartAt(end);
        } else {
            promised = Math.min(promised, end);
            cut = end;
        }
    }

    @Override
    public void restartAt(long offset) {
        beginRestartAt(offset);
        log.truncateFullyAndStartAt(offset);
        restarted(offset);
    }

    private void beginRestartAt(long offset) {
        promised = 0;
        pendingStart = offset;
        restarting = true;
    }

    private void restarted(long offset) {
        batches.clear();
        checkpointedStart = offset;
        start = offset;
        pendingStart = offset;
        forgettableBelow = offset;
        restarting = false;
    }

    @Override
    public void advanceLogStart(long nowMs, Random random) {
        long span = log.logEnd() - log.logStart();
        long offset = log.logStart() + (span == 0 ? 0 : random.nextLong(span / 2 + 1));
        pendingStart = Math.max(start, offset);
        forgettableBelow = Math.max(forgettableBelow, pendingStart);
        log.advanceLogStart(offset);
        start = pendingStart;
    }

    @Override
    public void onStartCheckpointed(long offset) {
        checkpointedStart = offset;
        batches.removeIf(batch -> Batches.view(batch).nextOffset() <= checkpointedStart);
    }

    @Override
    public void promise(long durableEnd) {
        promised = Math.max(promised, durableEnd);
    }

    @Override
    public void beginCleaning() {
        // This log is not compacted.
    }

    @Override
    public void beginDeletion() {
        beginRestartAt(0);
    }

    @Override
    public void deleted() {
        restarted(0);
    }

    @Override
    public void check(long nowMs) {
        assertThat(log.corruption()).isNull();
        assertThat(log.logStart()).isEqualTo(start);
        assertThat(LogOnDisk.content(log.view(), start, 700)).isEqualTo(from(start, batches));
        assertThat(log.durableEnd()).isBetween(promised, log.logEnd());
        checkState();
    }

    @Override
    public void checkAfterRestart(boolean everything, long nowMs) {
        assertThat(log.corruption()).isNull();
        assertThat(log.logStart()).isBetween(Math.min(checkpointedStart, pendingStart), Math.max(start, pendingStart));
        var found = LogOnDisk.content(log.view(), log.logStart(), Integer.MAX_VALUE);
        var all = new ArrayList<>(batches);
        all.addAll(arriving);
        var possible = from(log.logStart(), all);
        long least =
                possible.stream().filter(batch -> isThere(batch, everything)).count();
        assertThat(found.size()).isBetween((int) (restarting ? 0 : least), possible.size());
        assertThat(found).isEqualTo(possible.subList(0, found.size()));
        batches.clear();
        batches.addAll(found);
        arriving.clear();
        start = log.logStart();
        pendingStart = start;
        checkpointedStart = start;
        restarting = false;
        cut = Long.MAX_VALUE;
        promised = log.durableEnd();
        assertThat(promised).isEqualTo(log.logEnd());
        checkState();
    }

    private static List<ByteBuffer> from(long start, List<ByteBuffer> batches) {
        return batches.stream()
                .filter(batch -> Batches.view(batch).nextOffset() > start)
                .toList();
    }

    private boolean isThere(ByteBuffer batch, boolean everything) {
        long next = Batches.view(batch).nextOffset();
        return next <= promised || (everything && next <= cut && batches.contains(batch));
    }

    /** The epochs that have batches. An emptied log may still keep its last epoch. */
    public static List<LeaderEpochCache.EpochEntry> withBatches(PartitionLog log) {
        var starts = log.epochs().starts();
        var kept = new ArrayList<LeaderEpochCache.EpochEntry>();
        for (int i = 0; i < starts.size(); i++) {
            long end = i + 1 < starts.size() ? starts.get(i + 1).startOffset() : log.logEnd();
            if (end > starts.get(i).startOffset()) {
                kept.add(starts.get(i));
            }
        }
        return kept;
    }

    private void checkState() {
        var epochs = new LeaderEpochCache();
        var newest = new TreeMap<Long, BatchView>();
        for (var bytes : from(start, batches)) {
            var batch = Batches.view(bytes);
            epochs.assign(batch.leaderEpoch(), Math.max(batch.baseOffset(), start));
            if (batch.isIdempotent() && batch.nextOffset() > forgettableBelow) {
                newest.put(batch.producerId(), batch);
            }
        }
        assertThat(withBatches(log)).isEqualTo(epochs.starts());
        newest.values()
                .forEach(batch -> assertThat(log.producers().check(batch))
                        .isEqualTo(new SequenceCheckResult.Duplicate(batch.baseOffset(), batch.lastOffset())));
    }

    @Override
    public int lastEpoch() {
        return batches.isEmpty()
                ? 0
                : Batches.view(batches.get(batches.size() - 1)).leaderEpoch();
    }
}
