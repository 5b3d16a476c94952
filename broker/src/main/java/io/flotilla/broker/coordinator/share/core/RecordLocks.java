package io.flotilla.broker.coordinator.share.core;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.core.RemovalCounts.Kind;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.BrokersImage;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.proto.internal.v1.DeadLetterCause;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Locks the records of a {@link SharePartition} for consumers, and ends the locks on an acknowledgement or a timeout.
 * One thread.
 */
public final class RecordLocks {
    /** The bounds on the size of {@link #revoked}. */
    private static final int REVOKED_MIN = 16;

    private static final int REVOKED_MAX = 2_000;
    private static final int REVOKED_BYTES = 96;

    private static final long RECONNECT_MS = 10_000;

    /** How long the worker of a fenced broker's stream has to acknowledge or renew its records on another broker. */
    private static final long FENCED_STREAM_MS = 1_000;

    private final UnfinishedRecords records;
    private final PartitionProgress progress;
    private final RecordFailures failures;
    private final Supplier<ShareGroupConfig> config;

    /** Receipts count if their state epoch is from baseEpoch, the group's last reset, to stateEpoch. */
    private final long baseEpoch;

    private final long stateEpoch;

    /** The locks that ended last without an ACCEPT, oldest first. Tells a stale acknowledgement from a repeated one. */
    private final Map<DeliveryId, LockAction> revoked = new LinkedHashMap<>();

    /** By the epoch of a fenced broker, when the locks of its streams end. */
    private final Map<Long, Long> fencedStreams = new TreeMap<>();

    private BrokersImage brokers = BrokersImage.EMPTY;
    private Set<Long> unfencedEpochs = new TreeSet<>();
    private long lastLockId;
    private long lastTickMs = Long.MAX_VALUE;

    private record DeliveryId(long offset, long lockId) {}

    RecordLocks(
            ShareHead head,
            UnfinishedRecords records,
            PartitionProgress progress,
            RecordFailures failures,
            Supplier<ShareGroupConfig> config) {
        this.records = records;
        this.progress = progress;
        this.failures = failures;
        this.config = config;
        this.baseEpoch = head.getBaseEpoch();
        this.stateEpoch = head.getStateEpoch();
        this.lastLockId = stateEpoch << Integer.SIZE;
    }

    public boolean hasLocks() {
        return !records.locked.isEmpty();
    }

    /** Whether a consumer holds the record, and thereby blocks its key. */
    public boolean isLockedInOrder(long offset) {
        ShareRecord record = records.byOffset.get(offset);
        return record != null && record.isLocked() && record.isOrdered();
    }

    /** The heap of the ended locks that are remembered. */
    long heapBytes() {
        return (long) revoked.size() * REVOKED_BYTES;
    }

    /** Forgets the oldest ended locks that do not fit. */
    void limitMemory(long bytes) {
        while (revoked.size() > Math.max(REVOKED_MIN, bytes / REVOKED_BYTES)) {
            revoked.remove(revoked.keySet().iterator().next());
        }
    }

    // ---- delivery ------------------------------------------------------------------------------------------------

