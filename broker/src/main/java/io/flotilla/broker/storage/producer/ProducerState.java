package io.flotilla.broker.storage.producer;

import io.flotilla.broker.storage.producer.ProducerStateBudget.Owner;
import io.flotilla.broker.storage.producer.SequenceCheckResult.Duplicate;
import io.flotilla.broker.storage.producer.SequenceCheckResult.OutOfOrder;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The last batches of each idempotent producer in a log, for deduplication (KIP-98). Always equals the result of
 * replaying the log, less the producers that expired or were evicted; never one with an open transaction. Owned by the
 * partition loop, but the {@link ProducerStateBudget} evicts from any thread, so an idle entry can go between two
 * calls.
 */
public final class ProducerState {
    /** First byte of a snapshot: the format, plus 1 if a producer was ever evicted. */
    private static final int FORMAT = 2;
    /** From feature level 10, once the log has had a transaction. Adds the last marker's offset, and longer entries. */
    private static final int TRANSACTIONS_FORMAT = 4;

    /** Keeps the snapshot in a replica response below 1 MiB. */
    private static final int SENT_PRODUCERS_MAX = 5_000;

    private static final Comparator<ProducerStateEntry> EVICTION_ORDER = Comparator.comparing(
                    (ProducerStateEntry entry) -> !entry.isFenced())
            .thenComparingLong(ProducerStateEntry::lastBaseOffset);

    private final ProducerLimits limits;
    /** Guarded by this. Sorted by id, so most new producers go near the end. A map would double the heap. */
    private final ArrayList<ProducerStateEntry> producers = new ArrayList<>();

    /** Producers with an open transaction, by its first offset. */
    private final TreeMap<Long, Long> open = new TreeMap<>();

    /** Null unless the entries are charged to the budget. */
    private @Nullable Runnable unregister;

    /** The producers of the last append that needed memory, and who is charged for them. */
    private Set<Long> admitted = Set.of();

    private @Nullable Owner admittedOwner;
    /** This many new producers fit in the log without another count of its active ones. */
    private long headroom;

    /** The offset of the last marker of any producer, even an evicted one; -1 if there is none. */
    private long lastMarkerOffset = -1;

    private volatile boolean hasEvicted;

    /** Guarded by this. No batch or marker of an evicted entry starts above this offset. */
    private long lastEvictedOffset = -1;

    public ProducerState(ProducerLimits limits) {
        this.limits = limits;
    }

    /** Counts this state against the broker's budget until {@link #detach}. */
    public void attach() {
        ProducerStateBudget budget = limits.budget();
        if (budget != null) {
            synchronized (this) {
                unregister = budget.register(this);
                producers.forEach(entry -> charge(entry.owner(), entry.heapBytes()));
            }
            budget.enforce();
        }
    }

    public synchronized void detach() {
        if (unregister != null) {
            unregister.run();
            producers.forEach(entry -> charge(entry.owner(), -entry.heapBytes()));
            unregister = null;
        }
    }

    private void charge(@Nullable Owner owner, int bytes) {
        if (unregister != null && limits.budget() != null) {
            limits.budget().charge(owner, bytes);
        }
    }

    /**
     * Validates the batches of one append. They must be all new or all duplicates; a mix is out of order. A producer's
     * sequences must be consecutive, and start at 0 if it is unknown.
     */
    public synchronized SequenceCheckResult check(BatchRegion region) {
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
        return whole == null ? SequenceCheckResult.ACCEPT : whole;
    }

    /**
     * Validates batches of one producer whose sequences ascend but may have gaps; see {@link SparseSequence}.
     *
     * @param previous the required sparse sequence of the producer's last batch; -1 skips the check
     */
    public SequenceCheckResult checkSparse(BatchRegion region, long previous) {
        BatchView first = region.iterator().next();
        long sequence = SparseSequence.of(first);
        var entry = entry(first.producerId());
        long last = entry == null ? SparseSequence.NONE : entry.lastSparseSequence();
        if (entry != null
                && last != SparseSequence.NONE
                && sequence <= last
                && first.sizeBytes() == region.sizeBytes()) {
            return new SequenceCheckResult.Retry(entry.ceilingOffset(sequence));
        }
        boolean inOrder = sequence > last && (previous == SparseSequence.NONE || previous == last);
        return inOrder
                ? SequenceCheckResult.ACCEPT
                : new SequenceCheckResult.SparseOutOfOrder(first.producerId(), last, sequence);
    }

