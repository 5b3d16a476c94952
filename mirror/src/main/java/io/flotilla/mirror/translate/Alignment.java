package io.flotilla.mirror.translate;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.hash.HashCode;
import io.flotilla.mirror.translate.ReverseLog.Entry;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Pairs the records of a partition with those of its copy, from their ends down to the lowest position of a group.
 * Retention and compaction remove the oldest of identical records first, so the nearest equal record is the right one.
 */
final class Alignment {
    /** Equal last records do not show that the copy has caught up, since records may repeat. */
    static final int TAIL_RECORDS_MIN = 1_000;

    static final int WINDOW_RECORDS_MAX = 200_000;

    /**
     * Each position is a key of one of the maps.
     *
     * @param uncopied why the ends of the logs differ, if they do
     */
    record Result(
            Map<Long, Long> placed,
            Map<Long, String> refused,
            @Nullable String uncopied) {
        static Result ofUncopied(Collection<Long> positions, String reason) {
            Map<Long, String> refused = new TreeMap<>();
            positions.forEach(position -> refused.put(position, "the partition's copy is not verified"));
            return new Result(Map.of(), refused, reason);
        }
    }

    private final ReverseLog source;
    private final ReverseLog copy;
    private final NavigableSet<Long> pending = new TreeSet<>();
    private final Map<Long, Long> placed = new TreeMap<>();
    private final Map<Long, String> refused = new TreeMap<>();

    /** The copy's records that were read ahead, newest first. All but the last are removable. */
    private final Deque<Entry> window = new ArrayDeque<>();

    private final Multiset<HashCode> windowDigests = HashMultiset.create();

    /** The offsets of the lowest pair so far; at first, the ends of the logs. */
    private long sourceOffset;

    private long copyOffset;

    /** The records below that pair which were passed, because only one of the logs has them. */
    private long sourceOnly;

    private long copyOnly;

    /** The highest source offset that the copy has lost without a later record of the same key, or -1. */
    private long expiredOffset = -1;

    private long pairs;
    private long lastTimestamp;
    private boolean tailVerified;

    private Alignment(ReverseLog source, ReverseLog copy) {
        this.source = source;
        this.copy = copy;
        sourceOffset = source.bounds().end();
        copyOffset = copy.bounds().end();
    }

    /** Finds, for each position in the source, the offset from which the copy has the same records. */
    static Result of(ReverseLog source, ReverseLog copy, Collection<Long> positions) {
        return new Alignment(source, copy).align(positions);
    }

    private Result align(Collection<Long> positions) {
        ReverseLog.Bounds bounds = source.bounds();
        for (long position : positions) {
            if (position >= bounds.start() && position <= bounds.end()) {
                pending.add(position);
            } else {
                refused.put(
                        position,
                        "it is outside the source's offsets " + bounds.start() + " to " + bounds.end()
                                + "; reset or delete it in the source");
            }
        }
        if (pairRecords()) {
            return new Result(placed, refused, null);
        }
        String difference = "the records before offset " + sourceOffset + " of the source and offset " + copyOffset
                + " of the target differ; ";
        if (!tailVerified) {
            return Result.ofUncopied(
                    positions, difference + "wait until MirrorMaker has caught up, or else copy the topic again");
        }
        pending.forEach(position -> refused.put(position, difference + "let the group catch up in the source"));
        return new Result(placed, refused, null);
    }

    /** Returns false at a difference that neither compaction nor retention explains. */
    private boolean pairRecords() {
        while (!tailVerified || !pending.isEmpty()) {
            Entry record = source.previous();
            if (record == null) {
                if (sourceOnly + copyOnly + window.size() > copyOffset) {
                    return false;
                }
                placeAbove(-1);
                return true;
            }
            if (sourceOnly == 0) {
                placeAbove(record.offset());
            }
            if (!search(record)) {
                return false;
            }
        }
        return true;
    }

    /** Reads the copy until it has the record, or cannot have it any more. */
    private boolean search(Entry record) {
        while (!windowDigests.contains(record.digest())) {
            Entry oldest = window.peekLast();
            long passed = copyOnly + window.size();
            if (oldest != null && (!oldest.removable() || passed > sourceGapsAbove(record))) {
                return record.removable() && passMissing(record);
            }
            if (oldest != null && window.size() == WINDOW_RECORDS_MAX) {
                if (record.removable() && copyOffset - oldest.offset() - passed > sourceOnly) {
                    return false; // it may have been in a gap of the window, or be further down
                }
                copyOnly = passed;
                window.clear();
                windowDigests.clear();
            }
            Entry next = copy.previous();
            if (next == null) {
                return (record.removable() || copy.bounds().start() > 0) && passMissing(record);
            }
            window.addLast(next);
            windowDigests.add(next.digest());
        }
        return pair(record);
    }

    /** The next pair checks that the copy has a gap for the record. */
    private boolean passMissing(Entry record) {
        if (pairs == 0 && !window.isEmpty() && window.getFirst().offset() == copyOffset - 1) {
            return false; // nothing was removed from the copy's end, so the record has yet to arrive
        }
        if (!record.superseded()) {
            expiredOffset = Math.max(expiredOffset, record.offset());
        }
        return ++sourceOnly <= copyOffset;
    }

    private boolean pair(Entry record) {
        Entry match = takeNewest();
        while (!match.digest().equals(record.digest())) {
            copyOnly++;
            match = takeNewest();
        }
        long copyGaps = copyOffset - match.offset() - 1 - copyOnly;
        if (copyOnly > sourceGapsAbove(record) || sourceOnly > copyGaps) {
            return false;
        }
        placeAbove(record.offset());
        sourceOffset = record.offset();
        copyOffset = match.offset();
        sourceOnly = 0;
        copyOnly = 0;
        if (pairs++ == 0) {
            lastTimestamp = record.timestamp();
        }
        tailVerified |= pairs >= TAIL_RECORDS_MIN && record.timestamp() != lastTimestamp;
        return true;
    }

    private Entry takeNewest() {
        Entry newest = window.removeFirst();
        windowDigests.remove(newest.digest());
        return newest;
    }

    /** The offsets without a record, between this one and the lowest pair. */
    private long sourceGapsAbove(Entry record) {
        return sourceOffset - record.offset() - 1 - sourceOnly;
    }

    private void placeAbove(long offset) {
        while (!pending.isEmpty() && pending.last() > offset) {
            long position = pending.last();
            pending.remove(position);
            if (position > expiredOffset) {
                placed.put(position, copyOffset);
            } else {
                refused.put(
                        position,
                        "the unread record at offset " + expiredOffset
                                + " has expired in the target; let the group catch up in the source");
            }
        }
    }
}
