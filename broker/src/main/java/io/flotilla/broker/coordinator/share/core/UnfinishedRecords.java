package io.flotilla.broker.coordinator.share.core;

import io.flotilla.model.error.Invariant;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The unfinished records of a share partition, indexed by state and by key. Each is either resident, as an object, or
 * parked. Tracks which pages have changed.
 */
final class UnfinishedRecords {

    /** Heap estimates: a record with its index entries, and the queue of a key that no other record has. */
    static final int RECORD_BYTES = 200;

    static final int KEY_BYTES = 200;

    static final Comparator<ShareRecord> BY_OFFSET = (a, b) -> Long.compare(a.offset, b.offset);
    static final Comparator<ShareRecord> BY_DEADLINE = (a, b) ->
            a.deadlineMs != b.deadlineMs ? Long.compare(a.deadlineMs, b.deadlineMs) : Long.compare(a.offset, b.offset);

    final NavigableMap<Long, ShareRecord> byOffset = new TreeMap<>();

    /** The available records, except those that wait for another record of their key. */
    final NavigableSet<ShareRecord> deliverable = new TreeSet<>(BY_OFFSET);

    final NavigableSet<ShareRecord> waiting = new TreeSet<>(BY_DEADLINE);
    final NavigableSet<ShareRecord> locked = new TreeSet<>(BY_DEADLINE);
    final NavigableSet<ShareRecord> deadLettering = new TreeSet<>(BY_OFFSET);
    final NavigableSet<Long> changedPages = new TreeSet<>();
    final ParkedPages parked = new ParkedPages();

    private final Map<Long, KeyQueue> keys = new LinkedHashMap<>();

    /** Saves a lookup for each record of a run. It is in {@link #changedPages}, unless that has been cleared. */
    private long lastChangedPage = -1;

    private static final class KeyQueue {
        final NavigableSet<ShareRecord> records = new TreeSet<>(BY_OFFSET);

        /** A redriven record can precede a locked one, and must then wait for it. */
        int locked;
    }

    /** Of the resident records, as is {@link #heapBytes}. */
    int size() {
        return byOffset.size();
    }

    long heapBytes() {
        return (long) size() * RECORD_BYTES + (long) keys.size() * KEY_BYTES;
    }

    /** Adds a record as waiting if it has a deadline, and otherwise as available. */
    void add(ShareRecord record) {
        add(
                record,
                record.deadlineMs > 0 ? ShareState.SHARE_STATE_WAITING : ShareState.SHARE_STATE_AVAILABLE,
                record.deadlineMs);
    }

    void add(ShareRecord record, ShareState state, long deadlineMs) {
        byOffset.put(record.offset, record);
        KeyQueue key = record.isOrdered() ? keys.computeIfAbsent(record.keyHash, hash -> new KeyQueue()) : null;
        if (key != null) {
            if (!key.records.isEmpty()) {
                deliverable.remove(key.records.first());
            }
            key.records.add(record);
        }
        enter(record, key, state, deadlineMs);
    }

    void move(ShareRecord record, Transition transition, long deadlineMs) {
        transition.validate(record);
        if (transition == Transition.ACQUIRE && isBlocked(record)) {
            Invariant.check(false, "offset %d is delivered before an earlier record of its key", record.offset);
        }
        enter(record, leave(record), transition.target, deadlineMs);
    }

    void remove(ShareRecord record) {
        detach(record);
        if (record.isOrdered()) {
            onKeyChanged(record.keyHash);
        }
    }

    private void detach(ShareRecord record) {
        KeyQueue key = leave(record);
        if (byOffset.remove(record.offset) == null) {
            Invariant.check(false, "offset %d is finished or parked twice", record.offset);
        }
        onChanged(record.offset);
        if (key != null) {
            key.records.remove(record);
            if (key.records.isEmpty()) {
                keys.remove(record.keyHash);
            }
        }
    }

    /** Whether a record, which need not be resident, waits for another one of its key. */
    boolean isBlocked(ShareRecord record) {
        return record.isOrdered() && isBlocked(record.keyHash, record.offset);
    }

    private boolean isBlocked(long keyHash, long offset) {
        KeyQueue key = keys.get(keyHash);
        return (key != null && (key.locked > 0 || key.records.first().offset < offset))
                || parked.firstOffsetOf(keyHash) < offset;
    }

    /** Parks resident records, which must be available or waiting. */
    void evict(List<ShareRecord> evicted) {
        evicted.forEach(this::detach);
        park(evicted);
    }

    /** Parks records that are not resident. */
    void park(List<ShareRecord> added) {
        Map<Long, List<ShareRecord>> byPage = new TreeMap<>();
        for (ShareRecord record : added) {
            byPage.computeIfAbsent(record.offset / SharePages.OFFSETS, number -> new ArrayList<>())
                    .add(record);
        }
        byPage.forEach((number, records) -> {
            ParkedPage page = parked.page(number).with(records);
            parked.put(page);
            onChanged(page.baseOffset());
            schedule(number, records);
        });
    }

