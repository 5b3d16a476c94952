package io.flotilla.server.http.api;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * Finds the offsets from which a topic's newest records start. It merges the partitions by timestamp, taking each
 * backwards in offset order, and reads further back only where the merge ran out of records. The work depends on the
 * number of partitions and of records wanted, not on the size of the log. Not thread-safe.
 */
final class NewestRecords {
    /** Small, because the records may be large. */
    private static final int FIRST_READ_OFFSETS_MAX = 16;

    private static final int GROWTH = 4;

    /** Above {@link #GROWTH}, so that the reads close in on large records that lie before a long gap. */
    private static final int SHRINKAGE = 8;

    /** For one round of reads, unless the selection itself may be larger. */
    private static final long ROUND_BYTES_MAX = 4 << 20;

    /** For one round of reads, over all partitions. */
    private static final int ROUND_OFFSETS_MAX = 100_000;

    private final Map<Integer, Suffix> suffixes = new TreeMap<>();
    private final int recordsMax;
    private final long bytesMax;

    record Entry(long offset, long timestampMs, int bytes) {}

    /** The offsets from {@code start} up to, but not including, {@code end}. */
    record Range(long start, long end) {
        long offsets() {
            return end - start;
        }
    }

    /**
     * The newest records, as far as they are known.
     *
     * @param startOffsets by partition
     * @param atStart whether there are no older records
     * @param nextReads by partition, the ranges that may hold newer records than some of those selected
     */
    record Selection(Map<Integer, Long> startOffsets, int records, boolean atStart, Map<Integer, Range> nextReads) {}

    /** The part of a partition that has been read. */
    private static final class Suffix {
        /** In descending offset order. */
        final List<Entry> entries = new ArrayList<>();

        long start;
        long nextReadOffsets;
        boolean atLogStart;

        /** How many entries the last merge selected. */
        int selected;

        boolean isDrained() {
            return selected == entries.size();
        }

        Entry head() {
            return entries.get(selected);
        }
    }

    /** @param bytesMax the selection ends with the record that reaches this size */
    NewestRecords(Map<Integer, Long> endOffsets, int recordsMax, long bytesMax) {
        this.recordsMax = recordsMax;
        this.bytesMax = bytesMax;
        long firstRead = Math.min(FIRST_READ_OFFSETS_MAX, 1 + 2L * recordsMax / Math.max(1, endOffsets.size()));
        endOffsets.forEach((partition, end) -> {
            Suffix suffix = new Suffix();
            suffix.start = end;
            suffix.nextReadOffsets = firstRead;
            suffix.atLogStart = end == 0;
            suffixes.put(partition, suffix);
        });
    }

    /**
     * Adds the result of one of {@link Selection#nextReads}.
     *
     * @param start where the read began; above the range's start if the log starts there
     * @param entries in offset order
     */
    void add(int partition, Range range, long start, List<Entry> entries) {
        Suffix suffix = Objects.requireNonNull(suffixes.get(partition));
        suffix.entries.addAll(Lists.reverse(entries));
        suffix.atLogStart = range.start() == 0 || start > range.start();
        suffix.start = Math.max(range.start(), Math.min(start, range.end()));
        suffix.nextReadOffsets = range.offsets() * GROWTH;
    }

    /** Whether reads that have returned this many bytes must be cancelled. Reads of single offsets never are. */
    boolean isTooLarge(Map<Integer, Range> reads, long bytes) {
        return bytes > Math.max(ROUND_BYTES_MAX, bytesMax)
                && reads.values().stream().anyMatch(range -> range.offsets() > 1);
    }

    /** Makes the next reads shorter than these, which were cancelled. */
    void shorten(Map<Integer, Range> reads) {
        reads.forEach((partition, range) ->
                Objects.requireNonNull(suffixes.get(partition)).nextReadOffsets = range.offsets() / SHRINKAGE);
    }

    Selection select() {
        PriorityQueue<Suffix> heads = new PriorityQueue<>(
                Comparator.comparingLong((Suffix suffix) -> suffix.head().timestampMs())
                        .reversed());
        for (Suffix suffix : suffixes.values()) {
            suffix.selected = 0;
            if (!suffix.isDrained()) {
                heads.add(suffix);
            }
        }
        int records = 0;
        long bytes = 0;
        while (!heads.isEmpty() && records < recordsMax && bytes < bytesMax) {
            Suffix newest = heads.remove();
            bytes += newest.head().bytes();
            records++;
            newest.selected++;
            if (!newest.isDrained()) {
                heads.add(newest);
            }
        }
        Map<Integer, Long> starts = new TreeMap<>();
        suffixes.forEach((partition, suffix) -> starts.put(
                partition, suffix.isDrained() ? suffix.start : suffix.head().offset() + 1));
        Map<Integer, Range> nextReads = nextReads();
        return new Selection(starts, records, heads.isEmpty() && nextReads.isEmpty(), nextReads);
    }

    private Map<Integer, Range> nextReads() {
        Map<Integer, Suffix> drained = new TreeMap<>(suffixes);
        drained.values().removeIf(suffix -> suffix.atLogStart || !suffix.isDrained());
        Map<Integer, Range> reads = new TreeMap<>();
        drained.forEach((partition, suffix) -> {
            long offsets = Math.max(1, Math.min(suffix.nextReadOffsets, ROUND_OFFSETS_MAX / drained.size()));
            reads.put(partition, new Range(Math.max(0, suffix.start - offsets), suffix.start));
        });
        return reads;
    }
}
