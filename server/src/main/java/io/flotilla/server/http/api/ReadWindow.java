package io.flotilla.server.http.api;

import com.google.common.collect.Lists;
import io.flotilla.server.http.api.NewestRecords.Entry;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The offsets that a read has yet to cover, as positions that fall to 0 in the direction of the read. Forwards, time is
 * reversed too, so that {@link NewestRecords} finds the oldest records. Immutable.
 */
final class ReadWindow {
    private final boolean forwards;
    private final Map<Integer, Long> sizes = new TreeMap<>();

    /** The offset of position 0. */
    private final Map<Integer, Long> limits = new TreeMap<>();

    /** A partition that starts after its end is empty, and stays where the read begins. */
    ReadWindow(boolean forwards, Map<Integer, Long> startOffsets, Map<Integer, Long> endOffsets) {
        this.forwards = forwards;
        endOffsets.forEach((partition, end) -> {
            long start = startOffsets.getOrDefault(partition, 0L);
            sizes.put(partition, Math.max(0, end - start));
            limits.put(partition, forwards ? Math.max(start, end) : Math.min(start, end));
        });
    }

    /** By partition, the position at which the read begins. */
    Map<Integer, Long> sizes() {
        return sizes;
    }

    long offset(int partition, long position) {
        return Objects.requireNonNull(limits.get(partition)) + (forwards ? -position : position);
    }

    /** May lie outside the window. */
    long position(int partition, long offset) {
        long limit = limits.getOrDefault(partition, 0L);
        return forwards ? limit - offset : offset - limit;
    }

    Map<Integer, Long> offsets(Map<Integer, Long> positions) {
        Map<Integer, Long> offsets = new TreeMap<>(positions);
        offsets.replaceAll(this::offset);
        return offsets;
    }

    Map<Integer, Long> positions(Map<Integer, Long> offsets) {
        Map<Integer, Long> positions = new TreeMap<>(offsets);
        positions.replaceAll(this::position);
        return positions;
    }

    /** Converts records in the order of their offsets to records in the order of their positions. */
    List<Entry> entries(int partition, List<Entry> read) {
        return Lists.transform(
                forwards ? read.reversed() : read,
                entry -> forwards
                        ? new Entry(position(partition, entry.offset() + 1), -entry.timestampMs(), entry.bytes())
                        : new Entry(position(partition, entry.offset()), entry.timestampMs(), entry.bytes()));
    }
}
