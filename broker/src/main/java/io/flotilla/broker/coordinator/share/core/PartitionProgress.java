package io.flotilla.broker.coordinator.share.core;

import io.flotilla.broker.coordinator.share.core.RemovalCounts.Kind;
import io.flotilla.model.error.Invariant;
import io.flotilla.proto.internal.v1.ScanSettings;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareProgress;
import io.flotilla.proto.internal.v1.ShareState;
import io.flotilla.proto.internal.v1.WriteShareState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How far a {@link SharePartition} has got in its log, and the writes that store this with the changed records. Every
 * record below {@link #nextOffset} is finished unless {@link UnfinishedRecords} has it. One thread.
 */
public final class PartitionProgress {
    private static final int WRITE_BYTES = 1 << 20;
    private static final int WRITE_PAGES_MAX = 500;

    private final UnfinishedRecords records;
    private final RemovalCounts removals = new RemovalCounts();
    private final long stateEpoch;

    /** The offsets and counters as the next write stores them, without the pending {@link #removals}. */
    private final ShareProgress.Builder stored;

    private long writeNumber;

    /** The next offset of the last write; pages describe the offsets below it. */
    private long writtenNext;

    /** No record from this offset on was delivered, has failed or was removed, so they can be scanned again. */
    private long untouchedOffset;

    /** Since the last write. */
    private boolean changedByClient;

    PartitionProgress(ShareHead head, UnfinishedRecords records) {
        this.records = records;
        this.stateEpoch = head.getStateEpoch();
        this.stored = head.getProgress().toBuilder();
        stored.setKeepsFailed(stored.getKeepsFailed() || head.getFromEarliest()); // below feature level 18 too
        this.writtenNext = nextOffset();
        this.untouchedOffset = stored.hasScanSettings() ? stored.getUntouchedOffset() : nextOffset();
    }

    /** Every record below this offset is finished. */
    public long startOffset() {
        return Math.min(records.parked.firstOffset(), records.size() == 0 ? nextOffset() : records.byOffset.firstKey());
    }

    /** The first offset that has not been scanned. */
    public long nextOffset() {
        return stored.getNextOffset();
    }

    public boolean isFinished(long offset) {
        return offset < nextOffset()
                && !records.byOffset.containsKey(offset)
                && !records.parked.pageOf(offset).contains(offset);
    }

    // ---- scans and deliveries ------------------------------------------------------------------------------------

    /** @param leaderEpoch of the last scanned batch */
    void onScanned(long end, int leaderEpoch) {
        stored.setNextOffset(end).setScannedEpoch(leaderEpoch);
    }

    /** Notes the settings with which records were scanned before a consumer needed them. */
    void onScannedAhead(ScanSettings settings) {
        stored.setScanSettings(settings);
    }

    /**
     * If records were scanned ahead with other settings, forgets the untouched ones, so that they are scanned again.
     */
    void rewindIfChanged(ScanSettings settings) {
        if (stored.hasScanSettings() && !stored.getScanSettings().equals(settings)) {
            stored.setScanSettings(settings);
            rewindTo(Math.max(untouchedOffset, startOffset()));
        }
    }

    /** Keeps the records below an offset from being scanned again with other settings. */
    void touchBelow(long end) {
        untouchedOffset = Math.max(untouchedOffset, end);
    }

    /** Keeps all that was scanned so far from being scanned again with other settings. */
    public void touchScanned() {
        touchBelow(nextOffset());
    }

    void onClientChange() {
        changedByClient = true;
    }

    /** Call it when a consumer other than Kafka's asks for records. The next write stores it. */
    public void keepFailed() {
        stored.setKeepsFailed(true);
    }

    boolean keepsFailed() {
        return stored.getKeepsFailed();
    }

    void onUnreadable(long offset) {
        removals.add(Kind.UNREADABLE, offset, 1);
    }

    void addRedeliveries(int count) {
        stored.setRedelivered(stored.getRedelivered() + count);
    }

    // ---- removals ------------------------------------------------------------------------------------------------

    /** Counts the records that a scan from {@link #nextOffset} no longer found. Call it before adding the others. */
    public void onCompacted(long count, long scanEnd) {
        if (count > 0) {
            touchBelow(scanEnd);
        }
        removals.add(Kind.LOST, nextOffset(), nextOffset() < stored.getInheritedEnd() ? 0 : count);
    }

    /** Unless a scan has run, notes that the gaps below this offset are older than the group. */
    public void inherit(long logEnd) {
        if (!stored.hasScannedEpoch() && stored.getInheritedEnd() == 0) {
            stored.setInheritedEnd(logEnd);
        }
    }

    /** Counts the records that the filter left out of a scan. */
    public void onSkipped(SkippedRecords skipped) {
        skipped.pages.forEach(page -> removals.add(Kind.SKIPPED, page.lastOffset, page.count));
    }

    /** Counts the parked records of a page that its rescan no longer found. */
    void onCompacted(ParkedPage page, int found) {
        removals.add(Kind.LOST, page.baseOffset(), (long) page.count() - found);
        if (found < page.count()) {
            touchBelow(page.baseOffset() + page.indexes().length());
        }
    }

    /** Forgets the offsets that the log has lost from its end, since new records will take them. */
    public void truncateTo(long logEnd) {
        if (logEnd < nextOffset()) {
            stored.clearScannedEpoch();
        }
        untouchedOffset = Math.min(untouchedOffset, logEnd);
        rewindTo(logEnd);
    }

    private void rewindTo(long offset) {
        List.copyOf(records.byOffset.tailMap(offset).values()).forEach(records::remove);
        records.removeParkedFrom(offset);
        if (offset < nextOffset()) {
            records.onChanged(offset);
            stored.setNextOffset(offset);
            writtenNext = Math.min(writtenNext, offset);
        }
    }

    /** Counts the unfinished records that retention has deleted as lost. Locked ones can still be accepted. */
    public void advanceLogStart(long logStart) {
        if (startOffset() >= logStart) {
            return;
        }
        List<ShareRecord> lost = records.byOffset.headMap(logStart).values().stream()
                .filter(record -> !record.isLocked())
                .toList();
        lost.forEach(record -> remove(record, Kind.LOST));
        skipTo(logStart, Kind.LOST);
    }

    /**
     * Finishes all records below an offset, including locked ones. Returns their number, in which every offset that was
     * not scanned counts.
     *
     * @param leaderEpoch the current one
     */
    public long purge(long end, int leaderEpoch) {
        changedByClient |= end > startOffset();
        List<ShareRecord> purged = List.copyOf(records.byOffset.headMap(end).values());
        purged.forEach(record -> remove(record, Kind.PURGED));
        if (end > nextOffset()) {
            stored.setScannedEpoch(leaderEpoch);
        }
        return purged.size() + skipTo(end, Kind.PURGED);
    }

    /**
     * Finishes a record as a purge does, and returns the state that it had: unspecified if it was finished. Returns
     * null and changes nothing if the record is parked or not scanned.
     */
    public @Nullable ShareState cancel(long offset) {
        ShareRecord record = records.byOffset.get(offset);
        if (record == null) {
            return isFinished(offset) ? ShareState.SHARE_STATE_UNSPECIFIED : null;
        }
        remove(record, Kind.PURGED);
        changedByClient = true;
        return record.state;
    }

    void remove(ShareRecord record, Kind kind) {
        touchBelow(record.offset + 1);
        records.remove(record);
        removals.add(kind, record.offset, 1);
    }

    /** Finishes the parked records and the unscanned offsets below an offset, and returns their number. */
    private long skipTo(long end, Kind kind) {
        touchBelow(end);
        long count = 0;
        for (long first = records.parked.firstOffset(); first < end; first = records.parked.firstOffset()) {
            long pageEnd = (first / SharePages.OFFSETS + 1) * SharePages.OFFSETS;
            long removed = records.removeParkedBelow(Math.min(end, pageEnd));
            removals.add(kind, first, removed);
            count += removed;
        }
        if (end > nextOffset()) {
            removals.addRange(kind, nextOffset(), end);
            count += end - nextOffset();
            stored.setNextOffset(end);
        }
        return count;
    }

    // ---- writes --------------------------------------------------------------------------------------------------

    public boolean hasChanges() {
        return !records.changedPages.isEmpty() || writtenNext != nextOffset();
    }

    /**
     * The requests that store all changes so far, to be sent in order. Without changes, one request that only checks
     * the state epoch. Each prefix leaves a valid state, because the next offset never passes a page that is unwritten.
     */
    public List<WriteShareState.Builder> takeWrites() {
        long last = records.size() == 0 ? -1 : records.byOffset.lastKey();
        // A load drops the records from the next offset on, and would forget their deliveries.
        Invariant.check(
                last < nextOffset(), "unfinished offset %d is not below the next offset %d", last, nextOffset());
        List<WriteShareState.Builder> writes = new ArrayList<>();
        WriteShareState.Builder write = WriteShareState.newBuilder();
        boolean changed = hasChanges();
        int bytes = 0;
        for (long number : records.changedPages) {
            if (bytes >= WRITE_BYTES || write.getPagesCount() == WRITE_PAGES_MAX) {
                removals.drainTo(stored, number);
                writes.add(seal(
                        write,
                        ++writeNumber,
                        Math.min(nextOffset(), Math.max(writtenNext, number * SharePages.OFFSETS))));
                write = WriteShareState.newBuilder();
                bytes = 0;
            }
            SharePage page = SharePages.encode(number, records);
            bytes += page.getSerializedSize();
            write.addPages(page);
        }
        records.changedPages.clear();
        removals.drainTo(stored, Long.MAX_VALUE);
        writeNumber += changed ? 1 : 0;
        writes.add(seal(write, writeNumber, nextOffset()));
        changedByClient = false;
        return writes;
    }

    private WriteShareState.Builder seal(WriteShareState.Builder write, long number, long next) {
        writtenNext = next;
        stored.setUntouchedOffset(stored.hasScanSettings() ? untouchedOffset : 0);
        stored.setClientWrites(stored.getClientWrites() + (changedByClient ? 1 : 0));
        return write.setStateEpoch(stateEpoch)
                .setNumber(number)
                .setProgress(stored.clone().setNextOffset(next));
    }
}
