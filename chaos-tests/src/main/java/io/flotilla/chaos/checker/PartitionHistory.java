package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop.SendOutcome;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The sends, offsets and reads of one partition in a history. */
final class PartitionHistory {
    private final String key;
    /** In the order of invocation. */
    private final Map<Long, SentValue> sent = new LinkedHashMap<>();
    /** The values that acknowledgements and readers saw at each offset. */
    private final NavigableMap<Long, NavigableSet<Long>> log = new TreeMap<>();

    private final Map<Long, NavigableSet<Long>> offsets = new TreeMap<>();
    private final Map<Long, Long> firstReadAt = new TreeMap<>();
    /** For each value, the idx of the first acknowledgement or read at each offset where it was seen. */
    private final Map<Long, List<Long>> placedBy = new HashMap<>();

    private final Set<Long> finallyDuplicated = new TreeSet<>();
    private long highestAcked = -1;
    private long highestRead = -1;
    private final Set<Long> finallyRead = new TreeSet<>();
    private long highestFinallyRead = -1;
    /** The sorted offsets of all known records. Built on first use, and reset when a record is added. */
    private long @Nullable [] knownOffsets;

    PartitionHistory(String key) {
        this.key = key;
    }

    void invoked(int process, long value, long idx) {
        if (sent.put(value, new SentValue(process, value, idx, highestAcked)) != null) {
            throw new IllegalArgumentException(
                    "op " + idx + " sends value " + value + " to " + key + " again; values must be unique per key");
        }
    }

    void ended(long value, SendOutcome outcome, long offset, long idx) {
        SentValue found = sent.get(value);
        if (found == null) {
            throw new IllegalArgumentException(
                    "op " + idx + " completes a send of value " + value + " to " + key + " that was never invoked");
        }
        found.end(outcome, offset, idx);
        if (outcome == SendOutcome.ACKED) {
            place(offset, value, idx);
            highestAcked = Math.max(highestAcked, offset);
        }
    }

    void read(long offset, long value, long idx) {
        place(offset, value, idx);
        firstReadAt.putIfAbsent(value, idx);
        highestRead = Math.max(highestRead, offset);
    }

    /** Records a value that the final read returned. */
    void readFinally(long offset, long value) {
        if (!finallyRead.add(value)) {
            finallyDuplicated.add(value);
        }
        highestFinallyRead = Math.max(highestFinallyRead, offset);
    }

    private void place(long offset, long value, long idx) {
        log.computeIfAbsent(offset, none -> new TreeSet<>()).add(value);
        if (offsets.computeIfAbsent(value, none -> new TreeSet<>()).add(offset)) {
            placedBy.computeIfAbsent(value, none -> new ArrayList<>(1)).add(idx);
        }
        knownOffsets = null;
    }

    /** The idx of the operations that sent the values, first read them, or first saw them at another offset. */
    List<Long> opsOf(Collection<Long> values) {
        List<Long> ops = new ArrayList<>();
        for (long value : values) {
            SentValue send = sent.get(value);
            if (send != null) {
                ops.addAll(send.ops());
            }
            ops.addAll(placedBy.getOrDefault(value, List.of()));
            ops.add(firstReadAt.getOrDefault(value, -1L));
        }
        return ops;
    }

    /** Returns {@link #opsOf} the values seen at the offset, followed by {@code further}. */
    List<Long> opsAt(long offset, List<Long> further) {
        return Stream.concat(
                        opsOf(log.getOrDefault(offset, Collections.emptyNavigableSet())).stream(), further.stream())
                .toList();
    }

    boolean wasFinallyDuplicated(long value) {
        return finallyDuplicated.contains(value);
    }

    String key() {
        return key;
    }

    Collection<SentValue> sent() {
        return Collections.unmodifiableCollection(sent.values());
    }

    @Nullable
    SentValue sent(long value) {
        return sent.get(value);
    }

    /** The values seen at each offset, by any client. */
    NavigableMap<Long, NavigableSet<Long>> log() {
        return Collections.unmodifiableNavigableMap(log);
    }

    /** The offsets at which each value was seen, by any client. */
    Map<Long, NavigableSet<Long>> offsets() {
        return Collections.unmodifiableMap(offsets);
    }

    /** The operation that first read each value. */
    Map<Long, Long> firstReadAt() {
        return Collections.unmodifiableMap(firstReadAt);
    }

    boolean wasRead(long value) {
        return firstReadAt.containsKey(value);
    }

    /** The acknowledged offset of the value, otherwise the lowest at which it was read; -1 if there is neither. */
    long knownOffset(SentValue value) {
        if (value.isAcked()) {
            return value.offset();
        }
        NavigableSet<Long> seen = offsets.get(value.value());
        return seen == null ? -1 : seen.first();
    }

    /** The highest offset that any client read; -1 if nothing was read. */
    long highestRead() {
        return highestRead;
    }

    boolean wasFinallyRead(long value) {
        return finallyRead.contains(value);
    }

    /** The highest offset in the final read; -1 if it returned nothing. */
    long highestFinallyRead() {
        return highestFinallyRead;
    }

    /** The minimum end offset, given the records acknowledged or read so far. */
    long minEnd() {
        return Math.max(highestAcked, highestRead) + 1;
    }

    /** The highest valid log start offset: the lowest offset that any client has seen a record at. */
    long maxStart() {
        return log.isEmpty() ? Long.MAX_VALUE : log.firstKey();
    }

    /** The number of lower offsets at which a record was seen. Unlike offsets, these indexes have no gaps. */
    int indexOf(long offset) {
        long[] known = knownOffsets;
        if (known == null) {
            known = log.keySet().stream().mapToLong(Long::longValue).toArray();
            knownOffsets = known;
        }
        int found = Arrays.binarySearch(known, offset);
        return found >= 0 ? found : -found - 1;
    }
}
