package io.flotilla.client.internal.batch;

import io.flotilla.client.internal.batch.ProduceTransport.Identity;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.retry.Backoff;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The batches of one partition, in order. After a failed attempt nothing is sent until all in-flight batches have
 * completed. The failed batches are then retried in their original order. Owned by the producer's loop.
 */
final class PartitionQueue {
    private static final long NO_GAP = Long.MAX_VALUE;

    private final Key key;
    private final ProducerSettings settings;
    private final Backoff backoff;
    private final BatchBuffers buffers;
    private final BatchSizer sizer;
    private BatchSizer.Limits limits = new BatchSizer.Limits(0, 0, 0);

    /** Batches not in flight, by ordinal. Only the last may still be open. */
    private final TreeMap<Long, ProducerBatch> waiting = new TreeMap<>();

    private final TreeMap<Long, ProducerBatch> inFlight = new TreeMap<>();
    private long nextOrdinal;

    /** The size of all records that were ever added. */
    private long addedBytes;

    /** The size limit of the last batch. */
    private int batchBytesMax;

    /** Waiting batches may be too large. They are split once nothing is in flight. */
    private boolean splitDue;

    private @Nullable Identity identity;
    /** The base sequence of the next batch that is sent for the first time under this producer id. */
    private int nextSequence;
    /** An attempt failed, so nothing is sent until all in-flight batches have completed. */
    private boolean draining;

    private long notBeforeNanos = Long.MIN_VALUE;
    /** A backoff that starts at the next {@link #nextToSend}: callbacks do not know the time. */
    private long pauseNanos;

    private boolean misrouted;

    /** The error that requires a new producer id; null if there is none. */
    private @Nullable FlotillaError sequenceResetReason;
    /** The ordinal of the first batch that failed unappended. Its sequence gap makes leaders reject later ones. */
    private long gapOrdinal = NO_GAP;

    private int knownEpoch = -1;

    /** A partition of one topic id. */
    record Key(String topic, TopicId topicId, int partition) {
        @Override
        public String toString() {
            return topic + "-" + partition;
        }
    }

    PartitionQueue(Key key, ProducerSettings settings, Backoff backoff, BatchBuffers buffers) {
        this.buffers = buffers;
        this.key = key;
        this.settings = settings;
        this.backoff = backoff;
        this.sizer = new BatchSizer(settings.delivery());
    }

    Key key() {
        return key;
    }

    boolean isEmpty() {
        return waiting.isEmpty() && inFlight.isEmpty();
    }

    /** The number of batches that are queued or in flight. */
    int queuedBatches() {
        return waiting.size() + inFlight.size();
    }

    void setLimits(BatchSizer.Limits changed) {
        splitDue |= changed.max() < limits.max();
        batchBytesMax = Math.min(batchBytesMax, changed.max());
        limits = changed;
    }

    /** Appends a record to the last batch, or to a new one if that is full. */
    void add(PendingRecord record) {
        addedBytes += record.sizeBytes();
        Map.Entry<Long, ProducerBatch> last = waiting.lastEntry();
        if (last != null && last.getValue().tryAdd(record, batchBytesMax)) {
            return;
        }
        if (isEmpty()) {
            sizer.advance(record.enqueuedNanos());
        }
        batchBytesMax = sizer.nextBatchBytes(isEmpty() ? 0 : addedBytes - oldest().position, limits);
        byte[] array = buffers.take(Math.max(batchBytesMax, record.sizeBytes()));
        var batch = new ProducerBatch(
                nextOrdinal++, addedBytes, record, settings.batching().codec(), array);
        waiting.put(batch.ordinal, batch);
    }

    /** Replaces each oversized batch with its parts, and shifts the ordinals behind it. Nothing may be in flight. */
    private void splitOversized() {
        List<ProducerBatch> batches = removeAll();
        long shift = 0;
        for (ProducerBatch batch : batches) {
            long ordinal = batch.ordinal + shift;
            List<ProducerBatch> parts = batch.splitIfOversized(limits.max());
            if (gapOrdinal != NO_GAP && gapOrdinal > ordinal) {
                gapOrdinal += parts.size() - 1;
            }
            for (ProducerBatch part : parts) {
                part.ordinal = ordinal++;
                waiting.put(part.ordinal, part);
            }
            shift += parts.size() - 1;
        }
        nextOrdinal += shift;
        splitDue = false;
    }

