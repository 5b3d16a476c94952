package io.flotilla.sim.check;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The acknowledged, committed and served records of one partition. Invariants only read it. Not thread-safe. */
public final class PartitionHistory {
    private final TreeMap<Long, AckedRecord> acked = new TreeMap<>();
    private final List<AckedRecord> ackedInOrder = new ArrayList<>();
    private final TreeMap<Long, StoredBatch> committed = new TreeMap<>();
    private final TreeMap<Integer, Long> lastOffsets = new TreeMap<>();
    private final TreeMap<Long, Long> served = new TreeMap<>();
    private final List<Election> elections = new ArrayList<>();
    private long trueHighWatermark;
    private long deletable;
    private long deletedEnd;
    private long uploadedEnd;
    /** For each key, its last offset below a deposed leader's high watermark. Compaction may have relied on it. */
    private final TreeMap<Integer, Long> claimedOffsets = new TreeMap<>();

    /** The key at each of those offsets. Compaction can remove a record before a current leader has committed it. */
    private final TreeMap<Long, Integer> claimedKeys = new TreeMap<>();
    /**
     * The highest high watermark reported. It exceeds {@code trueHighWatermark} if corruption made committed records
     * unreadable; their keys are then unknown, so any record may have been superseded.
     */
    private long highestHighWatermark;

    /** The highest high watermark of a deposed leader. */
    private long claimedHighWatermark;

    private final LogTransactions transactions = new LogTransactions();
    /** Whether any record has had a key, which only jobs and those of compacted topics do. */
    private boolean keyed;

    private boolean complete = true;
    private long recordedEnd;

    /** Records acknowledged with acks=all, by offset. */
    public NavigableMap<Long, AckedRecord> acked() {
        return Collections.unmodifiableNavigableMap(acked);
    }

    /** The same records in the order of acknowledgement. */
    public List<AckedRecord> ackedInOrder() {
        return Collections.unmodifiableList(ackedInOrder);
    }

    /** Offset after the last acknowledged record, 0 without one. */
    public long ackedEnd() {
        return acked.isEmpty() ? 0 : acked.lastKey() + 1;
    }

    /** As {@link #ackedEnd}, but at most the last stable offset. */
    public long stableAckedEnd() {
        long stable = transactions
                .firstOpenBatches()
                .mapToLong(StoredBatch::baseOffset)
                .min()
                .orElse(trueHighWatermark);
        return transactions.isEmpty() ? ackedEnd() : Math.min(ackedEnd(), stable);
    }

    /** The transactions of the committed batches. */
    public LogTransactions transactions() {
        return transactions;
    }

    /** Whether every batch was recorded before it was deleted or compacted, and no permitted loss has reset this. */
    public boolean isComplete() {
        return complete;
    }

    /** Whether a leader has committed batches that are not recorded yet, because it was deposed or is corrupt. */
    public boolean isBehind() {
        return Math.max(highestHighWatermark, claimedHighWatermark) > trueHighWatermark;
    }

    /** Whether the offset holds a marker or a record of an aborted transaction. */
    public boolean isHidden(long offset) {
        return committedAt(offset)
                .filter(batch -> batch.isMarker()
                        || transactions
                                .markerOf(batch.baseOffset())
                                .filter(end -> !end.marker().commit())
                                .isPresent())
                .isPresent();
    }

    /** Whether the offset holds a record of a transaction that has no committed marker. */
    public boolean isOpen(long offset) {
        return committedAt(offset)
                .filter(batch -> batch.isTransactional()
                        && transactions.markerOf(batch.baseOffset()).isEmpty())
                .isPresent();
    }

    /**
     * Each batch as it was when the current leader's high watermark first passed it, keyed by the first of its offsets
     * that was not committed before.
     */
    public NavigableMap<Long, StoredBatch> committed() {
        return Collections.unmodifiableNavigableMap(committed);
    }

    /** The committed batch that holds the offset. */
    public Optional<StoredBatch> committedAt(long offset) {
        return Optional.ofNullable(committed.floorEntry(offset))
                .map(entry -> entry.getValue())
                .filter(batch -> batch.nextOffset() > offset);
    }

    /**
     * Whether compaction may have removed the record at this offset, because a later one with its key is committed or
     * because it is hidden. Always false for a topic that is not compacted.
     */
    public boolean isSuperseded(long offset) {
        if (highestHighWatermark > trueHighWatermark && !lastOffsets.isEmpty()) {
            return true;
        }
        if (keyed && (isHidden(offset) || (isBehind() && isOpen(offset)))) {
            return true;
        }
        Integer claimedKey = claimedKeys.get(offset);
        if (offset >= trueHighWatermark && claimedKey != null) {
            return claimedOffsets.getOrDefault(claimedKey, offset) > offset;
        }
        return committedAt(offset)
                .filter(batch -> batch.recordAt(offset)
                        .map(record -> lastOffsets.getOrDefault(record.key(), offset) > offset
                                || claimedOffsets.getOrDefault(record.key(), offset) > offset)
                        .orElse(true)) // already compacted when the history was reset
                .isPresent();
    }

