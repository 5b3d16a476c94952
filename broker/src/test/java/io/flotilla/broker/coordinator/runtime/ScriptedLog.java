package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.LogBounds;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** An in-memory shard log whose commits and failures the test controls. Its records survive a reload. */
public final class ScriptedLog implements ShardLog {
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Stored(long baseOffset, byte[] bytes) {}

    private record Pending(long baseOffset, long endOffset, AppendCallback callback) {}

    private record Read(long offset, ResultCallback<CommittedBatches> callback) {}

    private final List<Stored> stored = new ArrayList<>();
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();
    private final ArrayDeque<Read> reads = new ArrayDeque<>();
    private final List<ResultCallback<Long>> unconfirmed = new ArrayList<>();
    private final List<AppendCallback> heldLocalAppends = new ArrayList<>();
    private final List<Long> corruptOffsets = new ArrayList<>();
    private boolean localAppendsHeld;
    private boolean isolated;
    private boolean isolationDetected;
    private long end;
    private long highWatermark;
    private boolean held;
    private boolean belowMinIsr;
    private Optional<FlotillaError> rejection = Optional.empty();
    private Optional<FlotillaError> boundsError = Optional.empty();
    private int appends;
    private int readCount;
    private int confirmations;

    // ---- controls ------------------------------------------------------------------------------------------------

    /** Commits nothing until {@link #commit}. */
    public ScriptedLog holdCommits() {
        held = true;
        return this;
    }

    public ScriptedLog commit() {
        held = false;
        highWatermark = end;
        while (!pending.isEmpty()) {
            complete(pending.remove());
        }
        List<Read> waiting = List.copyOf(reads);
        reads.clear();
        waiting.forEach(read -> read(read.offset(), read.callback()));
        return this;
    }

    void commitOldest() {
        Pending oldest = pending.remove();
        highWatermark = oldest.endOffset();
        complete(oldest);
    }

    /** Withholds {@code onLocalAppend} until {@link #completeLocalAppends}. */
    void holdLocalAppends() {
        localAppendsHeld = true;
    }

    void completeLocalAppends() {
        localAppendsHeld = false;
        List<AppendCallback> waiting = List.copyOf(heldLocalAppends);
        heldLocalAppends.clear();
        waiting.forEach(AppendCallback::onLocalAppend);
    }

    /** Fails the appends in flight, and keeps or truncates their records. */
    public void failInFlight(FlotillaError error, boolean keepRecords) {
        if (!keepRecords) {
            pending.stream().mapToLong(Pending::baseOffset).min().ifPresent(from -> {
                stored.removeIf(batch -> batch.baseOffset() >= from);
                end = from;
            });
        }
        List<Pending> failed = List.copyOf(pending);
        pending.clear();
        failed.forEach(each -> each.callback().onFailed(error));
    }

    void rejectAppends(FlotillaError error) {
        rejection = Optional.of(error);
    }

    /** Unlike {@link #rejectAppends}, the shard can see this before it appends. */
    public void fallBelowMinIsr() {
        belowMinIsr = true;
        rejectAppends(FlotillaError.notApplied(ErrorCode.NOT_ENOUGH_REPLICAS, "1 in-sync replica"));
    }

    public void acceptAppends() {
        belowMinIsr = false;
        rejection = Optional.empty();
    }

    void failFindBounds(FlotillaError error) {
        boundsError = Optional.of(error);
    }

    void allowFindBounds() {
        boundsError = Optional.empty();
    }

    /** Leaves confirmations of leadership pending, as on an isolated leader. */
    public void holdConfirmations() {
        isolated = true;
    }

    public void detectIsolation() {
        isolationDetected = true;
    }

    void regainContact() {
        isolationDetected = false;
    }

    public void confirm() {
        isolated = false;
        unconfirmed.forEach(callback -> callback.onResult(highWatermark));
        unconfirmed.clear();
    }

    public void failConfirmations(FlotillaError error) {
        unconfirmed.forEach(callback -> callback.onFailure(error));
        unconfirmed.clear();
    }

