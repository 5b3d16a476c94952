package io.flotilla.sim.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The transactions in a sequence of batches, derived independently of the broker's producer state and indexes. Not
 * thread-safe.
 */
public final class LogTransactions {
    private final Map<Long, List<StoredBatch>> open = new TreeMap<>();
    private final Map<Long, StoredBatch> lastMarkers = new TreeMap<>();
    /** The marker that ended each transactional batch, by the batch's base offset. */
    private final Map<Long, StoredBatch> endings = new TreeMap<>();

    /** Adds the next batch. If it is a marker, returns the batches that it ends. */
    public List<StoredBatch> add(StoredBatch batch) {
        if (batch.isMarker()) {
            lastMarkers.put(batch.producerId(), batch);
            List<StoredBatch> ended = openOf(batch.producerId());
            open.remove(batch.producerId());
            ended.forEach(each -> endings.put(each.baseOffset(), batch));
            return ended;
        }
        if (batch.isTransactional()) {
            open.computeIfAbsent(batch.producerId(), id -> new ArrayList<>()).add(batch);
        }
        return List.of();
    }

    /** Whether there is no transactional batch and no marker. */
    public boolean isEmpty() {
        return open.isEmpty() && lastMarkers.isEmpty();
    }

    /** The producer's batches after its last marker. */
    public List<StoredBatch> openOf(long producerId) {
        return open.getOrDefault(producerId, List.of());
    }

    /** The first batch of each open transaction. */
    public Stream<StoredBatch> firstOpenBatches() {
        return open.values().stream().map(batches -> batches.get(0));
    }

    public Optional<StoredBatch> lastMarker(long producerId) {
        return Optional.ofNullable(lastMarkers.get(producerId));
    }

    /** The marker that ended the transactional batch at this base offset. */
    public Optional<StoredBatch> markerOf(long baseOffset) {
        return Optional.ofNullable(endings.get(baseOffset));
    }
}
