package io.flotilla.broker.coordinator.share.core;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.core.RemovalCounts.Kind;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.proto.internal.v1.DeadLetterCause;
import io.flotilla.proto.internal.v1.LoadedShareState;
import io.flotilla.proto.internal.v1.ParkedRecords;
import io.flotilla.proto.internal.v1.ScanSettings;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareProgress;
import io.flotilla.proto.internal.v1.ShareRun;
import io.flotilla.proto.internal.v1.ShareState;
import io.flotilla.proto.internal.v1.WriteShareState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The delivery state of one partition for one share group, on the partition's leader and for one state epoch
 * (docs/design/queues.md). Every record below {@link #nextOffset} is finished unless it is held here. Changes take
 * effect at once, and are durable when the coordinator has committed the {@link #takeWrites writes} that follow them.
 * One thread.
 */
public final class SharePartition {

    /** The most unfinished records that are resident. Further ones are parked, or not scanned. */
    public static final int UNFINISHED_MAX = 100_000;

    /** So many may be resident however little memory there is, so that delivery goes on. */
    private static final int RESIDENT_MIN = 16;

    private static final int SCANNED_RECORD_BYTES = 64;

    /** Beyond this many pending dead letters, further ones lose the consumer's reason. */
    private static final int REASONS_MAX = 1_000;

    private static final int REVOKED_MAX = 2_000;
    private static final int REVOKED_BYTES = 96;
    private static final int WRITE_BYTES = 1 << 20;
    private static final int WRITE_PAGES_MAX = 500;

    /** Keeps a consumer that rejects every dead letter of a queue from spinning. */
    private static final long REJECTED_WAIT_MS = 1_000;

    private static final long RECONNECT_MS = 10_000;

    private final RemovalCounts removals = new RemovalCounts();
    private final UnfinishedRecords records = new UnfinishedRecords();
    private final ParkingPolicy parking = new ParkingPolicy(records);
    private final ShareHead loadedHead;
    private final long stateEpoch;
    private final long baseEpoch;
    private final ShareProgress.Builder progress;

    /** The locks that ended last without an ACCEPT, oldest first. Tells a stale acknowledgement from a repeated one. */
    private final Map<DeliveryId, LockAction> revoked = new LinkedHashMap<>();

    private ShareGroupConfig config;
    private FailurePolicy failurePolicy;
    private @Nullable Drops drops;

    /** The state epoch in the high 32 bits, and a counter in the low ones. */
    private long lastLockId;

    private long lastTickMs = Long.MAX_VALUE;

    private long writeNumber;

    /** The next offset of the last write; pages describe the offsets below it. */
    private long writtenNext;

    /** No record from this offset on was delivered, has failed or was removed, so they can be scanned again. */
    private long untouchedOffset;

    /** Since the last write. */
    private boolean changedByClient;

    private boolean rescannedLast;
    private boolean overdrawn;

    /**
     * A page whose parked records are needed.
     *
     * @param offsets those to read from the log; may be empty
     * @param limit how many records may become resident
     */
    public record Rescan(long page, ParkedRecords summary, NavigableSet<Long> offsets, int limit) {}

    /** Failed records that were dropped, with the offset and cause of the last one. */
    public record Drops(long count, long offset, String cause) {}

    private record DeliveryId(long offset, long lockId) {}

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
        this.failurePolicy = failurePolicy;
        this.loadedHead = stored.getHead();
        this.stateEpoch = stored.getHead().getStateEpoch();
        this.baseEpoch = stored.getHead().getBaseEpoch();
        this.progress = stored.getHead().getProgress().toBuilder();
        this.lastLockId = stateEpoch << Integer.SIZE;
        this.writtenNext = nextOffset();
        this.untouchedOffset = progress.hasScanSettings() ? progress.getUntouchedOffset() : nextOffset();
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
        released.forEach(record -> revoke(record, 0, now));
        truncateTo(nextOffset()); // a truncation's later writes may be missing
    }

    public ShareHead loadedHead() {
        return loadedHead;
    }

    /**
     * If records were scanned ahead with other settings, forgets the untouched ones, so that they are scanned again.
     */
    public void configure(ShareGroupConfig next) {
        config = next;
        if (progress.hasScanSettings() && !progress.getScanSettings().equals(scanSettings())) {
            progress.setScanSettings(scanSettings());
            rewindTo(Math.max(untouchedOffset, startOffset()));
        }
    }

    private ScanSettings scanSettings() {
        return ScanSettings.newBuilder()
                .setOrderedByKey(config.orderedByKey())
                .setReadCommitted(config.readCommitted())
                .setDelayMs(config.delayMs())
                .build();
    }

    private void touchBelow(long end) {
        untouchedOffset = Math.max(untouchedOffset, end);
    }

    public void setFailurePolicy(FailurePolicy next) {
        failurePolicy = next;
    }

    // ---- the log -------------------------------------------------------------------------------------------------

    /** The first offset that has not been scanned. */
    public long nextOffset() {
        return progress.getNextOffset();
    }

    /**
     * Sets the heap for resident records and for summaries, and parks what exceeds the former. Do not call it between
     * {@link #nextRescan} and {@link #onRescanned}.
     *
     * @param parkedBytes 0 while the feature level does not allow parking
     */
    public void limitMemory(long residentBytes, long parkedBytes, EventTime now) {
        while (revoked.size() > Math.max(RESIDENT_MIN, residentBytes / 4 / REVOKED_BYTES)) {
            revoked.remove(revoked.keySet().iterator().next());
        }
        long count = (residentBytes - (long) revoked.size() * REVOKED_BYTES) / recordBytes();
        parking.limit((int) Math.max(RESIDENT_MIN, Math.min(UNFINISHED_MAX, count)), parkedBytes, now);
    }

    /** How much of {@link #limitMemory}'s resident bytes is taken. Unlike the heap, it counts a key for each record. */
    public long limitBytesInUse() {
        return (long) records.size() * recordBytes() + (long) revoked.size() * REVOKED_BYTES;
    }

    /** While the broker or the coordinator is out of memory for summaries, full ones stop all scans of new records. */
    public void setOverdrawn(boolean next) {
        overdrawn = next;
    }

    private int recordBytes() {
        return UnfinishedRecords.RECORD_BYTES + (config.orderedByKey() ? UnfinishedRecords.KEY_BYTES : 0);
    }

    /** The heap to reserve for a scan that reads so many records, and may make so many resident. */
    public long scanBytes(int read, int admitted) {
        return (long) read * SCANNED_RECORD_BYTES + (long) admitted * recordBytes();
    }

    /** How many records to scan now. */
    public int scanLimit() {
        return overdrawn && parking.isFull() ? 0 : parking.scanLimit();
    }

    /**
     * The page to scan again before any new records, if there is one. Parked records that were deliverable keep their
     * place in line. Other pages take turns with new records, since a rescan may yield little.
     */
    public @Nullable Rescan nextRescan(long readableEnd, EventTime now) {
        long dueMs = records.parked.nextDueMs();
        int limit = Math.min(SharePages.OFFSETS, parking.admissionLimit());
        boolean yields = rescannedLast && dueMs > 0 && nextOffset() < readableEnd && scanLimit() > 0;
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
            if (record.deadlineMs <= now.wallMs() || hasBackoffOfWrongClock(record, now)) {
                record.deadlineMs = 0;
            }
        }
        scanned.forEach(record -> found.add(ShareRecord.of(record, now.wallMs())));
        found.sort(UnfinishedRecords.BY_OFFSET);
        removals.add(Kind.LOST, page.baseOffset(), (long) page.count() - found.size());
        if (found.size() < page.count()) {
            touchBelow(page.baseOffset() + page.indexes().length());
        }
        unpark.accept(page, found);
    }

    /**
     * Adds the records from {@link #nextOffset} up to {@code end}. Any other offset in that range is finished.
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

    /** As {@link #onScanned}, for records that no consumer needs yet. It parks them, so no scan limit applies. */
    public void onScannedAhead(List<ScannedRecord> scanned, long end, int leaderEpoch, EventTime now) {
        progress.setScanSettings(scanSettings());
        add(scanned, end, leaderEpoch, now, parking::addScannedAhead);
    }

    private void add(
            List<ScannedRecord> scanned, long end, int leaderEpoch, EventTime now, Consumer<List<ShareRecord>> target) {
        if (end > nextOffset()) {
            target.accept(scanned.stream()
                    .filter(record -> record.offset() >= nextOffset())
                    .map(record -> ShareRecord.of(record, now.wallMs()))
                    .toList());
            progress.setNextOffset(end).setScannedEpoch(leaderEpoch);
        }
    }

    /** Counts the records that a scan from {@link #nextOffset} no longer found. Call it before {@link #onScanned}. */
    public void onCompacted(long count, long scanEnd) {
        if (count > 0) {
            touchBelow(scanEnd);
        }
        removals.add(Kind.LOST, nextOffset(), count);
    }

    public boolean isFinished(long offset) {
        return offset < nextOffset()
                && !records.byOffset.containsKey(offset)
                && !records.parked.pageOf(offset).contains(offset);
    }

    /** Whether a consumer holds the record, and thereby blocks its key. */
    public boolean isLockedInOrder(long offset) {
        ShareRecord record = records.byOffset.get(offset);
        return record != null && record.isLocked() && record.isOrdered();
    }

    public boolean isDeadLettering(long offset) {
        ShareRecord record = records.byOffset.get(offset);
        return record != null && record.isDeadLettering();
    }

    /** Makes a finished record deliverable again, with a delivery count of 0. False if it is not finished. */
    public boolean reopen(ScannedRecord record, EventTime now) {
        boolean finished = isFinished(record.offset());
        if (finished) { // its age and TTL start again
            var reopened = new ShareRecord(
                    record.offset(), record.batchOffset(), now.wallMs(), record.keyHash(), record.sizeBytes());
            reopened.reopened = parking.isEnabled();
            records.add(reopened);
            touchBelow(record.offset() + 1);
            changedByClient = true;
        }
        return finished;
    }

    /** Forgets the offsets that the log has lost from its end, since new records will take them. */
    public void truncateTo(long logEnd) {
        if (logEnd < nextOffset()) {
            progress.clearScannedEpoch();
        }
        untouchedOffset = Math.min(untouchedOffset, logEnd);
        rewindTo(logEnd);
    }

    private void rewindTo(long offset) {
        List.copyOf(records.byOffset.tailMap(offset).values()).forEach(records::remove);
        records.removeParkedFrom(offset);
        if (offset < nextOffset()) {
            records.onChanged(offset);
            progress.setNextOffset(offset);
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
            progress.setScannedEpoch(leaderEpoch);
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

    private void remove(ShareRecord record, Kind kind) {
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
            progress.setNextOffset(end);
        }
        return count;
    }

    /** Every record below this offset is finished. */
    public long startOffset() {
        return Math.min(records.parked.firstOffset(), records.size() == 0 ? nextOffset() : records.byOffset.firstKey());
    }

    // ---- delivery ------------------------------------------------------------------------------------------------

    /** How many records {@link #acquire} could lock; an upper bound. */
    public int acquirable(long readableEnd) {
        return records.deliverable.isEmpty() || records.deliverable.first().offset >= readableEnd
                ? 0
                : Math.max(0, Math.min(records.deliverable.size(), config.locksMax() - records.locked.size()));
    }

    /**
     * Locks the oldest deliverable records; there may be none. A record's last attempt is delivered alone, so that a
     * record that crashes its consumer does not use up the attempts of others.
     *
     * @param recordsMax the request's share of the records
     * @param readableEnd a new leader's can be below records that its predecessor has scanned
     */
    public Acquisition acquire(AcquireParams params, int recordsMax, long readableEnd, EventTime now) {
        AcquisitionLock lock = AcquisitionLock.held(++lastLockId);
        long deadlineMs = now.wallMs() + lockMs(params);
        List<Acquisition.Delivery> acquired = new ArrayList<>();
        long bytes = 0;
        long batchOffset = -1;
        long sinceMs = 0;
        boolean ordered = false;
        boolean alone = false;
        while (!alone && acquirable(readableEnd) > 0) {
            ShareRecord record = records.deliverable.first();
            if (now.expiryMs() > expiryMs(record.sinceMs)) {
                fail(record, DeadLetterCause.DEAD_LETTER_CAUSE_EXPIRED, "", now);
                continue;
            }
            alone = record.deliveries > 0 && record.deliveries + 1 >= config.deliveriesMax();
            boolean fits = (acquired.size() < recordsMax && bytes + record.sizeBytes <= params.bytesMax())
                    || (params.wholeBatches() && record.batchOffset == batchOffset);
            if (!acquired.isEmpty() && (alone || !fits)) {
                break;
            }
            countDelivery(record);
            record.lock = lock;
            record.member = params.member();
            records.move(record, Transition.ACQUIRE, deadlineMs);
            acquired.add(new Acquisition.Delivery(record.offset, record.deliveries, record.sizeBytes));
            bytes += record.sizeBytes;
            batchOffset = record.batchOffset;
            sinceMs = record.sinceMs;
            ordered |= record.isOrdered();
        }
        return new Acquisition(lock.id(), acquired, ordered, sinceMs);
    }

    private void countDelivery(ShareRecord record) {
        touchBelow(record.offset + 1);
        changedByClient = true;
        progress.setRedelivered(progress.getRedelivered() + Math.min(1, record.deliveries));
        record.deliveries++;
    }

    private int lockMs(AcquireParams params) {
        return params.lockMs() == 0 ? config.lockMs() : params.lockMs();
    }

    /** Gives records their whole lock duration again, if a tenth of it has passed before their delivery. */
    public void restartLocks(Acquisition acquisition, AcquireParams params, EventTime now) {
        long deadlineMs = now.wallMs() + lockMs(params);
        for (Acquisition.Delivery delivery : acquisition.records()) {
            ShareRecord record = records.byOffset.get(delivery.offset());
            if (record != null
                    && record.isLocked()
                    && record.lock.isUnexpired(acquisition.lockId())
                    && deadlineMs - record.deadlineMs > lockMs(params) / 10) {
                records.move(record, Transition.EXTEND, deadlineMs);
            }
        }
    }

    /** Call it after a load. Gives consumers time to resend what they could not acknowledge without a leader. */
    public void extendLoadedLocks(EventTime now) {
        long deadlineMs = now.wallMs() + Math.min(config.lockMs(), RECONNECT_MS);
        records.locked.stream()
                .filter(record ->
                        record.deadlineMs < deadlineMs && AcquisitionLock.stateEpochOf(record.lock.id()) >= baseEpoch)
                .toList()
                .forEach(record -> records.move(record, Transition.EXTEND, deadlineMs));
    }

    /** Whether this state epoch is about to run out of lock ids, so that the state must be loaded again. */
    public boolean isExhausted() {
        return (int) lastLockId < 0;
    }

    // ---- acknowledgements ----------------------------------------------------------------------------------------

    /** Applies an acknowledgement, or returns an error and changes nothing. Repeating one succeeds. */
    public Optional<FlotillaError> acknowledge(LockAck ack, EventTime now) {
        ShareRecord record = records.find(ack.offset());
        long epoch = AcquisitionLock.stateEpochOf(ack.lockId());
        if (epoch > stateEpoch) {
            return Optional.of(ShareErrors.unloaded("another leader issued the receipt"));
        } else if (ack.action() == LockAction.RENEW && !config.renewEnabled()) {
            return Optional.of(ShareErrors.RENEW_DISABLED);
        } else if (epoch < baseEpoch || ack.lockId() > lastLockId) {
            return Optional.of(
                    ShareErrors.notLocked(ack.offset(), "the group was reset or deleted since its delivery"));
        } else if (record != null && record.isLocked() && record.lock.isUnexpired(ack.lockId())) {
            apply(record, ack.action(), ack.delayMs(), ack.reason(), now);
            return Optional.empty();
        } else if (record != null && appliesAfterLock(ack, record)) {
            records.makeResident(record);
            record.lock = AcquisitionLock.held(ack.lockId());
            if (revoked.remove(new DeliveryId(ack.offset(), ack.lockId())) == LockAction.UNDO) {
                countDelivery(record); // it has reached its consumer after all
            }
            apply(record, ack.action(), ack.delayMs(), ack.reason(), now);
            return Optional.empty();
        } else if (record != null && ack.action() == LockAction.POSTPONE && isRepeated(ack, record)) {
            ensurePostponed(record, ack, now);
        }
        return isRepeated(ack, record)
                ? Optional.empty()
                : Optional.of(ShareErrors.notLocked(
                        ack.offset(),
                        "its lock has expired and it was delivered again or has failed, or it was"
                                + " already acknowledged or removed"));
    }

    /**
     * The latest receipt counts until the record is delivered again or fails. That includes a released record, since a
     * stream releases what its consumer may still be processing. A renewal must not undo a release that overtook it.
     */
    private boolean appliesAfterLock(LockAck ack, ShareRecord record) {
        if (record.lock.id() != ack.lockId() || record.isDeadLettering()) {
            return false;
        }
        boolean expired = record.lock.expired();
        return switch (ack.action()) {
            case ACCEPT, REJECT -> !isRepeated(ack, record);
            case RELEASE -> expired;
            case POSTPONE ->
                expired
                        || revoked.getOrDefault(new DeliveryId(ack.offset(), ack.lockId()), ack.action())
                                != ack.action();
            case RENEW ->
                expired
                        && (record.isLocked()
                                || (records.locked.size() < config.locksMax() && !records.isBlocked(record)));
            case GAP, UNDO -> false;
        };
    }

    /**
     * The stored state does not tell a postponed record from one that its stream has released. So unless this leader
     * remembers the postponement, the delay applies from now, and the delivery count stays.
     */
    private void ensurePostponed(ShareRecord record, LockAck ack, EventTime now) {
        if (!revoked.containsKey(new DeliveryId(ack.offset(), ack.lockId()))) {
            long delayMs = ack.delayMs() < 0 ? config.backoffMsAfter(record.deliveries) : ack.delayMs();
            changedByClient = true;
            records.makeResident(record);
            unlock(record, LockAction.POSTPONE);
            makeAvailable(record, Math.max(delayMs, record.deadlineMs - now.wallMs()), now);
        }
    }

    private boolean isRepeated(LockAck ack, @Nullable ShareRecord record) {
        if (record == null) {
            return isFinished(ack.offset())
                    && (ack.action() == LockAction.ACCEPT || ack.action() == LockAction.REJECT)
                    && revoked.getOrDefault(new DeliveryId(ack.offset(), ack.lockId()), ack.action()) == ack.action();
        }
        return record.lock.isUnexpired(ack.lockId())
                && (ack.action() == LockAction.RELEASE
                        || (ack.action() == LockAction.POSTPONE && !record.isDeadLettering())
                        || (ack.action() == LockAction.REJECT
                                && (record.isDeadLettering() || applies(FailurePolicy.RETRY))));
    }

    /**
     * Applies all of a Kafka member's acknowledgements, or returns an error and changes nothing. The ranges must not
     * overlap.
     */
    public Optional<FlotillaError> acknowledge(String member, List<RangeAck> ranges, EventTime now) {
        for (RangeAck range : ranges) {
            Optional<FlotillaError> error = check(member, range);
            if (error.isPresent()) {
                return error;
            }
        }
        for (RangeAck range : ranges) {
            for (ShareRecord record : List.copyOf(recordsIn(range))) {
                apply(record, range.actionAt(record.offset), LockAck.DEFAULT_DELAY, "", now);
            }
        }
        return Optional.empty();
    }

    /** The error codes are Kafka's. As there, offsets below the start offset are ignored. */
    private Optional<FlotillaError> check(String member, RangeAck range) {
        if (range.lastOffset() >= nextOffset()) {
            return Optional.of(FlotillaError.notApplied(
                    hasLocks() ? ErrorCode.INVALID_REQUEST : ErrorCode.INVALID_RECORD_STATE,
                    "offset " + range.lastOffset() + " has not been delivered"));
        } else if (!config.renewEnabled() && range.actions().contains(LockAction.RENEW)) {
            return Optional.of(ShareErrors.notLocked(range.firstOffset(), ShareErrors.RENEW_DISABLED.message()));
        }
        long expected = Math.max(range.firstOffset(), startOffset());
        for (ShareRecord record : recordsIn(range)) {
            if (!member.equals(record.member) || !areGaps(range, expected, record.offset)) {
                return Optional.of(ShareErrors.notLocked(expected, "this member does not hold its lock"));
            }
            expected = record.offset + 1;
        }
        return areGaps(range, expected, range.lastOffset() + 1)
                ? Optional.empty()
                : Optional.of(ShareErrors.notLocked(expected, "it is finished"));
    }

    private static boolean areGaps(RangeAck range, long from, long to) {
        long end = range.actions().size() == 1 ? Math.min(to, from + 1) : to;
        return from >= to || LongStream.range(from, end).allMatch(offset -> range.actionAt(offset) == LockAction.GAP);
    }

    private Collection<ShareRecord> recordsIn(RangeAck range) {
        return records.byOffset
                .subMap(range.firstOffset(), true, range.lastOffset(), true)
                .values();
    }

    /** Releases the locks of a Kafka member whose share session has closed. */
    public void releaseAll(String member, EventTime now) {
        records.locked.stream()
                .filter(record -> member.equals(record.member))
                .toList()
                .forEach(record -> revoke(record, 0, now));
    }

    private void apply(ShareRecord record, LockAction action, long delayMs, String reason, EventTime now) {
        changedByClient = true;
        switch (action) {
            case ACCEPT -> records.remove(record);
            case GAP -> remove(record, Kind.LOST);
            case RENEW ->
                records.move(record, Transition.RENEW, now.wallMs() + (delayMs < 0 ? config.lockMs() : delayMs));
            case RELEASE -> retry(record, delayMs, reason, now);
            case REJECT -> {
                unlock(record, action);
                fail(record, DeadLetterCause.DEAD_LETTER_CAUSE_REJECTED, reason, now);
            }
            case UNDO, POSTPONE -> {
                unlock(record, action);
                makeAvailable(record, action == LockAction.UNDO ? 0 : delayMs, now);
                record.deliveries--;
                progress.setRedelivered(progress.getRedelivered() - Math.min(1, record.deliveries));
            }
        }
    }

    private void unlock(ShareRecord record, LockAction action) {
        record.member = null;
        if (revoked.put(new DeliveryId(record.offset, record.lock.id()), action) == null
                && revoked.size() > REVOKED_MAX) {
            revoked.remove(revoked.keySet().iterator().next());
        }
    }

    /** Ends a lock without its holder's acknowledgement. */
    private void revoke(ShareRecord record, long delayMs, EventTime now) {
        AcquisitionLock ended = record.member == null ? record.lock.expire() : AcquisitionLock.NONE;
        retry(record, delayMs, "", now);
        record.lock = ended;
    }

    /** A dead letter cannot be taken back, so a last attempt stays locked for the back-off that a retry would have. */
    private void onLockExpired(ShareRecord record, EventTime now) {
        if (record.deliveries >= config.deliveriesMax()
                && record.member == null
                && record.lock.id() != 0
                && !record.lock.expired()) {
            long graceMs = Math.min(config.lockMs(), config.backoffMsAfter(record.deliveries));
            record.lock = record.lock.expire();
            records.move(record, Transition.EXTEND, now.wallMs() + graceMs);
        } else {
            revoke(record, LockAck.DEFAULT_DELAY, now);
        }
    }

    private void retry(ShareRecord record, long delayMs, String reason, EventTime now) {
        unlock(record, LockAction.RELEASE);
        if (record.deliveries >= config.deliveriesMax()) {
            fail(record, DeadLetterCause.DEAD_LETTER_CAUSE_DELIVERY_LIMIT, reason, now);
        } else {
            makeAvailable(record, delayMs, now);
        }
    }

    private void makeAvailable(ShareRecord record, long delayMs, EventTime now) {
        long waitMs = delayMs < 0 ? config.backoffMsAfter(record.deliveries) : delayMs;
        if (waitMs > 0) {
            records.move(record, Transition.BACK_OFF, now.wallMs() + waitMs);
        } else {
            records.move(record, Transition.RELEASE, 0);
        }
    }

    // ---- dead letters --------------------------------------------------------------------------------------------

    private boolean applies(FailurePolicy policy) {
        return failurePolicy == policy && config.deadLetterTopic().isEmpty();
    }

    private void fail(ShareRecord record, DeadLetterCause cause, String reason, EventTime now) {
        touchBelow(record.offset + 1);
        if (applies(FailurePolicy.DROP)) {
            remove(record, Kind.DROPPED);
            drops = new Drops(drops == null ? 1 : drops.count() + 1, record.offset, DeadLetter.describe(cause));
        } else if (applies(FailurePolicy.RETRY)) {
            records.move(record, Transition.RETRY_FAILED, now.wallMs() + REJECTED_WAIT_MS);
        } else {
            record.cause = cause;
            record.reason = records.deadLettering.size() < REASONS_MAX ? reason : "";
            records.move(record, Transition.DEAD_LETTER, 0);
        }
    }

    /** Applies the failure policy to the pending dead letters, if the group no longer has a dead-letter topic. */
    public void cancelDeadLetters(EventTime now) {
        if (applies(FailurePolicy.DROP) || applies(FailurePolicy.RETRY)) {
            List.copyOf(records.deadLettering).forEach(record -> fail(record, record.cause, "", now));
        }
    }

    /** Those since the last call; null if there are none. */
    public @Nullable Drops takeDrops() {
        Drops taken = drops;
        drops = null;
        return taken;
    }

    public boolean hasDeadLetters() {
        return !records.deadLettering.isEmpty();
    }

    /** The oldest records to write to the dead-letter topic. They stay unfinished until {@link #finishDeadLetter}. */
    public List<DeadLetter> deadLetters(int max) {
        return records.deadLettering.stream().limit(max).map(DeadLetter::of).toList();
    }

    /** @param written false if the record is gone from the log */
    public void finishDeadLetter(long offset, boolean written) {
        ShareRecord record = records.byOffset.get(offset);
        if (record != null && record.isDeadLettering()) {
            remove(record, written ? Kind.DEAD_LETTERED : Kind.LOST);
        }
    }

    // ---- the TTL -------------------------------------------------------------------------------------------------

    private boolean hasTtl() {
        return config.ttlMs() >= 0 && !applies(FailurePolicy.RETRY);
    }

    private long expiryMs(long sinceMs) {
        return hasTtl() && sinceMs < Long.MAX_VALUE - config.ttlMs() ? sinceMs + config.ttlMs() : Long.MAX_VALUE;
    }

    private Stream<ShareRecord> expirable() {
        return hasTtl()
                ? records.byOffset.values().stream().filter(record -> !record.isDeadLettering())
                : Stream.empty();
    }

    /** No scanned record expires until after this time. Visits every resident record, as does {@link #expire}. */
    public long nextExpiryMs() {
        return expiryMs(LongStream.concat(
                        expirable().mapToLong(record -> record.sinceMs),
                        records.parked.byNumber.values().stream()
                                .mapToLong(page -> page.stored().getSinceMs()))
                .min()
                .orElse(Long.MAX_VALUE));
    }

    /** Fails the resident records that are past the TTL, unless they are locked. */
    public void expire(EventTime now) {
        expirable()
                .filter(record -> !record.isLocked() && now.expiryMs() > expiryMs(record.sinceMs))
                .toList()
                .forEach(record -> fail(record, DeadLetterCause.DEAD_LETTER_CAUSE_EXPIRED, "", now));
    }

    /** The rescan for {@link #expireParked}; null if no page needs one, or too many dead letters are pending. */
    public @Nullable Rescan nextExpiryRescan(EventTime now) {
        int limit = Math.min(SharePages.OFFSETS, parking.expiryLimit());
        if (!hasTtl() || limit <= 0) {
            return null;
        }
        return records.parked.byNumber.values().stream()
                .filter(page -> now.expiryMs() > expiryMs(page.stored().getSinceMs()))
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
                boolean expires = now.expiryMs() > expiryMs(record.sinceMs) && expired.size() < rescan.limit();
                (expires ? expired : kept).add(record);
            }
            records.unpark(page, expired, kept);
            expired.forEach(record -> fail(record, DeadLetterCause.DEAD_LETTER_CAUSE_EXPIRED, "", now));
        });
    }

    // ---- timers --------------------------------------------------------------------------------------------------

    /** When the next lock or wait ends, in milliseconds since the Unix epoch; Long.MAX_VALUE if there is none. */
    public long nextDeadlineMs() {
        long residentMs = Math.min(firstDeadlineMs(records.locked), firstDeadlineMs(records.waiting));
        long parkedMs = records.parked.nextDueMs(); // a page that is already due waits for a request or for memory
        return parkedMs > lastTickMs ? Math.min(parkedMs, residentMs) : residentMs;
    }

    private static long firstDeadlineMs(NavigableSet<ShareRecord> byDeadline) {
        return byDeadline.isEmpty() ? Long.MAX_VALUE : byDeadline.first().deadlineMs;
    }

    /** Ends the locks and waits that are due. */
    public void tick(EventTime now) {
        if (now.wallMs() < lastTickMs - ShareGroupConfig.LOCK_MS_MAX) { // the first tick, or the clock was set back
            endDeadlinesOfWrongClock(now);
        }
        lastTickMs = now.wallMs();
        while (firstDeadlineMs(records.locked) <= now.wallMs()) {
            onLockExpired(records.locked.first(), now);
        }
        while (firstDeadlineMs(records.waiting) <= now.wallMs()) {
            records.move(records.waiting.first(), Transition.END_WAIT, 0);
        }
    }

    /** Ends the locks and back-offs that last 12 hours longer than any can, since a clock far ahead has set them. */
    private void endDeadlinesOfWrongClock(EventTime now) {
        long latestNowMs = now.wallMs() + ShareGroupConfig.LOCK_MS_MAX;
        for (ShareRecord record : List.copyOf(records.byOffset.values())) {
            long leftMs = record.deadlineMs - latestNowMs;
            if (record.isLocked() && leftMs > ShareGroupConfig.LOCK_MS_MAX) {
                revoke(record, 0, now);
            } else if (hasBackoffOfWrongClock(record, now)) {
                records.move(record, Transition.END_WAIT, 0);
            }
        }
        for (ParkedPage page : records.parked.byNumber.values()) {
            if (page.stored().getLastDeadlineMs() > latestNowMs
                    && page.unpack().stream().anyMatch(record -> hasBackoffOfWrongClock(record, now))) {
                records.parked.schedule(page.number(), 0);
            }
        }
    }

    private boolean hasBackoffOfWrongClock(ShareRecord record, EventTime now) {
        long backoffMsMax = Math.max(ShareGroupConfig.LOCK_MS_MAX, Math.max(config.backoffMs(), config.backoffMaxMs()));
        return record.wasDelivered() && record.deadlineMs - now.wallMs() - ShareGroupConfig.LOCK_MS_MAX > backoffMsMax;
    }

    // ---- persistence ---------------------------------------------------------------------------------------------

    public boolean hasChanges() {
        return !records.changedPages.isEmpty() || writtenNext != nextOffset();
    }

    /**
     * The requests that store all changes so far, to be sent in order. Without changes, one request that only checks
     * the state epoch. Each prefix leaves a valid state, because the next offset never passes a page that is unwritten.
     */
    public List<WriteShareState.Builder> takeWrites() {
        List<WriteShareState.Builder> writes = new ArrayList<>();
        WriteShareState.Builder write = WriteShareState.newBuilder();
        boolean changed = hasChanges();
        int bytes = 0;
        for (long number : records.changedPages) {
            if (bytes >= WRITE_BYTES || write.getPagesCount() == WRITE_PAGES_MAX) {
                removals.drainTo(progress, number);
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
        removals.drainTo(progress, Long.MAX_VALUE);
        writeNumber += changed ? 1 : 0;
        writes.add(seal(write, writeNumber, nextOffset()));
        changedByClient = false;
        return writes;
    }

    private WriteShareState.Builder seal(WriteShareState.Builder write, long number, long next) {
        writtenNext = next;
        progress.setUntouchedOffset(progress.hasScanSettings() ? untouchedOffset : 0);
        progress.setClientWrites(progress.getClientWrites() + (changedByClient ? 1 : 0));
        return write.setStateEpoch(stateEpoch)
                .setNumber(number)
                .setProgress(progress.clone().setNextOffset(next));
    }

    public boolean hasLocks() {
        return !records.locked.isEmpty();
    }

    /** An estimate of the summaries' heap. */
    public long parkedBytes() {
        return records.parked.heapBytes();
    }

    /** An estimate, without {@link #parkedBytes}. */
    public long heapBytes() {
        return records.heapBytes()
                + (long) revoked.size() * REVOKED_BYTES
                + (long) Math.min(REASONS_MAX, records.deadLettering.size()) * ShareErrors.REASON_BYTES_MAX;
    }
}
