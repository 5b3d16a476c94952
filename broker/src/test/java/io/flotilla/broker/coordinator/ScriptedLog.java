package io.flotilla.broker.coordinator;

import io.flotilla.broker.partition.request.AppendCallback;
import io.flotilla.broker.partition.request.AppendResult;
import io.flotilla.broker.partition.request.LogBounds;
import io.flotilla.broker.partition.request.ResultCallback;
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

/** The log of a shard, whose commits and refusals the test decides. What was appended outlives those who read it. */
public final class ScriptedLog implements ShardLog {
    @SuppressWarnings("ArrayRecordComponent") // compared by nobody
    private record Stored(long baseOffset, byte[] bytes) {}

    private record Pending(long baseOffset, long endOffset, AppendCallback callback) {}

    private record Read(long offset, ResultCallback<CommittedBatches> reply) {}

    private final List<Stored> stored = new ArrayList<>();
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();
    private final ArrayDeque<Read> reads = new ArrayDeque<>();
    private final List<ResultCallback<Long>> unconfirmed = new ArrayList<>();
    private final List<AppendCallback> unplaced = new ArrayList<>();
    private final List<Long> suspected = new ArrayList<>();
    private boolean placesLate;
    private boolean isolated;
    private boolean isolationDetected;
    private long end;
    private long highWatermark;
    private boolean held;
    private Optional<FlotillaError> refusal = Optional.empty();
    private Optional<FlotillaError> boundsRefusal = Optional.empty();
    private int appends;
    private int readsMade;

    // ---- what the test decides -----------------------------------------------------------------------------------

    /** Nothing is committed until {@link #commits}. */
    public ScriptedLog holdsCommits() {
        held = true;
        return this;
    }

    public ScriptedLog commits() {
        held = false;
        highWatermark = end;
        while (!pending.isEmpty()) {
            complete(pending.remove());
        }
        List<Read> waiting = List.copyOf(reads);
        reads.clear();
        waiting.forEach(read -> read(read.offset(), read.reply()));
        return this;
    }

    /** The oldest append under way is committed, and no other. */
    void commitsOne() {
        Pending oldest = pending.remove();
        highWatermark = oldest.endOffset();
        complete(oldest);
    }

    /** What is appended does not hear that it has its place, until {@link #places}. */
    void holdsPlaces() {
        placesLate = true;
    }

    void places() {
        placesLate = false;
        List<AppendCallback> waiting = List.copyOf(unplaced);
        unplaced.clear();
        waiting.forEach(AppendCallback::onLocalAppend);
    }

    /** Appends under way fail; what they wrote stays in the log or not. */
    void failsPending(FlotillaError error, boolean stays) {
        if (!stays) {
            pending.stream().mapToLong(Pending::baseOffset).min().ifPresent(from -> {
                stored.removeIf(batch -> batch.baseOffset() >= from);
                end = from;
            });
        }
        List<Pending> failed = List.copyOf(pending);
        pending.clear();
        failed.forEach(each -> each.callback().onFailed(error));
    }

    void refusesAppends(FlotillaError error) {
        refusal = Optional.of(error);
    }

    void takesAppends() {
        refusal = Optional.empty();
    }

    void refusesBounds(FlotillaError error) {
        boundsRefusal = Optional.of(error);
    }

    void answersBounds() {
        boundsRefusal = Optional.empty();
    }

    /** Nobody confirms that this leads, until {@link #isNotAloneAnyMore}. */
    void isIsolated() {
        isolated = true;
    }

    void detectsIsolation() {
        isolationDetected = true;
    }

    void isNotAloneAnyMore() {
        isolated = false;
        unconfirmed.forEach(reply -> reply.onResult(highWatermark));
        unconfirmed.clear();
    }

    void isDeposed(FlotillaError error) {
        unconfirmed.forEach(reply -> reply.onFailure(error));
        unconfirmed.clear();
    }

    /** Readers that wait get what there is. */
    void readsTimeOut() {
        List<Read> waiting = List.copyOf(reads);
        reads.clear();
        waiting.forEach(read -> answer(read.offset(), read.reply()));
    }

    /** The log lost its last records to compaction, but not its end. */
    void compactedFrom(long offset) {
        stored.removeIf(batch -> batch.baseOffset() >= offset);
    }

    /** The last bit of the batch at the offset, which is in its last record's value, is stored wrong. */
    void flipsLastBit(long offset) {
        for (Stored batch : stored) {
            if (batch.baseOffset() == offset) {
                batch.bytes()[batch.bytes().length - 1] ^= 1;
            }
        }
    }

    List<Long> suspected() {
        return suspected;
    }

    int appends() {
        return appends;
    }

    int readsMade() {
        return readsMade;
    }

    long end() {
        return end;
    }

    // ---- the log -------------------------------------------------------------------------------------------------

    @Override
    public void findBounds(ResultCallback<LogBounds> reply) {
        boundsRefusal.ifPresentOrElse(reply::onFailure, () -> reply.onResult(new LogBounds(0, end)));
    }

    @Override
    public void reportCorruption(long offset) {
        suspected.add(offset);
    }

    @Override
    public void ifIsolated(Consumer<FlotillaError> action) {
        if (isolationDetected) {
            action.accept(FlotillaError.notApplied(ErrorCode.NOT_LEADER_OR_FOLLOWER, "isolated"));
        }
    }

    @Override
    public void confirmLeadership(ResultCallback<Long> reply) {
        if (isolated) {
            unconfirmed.add(reply);
        } else {
            reply.onResult(highWatermark);
        }
    }

    @Override
    public void read(long offset, ResultCallback<CommittedBatches> reply) {
        readsMade++;
        if (offset < highWatermark && stored.stream().anyMatch(batch -> batch.baseOffset() >= offset)) {
            answer(offset, reply);
        } else {
            reads.add(new Read(offset, reply));
        }
    }

    private void answer(long offset, ResultCallback<CommittedBatches> reply) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        long next = offset;
        for (Stored batch : stored) {
            if (batch.baseOffset() >= offset && batch.baseOffset() < highWatermark) {
                bytes.writeBytes(batch.bytes());
                next = BatchView.at(ByteBuffer.wrap(batch.bytes()), 0).nextOffset();
            }
        }
        reply.onResult(new CommittedBatches(ByteBuffer.wrap(bytes.toByteArray()), next, highWatermark));
    }

    @Override
    public void append(ByteBuffer batches, AppendCallback callback) {
        appends++;
        if (refusal.isPresent()) {
            callback.onConsumed();
            callback.onFailed(refusal.get());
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
        if (placesLate) {
            unplaced.add(callback);
        } else {
            callback.onLocalAppend();
        }
        pending.add(new Pending(base, end, callback));
        if (!held) {
            commits();
        }
    }

    private static void complete(Pending append) {
        append.callback()
                .onAcknowledged(new AppendResult(
                        append.baseOffset(), append.endOffset() - 1, 1, 0, 0, Durability.SYNCED, false));
    }
}
