package io.flotilla.broker.coordinator.kv.core;

import io.flotilla.model.id.IdRange;
import io.flotilla.proto.internal.v1.KvChange;
import io.flotilla.proto.internal.v1.PollChanges;
import io.flotilla.proto.internal.v1.PolledChanges;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.KeyValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds the most recent changes of the key-value store by revision, and drops the oldest once their heap exceeds
 * kv.history.max.bytes. It has every change whose revision is above {@link #start}.
 *
 * <p>A watch reads the changes after its revision. A listing at an earlier revision takes the entries that later
 * changes have replaced. A retried request finds the change of its first attempt by the request id.
 */
final class KvHistory {
    /** Heap estimates, besides the serialized size. */
    private static final int CHANGE_BYTES = 400;

    private static final int EVENT_BYTES = 200;

    /** The size of a poll that has not reserved memory. */
    private static final int SMALL_POLL_BYTES = 4 << 10;

    /** Bounds the time of a poll that matches few changes. */
    private static final int POLL_CHANGES_MAX = 10_000;

    private final long bytesMax;
    private final NavigableMap<Long, Entry> byRevision = new TreeMap<>();
    private final Map<String, KvChange> byRequestId = new LinkedHashMap<>();
    private long bytes;

    /** The history has every change after this revision. */
    private long start;

    /** @param replaced for each event */
    private record Entry(KvChange change, List<Optional<KeyValue>> replaced) {}

    KvHistory(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    static long heapBytes(KvChange change) {
        return CHANGE_BYTES + (long) EVENT_BYTES * change.getEventsCount() + change.getSerializedSize();
    }

    long start() {
        return start;
    }

    /** Whether {@link KvCore#useOwnRevisions} skipped it. A watch may start just before any change. */
    boolean isSkipped(long revision) {
        Map.Entry<Long, Entry> next = byRevision.higherEntry(revision);
        return next != null
                && !IdRange.isShared(next.getKey())
                && revision > next.getValue().change().getPreviousRevision()
                && revision < next.getKey() - 1;
    }

    /** Call it before the first change. */
    void startAt(long revision) {
        start = revision;
    }

    void add(KvChange change, List<Optional<KeyValue>> replaced) {
        byRevision.put(change.getRevision(), new Entry(change, replaced));
        if (!change.getRequestId().isEmpty()) {
            byRequestId.put(change.getRequestId(), change);
        }
        bytes += heapBytes(change);
        while (bytes > bytesMax && byRevision.size() > 1) {
            KvChange oldest = byRevision.pollFirstEntry().getValue().change();
            byRequestId.remove(oldest.getRequestId(), oldest);
            bytes -= heapBytes(oldest);
            start = oldest.getRevision();
        }
    }

    @Nullable
    KvChange ofRequest(String qualifiedId) {
        return byRequestId.get(qualifiedId);
    }

    /** The keys in the range that have changed since the revision, as they were then. */
    NavigableMap<String, Optional<KeyValue>> entriesAt(long revision, KeyRange range) {
        NavigableMap<String, Optional<KeyValue>> entries = new TreeMap<>();
        for (Entry entry : byRevision.tailMap(revision, false).values()) {
            for (int i = 0; i < entry.replaced().size(); i++) {
                String key = entry.change().getEvents(i).getEntry().getKey();
                if (range.contains(key)) {
                    entries.putIfAbsent(key, entry.replaced().get(i));
                }
            }
        }
        return entries;
    }

    /** Returns whole changes after the poll's revision, which must not be below {@link #start}. */
    PolledChanges poll(PollChanges poll, Predicate<String> mayRead) {
        KeyRange range = KeyRange.of(poll);
        PolledChanges.Builder polled = PolledChanges.newBuilder().setRevision(poll.getAfterRevision());
        int polledBytes = 0;
        int changes = 0;
        for (Entry entry : byRevision.tailMap(poll.getAfterRevision(), false).values()) {
            List<KeyEvent> events = new ArrayList<>();
            int eventBytes = 0;
            for (KeyEvent event : entry.change().getEventsList()) {
                if (range.contains(event.getEntry().getKey())
                        && mayRead.test(event.getEntry().getKey())) {
                    events.add(event);
                    eventBytes += event.getSerializedSize();
                }
            }
            boolean full =
                    poll.getLarge() ? polledBytes >= KvLimits.PAGE_BYTES : polledBytes + eventBytes > SMALL_POLL_BYTES;
            if (full || ++changes > POLL_CHANGES_MAX) {
                return polled.setMore(true).build();
            }
            polled.addAllEvents(events).setRevision(entry.change().getRevision());
            polledBytes += eventBytes;
        }
        return polled.build();
    }
}