    /**
     * Decides whether a leader has room for the state of these batches without evicting a producer that may still
     * retry. If so, {@link #update} charges it to the caller.
     */
    public SequenceCheckResult admit(BatchRegion region, CallContext caller, long nowMs) {
        Set<Long> growing = new HashSet<>();
        long bytes = 0;
        int added = 0;
        for (var batch : region) {
            if (batch.isIdempotent()) {
                var entry = entry(batch.producerId());
                int growth = ProducerStateEntry.heapBytes(entry != null, batch.isTransactional())
                        - (entry == null ? 0 : entry.heapBytes());
                if (growth > 0 && growing.add(batch.producerId())) {
                    bytes += growth;
                    added += entry == null ? 1 : 0;
                }
            }
        }
        if (bytes == 0) {
            return SequenceCheckResult.ACCEPT;
        }
        ProducerStateBudget budget = limits.budget();
        Owner owner = budget == null ? null : budget.admit(caller, bytes, nowMs);
        if (budget != null && owner == null) {
            return reject(
                    caller,
                    "the broker's producer.state.max.bytes " + budget.settings().bytesMax(),
                    nowMs);
        } else if (added > 0 && !hasRoom(added, owner, nowMs)) {
            return reject(caller, "a partition's limit of " + limits.max() + " producers", nowMs);
        }
        admitted = growing;
        admittedOwner = owner;
        return SequenceCheckResult.ACCEPT;
    }

    private SequenceCheckResult reject(CallContext caller, String limit, long nowMs) {
        String reason = "producers with an open transaction, or active within producer.state.min.idle.ms "
                + limits.idleMinMs() + ", fill this principal's share of " + limit
                + "; retry later, and reuse producers";
        if (limits.budget() != null) {
            limits.budget().onRejected(caller, reason, nowMs);
        }
        return new SequenceCheckResult.TooManyProducers(reason);
    }

    /** Shares the log's limit among owners as the budget shares its own. */
    private synchronized boolean hasRoom(int added, @Nullable Owner owner, long nowMs) {
        int contested = limits.max() / 8;
        if (producers.size() + added <= limits.max() - contested) {
            return true;
        } else if (headroom >= added) {
            headroom -= added;
            return true;
        }
        long free = (long) sizeAfterEviction() - added;
        long held = 0;
        for (var entry : producers) {
            if (entry.evictableAtMs(limits.idleMinMs()) > nowMs) {
                free--;
                held += owner != null && entry.owner() == owner ? 1 : 0;
            }
        }
        headroom = (free - contested) / 64;
        return held <= ProducerStateBudget.HELD_PER_FREE_MAX * free;
    }

    private static boolean continues(BatchView earlier, BatchView batch) {
        return earlier.producerEpoch() == batch.producerEpoch() && next(earlier) == batch.baseSequence();
    }

    private static int next(BatchView batch) {
        return (batch.lastSequence() + 1) & Integer.MAX_VALUE;
    }

    private int nextSequence(BatchView batch) {
        var entry = entry(batch.producerId());
        return entry == null || entry.epoch() != batch.producerEpoch() ? 0 : entry.nextSequence();
    }

