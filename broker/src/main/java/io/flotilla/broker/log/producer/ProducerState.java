package io.flotilla.broker.log.producer;

import io.flotilla.broker.log.producer.SequenceCheckResult.Duplicate;
import io.flotilla.broker.log.producer.SequenceCheckResult.OutOfOrder;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The last batches of each idempotent producer in a log, for deduplication (KIP-98). Always equals the result of
 * replaying the log, limited to the most recently active producers. A leader rejects appends that would evict an
 * unexpired producer, whose retried first batch would then look new. A producer with an open transaction is never
 * evicted, and one whose epoch was fenced by a marker goes first. Owned by the partition loop.
 */
public final class ProducerState {
    /** First byte of a snapshot: the format, plus 1 if a producer was ever evicted. */
    private static final int FORMAT = 2;
    /** From feature level 10, once the log has had a transaction. Adds the last marker's offset, and longer entries. */
    private static final int TRANSACTIONS_FORMAT = 4;

    private final ProducerLimits limits;
    private final TreeMap<Long, ProducerStateEntry> producers = new TreeMap<>();
    /** Producer ids by the offset of their last batch, least recently active first; not those of the next two maps. */
    private final TreeMap<Long, Long> byLastWrite = new TreeMap<>();

    /** Producers with an open transaction, by its first offset. */
    private final TreeMap<Long, Long> open = new TreeMap<>();
    /** Producers whose last batch is a marker that raised their epoch, by its offset. */
    private final TreeMap<Long, Long> fenced = new TreeMap<>();

    /** The offset of the last marker of any producer, even an evicted one; -1 if there is none. */
    private long lastMarkerOffset = -1;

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
        if (entry != null
                && last != SparseSequence.NONE
                && sequence <= last
                && first.sizeBytes() == region.sizeBytes()) {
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
        for (long i = fenced.size(); i < forgotten; i++) {
            if (!oldest.hasNext()) { // all others have open transactions
                return new SequenceCheckResult.TooManyProducers(limits, limits.expirationMs());
            }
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

    /** Null for an unknown producer. */
    public @Nullable ProducerStateEntry entry(long producerId) {
        return producers.get(producerId);
    }

    /** A snapshot, ordered by producer id. */
    public List<ActiveProducer> activeProducers() {
        List<ActiveProducer> active = new ArrayList<>(producers.size());
        producers.forEach((id, entry) -> active.add(new ActiveProducer(
                id,
                entry.epoch(),
                entry.lastSequence(),
                entry.lastAppendMs(),
                entry.coordinatorEpoch(),
                entry.firstOpenOffset())));
        return active;
    }

    /** The ids of the producers with an open transaction, by its first offset. */
    public NavigableMap<Long, Long> openTransactions() {
        return Collections.unmodifiableNavigableMap(open);
    }

    /** The first offset of the oldest open transaction; Long.MAX_VALUE if there is none. */
    public long firstOpenOffset() {
        return open.isEmpty() ? Long.MAX_VALUE : open.firstKey();
    }

    /** -1 if the log has never had a transaction marker. */
    public long lastMarkerOffset() {
        return lastMarkerOffset;
    }

    /** Applies an appended batch. A transaction marker must be whole; for any other batch the header is enough. */
    public void update(BatchView batch) {
        long id = batch.producerId();
        if (id == BatchLayout.NO_PRODUCER_ID || (batch.isControl() && !TransactionMarker.isMarker(batch))) {
            return;
        }
        var entry = producers.get(id);
        if (entry == null) {
            entry = new ProducerStateEntry(batch.producerEpoch());
            producers.put(id, entry);
        } else {
            indexOf(entry).remove(keyOf(entry));
        }
        if (batch.isControl()) {
            entry.appendMarker(batch);
            lastMarkerOffset = batch.baseOffset();
        } else {
            entry.append(batch);
        }
        indexOf(entry).put(keyOf(entry), id);
        evictExcess();
    }

    private NavigableMap<Long, Long> indexOf(ProducerStateEntry entry) {
        if (entry.hasOpenTransaction()) {
            return open;
        }
        return entry.isFenced() ? fenced : byLastWrite;
    }

    private static long keyOf(ProducerStateEntry entry) {
        return entry.hasOpenTransaction() ? entry.firstOpenOffset() : entry.lastBaseOffset();
    }

    private void evictExcess() {
        while (producers.size() > Math.max(limits.max(), open.size())) {
            producers.remove(
                    (fenced.isEmpty() ? byLastWrite : fenced).pollFirstEntry().getValue());
            hasEvicted = true;
        }
    }

    /** Whether truncating to {@code logEnd} needs no rebuild. */
    public boolean isUnaffectedByTruncation(long logEnd) {
        return !hasEvicted && producers.values().stream().allMatch(entry -> entry.lastBaseOffset() < logEnd);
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
                below.lastMarkerOffset = Math.max(below.lastMarkerOffset, kept.markerOffset());
            }
        });
        return below.size() == 0 ? null : below.encode();
    }

    public ByteBuffer encode() {
        boolean transactions =
                lastMarkerOffset >= 0 || producers.values().stream().anyMatch(ProducerStateEntry::hasOpenTransaction);
        var bytes = ByteBuffer.allocate(headerBytes(transactions) + producers.size() * entryBytes(transactions));
        bytes.put((byte) ((transactions ? TRANSACTIONS_FORMAT : FORMAT) + (hasEvicted ? 1 : 0)));
        if (transactions) {
            bytes.putLong(lastMarkerOffset);
        }
        producers.forEach((id, entry) -> entry.writeTo(bytes.putLong(id), transactions));
        return bytes.flip();
    }

    private static int headerBytes(boolean transactions) {
        return transactions ? 1 + Long.BYTES : 1;
    }

    private static int entryBytes(boolean transactions) {
        return Long.BYTES + ProducerStateEntry.BYTES + (transactions ? ProducerStateEntry.TRANSACTION_BYTES : 0);
    }

    /** Reads what {@link #encode} wrote; null if malformed. */
    public static @Nullable ProducerState decode(ByteBuffer bytes, ProducerLimits limits) {
        int size = bytes.remaining();
        int first = size == 0 ? 0 : bytes.get();
        boolean transactions = (first & ~1) == TRANSACTIONS_FORMAT;
        if ((!transactions && (first & ~1) != FORMAT)
                || (size - headerBytes(transactions)) % entryBytes(transactions) != 0) {
            return null;
        }
        var state = new ProducerState(limits);
        state.hasEvicted = (first & 1) != 0;
        state.lastMarkerOffset = transactions ? bytes.getLong() : -1;
        try {
            while (bytes.hasRemaining()) {
                long id = bytes.getLong();
                var entry = ProducerStateEntry.readFrom(bytes, transactions);
                state.producers.put(id, entry);
                state.indexOf(entry).put(keyOf(entry), id);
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
