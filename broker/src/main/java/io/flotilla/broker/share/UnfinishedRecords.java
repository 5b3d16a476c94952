package io.flotilla.broker.share;

import io.flotilla.proto.internal.v1.ShareState;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The unfinished records of a share partition, indexed by state and by key. Tracks which pages have changed. */
final class UnfinishedRecords {

    /** Heap estimates: a record with its index entries, and the queue of a key that no other record has. */
    private static final int RECORD_BYTES = 200;

    private static final int KEY_BYTES = 200;

    private static final Comparator<ShareRecord> BY_OFFSET = (a, b) -> Long.compare(a.offset, b.offset);
    private static final Comparator<ShareRecord> BY_DEADLINE = (a, b) ->
            a.deadlineMs != b.deadlineMs ? Long.compare(a.deadlineMs, b.deadlineMs) : Long.compare(a.offset, b.offset);

    final NavigableMap<Long, ShareRecord> byOffset = new TreeMap<>();

    /** The available records, except those that wait for another record of their key. */
    final NavigableSet<ShareRecord> deliverable = new TreeSet<>(BY_OFFSET);

    final NavigableSet<ShareRecord> waiting = new TreeSet<>(BY_DEADLINE);
    final NavigableSet<ShareRecord> locked = new TreeSet<>(BY_DEADLINE);
    final NavigableSet<ShareRecord> deadLettering = new TreeSet<>(BY_OFFSET);
    final NavigableSet<Long> changedPages = new TreeSet<>();

    private final Map<Long, KeyQueue> keys = new LinkedHashMap<>();

    /** Saves a lookup for each record of a run. It is in {@link #changedPages}, unless that has been cleared. */
    private long lastChangedPage = -1;

    private static final class KeyQueue {
        final NavigableSet<ShareRecord> records = new TreeSet<>(BY_OFFSET);

        /** A redriven record can precede a locked one, and must then wait for it. */
        int locked;
    }

    int size() {
        return byOffset.size();
    }

    long heapBytes() {
        return (long) size() * RECORD_BYTES + (long) keys.size() * KEY_BYTES;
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

    void move(ShareRecord record, ShareState state, long deadlineMs) {
        enter(record, leave(record), state, deadlineMs);
    }

    void remove(ShareRecord record) {
        KeyQueue key = leave(record);
        byOffset.remove(record.offset);
        onChanged(record.offset);
        if (key != null) {
            key.records.remove(record);
            if (key.records.isEmpty()) {
                keys.remove(record.keyHash);
            } else {
                updateFirst(key);
            }
        }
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
            updateFirst(key);
        }
    }

    private void updateFirst(KeyQueue key) {
        ShareRecord first = key.records.first();
        if (key.locked == 0 && first.state == ShareState.SHARE_STATE_AVAILABLE) {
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