    /**
     * Returns the next batch to send, or null if none may be sent now. Its ordinal must be less than inFlightMax above
     * that of the oldest in-flight batch, because the leader deduplicates only a producer's last five batches.
     */
    @Nullable
    ProducerBatch nextToSend(long nowNanos) {
        sizer.advance(nowNanos);
        if (pauseNanos > 0) {
            notBeforeNanos = nowNanos + pauseNanos;
            pauseNanos = 0;
        }
        boolean mayFollow = !(draining || splitDue) || inFlight.isEmpty();
        if (!mayFollow || nowNanos < notBeforeNanos) {
            return null;
        }
        draining = false;
        if (splitDue) {
            splitOversized();
        }
        Map.Entry<Long, ProducerBatch> first = waiting.firstEntry();
        boolean tooFarAhead = first != null
                && !inFlight.isEmpty()
                && settings.delivery().acks() != Acks.NONE
                && first.getKey() - inFlight.firstKey() >= settings.delivery().inFlightMax();
        return first == null || tooFarAhead ? null : first.getValue();
    }

    /** Whether a batch should be sent without waiting for more records. */
    boolean isReady(ProducerBatch batch, long nowNanos, boolean hurry) {
        return hurry || !canGrow(batch) || lingerLeftNanos(batch, nowNanos) <= 0;
    }

    /** Whether the batch is still accepting records while an earlier batch is in flight. */
    boolean canGrowBehindInFlight(ProducerBatch batch) {
        return !inFlight.isEmpty() && canGrow(batch);
    }

    private boolean canGrow(ProducerBatch batch) {
        return !batch.isClosed() && !batch.isFull() && !batch.isAwaited() && waiting.lastKey() == batch.ordinal;
    }

    /** Whether the batch is larger than it would be with batch.size set. */
    boolean isGrown(ProducerBatch batch) {
        return limits.grown() > limits.initial() && batch.reservedBytes() > limits.initial();
    }

    /** Whether the whole buffer can be in flight behind this batch: if it is grown, or with acks=0. */
    boolean mayDelayLaterRequests(ProducerBatch batch) {
        return isGrown(batch) || settings.delivery().acks() == Acks.NONE;
    }

    long lingerLeftNanos(ProducerBatch batch, long nowNanos) {
        return batch.createdNanos + settings.batching().lingerMs() * 1_000_000 - nowNanos;
    }

    @Nullable
    Identity identity() {
        return identity;
    }

    void adopt(Identity fresh) {
        identity = fresh;
        nextSequence = 0;
    }

    /** Encodes a batch, with producer id and sequence if the producer is idempotent, and marks it in flight. */
    ByteBuffer launch(ProducerBatch batch, long nowNanos) {
        Identity producer = identity;
        ByteBuffer entry;
        if (producer == null) {
            entry = batch.close();
        } else if (producer.equals(batch.identity())) {
            entry = batch.entry();
        } else {
            entry = batch.close(producer, nextSequence);
            nextSequence = ProducerBatch.sequenceAfter(nextSequence, batch.sequences());
        }
        waiting.remove(batch.ordinal);
        inFlight.put(batch.ordinal, batch);
        batch.sent(nowNanos);
        return entry;
    }

    /** Removes a batch from those in flight. Returns false if it was not in flight. */
    boolean removeInFlight(ProducerBatch batch) {
        return inFlight.remove(batch.ordinal, batch);
    }

    /** Records an acknowledgement: the log holds this batch and all earlier ones of its producer id. */
    void succeeded(ProducerBatch batch) {
        if (batch.attempts() == 1) { // the transport may still be reading an earlier attempt
            buffers.release(batch.array);
        }
        sizer.acknowledged(batch.reservedBytes());
        misrouted = false;
        backoff.reset();
        sequenceResetReason = null;
    }

    void markMisrouted() {
        misrouted = true;
    }

    /** Whether a response has shown the leader or leader epoch to be stale since the last acknowledgement. */
    boolean isMisrouted() {
        return misrouted;
    }

    /** Records that a batch, already removed, has failed permanently. */
    void failedPermanently(ProducerBatch batch) {
        if (batch.identity() != null && !batch.mayBeAppended()) {
            gapOrdinal = Math.min(gapOrdinal, batch.ordinal);
        }
    }

