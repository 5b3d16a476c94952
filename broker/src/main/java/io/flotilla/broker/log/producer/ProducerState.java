package io.flotilla.broker.log.producer;

import io.flotilla.broker.log.producer.SequenceCheckResult.Duplicate;
import io.flotilla.broker.log.producer.SequenceCheckResult.OutOfOrder;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The last batches of each idempotent producer in a log, for deduplication (KIP-98). Always equals the result of
 * replaying the log, limited to the most recently active producers. A leader rejects appends that would evict an
 * unexpired producer, whose retried first batch would then look new. Owned by the partition loop.
 */
public final class ProducerState {
    /** First byte of a snapshot: the format, plus 1 if a producer was ever evicted. */
    private static final int FORMAT = 2;

    private final ProducerLimits limits;
    private final TreeMap<Long, ProducerStateEntry> producers = new TreeMap<>();
    /** Producer ids by the offset of their last batch, least recently active first. */
    private final TreeMap<Long, Long> byLastWrite = new TreeMap<>();

    private boolean hasEvicted;

    public ProducerState(ProducerLimits limits) {
        this.limits = limits;
    }

    /**
     * Validates the batches of one append at leader time {@code nowMs}. They must be all new or all duplicates; a mix
     * is out of order. A producer's sequences must be consecutive, and start at 0 if it is unknown.
     */
    public SequenceCheckResult check(BatchRegion region, long nowMs) {
        var latest = new TreeMap<Long, BatchView>();
        Duplicate whole = null;
        boolean first = true;
        for (var batch : region) {
            var earlier = batch.isIdempotent() ? latest.put(batch.producerId(), batch) : null;
            var result = earlier == null || whole != null ? check(batch) : SequenceCheckResult.ACCEPT;
            if (earlier != null && !continues(earlier, batch)) {
                return new OutOfOrder(batch.producerId(), next(earlier), batch.baseSequence());
            }
            if (result instanceof Duplicate duplicate && (first || whole != null)) {
                whole = new Duplicate(
                        whole == null ? duplicate.baseOffset() : whole.baseOffset(), duplicate.lastOffset());
            } else if (result instanceof Duplicate || whole != null) {
                return new OutOfOrder(batch.producerId(), nextSequence(batch), batch.baseSequence());
            } else if (!(result instanceof SequenceCheckResult.Accept)) {
                return result;
            }
            first = false;
        }
        return whole == null ? checkCapacity(latest.keySet(), nowMs) : whole;
    }

    /**
     * Validates batches of one producer whose sequences ascend but may have gaps; see {@link SparseSequence}.
     *
     * @param previous the required sparse sequence of the producer's last batch; -1 skips the check
     */
    public SequenceCheckResult checkSparse(BatchRegion region, long previous, long nowMs) {
        BatchView first = region.iterator().next();
        long sequence = SparseSequence.of(first);
        var entry = producers.get(first.producerId());
        long last = entry == null ? SparseSequence.NONE : entry.lastSparseSequence();
        if (entry != null && sequence <= last && first.sizeBytes() == region.sizeBytes()) {
            return new SequenceCheckResult.Retry(entry.ceilingOffset(sequence));
        }
        boolean inOrder = sequence > last && (previous == SparseSequence.NONE || previous == last);
        return inOrder
                ? checkCapacity(Set.of(first.producerId()), nowMs)
                : new SequenceCheckResult.SparseOutOfOrder(first.producerId(), last, sequence);
    }

    /** Rejects a new producer if it would evict an unexpired one. */
    public SequenceCheckResult checkCapacity(Set<Long> writers, long nowMs) {
        long fresh = writers.stream().filter(id -> !producers.containsKey(id)).count();
        long forgotten = fresh == 0 ? 0 : Math.min(producers.size(), producers.size() + writers.size() - limits.max());
        var oldest = byLastWrite.values().iterator();
        for (long i = 0; i < forgotten; i++) {
            var entry = producers.get(oldest.next());
            long idleMs = entry == null ? Long.MAX_VALUE : nowMs - entry.lastAppendMs();
            if (idleMs < limits.expirationMs()) {
                return new SequenceCheckResult.TooManyProducers(limits, limits.expirationMs() - idleMs);
            }
        }
        return SequenceCheckResult.ACCEPT;
    }

    private static boolean continues(BatchView earlier, BatchView batch) {
        return earlier.producerEpoch() == batch.producerEpoch() && next(earlier) == batch.baseSequence();
    }

    private static int next(BatchView batch) {
        return (batch.lastSequence() + 1) & Integer.MAX_VALUE;
    }

    private int nextSequence(BatchView batch) {
        var entry = producers.get(batch.producerId());
        return entry == null || entry.epoch() != batch.producerEpoch() ? 0 : entry.nextSequence();
    }