    /** Validates the epoch and sequence of one batch. */
    public SequenceCheckResult check(BatchView batch) {
        long id = batch.producerId();
        if (id == BatchLayout.NO_PRODUCER_ID || batch.isControl()) {
            return SequenceCheckResult.ACCEPT;
        }
        var entry = entry(id);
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

    public synchronized int size() {
        return producers.size();
    }

    /** Null for an unknown producer. */
    public synchronized @Nullable ProducerStateEntry entry(long producerId) {
        int index = indexOf(producerId);
        return index < 0 ? null : producers.get(index);
    }

    /** As {@link Collections#binarySearch}. */
    private int indexOf(long producerId) {
        int low = 0;
        for (int high = producers.size(); low < high; ) {
            int middle = (low + high) >>> 1;
            long id = producers.get(middle).producerId();
            if (id == producerId) {
                return middle;
            } else if (id < producerId) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return -low - 1;
    }

    /** A snapshot, ordered by producer id. */
    public synchronized List<ActiveProducer> activeProducers() {
        List<ActiveProducer> active = new ArrayList<>(producers.size());
        forEach((id, entry) -> active.add(new ActiveProducer(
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
        if (apply(id, batch) && unregister != null && limits.budget() != null) {
            limits.budget().enforce();
        }
    }

    /** Returns whether the state has grown. */
    private synchronized boolean apply(long id, BatchView batch) {
        int index = indexOf(id);
        var entry = index < 0 ? new ProducerStateEntry(id, batch.producerEpoch()) : producers.get(index);
        int bytesBefore = index < 0 ? 0 : entry.heapBytes();
        if (batch.isControl()) {
            open.remove(entry.firstOpenOffset());
            entry.appendMarker(batch);
            lastMarkerOffset = batch.baseOffset();
        } else {
            entry.append(batch);
            if (entry.firstOpenOffset() == batch.baseOffset()) {
                open.put(batch.baseOffset(), id);
            }
        }
        if (entry.heapBytes() == bytesBefore) {
            return false;
        }
        charge(entry.owner(), -bytesBefore);
        if (admitted.contains(id)) {
            entry.setOwner(admittedOwner);
        }
        charge(entry.owner(), entry.heapBytes());
        if (index < 0) {
            producers.add(-index - 1, entry);
            evictExcess();
        }
        return true;
    }

    /** Below the limit, so that one sort makes room for many producers. */
    private int sizeAfterEviction() {
        return limits.max() - limits.max() / 64;
    }

    private void evictExcess() {
        if (producers.size() > Math.max(limits.max(), open.size())) {
            var idle = producers.stream()
                    .filter(entry -> !entry.hasOpenTransaction())
                    .sorted(EVICTION_ORDER)
                    .limit((long) producers.size() - sizeAfterEviction())
                    .toList();
            int evicted = evict(entry -> EVICTION_ORDER.compare(entry, idle.get(idle.size() - 1)) <= 0);
            if (unregister != null && limits.budget() != null) {
                limits.budget().onEvicted(evicted);
            }
        }
    }

    /** Removes the matching producers that have no open transaction, and returns their number. Any thread. */
    synchronized int evict(Predicate<ProducerStateEntry> matches) {
        int before = producers.size();
        producers.removeIf(entry -> {
            boolean evicts = !entry.hasOpenTransaction() && matches.test(entry);
            if (evicts) {
                lastEvictedOffset = Math.max(lastEvictedOffset, entry.lastBaseOffset());
                charge(entry.owner(), -entry.heapBytes());
            }
            return evicts;
        });
        if (producers.size() < before) {
            producers.trimToSize();
            hasEvicted = true;
        }
        return before - producers.size();
    }

    /** Tells a decoded state the offset of its snapshot, below which all its evicted producers wrote. */
    public synchronized void setSnapshotOffset(long offset) {
        lastEvictedOffset = Math.min(lastEvictedOffset, offset - 1);
    }

    /** Whether truncating to {@code logEnd} removes no batch of a producer, even an evicted one. */
    public synchronized boolean isUnaffectedByTruncation(long logEnd) {
        return lastEvictedOffset < logEnd && producers.stream().allMatch(entry -> entry.lastBaseOffset() < logEnd);
    }

    public synchronized void forEach(BiConsumer<Long, ProducerStateEntry> visitor) {
        producers.forEach(entry -> visitor.accept(entry.producerId(), entry));
    }

    /** Each producer's last batch, if it starts at or above the offset. Older state depends on when retention ran. */
    public Map<Long, String> lastBatchesFrom(long offset) {
        var last = new TreeMap<Long, String>();
        forEach((id, entry) -> {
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

    /** Encodes the cached batches below the offset, of the latest unexpired producers; null if there are none. */
    public synchronized @Nullable ByteBuffer encodeBelow(long offset, long nowMs) {
        long expirationMs = limits.budget() == null
                ? Long.MAX_VALUE
                : limits.budget().settings().expirationMs();
        var below = new ProducerState(new ProducerLimits(SENT_PRODUCERS_MAX, 0));
        below.hasEvicted = hasEvicted;
        for (var entry : producers) {
            var kept = entry.hasOpenTransaction() || nowMs - entry.lastAppendMs() < expirationMs
                    ? entry.below(offset)
                    : null;
            if (kept != null) {
                below.addLast(kept);
                below.lastMarkerOffset = Math.max(below.lastMarkerOffset, kept.markerOffset());
            }
        }
        below.evictExcess();
        return below.size() == 0 ? null : below.encode();
    }

    private void addLast(ProducerStateEntry entry) {
        if (-indexOf(entry.producerId()) - 1 != producers.size()) {
            throw new IllegalArgumentException("producer " + entry.producerId() + " is out of order");
        }
        producers.add(entry);
        if (entry.hasOpenTransaction()) {
            open.put(entry.firstOpenOffset(), entry.producerId());
        }
    }

    public synchronized ByteBuffer encode() {
        boolean transactions =
                lastMarkerOffset >= 0 || producers.stream().anyMatch(ProducerStateEntry::hasOpenTransaction);
        var bytes = ByteBuffer.allocate(headerBytes(transactions) + producers.size() * entryBytes(transactions));
        bytes.put((byte) ((transactions ? TRANSACTIONS_FORMAT : FORMAT) + (hasEvicted ? 1 : 0)));
        if (transactions) {
            bytes.putLong(lastMarkerOffset);
        }
        forEach((id, entry) -> entry.writeTo(bytes.putLong(id), transactions));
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
        state.lastEvictedOffset = state.hasEvicted ? Long.MAX_VALUE : -1;
        state.lastMarkerOffset = transactions ? bytes.getLong() : -1;
        try {
            while (bytes.hasRemaining()) {
                state.addLast(ProducerStateEntry.readFrom(bytes.getLong(), bytes, transactions));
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
    public synchronized String toString() {
        return producers.toString();
    }
}
