package io.flotilla.broker.coordinator.share.core;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.proto.internal.v1.DeadLetterCause;
import io.flotilla.proto.internal.v1.LoadedShareState;
import io.flotilla.proto.internal.v1.ParkedRecords;
import io.flotilla.proto.internal.v1.ScanSettings;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareRun;
import io.flotilla.proto.v1.RedriveResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The delivery state of one partition for one share group, on the partition's leader and for one state epoch
 * (docs/design/queues.md). This class takes in the records that scans read, within a memory limit. Its {@link #locks}
 * deliver them, its {@link #failures} dead-letter them, and its {@link #progress} stores the result. Changes take
 * effect at once, and are durable when the coordinator has committed the writes that follow them. One thread.
 */
public final class SharePartition {

    /** The most unfinished records that are resident. Further ones are parked, or not scanned. */
    public static final int UNFINISHED_MAX = 100_000;

    /** So many may be resident however little memory there is, so that delivery goes on. */
    private static final int RESIDENT_MIN = 16;

    private static final int SCANNED_RECORD_BYTES = 64;

    private final UnfinishedRecords records = new UnfinishedRecords();
    private final ParkingPolicy parking = new ParkingPolicy(records);
    private final ShareHead loadedHead;
    private final PartitionProgress progress;
    private final RecordFailures failures;
    private final RecordLocks locks;

    private ShareGroupConfig config;
    private boolean rescannedLast;
    private boolean overQuota;

    /**
     * A page whose parked records are needed.
     *
     * @param offsets those to read from the log; may be empty
     * @param limit how many records may become resident
     */
    public record Rescan(long page, ParkedRecords summary, NavigableSet<Long> offsets, int limit) {}

    /** For a topic that is not retained for the group. */
    public SharePartition(LoadedShareState stored, ShareGroupConfig config, EventTime now) {
        this(stored, config, FailurePolicy.DROP, now);
    }

    /**
     * Releases the locks of Kafka members, which drop their acknowledgements when the leader changes, unless keys are
     * ordered.
     */
    public SharePartition(
            LoadedShareState stored, ShareGroupConfig config, FailurePolicy failurePolicy, EventTime now) {
        this.config = config;
        this.loadedHead = stored.getHead();
        this.progress = new PartitionProgress(loadedHead, records);
        this.failures = new RecordFailures(records, progress, () -> this.config, failurePolicy);
        this.locks = new RecordLocks(loadedHead, records, progress, failures, () -> this.config);
        List<ShareRecord> released = new ArrayList<>();
        for (SharePage page : stored.getPagesList()) {
            for (ShareRun run : page.getRunsList()) {
                for (int i = 0; i < run.getCount(); i++) {
                    ShareRecord record = SharePages.decode(run, i);
                    records.add(record, run.getState(), run.getDeadlineMs());
                    if (run.getSessionLock() && !record.isOrdered()) {
                        released.add(record);
                    }
                }
            }
            if (page.hasParked()) {
                records.restore(ParkedPage.of(page));
            }
        }
        records.changedPages.clear();
        released.forEach(record -> locks.revoke(record, 0, now));
        progress.truncateTo(progress.nextOffset()); // a truncation's later writes may be missing
    }

    public ShareHead loadedHead() {
        return loadedHead;
    }

    public PartitionProgress progress() {
        return progress;
    }

    public RecordLocks locks() {
        return locks;
    }

    public RecordFailures failures() {
        return failures;
    }

    /** Records that were scanned ahead with other settings are scanned again, unless a consumer has had one. */
    public void configure(ShareGroupConfig next) {
        config = next;
        progress.rewindIfChanged(scanSettings());
    }

    private ScanSettings scanSettings() {
        return ScanSettings.newBuilder()
                .setOrderedByKey(config.orderedByKey())
                .setReadCommitted(config.readCommitted())
                .setDelayMs(config.delayMs())
                .build();
    }

    // ---- memory --------------------------------------------------------------------------------------------------

    /**
     * Sets the heap for resident records and for summaries, and parks what exceeds the former. Do not call it between
     * {@link #nextRescan} and {@link #onRescanned}.
     *
     * @param parkedBytes 0 while the feature level does not allow parking
     */
    public void limitMemory(long residentBytes, long parkedBytes, EventTime now) {
        locks.limitMemory(residentBytes / 4);
        long count = (residentBytes - locks.heapBytes()) / recordBytes();
        parking.limit((int) Math.max(RESIDENT_MIN, Math.min(UNFINISHED_MAX, count)), parkedBytes, now);
    }

    /** How much of {@link #limitMemory}'s resident bytes is taken. Unlike the heap, it counts a key for each record. */
    public long limitBytesInUse() {
        return (long) records.size() * recordBytes() + locks.heapBytes();
    }

    /** While the broker or the coordinator is out of memory for summaries, full ones stop all scans of new records. */
    public void setOverQuota(boolean next) {
        overQuota = next;
    }

    private int recordBytes() {
        return UnfinishedRecords.RECORD_BYTES + (config.orderedByKey() ? UnfinishedRecords.KEY_BYTES : 0);
    }

    /** The heap to reserve for a scan that reads so many records, and may make so many resident. */
    public long scanBytes(int read, int admitted) {
        return (long) read * SCANNED_RECORD_BYTES + (long) admitted * recordBytes();
    }

    /** An estimate of the summaries' heap. */
    public long parkedBytes() {
        return records.parked.heapBytes();
    }

    /** An estimate, without {@link #parkedBytes}. */
    public long heapBytes() {
        return records.heapBytes() + locks.heapBytes() + failures.heapBytes();
    }

    // ---- scans ---------------------------------------------------------------------------------------------------

    /** How many records to scan now. */
    public int scanLimit() {
        return overQuota && parking.isFull() ? 0 : parking.scanLimit();
    }

    /**
     * The page to scan again before any new records, if there is one. Parked records that were deliverable keep their
     * place in line. Other pages take turns with new records, since a rescan may yield little.
     */
    public @Nullable Rescan nextRescan(long readableEnd, EventTime now) {
        long dueMs = records.parked.nextDueMs();
        int limit = Math.min(SharePages.OFFSETS, parking.admissionLimit());
        boolean yields = rescannedLast && dueMs > 0 && progress.nextOffset() < readableEnd && scanLimit() > 0;
        if (dueMs > now.wallMs() || limit == 0 || yields) {
            return null;
        }
        ParkedPage page = records.parked.nextDue();
        return new Rescan(page.number(), page.stored(), page.offsetsToScan(), limit);
    }

    /** @param scanned the records at the rescan's offsets; those that the log no longer has count as lost */
    public void onRescanned(Rescan rescan, List<ScannedRecord> scanned, EventTime now) {
        rescannedLast = true;
        withParked(
                rescan, scanned, now, (page, found) -> parking.addRescanned(page, found, rescan.limit(), now.wallMs()));
    }

    /** The rescan that {@link #admit} needs for a parked record. */
    public Rescan rescanOf(long offset) {
        ParkedPage page = records.parked.pageOf(offset);
        return new Rescan(page.number(), page.stored(), page.offsetsToScan(), 1);
    }

    /** As {@link #onRescanned}, but makes only the record at this offset resident. */
    public void admit(long offset, Rescan rescan, List<ScannedRecord> scanned, EventTime now) {
        withParked(
                rescan,
                scanned,
                now,
                (page, found) -> records.unpark(
                        page,
                        found.stream().filter(record -> record.offset == offset).toList(),
                        found.stream().filter(record -> record.offset != offset).toList()));
    }

    /** @param unpark gets the page and all of its parked records, in offset order */
    private void withParked(
            Rescan rescan,
            List<ScannedRecord> scanned,
            EventTime now,
            BiConsumer<ParkedPage, List<ShareRecord>> unpark) {
        ParkedPage page = records.parked.page(rescan.page());
        if (!page.stored().equals(rescan.summary())) { // purged or deleted meanwhile
            return;
        }
        List<ShareRecord> found = page.unpack();
        for (ShareRecord record : found) {
            if (record.deadlineMs <= now.wallMs() || locks.hasBackoffOfWrongClock(record, now)) {
                record.deadlineMs = 0;
            }
        }
        scanned.forEach(record -> found.add(ShareRecord.of(record, now.wallMs())));
        found.sort(UnfinishedRecords.BY_OFFSET);
        progress.onCompacted(page, found.size());
        unpark.accept(page, found);
    }

    /**
     * Adds the records from the next offset up to {@code end}. Any other offset in that range is finished.
     *
     * @param leaderEpoch of the last scanned batch
     */
    public void onScanned(List<ScannedRecord> scanned, long end, int leaderEpoch, EventTime now) {
        rescannedLast = false;
        add(scanned, end, leaderEpoch, now, parking::addScanned);
    }

    /** Whether there is memory for {@link #onScannedAhead}. */
    public boolean canScanAhead() {
        return parking.isEnabled() && !parking.isFull();
    }

    /** How many unreadable records the next scan may add. They stay resident, each with its reason. */
    public int unreadableLimit() {
        return Math.min(parking.failureLimit(), RecordFailures.REASONS_MAX - records.deadLettering.size());
    }

    /** As {@link #onScanned}, for records that no consumer needs yet. It parks them, so no scan limit applies. */
    public void onScannedAhead(List<ScannedRecord> scanned, long end, int leaderEpoch, EventTime now) {
        progress.onScannedAhead(scanSettings());
        add(scanned, end, leaderEpoch, now, parking::addScannedAhead);
    }

    private void add(
            List<ScannedRecord> scanned, long end, int leaderEpoch, EventTime now, Consumer<List<ShareRecord>> target) {
        long previous = -1;
        for (ScannedRecord record : scanned) {
            if (record.offset() <= previous || record.offset() >= end) {
                Invariant.check(false, "a scan up to %d found offset %d after %d", end, record.offset(), previous);
            }
            previous = record.offset();
        }
        if (end > progress.nextOffset()) {
            List<ShareRecord> deliverable = new ArrayList<>(scanned.size());
            for (ScannedRecord record : scanned) {
                if (record.offset() >= progress.nextOffset() && record.problem() != null) {
                    failures.addUnreadable(ShareRecord.of(record, now.wallMs()), record.problem());
                } else if (record.offset() >= progress.nextOffset()) {
                    deliverable.add(ShareRecord.of(record, now.wallMs()));
                }
            }
            target.accept(deliverable);
            progress.onScanned(end, leaderEpoch);
        }
    }

    /**
     * Makes a finished record deliverable again, with a delivery count of 0. False if it is not finished, or is still
     * unreadable and so fails again.
     */
    public boolean reopen(ScannedRecord record, EventTime now) {
        return reopen(record, 0, now);
    }

    /** @param dueMs until when it waits, because it was unreadable and may have failed before its delay had passed */
    public boolean reopen(ScannedRecord record, long dueMs, EventTime now) {
        boolean finished = progress.isFinished(record.offset());
        if (finished && record.problem() != null) {
            failures.addUnreadable(ShareRecord.of(record, now.wallMs()), record.problem());
            progress.onClientChange();
            return false;
        } else if (finished) {
            addReopened(ShareRecord.of(record, now.wallMs()), dueMs, now);
        }
        return finished;
    }

    /** The record's age and TTL start again, but not before {@code dueMs}, until which it waits. */
    private void addReopened(ShareRecord failed, long dueMs, EventTime now) {
        var reopened = ShareRecord.of(
                new ScannedRecord(
                        failed.offset, failed.batchOffset, now.wallMs(), dueMs, failed.keyHash, failed.sizeBytes),
                now.wallMs());
        reopened.reopened = parking.isEnabled();
        records.add(reopened);
        progress.touchBelow(failed.offset + 1);
        progress.onClientChange();
    }

    /**
     * Makes the pending dead letters deliverable again, with a delivery count of 0. An unreadable one stays failed
     * unless the filter has now selected or skipped it, and keeps its delay.
     *
     * @param tested the unreadable offsets to which the filter was applied again
     * @param kept those of them that it did not skip
     */
    public RedriveResponse retryFailed(Set<Long> tested, List<ScannedRecord> kept, boolean dryRun, EventTime now) {
        Map<Long, ScannedRecord> results = new TreeMap<>();
        kept.forEach(record -> results.put(record.offset(), record));
        List<ShareRecord> failed = List.copyOf(records.deadLettering);
        int reopened = 0;
        int skipped = 0;
        for (ShareRecord record : failed) {
            ScannedRecord result = results.get(record.offset);
            if (!record.isUnreadable() || (result != null && result.problem() == null)) {
                reopened++;
                if (!dryRun) {
                    records.remove(record);
                    addReopened(record, result == null ? 0 : result.dueMs(), now);
                }
            } else if (result == null && tested.contains(record.offset)) {
                skipped++;
                if (!dryRun) {
                    progress.remove(record, RemovalCounts.Kind.SKIPPED);
                }
            }
        }
        return RedriveResponse.newBuilder()
                .setReopened(reopened)
                .setSkipped(skipped)
                .setUnreadable(failed.size() - reopened - skipped)
                .build();
    }

    /** The rescan for {@link #expireParked}; null if no page needs one, or too many dead letters are pending. */
    public @Nullable Rescan nextExpiryRescan(EventTime now) {
        int limit = Math.min(SharePages.OFFSETS, parking.failureLimit());
        if (!failures.hasTtl() || limit <= 0) {
            return null;
        }
        return records.parked.byNumber.values().stream()
                .filter(page -> failures.isExpired(page.stored().getSinceMs(), now))
                .findFirst()
                .map(page -> new Rescan(page.number(), page.stored(), page.offsetsToScan(), limit))
                .orElse(null);
    }

    /** As {@link #onRescanned}, but fails the records that are past the TTL, and keeps the others parked. */
    public void expireParked(Rescan rescan, List<ScannedRecord> scanned, EventTime now) {
        withParked(rescan, scanned, now, (page, found) -> {
            List<ShareRecord> expired = new ArrayList<>();
            List<ShareRecord> kept = new ArrayList<>();
            for (ShareRecord record : found) {
                boolean expires = failures.isExpired(record.sinceMs, now) && expired.size() < rescan.limit();
                (expires ? expired : kept).add(record);
            }
            records.unpark(page, expired, kept);
            expired.forEach(record -> failures.fail(record, DeadLetterCause.DEAD_LETTER_CAUSE_EXPIRED, "", now));
        });
    }
}