    /** Makes some of a page's parked records resident, and keeps others parked. Any further ones are finished. */
    void unpark(ParkedPage page, Collection<ShareRecord> admitted, List<ShareRecord> kept) {
        parked.put(ParkedPage.empty(page.number()).with(kept));
        onChanged(page.baseOffset());
        admitted.forEach(this::add);
        page.stored().getKeyHashesList().forEach(this::onKeyChanged);
        // A change of share.ordering can have given them keys.
        kept.stream().filter(ShareRecord::isOrdered).forEach(record -> onKeyChanged(record.keyHash));
        parked.unschedule(page.number());
        schedule(page.number(), kept);
    }

    /** The resident record, or a copy of the packed one; null if there is neither. */
    @Nullable
    ShareRecord find(long offset) {
        ShareRecord resident = byOffset.get(offset);
        return resident != null
                ? resident
                : parked.pageOf(offset).unpack().stream()
                        .filter(record -> record.offset == offset)
                        .findFirst()
                        .orElse(null);
    }

    /** @param record from {@link #find} */
    void makeResident(ShareRecord record) {
        if (!byOffset.containsKey(record.offset)) {
            ParkedPage page = parked.pageOf(record.offset);
            parked.put(page.without(record));
            add(record);
            page.stored().getKeyHashesList().forEach(this::onKeyChanged);
        }
    }

    /** A blocked record does not count: {@link #onKeyChanged} schedules its page once it is its key's first. */
    private void schedule(long number, List<ShareRecord> records) {
        records.stream()
                .filter(record -> !isBlocked(record))
                .mapToLong(record -> record.deadlineMs)
                .min()
                .ifPresent(atMs -> parked.schedule(number, atMs));
    }

    /** Adds a stored summary, after all records and summaries of earlier pages and the records of its own. */
    void restore(ParkedPage page) {
        parked.put(page);
        page.stored().getKeyHashesList().forEach(this::onKeyChanged);
        if (page.stored().getUnordered()) {
            parked.schedule(page.number(), page.stored().getDueMs());
        }
    }

    /** Removes the parked records below an offset, and returns their number. */
    long removeParkedBelow(long offset) {
        return slice(parked.byNumber.headMap(offset / SharePages.OFFSETS, true).values(), offset, Long.MAX_VALUE);
    }

    void removeParkedFrom(long offset) {
        slice(parked.byNumber.tailMap(offset / SharePages.OFFSETS).values(), 0, offset);
    }

    private long slice(Collection<ParkedPage> pages, long from, long to) {
        long removed = 0;
        for (ParkedPage page : List.copyOf(pages)) {
            ParkedPage rest = page.slice(from, to);
            if (rest.count() < page.count()) {
                removed += page.count() - rest.count();
                parked.put(rest);
                onChanged(page.baseOffset());
                page.stored().getKeyHashesList().forEach(this::onKeyChanged);
            }
        }
        return removed;
    }

    void onChanged(long offset) {
        long page = offset / SharePages.OFFSETS;
        if (page != lastChangedPage || changedPages.isEmpty()) {
            lastChangedPage = page;
            changedPages.add(page);
        }
    }

    private @Nullable KeyQueue leave(ShareRecord record) {
        index(record.state).remove(record);
        KeyQueue key = record.isOrdered() ? keys.get(record.keyHash) : null;
        if (key != null && record.isLocked()) {
            key.locked--;
        }
        return key;
    }

    private void enter(ShareRecord record, @Nullable KeyQueue key, ShareState state, long deadlineMs) {
        record.state = state;
        record.deadlineMs = deadlineMs;
        onChanged(record.offset);
        if (key == null || state != ShareState.SHARE_STATE_AVAILABLE) {
            index(state).add(record);
        }
        if (key != null) {
            key.locked += record.isLocked() ? 1 : 0;
            onKeyChanged(record.keyHash);
        }
    }

    /** Makes the key's first record deliverable, or schedules the page in which it is parked. */
    private void onKeyChanged(long keyHash) {
        KeyQueue key = keys.get(keyHash);
        if (key != null) {
            updateFirst(key);
        }
        long offset = parked.firstOffsetOf(keyHash);
        if (offset != Long.MAX_VALUE && !isBlocked(keyHash, offset)) {
            ParkedPage page = parked.pageOf(offset);
            parked.schedule(page.number(), Math.max(1, page.stored().getDueMs()));
        }
    }

    private void updateFirst(KeyQueue key) {
        ShareRecord first = key.records.first();
        if (parked.firstOffsetOf(first.keyHash) < first.offset) {
            deliverable.remove(first);
        } else if (key.locked == 0 && first.state == ShareState.SHARE_STATE_AVAILABLE) {
            deliverable.add(first);
        }
    }

    private NavigableSet<ShareRecord> index(ShareState state) {
        return switch (state) {
            case SHARE_STATE_AVAILABLE -> deliverable;
            case SHARE_STATE_WAITING -> waiting;
            case SHARE_STATE_LOCKED -> locked;
            case SHARE_STATE_DEAD_LETTERING -> deadLettering;
            case SHARE_STATE_UNSPECIFIED, UNRECOGNIZED -> throw new IllegalArgumentException("invalid state " + state);
        };
    }
}
