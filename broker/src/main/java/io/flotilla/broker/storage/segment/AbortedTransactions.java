package io.flotilla.broker.storage.segment;

import io.flotilla.model.record.BatchView;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The aborted transactions that overlap a range of a log. Immutable once {@link LogView} has returned it. */
public final class AbortedTransactions {
    public static final AbortedTransactions NONE = new AbortedTransactions();

    /** By producer id, then by marker offset: the transaction's first offset. */
    private final Map<Long, NavigableMap<Long, Long>> byProducer = new TreeMap<>();

    AbortedTransactions() {}

    void add(long producerId, long firstOffset, long markerOffset) {
        byProducer.computeIfAbsent(producerId, id -> new TreeMap<>()).put(markerOffset, firstOffset);
    }

    /** Receives one aborted transaction. */
    public interface Visitor {
        void accept(long producerId, long firstOffset, long markerOffset);
    }

    public void forEach(Visitor visitor) {
        byProducer.forEach((id, aborts) -> aborts.forEach((marker, first) -> visitor.accept(id, first, marker)));
    }

    public boolean isEmpty() {
        return byProducer.isEmpty();
    }

    /** Whether the batch holds records of one of these transactions. Needs only the bytes before the payload. */
    public boolean contains(BatchView batch) {
        if (!batch.isTransactional() || batch.isControl()) {
            return false;
        }
        NavigableMap<Long, Long> aborts = byProducer.get(batch.producerId());
        Map.Entry<Long, Long> next = aborts == null ? null : aborts.higherEntry(batch.baseOffset());
        return next != null && next.getValue() <= batch.baseOffset();
    }
}
