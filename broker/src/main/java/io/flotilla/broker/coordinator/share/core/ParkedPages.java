package io.flotilla.broker.coordinator.share.core;

import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The parked records of a share partition, indexed by page, by key, and by when a page must be scanned again. */
final class ParkedPages {

    /** Only {@link #put} changes it. No page is empty. */
    final NavigableMap<Long, ParkedPage> byNumber = new TreeMap<>();

    private final ParkedKeys keys = new ParkedKeys();
    private final Map<Long, Due> dueByNumber = new TreeMap<>();
    private final NavigableSet<Due> due =
            new TreeSet<>(Comparator.comparingLong(Due::atMs).thenComparingLong(Due::number));
    private long heapBytes;
    private long storedBytes;

    private record Due(long atMs, long number) {}

    ParkedPage page(long number) {
        ParkedPage page = byNumber.get(number);
        return page == null ? ParkedPage.empty(number) : page;
    }

    ParkedPage pageOf(long offset) {
        return page(offset / SharePages.OFFSETS);
    }

    /** Long.MAX_VALUE if nothing is parked. */
    long firstOffset() {
        return byNumber.isEmpty()
                ? Long.MAX_VALUE
                : byNumber.firstEntry().getValue().firstOffset();
    }

    /** No record of the key is parked below this offset; Long.MAX_VALUE if none is at all. */
    long firstOffsetOf(long keyHash) {
        return keys.firstOffset(keyHash);
    }

    /** Replaces the page of that number. An empty one removes it. */
    void put(ParkedPage page) {
        Map<Long, Long> removed = page(page.number()).keys();
        page.keys().forEach((hash, offset) -> {
            if (!removed.remove(hash, offset)) {
                keys.add(hash, offset);
            }
        });
        removed.forEach(keys::remove);
        ParkedPage old = byNumber.remove(page.number());
        if (old != null) {
            heapBytes -= old.heapBytes();
            storedBytes -= old.stored().getSerializedSize();
        }
        if (page.count() > 0) {
            byNumber.put(page.number(), page);
            heapBytes += page.heapBytes();
            storedBytes += page.stored().getSerializedSize();
        } else {
            unschedule(page.number());
        }
    }

    /** Makes a page due at this time, unless it is due earlier. */
    void schedule(long number, long atMs) {
        Due old = dueByNumber.get(number);
        if (old == null || atMs < old.atMs()) {
            unschedule(number);
            var next = new Due(atMs, number);
            dueByNumber.put(number, next);
            due.add(next);
        }
    }

    void unschedule(long number) {
        Due old = dueByNumber.remove(number);
        if (old != null) {
            due.remove(old);
        }
    }

    /** No parked record is deliverable before this time. 0 if one was when it was parked. */
    long nextDueMs() {
        return due.isEmpty() ? Long.MAX_VALUE : due.first().atMs();
    }

    ParkedPage nextDue() {
        return page(due.first().number());
    }

    long heapBytes() {
        return heapBytes;
    }

    long storedBytes() {
        return storedBytes;
    }
}