    /** How many records {@link #acquire} could lock; an upper bound. */
    public int acquirable(long readableEnd) {
        return records.deliverable.isEmpty() || records.deliverable.first().offset >= readableEnd
                ? 0
                : Math.max(0, Math.min(records.deliverable.size(), config.get().locksMax() - records.locked.size()));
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
            if (failures.isExpired(record.sinceMs, now)) {
                failures.fail(record, DeadLetterCause.DEAD_LETTER_CAUSE_EXPIRED, "", now);
                continue;
            }
            alone = record.deliveries > 0
                    && record.deliveries + 1 >= config.get().deliveriesMax();
            boolean fits = (acquired.size() < recordsMax && bytes + record.sizeBytes <= params.bytesMax())
                    || (params.wholeBatches() && record.batchOffset == batchOffset);
            if (!acquired.isEmpty() && (alone || !fits)) {
                break;
            }
            countDelivery(record);
            record.lock = lock;
            record.member = params.member();
            record.formerStreamBrokerEpoch = 0;
            setStream(record, params.streamBrokerEpoch());
            records.move(record, Transition.ACQUIRE, deadlineMs);
            acquired.add(new Acquisition.Delivery(record.offset, record.deliveries, record.sizeBytes));
            bytes += record.sizeBytes;
            batchOffset = record.batchOffset;
            sinceMs = record.sinceMs;
            ordered |= record.isOrdered();
        }
        return new Acquisition(lock.id(), acquired, ordered, sinceMs);
    }

    /** Whether {@link #acquire(long, int, EventTime)} has to wait for a consumer, or for a dead letter. */
    public boolean isHeld(long offset) {
        ShareRecord record = records.byOffset.get(offset);
        return record != null && (record.isLocked() || record.isDeadLettering() || records.isBlocked(record));
    }

    /** Locks a record that is not held, even if it is waiting. Returns the lock's id; empty unless it is resident. */
    public OptionalLong acquire(long offset, int lockMs, EventTime now) {
        ShareRecord record = records.byOffset.get(offset);
        if (record == null) {
            return OptionalLong.empty();
        } else if (record.state == ShareState.SHARE_STATE_WAITING) {
            records.move(record, Transition.END_WAIT, 0);
        }
        countDelivery(record);
        record.lock = AcquisitionLock.held(++lastLockId);
        records.move(record, Transition.ACQUIRE, now.wallMs() + lockMs);
        return OptionalLong.of(lastLockId);
    }

    private void countDelivery(ShareRecord record) {
        progress.touchBelow(record.offset + 1);
        progress.onClientChange();
        progress.addRedeliveries(Math.min(1, record.deliveries));
        record.deliveries++;
    }

    private int lockMs(AcquireParams params) {
        return params.lockMs() == 0 ? config.get().lockMs() : params.lockMs();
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
        long deadlineMs = now.wallMs() + Math.min(config.get().lockMs(), RECONNECT_MS);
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
        } else if (ack.action() == LockAction.RENEW && !config.get().renewEnabled()) {
            return Optional.of(ShareErrors.RENEW_DISABLED);
        } else if (epoch < baseEpoch || ack.lockId() == 0 || ack.lockId() > lastLockId) {
            return Optional.of(
                    ShareErrors.notLocked(ack.offset(), "the group was reset or deleted since its delivery"));
        } else if (record != null && record.isLocked() && record.lock.isUnexpired(ack.lockId())) {
            apply(record, ack, now);
            return Optional.empty();
        } else if (record != null && appliesAfterLock(ack, record)) {
            records.makeResident(record);
            record.lock = AcquisitionLock.held(ack.lockId());
            if (revoked.remove(new DeliveryId(ack.offset(), ack.lockId())) == LockAction.UNDO) {
                countDelivery(record); // it has reached its consumer after all
            }
            apply(record, ack, now);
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
                                || (records.locked.size() < config.get().locksMax() && !records.isBlocked(record)));
            case GAP, UNDO -> false;
        };
    }

    /**
     * The stored state does not tell a postponed record from one that its stream has released. So unless this leader
     * remembers the postponement, the delay applies from now, and the delivery count stays.
     */
    private void ensurePostponed(ShareRecord record, LockAck ack, EventTime now) {
        if (!revoked.containsKey(new DeliveryId(ack.offset(), ack.lockId()))) {
            long delayMs = ack.delayMs() < 0 ? failures.backoffMsAfter(record.deliveries) : ack.delayMs();
            progress.onClientChange();
            records.makeResident(record);
            unlock(record, LockAction.POSTPONE);
            makeAvailable(record, Math.max(delayMs, record.deadlineMs - now.wallMs()), now);
        }
    }

    private boolean isRepeated(LockAck ack, @Nullable ShareRecord record) {
        if (record == null) {
            return progress.isFinished(ack.offset())
                    && (ack.action() == LockAction.ACCEPT || ack.action() == LockAction.REJECT)
                    && revoked.getOrDefault(new DeliveryId(ack.offset(), ack.lockId()), ack.action()) == ack.action();
        }
        return record.lock.isUnexpired(ack.lockId())
                && (ack.action() == LockAction.RELEASE
                        || (ack.action() == LockAction.POSTPONE && !record.isDeadLettering())
                        || (ack.action() == LockAction.REJECT
                                && (record.isDeadLettering() || failures.applies(FailurePolicy.RETRY))));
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
        if (range.lastOffset() >= progress.nextOffset()) {
            return Optional.of(FlotillaError.notApplied(
                    hasLocks() ? ErrorCode.INVALID_REQUEST : ErrorCode.INVALID_RECORD_STATE,
                    "offset " + range.lastOffset() + " has not been delivered"));
        } else if (!config.get().renewEnabled() && range.actions().contains(LockAction.RENEW)) {
            return Optional.of(ShareErrors.notLocked(range.firstOffset(), ShareErrors.RENEW_DISABLED.message()));
        }
        long expected = Math.max(range.firstOffset(), progress.startOffset());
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

    private void apply(ShareRecord record, LockAck ack, EventTime now) {
        long sender = ack.streamBrokerEpoch();
        boolean fromFormerStream =
                sender != 0 && sender == record.formerStreamBrokerEpoch && !isFenced(record.streamBrokerEpoch);
        if (ack.action() == LockAction.UNDO && fromFormerStream) {
            return; // a broker that resumes must not take the record from a worker that has renewed it elsewhere
        } else if (ack.action() == LockAction.RENEW && !fromFormerStream) {
            if (record.streamBrokerEpoch != 0 && record.streamBrokerEpoch != sender) {
                record.formerStreamBrokerEpoch = record.streamBrokerEpoch;
            }
            setStream(record, sender);
        }
        apply(record, ack.action(), ack.delayMs(), ack.reason(), now);
    }

    private void apply(ShareRecord record, LockAction action, long delayMs, String reason, EventTime now) {
        progress.onClientChange();
        switch (action) {
            case ACCEPT -> records.remove(record);
            case GAP -> progress.remove(record, Kind.LOST);
            case RENEW ->
                records.move(
                        record,
                        Transition.RENEW,
                        now.wallMs() + (delayMs < 0 ? config.get().lockMs() : delayMs));
            case RELEASE -> retry(record, delayMs, reason, now);
            case REJECT -> {
                unlock(record, action);
                failures.fail(record, DeadLetterCause.DEAD_LETTER_CAUSE_REJECTED, reason, now);
            }
            case UNDO, POSTPONE -> {
                unlock(record, action);
                makeAvailable(record, action == LockAction.UNDO ? 0 : delayMs, now);
                uncountDelivery(record);
            }
        }
    }

    /** The count can be 0 if the lock has expired during a pause. */
    private void uncountDelivery(ShareRecord record) {
        record.deliveries = Math.max(0, record.deliveries - 1);
        progress.addRedeliveries(-Math.min(1, record.deliveries));
    }

    private void unlock(ShareRecord record, LockAction action) {
        record.member = null;
        record.streamBrokerEpoch = 0;
        if (revoked.put(new DeliveryId(record.offset, record.lock.id()), action) == null
                && revoked.size() > REVOKED_MAX) {
            revoked.remove(revoked.keySet().iterator().next());
        }
    }

    /** Ends a lock without its holder's acknowledgement. */
    void revoke(ShareRecord record, long delayMs, EventTime now) {
        AcquisitionLock ended = record.member == null ? record.lock.expire() : AcquisitionLock.NONE;
        retry(record, delayMs, "", now);
        record.lock = ended;
    }

    /** A dead letter cannot be taken back, so a last attempt stays locked for the back-off that a retry would have. */
    private void onLockExpired(ShareRecord record, EventTime now) {
        if (record.deliveries >= config.get().deliveriesMax()
                && record.member == null
                && record.lock.id() != 0
                && !record.lock.expired()) {
            long graceMs = Math.min(config.get().lockMs(), failures.backoffMsAfter(record.deliveries));
            record.lock = record.lock.expire();
            records.move(record, Transition.EXTEND, now.wallMs() + graceMs);
        } else {
            revoke(record, LockAck.DEFAULT_DELAY, now);
        }
    }

    private void retry(ShareRecord record, long delayMs, String reason, EventTime now) {
        unlock(record, LockAction.RELEASE);
        if (config.get().paused()) { // the consumer has probably met the outage that the pause is for
            boolean counted = record.isLocked();
            makeAvailable(record, delayMs, now);
            if (counted) {
                uncountDelivery(record);
            }
        } else if (record.deliveries >= config.get().deliveriesMax()) {
            failures.fail(record, DeadLetterCause.DEAD_LETTER_CAUSE_DELIVERY_LIMIT, reason, now);
        } else {
            makeAvailable(record, delayMs, now);
        }
    }

    private void makeAvailable(ShareRecord record, long delayMs, EventTime now) {
        long waitMs = delayMs < 0 ? failures.backoffMsAfter(record.deliveries) : delayMs;
        if (waitMs > 0) {
            records.move(record, Transition.BACK_OFF, now.wallMs() + waitMs);
        } else {
            records.move(record, Transition.RELEASE, 0);
        }
    }

    // ---- streams of fenced brokers -------------------------------------------------------------------------------

    /** Call it after the load, and when the brokers may have changed. A broker that returns in time keeps its locks. */
    public void setBrokers(BrokersImage current, EventTime now) {
        if (current.equals(brokers)) {
            return;
        }
        brokers = current;
        unfencedEpochs = new TreeSet<>(current.all().stream()
                .filter(broker -> !broker.fenced())
                .map(BrokerRegistration::epoch)
                .toList());
        Set<Long> epochs = new TreeSet<>();
        records.locked.forEach(record -> epochs.add(record.streamBrokerEpoch));
        epochs.removeIf(epoch -> !isFenced(epoch));
        fencedStreams.keySet().retainAll(epochs);
        epochs.forEach(epoch -> fencedStreams.putIfAbsent(epoch, now.wallMs() + graceMs(epoch)));
    }

    /** If the broker has already restarted, the whole cluster may have been down, and its workers must reconnect. */
    private long graceMs(long brokerEpoch) {
        return brokers.all().stream().anyMatch(broker -> broker.epoch() == brokerEpoch)
                ? FENCED_STREAM_MS
                : RECONNECT_MS;
    }

    /**
     * An ordered record outlasts its stream, because its worker may still be running. A broker that asks while it is
     * fenced is running too, and must not lose every lock that it takes.
     */
    private void setStream(ShareRecord record, long brokerEpoch) {
        record.streamBrokerEpoch = record.isOrdered() || isFenced(brokerEpoch) ? 0 : brokerEpoch;
    }

    /** An epoch identifies its broker, because it is the revision of the registration. */
    private boolean isFenced(long brokerEpoch) {
        return brokerEpoch != 0 && !unfencedEpochs.contains(brokerEpoch);
    }

    /** The broker has failed and not the job, so the delivery does not count. The receipt does, until the next one. */
    private void endFencedStreams(EventTime now) {
        if (fencedStreams.isEmpty() || Collections.min(fencedStreams.values()) > now.wallMs()) {
            return;
        }
        for (ShareRecord record : List.copyOf(records.locked)) {
            if (fencedStreams.getOrDefault(record.streamBrokerEpoch, Long.MAX_VALUE) <= now.wallMs()) {
                record.formerStreamBrokerEpoch = record.streamBrokerEpoch;
                unlock(record, LockAction.UNDO);
                makeAvailable(record, 0, now);
                uncountDelivery(record);
                record.lock = record.lock.expire();
            }
        }
        fencedStreams.values().removeIf(endMs -> endMs <= now.wallMs());
    }

    // ---- timers --------------------------------------------------------------------------------------------------

    /** When the next lock or wait ends, in milliseconds since the Unix epoch; Long.MAX_VALUE if there is none. */
    public long nextDeadlineMs() {
        long residentMs = Math.min(firstDeadlineMs(records.locked), firstDeadlineMs(records.waiting));
        residentMs = fencedStreams.values().stream().reduce(residentMs, Math::min);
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
        endFencedStreams(now);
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

    boolean hasBackoffOfWrongClock(ShareRecord record, EventTime now) {
        long backoffMsMax = Math.max(
                ShareGroupConfig.LOCK_MS_MAX,
                Math.max(config.get().backoffMs(), config.get().backoffMaxMs()));
        return record.wasDelivered() && record.deadlineMs - now.wallMs() - ShareGroupConfig.LOCK_MS_MAX > backoffMsMax;
    }
}