    /** Whether compaction could have produced this batch from the records committed at its offsets. */
    public boolean isValidCompaction(StoredBatch batch) {
        long next = batch.baseOffset();
        while (next < batch.nextOffset()) {
            StoredBatch was = committedAt(next).orElse(null);
            if (was == null && next < deletable) {
                next++; // deleted before the history recorded it
                continue;
            }
            if (was == null
                    || was.leaderEpoch() != batch.leaderEpoch()
                    || (was.isWhole() && batch.isWhole() && !(keyed && was.differsByCleaning(batch)))) {
                return false;
            }
            boolean keptAsCommitted = was.isTransactional()
                    && !batch.isTransactional()
                    && !batch.records().isEmpty();
            if (keptAsCommitted && (isHidden(next) || (isOpen(next) && !isBehind()))) {
                return false;
            }
            long end = Math.min(was.nextOffset(), batch.nextOffset());
            for (; next < end; next++) {
                if (!isValidCompaction(was.recordAt(next), batch.recordAt(next), next)) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean isValidCompaction(Optional<StoredRecord> was, Optional<StoredRecord> left, long offset) {
        return was.isEmpty() || was.equals(left) || (left.isEmpty() && (offset < deletable || isSuperseded(offset)));
    }

    /** The highest high watermark that any leader has reached before it was deposed. */
    public long trueHighWatermark() {
        return trueHighWatermark;
    }

    /** The upper bound for any log start offset: the largest that DeleteRecords or remote retention has called for. */
    public long logStart() {
        return deletable;
    }

    /** The largest end offset of a committed remote object; 0 without one. */
    public long uploadedEnd() {
        return uploadedEnd;
    }

    /** The upper bound for the first offset on a replica's disk. Earlier records are deleted or uploaded. */
    public long localStart() {
        return Math.max(deletable, uploadedEnd);
    }

    /** The lower bound for a leader's log start offset: the largest offset for which DeleteRecords succeeded. */
    public long deletedEnd() {
        return deletedEnd;
    }

    /** The first value served to a consumer at each offset. */
    public NavigableMap<Long, Long> served() {
        return Collections.unmodifiableNavigableMap(served);
    }

    /** All elections, in order. */
    public List<Election> elections() {
        return Collections.unmodifiableList(elections);
    }

    void acknowledge(AckedRecord record) {
        if (acked.putIfAbsent(record.offset(), record) == null) {
            ackedInOrder.add(record);
        }
    }

    void serve(long offset, long value) {
        served.putIfAbsent(offset, value);
    }

    void mayDelete(long below) {
        deletable = Math.max(deletable, below);
    }

    void upload(long end) {
        uploadedEnd = Math.max(uploadedEnd, end);
    }

    void delete(long below) {
        deletedEnd = Math.max(deletedEnd, below);
    }

    void elect(Election election) {
        elections.add(election);
    }

    void commit(StoredLog log, long to) {
        List<StoredBatch> batches = log.batches();
        for (int i = log.indexOf(trueHighWatermark);
                i < batches.size() && batches.get(i).nextOffset() <= to;
                i++) {
            StoredBatch batch = batches.get(i);
            long from = Math.max(batch.baseOffset(), trueHighWatermark); // compaction may lower a base offset
            if (committed.putIfAbsent(from, batch) == null) {
                complete &= batch.isWhole() && batch.baseOffset() == recordedEnd;
                recordedEnd = batch.nextOffset();
                add(batch);
            }
        }
        trueHighWatermark = Math.max(trueHighWatermark, Math.min(to, log.end()));
        highestHighWatermark = Math.max(highestHighWatermark, to);
    }

    private void add(StoredBatch batch) {
        keyed |= batch.records().stream().anyMatch(record -> record.key() != StoredRecord.NO_KEY);
        List<StoredBatch> ended = transactions.add(batch);
        if (batch.isMarker() && batch.marker().commit()) {
            ended.forEach(each -> remember(each, lastOffsets));
        } else if (!batch.isTransactional()) {
            remember(batch, lastOffsets);
        }
    }

    void markIncomplete() {
        complete = false;
    }

    void claim(StoredLog log, long to) {
        claimedHighWatermark = Math.max(claimedHighWatermark, to);
        List<StoredBatch> batches = log.batches();
        for (int i = log.indexOf(trueHighWatermark);
                i < batches.size() && batches.get(i).nextOffset() <= to;
                i++) {
            StoredBatch batch = batches.get(i);
            remember(batch, claimedOffsets);
            batch.records().forEach(record -> claimedKeys.put(record.offset(), record.key()));
            if (batch.isMarker() && batch.marker().commit()) {
                transactions.openOf(batch.producerId()).forEach(each -> remember(each, claimedOffsets));
            }
        }
    }

    private static void remember(StoredBatch batch, Map<Integer, Long> last) {
        batch.records().stream()
                .filter(record -> record.key() != StoredRecord.NO_KEY)
                .forEach(record -> last.merge(record.key(), record.offset(), Math::max));
    }
}