    /** Requeues a failed batch in order. Sending resumes after a backoff, once nothing is in flight. */
    void putBack(ProducerBatch batch) {
        waiting.put(batch.ordinal, batch);
        if (!draining) {
            draining = true;
            pause(backoff.nextNanos());
        }
    }

    /** Requeues a rejected batch, to be sent in parts. Its parts need no backoff. */
    void putBackToSplit(ProducerBatch batch) {
        draining = true;
        splitDue = true;
        batch.markOversized();
        putBack(batch);
    }

    /** Delays the next attempt by at least this long. */
    void pause(long nanos) {
        pauseNanos = Math.max(pauseNanos, nanos);
    }

    /** Whether no earlier batch is queued or in flight. */
    boolean isFirst(ProducerBatch batch) {
        return waiting.headMap(batch.ordinal).isEmpty()
                && inFlight.headMap(batch.ordinal).isEmpty();
    }

    /** Requests a {@link #resetSequence} for when nothing is in flight. */
    void requestSequenceReset(FlotillaError reason) {
        sequenceResetReason = reason;
    }

    /** The error that requires a sequence reset now; null if there is none or batches are still in flight. */
    @Nullable
    FlotillaError sequenceResetReason() {
        return inFlight.isEmpty() ? sequenceResetReason : null;
    }

    /** The producer id that a sequence reset retired, and the batches that may be in the log under it. */
    record SequenceReset(FlotillaError reason, @Nullable Identity identity, List<ProducerBatch> inDoubt) {}

    /**
     * Drops the producer id and removes the batches that may be in the log. The others are renumbered from sequence 0
     * under the next id. They are in no log: the leader appends a producer's batches only in order, so no batch behind
     * one that was never appended can be there, whatever the outcome of its own attempts.
     */
    SequenceReset resetSequence(FlotillaError reason) {
        List<ProducerBatch> inDoubt = new ArrayList<>();
        while (!waiting.isEmpty()
                && waiting.firstKey() < gapOrdinal
                && waiting.firstEntry().getValue().mayBeAppended()) {
            inDoubt.add(waiting.pollFirstEntry().getValue());
        }
        waiting.values().forEach(ProducerBatch::loseIdentity);
        SequenceReset given = new SequenceReset(reason, identity, inDoubt);
        identity = null;
        sequenceResetReason = null;
        gapOrdinal = NO_GAP;
        return given;
    }

    /** Records a newer leader epoch, and cancels any backoff caused by the previous leader. */
    void learnEpoch(int epoch) {
        knownEpoch = epoch;
        notBeforeNanos = Long.MIN_VALUE;
        pauseNanos = 0;
        backoff.reset();
    }

    int knownEpoch() {
        return knownEpoch;
    }

    /** Nanoseconds until the backoff ends; Long.MAX_VALUE if no batch is waiting for one. */
    long pauseLeftNanos(long nowNanos) {
        return !waiting.isEmpty() && notBeforeNanos > nowNanos ? notBeforeNanos - nowNanos : Long.MAX_VALUE;
    }

    /** Removes and returns the batches created before the given time, those in flight first. */
    List<ProducerBatch> removeOlderThan(long nanos) {
        List<ProducerBatch> removed = new ArrayList<>();
        inFlight.values().removeIf(batch -> collectOlder(batch, nanos, removed));
        waiting.values().removeIf(batch -> collectOlder(batch, nanos, removed));
        return removed;
    }

    private static boolean collectOlder(ProducerBatch batch, long nanos, List<ProducerBatch> removed) {
        boolean older = batch.createdNanos - nanos < 0;
        if (older) {
            removed.add(batch);
        }
        return older;
    }

    /** The creation time of the oldest batch. There must be one. */
    long oldestNanos() {
        return oldest().createdNanos;
    }

    private ProducerBatch oldest() {
        Map.Entry<Long, ProducerBatch> flying = inFlight.firstEntry();
        Map.Entry<Long, ProducerBatch> first = flying == null ? waiting.firstEntry() : flying;
        return first.getValue();
    }

    List<ProducerBatch> removeAll() {
        List<ProducerBatch> removed = new ArrayList<>(inFlight.values());
        removed.addAll(waiting.values());
        inFlight.clear();
        waiting.clear();
        return removed;
    }
}
