package io.flotilla.broker.coordinator.share.core;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Decides which of a share partition's records are resident. Locked and dead-lettering ones always are, and the rest of
 * the limit is the capacity. A scan fills a quarter of it with records that are not deliverable, and a rescan three
 * quarters. Eviction starts only at seven eighths, so that it does not undo either.
 */
final class ParkingPolicy {

    /** Scanning stops at this many deliverable records, so that a backlog stays in the log. */
    private static final int SCAN_AHEAD = 2_000;

    /**
     * Stored summaries at which scans stop parking, scans pause, and packing does. A load must fit into one message.
     */
    private static final int PARK_STORED_BYTES_MAX = 6 << 20;

    private static final int SCAN_STORED_BYTES_MAX = 7 << 20;
    private static final int PACK_STORED_BYTES_MAX = 8 << 20;

    /** A record that is due within this time is worth its memory. */
    private static final long SOON_MS = 10_000;

    private static final int EXPIRING_MAX = 5_000;

    private static final long EVICTION_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final UnfinishedRecords records;
    private int residentMax = SharePartition.UNFINISHED_MAX;
    private long parkedBytesMax;
    private long nextEvictionNanos = Long.MIN_VALUE;

    /** The fewest resident records since the summaries became full. */
    private int fewestWhileFull = SharePartition.UNFINISHED_MAX;

    ParkingPolicy(UnfinishedRecords records) {
        this.records = records;
    }

    boolean isEnabled() {
        return parkedBytesMax > 0;
    }

    private int capacity() {
        return Math.max(0, residentMax - records.locked.size() - records.deadLettering.size());
    }

    private int evictable() {
        return records.size() - records.locked.size() - records.deadLettering.size();
    }

    /** How many more records may become resident now. */
    int admissionLimit() {
        int ahead = Math.max(1, Math.min(SCAN_AHEAD, capacity() / 4));
        return records.deliverable.size() >= ahead ? 0 : Math.max(0, Math.min(2 * ahead, residentMax - records.size()));
    }

    /**
     * How many new records to scan. With full summaries they all stay resident, up to a mark that is above what an
     * eviction leaves and below what a rescan may fill. There is also some room if a falling limit has put the records
     * above it.
     */
    int scanLimit() {
        if (!isFull()) {
            return admissionLimit();
        }
        int mark = Math.max(residentMax * 11 / 16, fewestWhileFull + residentMax / 16);
        int room = records.parked.storedBytes() < SCAN_STORED_BYTES_MAX ? mark - records.size() : 0;
        return Math.max(0, Math.min(admissionLimit(), room));
    }

    /** How many records a scan may fail now. They stay resident for as long as their dead letters take. */
    int failureLimit() {
        return Math.min(EXPIRING_MAX, residentMax / 4) - records.deadLettering.size();
    }

    boolean isFull() {
        return isEnabled()
                && (records.parked.heapBytes() >= parkedBytesMax
                        || records.parked.storedBytes() >= PARK_STORED_BYTES_MAX);
    }

    /** Sets the limits, and evicts the records that will be needed last. */
    void limit(int resident, long parkedBytes, EventTime now) {
        residentMax = resident;
        parkedBytesMax = parkedBytes;
        fewestWhileFull = isFull() ? Math.min(fewestWhileFull, records.size()) : records.size();
        if (!isEnabled() || evictable() <= capacity() * 7 / 8 || now.nanos() < nextEvictionNanos) {
            return;
        }
        boolean mayPack = records.parked.storedBytes() < PACK_STORED_BYTES_MAX;
        nextEvictionNanos = mayPack ? Long.MIN_VALUE : now.nanos() + EVICTION_RETRY_NANOS;
        long soonMs = now.wallMs() + SOON_MS;
        List<ShareRecord> candidates = new ArrayList<>();
        records.waiting.descendingSet().stream()
                .takeWhile(record -> record.deadlineMs > soonMs)
                .forEach(candidates::add);
        int later = candidates.size();
        records.byOffset.descendingMap().values().stream()
                .filter(record -> record.state == ShareState.SHARE_STATE_AVAILABLE && records.isBlocked(record))
                .limit(evictable() - records.waiting.size() - records.deliverable.size())
                .forEach(candidates::add);
        records.waiting.descendingSet().stream().skip(later).forEach(candidates::add);
        records.deliverable.descendingSet().stream()
                .limit(Math.max(0, records.deliverable.size() - 1))
                .forEach(candidates::add);
        records.evict(candidates.stream()
                .filter(record -> mayPack || !ParkedPage.isPacked(record))
                .limit(evictable() - capacity() * 5 / 8)
                .sorted(UnfinishedRecords.BY_OFFSET)
                .toList());
    }

    /** Adds records that were scanned for the first time, in offset order. */
    void addScanned(List<ShareRecord> scanned) {
        if (isFull()) {
            scanned.forEach(records::add);
            return;
        }
        List<ShareRecord> parked = new ArrayList<>();
        Set<Long> parkedKeys = new LinkedHashSet<>();
        for (ShareRecord record : scanned) {
            boolean followsParked = record.isOrdered()
                    && (parkedKeys.contains(record.keyHash)
                            || records.parked.firstOffsetOf(record.keyHash) < record.offset);
            if (followsParked || (isCrowded() && (record.deadlineMs > 0 || records.isBlocked(record)))) {
                parked.add(record);
                parkedKeys.add(record.keyHash);
            } else {
                records.add(record);
            }
        }
        records.park(parked);
    }

    /** Adds records that no consumer has asked for. Delayed ones stay resident if they fit, to be counted exactly. */
    void addScannedAhead(List<ShareRecord> scanned) {
        int room = capacity() / 4 - (evictable() - records.deliverable.size());
        List<ShareRecord> delayed = new ArrayList<>();
        List<ShareRecord> parked = new ArrayList<>();
        scanned.forEach(record -> (record.deadlineMs > 0 && delayed.size() < room ? delayed : parked).add(record));
        delayed.forEach(records::add);
        records.park(parked);
    }

    private boolean isCrowded() {
        return isEnabled() && evictable() - records.deliverable.size() >= capacity() / 4;
    }

    /**
     * Admits a page's deliverable records, and then those that will be next. With random due times, every page has a
     * few of those, so each gets an equal part of the capacity.
     *
     * @param found all of its parked records, in offset order
     */
    void addRescanned(ParkedPage page, List<ShareRecord> found, int limit, long nowMs) {
        Set<ShareRecord> admitted = new TreeSet<>(UnfinishedRecords.BY_OFFSET);
        Set<Long> seenKeys = new LinkedHashSet<>();
        List<ShareRecord> next = new ArrayList<>();
        for (ShareRecord record : found) {
            boolean first = !record.isOrdered() || (seenKeys.add(record.keyHash) && !records.isBlocked(record));
            if (first && record.deadlineMs == 0 && admitted.size() < limit) {
                admitted.add(record);
            } else if (!record.isOrdered() || records.parked.firstOffsetOf(record.keyHash) >= page.baseOffset()) {
                next.add(record);
            }
        }
        next.sort(UnfinishedRecords.BY_DEADLINE);
        int room = Math.min(limit, capacity() * 3 / 4 - evictable());
        int pageShare = capacity() / 2 / records.parked.byNumber.size();
        for (int i = 0; i < next.size() && admitted.size() < room; i++) {
            if (i < pageShare || next.get(i).deadlineMs <= nowMs + SOON_MS) {
                admitted.add(next.get(i));
            }
        }
        records.unpark(
                page,
                admitted,
                found.stream().filter(record -> !admitted.contains(record)).toList());
    }
}
