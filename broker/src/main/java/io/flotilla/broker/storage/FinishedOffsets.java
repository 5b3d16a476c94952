package io.flotilla.broker.storage;

import java.util.BitSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The offsets of a partition that share groups have finished: all below an end, with exceptions. Immutable. */
public final class FinishedOffsets {
    public static final int PAGE_OFFSETS = 1_024;
    public static final FinishedOffsets NONE = new FinishedOffsets(0, Map.of());
    public static final FinishedOffsets ALL = new FinishedOffsets(Long.MAX_VALUE, Map.of());

    private final long end;

    /** By the first offset of each page, which is below the end. No bitmap is empty. */
    private final NavigableMap<Long, BitSet> unfinished = new TreeMap<>();

    /** @param unfinished bitmaps by the offset of their bit 0, a multiple of {@link #PAGE_OFFSETS} */
    public FinishedOffsets(long end, Map<Long, BitSet> unfinished) {
        this.end = end;
        unfinished.forEach((base, bits) -> {
            BitSet copy = bits.get(0, bit(base, end));
            if (!copy.isEmpty()) {
                this.unfinished.put(base, copy);
            }
        });
    }

    /** No offset from here on is finished. */
    public long end() {
        return end;
    }

    public long firstUnfinished() {
        var first = unfinished.firstEntry();
        return first == null ? end : first.getKey() + first.getValue().nextSetBit(0);
    }

    /** The first unfinished offset from this one on. */
    public long nextUnfinished(long from) {
        for (var page : unfinished.tailMap(pageOf(from)).entrySet()) {
            int next = page.getValue().nextSetBit(bit(page.getKey(), from));
            if (next >= 0) {
                return page.getKey() + next;
            }
        }
        return Math.max(from, end);
    }

    public boolean contains(long offset) {
        BitSet bits = unfinished.get(pageOf(offset));
        return offset < end && (bits == null || !bits.get((int) (offset % PAGE_OFFSETS)));
    }

    /** Counts the unfinished offsets in {@code [from, to)}. */
    public long unfinishedIn(long from, long to) {
        long count = Math.max(0, to - Math.max(from, end));
        for (var page : unfinished.subMap(pageOf(from), to).entrySet()) {
            count += page.getValue()
                    .get(bit(page.getKey(), from), bit(page.getKey(), to))
                    .cardinality();
        }
        return count;
    }

    /** Whether every offset in {@code [from, to)} that is finished in {@code earlier} is finished here too. */
    public boolean containsAll(FinishedOffsets earlier, long from, long to) {
        return intersect(earlier, Integer.MAX_VALUE).unfinishedIn(from, to) == earlier.unfinishedIn(from, to);
    }

    /** The offsets that are finished in both, as far as that many pages can describe them. */
    public FinishedOffsets intersect(FinishedOffsets other, int pagesMax) {
        var pages = new TreeMap<>(unfinished);
        other.unfinished.forEach((base, bits) -> pages.merge(base, bits, (left, right) -> {
            BitSet union = (BitSet) left.clone();
            union.or(right);
            return union;
        }));
        long cut = pages.entrySet().stream()
                .skip(pagesMax)
                .mapToLong(page -> page.getKey() + page.getValue().nextSetBit(0))
                .findFirst()
                .orElse(Long.MAX_VALUE);
        return new FinishedOffsets(Math.min(cut, Math.min(end, other.end)), pages);
    }

    FinishedOffsets below(long offset) {
        return offset >= end ? this : new FinishedOffsets(offset, unfinished);
    }

    private static long pageOf(long offset) {
        return offset - offset % PAGE_OFFSETS;
    }

    private static int bit(long base, long offset) {
        return (int) Math.max(0, Math.min(PAGE_OFFSETS, offset - base));
    }
}
