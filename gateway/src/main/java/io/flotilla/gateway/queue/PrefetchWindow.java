package io.flotilla.gateway.queue;

import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The outstanding records of a ReceiveStream, and their processing timeouts. Finishing a record restarts the timeouts
 * in its response and in later ones, since those records may have waited for it. Earlier ones are not restarted, or a
 * consumer's other threads would keep a stuck record locked for ever. A worker starts its records in the order of their
 * delivery. One thread.
 *
 * <p>A record that has timed out keeps its place in the window, or a stuck worker would use up the attempts of the
 * whole queue. A timeout counts as an attempt only for the records that the worker has started.
 */
final class PrefetchWindow {
    /** Bounds the cost of finishing a record. */
    private static final int OVERTAKEN_MAX = 100;

    private final PrefetchLimit limit;

    /** In order of delivery. */
    private final Map<Receipt, Outstanding> locked = new LinkedHashMap<>();

    /** They count against the maximum until the client acknowledges them. */
    private final Map<Receipt, Outstanding> timedOut = new HashMap<>();

    /** The restarts that are not yet applied: their times, by the first response that they affect. Both ascend. */
    private final NavigableMap<Long, Long> restarts = new TreeMap<>();

    /** Interned, since each response may have a single record. */
    private final Map<PartitionId, PartitionId> partitions = new HashMap<>();

    private long responses;

    /** The number of the next record. Records count from 0, in order of delivery. */
    private long nextNumber;

    /** The worker has started no record with a higher number. At most nextNumber. */
    private long reachedNumber;

    /** The highest number that has timed out, or -1. */
    private long timedOutNumber = -1;

    /** The records that have timed out at once: those that the worker has started, and those that waited for them. */
    record Expired(List<Receipt> started, List<Receipt> waiting) {
        boolean isEmpty() {
            return started.isEmpty() && waiting.isEmpty();
        }
    }

    private static final class Outstanding {
        final long number;
        final long response;
        final long deliveredNanos;
        final int windowSize;
        long lockedNanos;
        long startNanos;

        Outstanding(long number, long response, int windowSize, long nowNanos) {
            this.number = number;
            this.response = response;
            this.deliveredNanos = nowNanos;
            this.windowSize = windowSize;
            this.lockedNanos = nowNanos;
            this.startNanos = nowNanos;
        }
    }

    PrefetchWindow(PrefetchLimit limit) {
        this.limit = limit;
    }

    PrefetchLimit limit() {
        return limit;
    }

    int size() {
        return locked.size() + timedOut.size();
    }

    /** How many more records may be delivered; negative after the limit has fallen. */
    int room() {
        return Math.min(limit.records() - locked.size(), limit.max() - size());
    }

    /**
     * Whether the worker has yet to get past a record that has timed out. New records would wait behind it, and a new
     * delivery of the same record would invalidate its receipt.
     */
    boolean isBehind() {
        return timedOutNumber >= reachedNumber;
    }

    /** Whether the worker has not got past a timeout, and so has started none of the locked records. */
    boolean areLockedWaiting() {
        return isBehind() && locked.values().stream().allMatch(record -> record.number > reachedNumber);
    }

    boolean hasLocks() {
        return !locked.isEmpty();
    }

    boolean isLocked(@Nullable Receipt receipt) {
        return locked.containsKey(receipt);
    }

    /** @param response at least one receipt, all of one partition */
    void onDelivered(List<Receipt> response, long nowNanos) {
        responses++;
        int windowSize = locked.size() + response.size();
        PartitionId partition = partitions.computeIfAbsent(response.get(0).partition(), id -> id);
        for (Receipt receipt : response) {
            locked.put(
                    new Receipt(partition, receipt.offset(), receipt.lockId(), receipt.groupHash()),
                    new Outstanding(nextNumber++, responses, windowSize, nowNanos));
        }
    }

    void onRenewed(Receipt receipt, long nowNanos) {
        Outstanding record = locked.get(receipt);
        if (record != null) {
            record.lockedNanos = nowNanos;
            record.startNanos = nowNanos;
            reachedNumber = Math.max(reachedNumber, record.number);
        }
    }

    /** The worker has started all its records, and waits for more. */
    void onIdle() {
        reachedNumber = nextNumber;
        limit.onIdle(locked.size());
    }

    /** Frees the places of accepted, released and rejected records. Ignores those of other streams. */
    void onFinished(List<Receipt> receipts, long nowNanos) {
        long first = Long.MAX_VALUE;
        for (Receipt receipt : receipts) {
            if (limit.isAdaptive()) {
                adapt(receipt, nowNanos);
            }
            Outstanding record = locked.remove(receipt);
            record = record == null ? timedOut.remove(receipt) : record;
            if (record != null) {
                first = Math.min(first, record.response);
                reachedNumber = Math.max(reachedNumber, record.number + 1);
            }
        }
        restarts.tailMap(first).clear();
        restarts.put(first, nowNanos);
        if (restarts.size() > locked.size() / 16) { // bounds their memory, at a constant cost per request
            applyRestarts();
        }
    }

    private void adapt(Receipt finished, long nowNanos) {
        Outstanding record = locked.get(finished);
        if (record == null) {
            return;
        }
        int overtaken = 0;
        for (Outstanding older : locked.values()) {
            if (older.equals(record) || ++overtaken == OVERTAKEN_MAX) {
                break;
            }
        }
        limit.onFinished(nowNanos - record.deliveredNanos, record.windowSize, overtaken, nowNanos);
    }

    private void applyRestarts() {
        for (Outstanding record : locked.values()) {
            Map.Entry<Long, Long> restart = restarts.floorEntry(record.response);
            if (restart != null) {
                record.startNanos = Math.max(record.startNanos, restart.getValue());
            }
        }
        restarts.clear();
    }

    /**
     * Times out the records whose timeouts started at or before the cutoff, and returns them.
     *
     * @param renewable false if the locks end whatever the consumer's progress
     */
    Expired timeOut(long cutoffNanos, boolean renewable) {
        applyRestarts();
        var expired = new Expired(new ArrayList<>(), new ArrayList<>());
        locked.forEach((receipt, record) -> {
            if ((renewable ? record.startNanos : record.lockedNanos) <= cutoffNanos) {
                (record.number <= reachedNumber ? expired.started() : expired.waiting()).add(receipt);
                timedOut.put(receipt, record);
                timedOutNumber = Math.max(timedOutNumber, record.number);
            }
        });
        expired.started().forEach(locked::remove);
        expired.waiting().forEach(locked::remove);
        return expired;
    }

    /** The locked records that were delivered, or last renewed by the client, at or before the cutoff. */
    List<Receipt> lockedSince(long cutoffNanos) {
        return locked.entrySet().stream()
                .filter(entry -> entry.getValue().lockedNanos <= cutoffNanos)
                .map(Map.Entry::getKey)
                .toList();
    }

    List<Receipt> removeLocked() {
        List<Receipt> receipts = List.copyOf(locked.keySet());
        locked.clear();
        return receipts;
    }
}