    /** Validates the epoch and sequence of one batch. */
    public SequenceCheckResult check(BatchView batch) {
        long id = batch.producerId();
        if (id == BatchLayout.NO_PRODUCER_ID || batch.isControl()) {
            return SequenceCheckResult.ACCEPT;
        }
        var entry = producers.get(id);
        int sequence = batch.baseSequence();
        if (entry == null) {
            return sequence == 0 ? SequenceCheckResult.ACCEPT : new SequenceCheckResult.UnknownProducer(id, sequence);
        }
        int epoch = batch.producerEpoch();
        if (epoch < entry.epoch()) {
            return new SequenceCheckResult.InvalidEpoch(id, epoch, entry.epoch());
        }
        if (epoch > entry.epoch()) {
            return sequence == 0 ? SequenceCheckResult.ACCEPT : new OutOfOrder(id, 0, sequence);
        }
        var duplicate = entry.findDuplicate(sequence, batch.lastSequence());
        if (duplicate != null) {
            return duplicate;
        }
        return sequence == entry.nextSequence()
                ? SequenceCheckResult.ACCEPT
                : new OutOfOrder(id, entry.nextSequence(), sequence);
    }

    public int size() {
        return producers.size();
    }

    /** Applies an appended batch. */
    public void update(BatchView batch) {
        long id = batch.producerId();
        if (id == BatchLayout.NO_PRODUCER_ID || batch.isControl()) {
            return;
        }
        var entry = producers.get(id);
        if (entry == null) {
            entry = new ProducerStateEntry(batch.producerEpoch());
            producers.put(id, entry);
        } else {
            byLastWrite.remove(entry.lastBaseOffset());
        }
        entry.append(batch);
        byLastWrite.put(entry.lastBaseOffset(), id);
        evictExcess();
    }

    private void evictExcess() {
        while (producers.size() > limits.max()) {
            producers.remove(byLastWrite.pollFirstEntry().getValue());
            hasEvicted = true;
        }
    }

    /** Whether truncating to {@code logEnd} needs no rebuild. */
    public boolean isUnaffectedByTruncation(long logEnd) {
        return !hasEvicted && (byLastWrite.isEmpty() || byLastWrite.lastKey() < logEnd);
    }

    public void forEach(BiConsumer<Long, ProducerStateEntry> visitor) {
        producers.forEach(visitor);
    }

    /** Each producer's last batch, if it starts at or above the offset. Older state depends on when retention ran. */
    public Map<Long, String> lastBatchesFrom(long offset) {
        var last = new TreeMap<Long, String>();
        producers.forEach((id, entry) -> {
            if (entry.lastBaseOffset() >= offset) {
                last.put(
                        id,
                        "epoch " + entry.epoch() + ", next " + entry.nextSequence() + ", at " + entry.lastBaseOffset());
            }
        });
        return last;
    }

    /** Whether a producer was ever evicted. If so, only a replay from offset 0 reproduces this state. */
    public boolean hasEvicted() {
        return hasEvicted;
    }

    /** Encodes the cached batches of unexpired producers that end below the offset; null if there are none. */
    public @Nullable ByteBuffer encodeBelow(long offset, long nowMs) {
        var below = new ProducerState(limits);
        below.hasEvicted = hasEvicted;
        producers.forEach((id, entry) -> {
            var kept = nowMs - entry.lastAppendMs() < limits.expirationMs() ? entry.below(offset) : null;
            if (kept != null) {
                below.producers.put(id, kept);
            }
        });
        return below.size() == 0 ? null : below.encode();
    }

    public ByteBuffer encode() {
        var bytes = ByteBuffer.allocate(1 + producers.size() * (Long.BYTES + ProducerStateEntry.BYTES));
        bytes.put((byte) (hasEvicted ? FORMAT + 1 : FORMAT));
        producers.forEach((id, entry) -> entry.writeTo(bytes.putLong(id)));
        return bytes.flip();
    }

    /** Reads what {@link #encode} wrote; null if malformed. */
    public static @Nullable ProducerState decode(ByteBuffer bytes, ProducerLimits limits) {
        if ((bytes.remaining() - 1) % (Long.BYTES + ProducerStateEntry.BYTES) != 0) {
            return null;
        }
        int form = bytes.get();
        if (form != FORMAT && form != FORMAT + 1) {
            return null;
        }
        var state = new ProducerState(limits);
        state.hasEvicted = form != FORMAT;
        try {
            while (bytes.hasRemaining()) {
                long id = bytes.getLong();
                var entry = ProducerStateEntry.readFrom(bytes);
                state.producers.put(id, entry);
                state.byLastWrite.put(entry.lastBaseOffset(), id);
            }
        } catch (IllegalArgumentException notAnEntry) {
            return null;
        }
        state.evictExcess();
        return state;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ProducerState state && state.producers.equals(producers);
    }

    @Override
    public int hashCode() {
        return producers.hashCode();
    }

    @Override
    public String toString() {
        return producers.toString();
    }
}