    /** Completes the waiting reads with whatever is committed. */
    void expireReads() {
        List<Read> waiting = List.copyOf(reads);
        reads.clear();
        waiting.forEach(read -> respond(read.offset(), read.callback()));
    }

    /** Removes the records from this offset on, but keeps the log end offset. */
    void compactFrom(long offset) {
        stored.removeIf(batch -> batch.baseOffset() >= offset);
    }

    /** Corrupts the last record's value in the batch at this offset. */
    void flipLastBit(long offset) {
        for (Stored batch : stored) {
            if (batch.baseOffset() == offset) {
                batch.bytes()[batch.bytes().length - 1] ^= 1;
            }
        }
    }

    List<Long> corruptOffsets() {
        return corruptOffsets;
    }

    int appends() {
        return appends;
    }

    public int confirmations() {
        return confirmations;
    }

    int readCount() {
        return readCount;
    }

    long end() {
        return end;
    }

    // ---- the log -------------------------------------------------------------------------------------------------

    @Override
    public void findBounds(ResultCallback<LogBounds> callback) {
        boundsError.ifPresentOrElse(callback::onFailure, () -> callback.onResult(new LogBounds(0, end)));
    }

    @Override
    public Optional<FlotillaError> checkSpace(SpaceUse use) {
        return rejection.filter(error -> error.code() == ErrorCode.KAFKA_STORAGE_ERROR);
    }

    @Override
    public Optional<FlotillaError> checkMinIsr() {
        return belowMinIsr ? rejection : Optional.empty();
    }

    @Override
    public void deleteBefore(long offset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void reportCorruption(long offset) {
        corruptOffsets.add(offset);
    }

    @Override
    public Optional<FlotillaError> checkCutOff() {
        return Optional.empty();
    }

    @Override
    public void ifIsolated(Consumer<FlotillaError> action) {
        if (isolationDetected) {
            action.accept(FlotillaError.notApplied(ErrorCode.NOT_LEADER_OR_FOLLOWER, "isolated"));
        }
    }

    @Override
    public void confirmLeadership(ResultCallback<Long> callback) {
        confirmations++;
        if (isolated) {
            unconfirmed.add(callback);
        } else {
            callback.onResult(highWatermark);
        }
    }

    @Override
    public void read(long offset, ResultCallback<CommittedBatches> callback) {
        readCount++;
        if (offset < highWatermark && stored.stream().anyMatch(batch -> batch.baseOffset() >= offset)) {
            respond(offset, callback);
        } else {
            reads.add(new Read(offset, callback));
        }
    }

    private void respond(long offset, ResultCallback<CommittedBatches> callback) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        long next = offset;
        for (Stored batch : stored) {
            if (batch.baseOffset() >= offset && batch.baseOffset() < highWatermark) {
                bytes.writeBytes(batch.bytes());
                next = BatchView.at(ByteBuffer.wrap(batch.bytes()), 0).nextOffset();
            }
        }
        callback.onResult(new CommittedBatches(ByteBuffer.wrap(bytes.toByteArray()), next, highWatermark));
    }

    @Override
    public void append(ByteBuffer batches, AppendCallback callback) {
        appends++;
        if (rejection.isPresent()) {
            callback.onConsumed();
            callback.onFailed(rejection.get());
            return;
        }
        long base = end;
        for (BatchView batch : BatchRegion.of(batches)) {
            BatchPatch.assign(batch, end, 1, 0);
            byte[] bytes = new byte[batch.sizeBytes()];
            batches.duplicate().position(batch.position()).get(bytes);
            stored.add(new Stored(end, bytes));
            end = batch.nextOffset();
        }
        callback.onConsumed();
        if (localAppendsHeld) {
            heldLocalAppends.add(callback);
        } else {
            callback.onLocalAppend();
        }
        pending.add(new Pending(base, end, callback));
        if (!held) {
            commit();
        }
    }

    private static void complete(Pending append) {
        append.callback()
                .onAcknowledged(new AppendResult(
                        append.baseOffset(), append.endOffset() - 1, 1, 0, 0, Durability.SYNCED, false));
    }
}
