package io.flotilla.server.http.api;

import com.google.common.collect.Maps;
import io.flotilla.server.http.api.NewestRecords.Selection;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Cuts all partitions of a {@link ReadWindow} at one time, so that between half of a given number of offsets and all of
 * them come before the cut. It looks up timestamps, and reads no record. Not thread-safe.
 */
final class TimeBisection {
    /** In the year 2109. It bounds the look-ups at 42. */
    private static final long TIMESTAMP_MS_MAX = 1L << 42;

    private final long total;
    private final long offsetsMax;

    /** The cut lies between these two. At most {@code offsetsMax} offsets come before the near one. */
    private Cut near;

    private Cut far;

    private record Cut(long timestampMs, Map<Integer, Long> positions) {}

    TimeBisection(Map<Integer, Long> sizes, long offsetsMax, boolean forwards) {
        this.total = sum(sizes);
        this.offsetsMax = offsetsMax;
        this.far = new Cut(forwards ? TIMESTAMP_MS_MAX : 0, Maps.transformValues(sizes, size -> 0L));
        this.near = total <= offsetsMax ? far : new Cut(forwards ? 0 : TIMESTAMP_MS_MAX, sizes);
    }

    /** The timestamp to look up; empty if the cut is found, or if no time divides the remaining records. */
    OptionalLong nextTimestampMs() {
        return isFound() || Math.abs(near.timestampMs() - far.timestampMs()) <= 1
                ? OptionalLong.empty()
                : OptionalLong.of((near.timestampMs() + far.timestampMs()) / 2);
    }

    /** @param found by partition, the position of the first record with the timestamp or a later one */
    void add(long timestampMs, Map<Integer, Long> found) {
        Map<Integer, Long> positions = new TreeMap<>();
        near.positions()
                .forEach((partition, max) -> positions.put(
                        partition, Math.clamp(found.getOrDefault(partition, max), farPosition(partition), max)));
        if (total - sum(positions) <= offsetsMax) {
            near = new Cut(timestampMs, positions);
        } else {
            far = new Cut(timestampMs, positions);
        }
    }

    /** Until the cut is found, each partition adds its share of the offsets between the two bounds. */
    Selection select() {
        Map<Integer, Long> positions = new TreeMap<>(near.positions());
        long lacking = isFound() ? 0 : offsetsMax - (total - sum(positions));
        long undecided = sum(positions) - sum(far.positions());
        for (var position : positions.entrySet()) {
            long span = position.getValue() - farPosition(position.getKey());
            long share = span == 0 ? 0 : Math.round((double) lacking * span / undecided);
            position.setValue(position.getValue() - share);
            lacking -= share;
            undecided -= span;
        }
        return new Selection(positions, Math.toIntExact(total - sum(positions)), sum(positions) == 0, Map.of());
    }

    private boolean isFound() {
        return total <= offsetsMax || 2 * (total - sum(near.positions())) >= offsetsMax;
    }

    private long farPosition(int partition) {
        return far.positions().getOrDefault(partition, 0L);
    }

    private static long sum(Map<Integer, Long> positions) {
        return positions.values().stream().mapToLong(Long::longValue).sum();
    }
}
