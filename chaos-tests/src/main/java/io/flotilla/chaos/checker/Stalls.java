package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.Workload;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The longest stalls of writers and readers, and whether they meet {@link Availability#TARGET_NANOS}.
 *
 * <p>The target covers every stall from the first fault on, also between faults, unless it overlaps a fault that allows
 * an outage. A miss is reported, but does not fail the run.
 */
public final class Stalls {
    /** What a stall is. */
    public enum Measure {
        /** The time without an acknowledged write. */
        WRITE,
        /** The time from a record's acknowledgement to its delivery. */
        WAIT,
        /** The time without a delivery or, in a group, without the commit of a new offset. */
        PROGRESS
    }

    /** One measure of one workload. */
    public record Row(Measure measure, Workload workload) {
        @Override
        public String toString() {
            return workload
                    + switch (measure) {
                        case WRITE -> "";
                        case WAIT -> " wait";
                        case PROGRESS -> workload.isGroup() ? " commit gap" : " delivery gap";
                    };
        }
    }

    record Period(long fromNanos, long toNanos) {
        long nanos() {
            return Math.max(0, toNanos - fromNanos);
        }
    }

    private final Map<Row, Map<String, List<Period>>> periods =
            new TreeMap<>(Comparator.comparing(Row::measure).thenComparing(Row::workload));
    private final Set<String> keys =
            new TreeSet<>(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()));
    private final List<FaultWindow> faults;
    private final long firstFaultNanos;

    Stalls(IndexedHistory history, Availability availability) {
        faults = availability.faults();
        firstFaultNanos =
                faults.isEmpty() ? Long.MIN_VALUE : faults.getFirst().start().tNanos();
        long endNanos = loadEndNanos(history);
        for (Availability.Lane lane : availability.lanes()) {
            add(
                    lane.workload().isWriter() ? Measure.WRITE : Measure.PROGRESS,
                    lane,
                    availability
                            .stalls(lane)
                            .map(stall -> new Period(
                                    stall.from().tNanos(), Math.min(stall.to().tNanos(), endNanos)))
                            .toList());
        }
        RecordWaits.of(history, endNanos).forEach((lane, waits) -> add(Measure.WAIT, lane, waits));
    }

    /** Closing the clients and the final read are no stalls. Without a final read, the load never ended. */
    private static long loadEndNanos(IndexedHistory history) {
        boolean ended = history.finalRead().isPresent();
        return history.ops().stream()
                .filter(op -> !ended || op.f() == Act.SEND || op.f() == Act.FAULT_END || op.f() == Act.HEAL)
                .mapToLong(Op::tNanos)
                .max()
                .orElse(0);
    }

    private void add(Measure measure, Availability.Lane lane, List<Period> found) {
        keys.add(lane.key());
        periods.computeIfAbsent(new Row(measure, lane.workload()), none -> new HashMap<>())
                .put(lane.key(), found);
    }

    /** Ordered by measure, then workload. */
    public List<Row> rows() {
        return List.copyOf(periods.keySet());
    }

    /** The partitions. */
    public List<String> keys() {
        return List.copyOf(keys);
    }

    /** The longest stall that did not end before the first fault. */
    public long longestNanos(Row row, String key) {
        return longest(periods(row, key).filter(period -> !isStartup(period)));
    }

    /** The longest stall of any partition that ended before the first fault, such as a group's first join. */
    public long startupNanos(Row row) {
        return longest(periods(row).filter(this::isStartup));
    }

    /** The longest stall that overlaps the fault. */
    public long longestNanos(Row row, String key, FaultWindow window) {
        return longest(periods(row, key).filter(period -> window.overlaps(period.fromNanos(), period.toNanos())));
    }

    public boolean missesTarget() {
        return hasTarget()
                && Stream.of(Measure.values())
                        .anyMatch(measure -> longest(measure, this::isCovered).orElse(0) > Availability.TARGET_NANOS);
    }

    /** Compares the longest stall of each measure with the target. */
    public String target() {
        if (!hasTarget()) {
            return "not applicable: no fault had to be survived";
        }
        StringJoiner stalls = new StringJoiner(", ");
        for (Measure measure : Measure.values()) {
            String text = switch (measure) {
                case WRITE -> "writes stalled for up to %s";
                case WAIT -> "records waited up to %s for a reader";
                case PROGRESS -> "readers made no progress for up to %s";
            };
            longest(measure, this::isCovered).ifPresent(nanos -> stalls.add(text.formatted(seconds(nanos))));
        }
        long allowedNanos =
                longest(periods.keySet().stream().flatMap(this::periods).filter(this::overlapsAllowedOutage));
        return String.format(
                Locale.ROOT,
                "%s: %s; the target is %.0f s%s",
                missesTarget() ? "MISSED" : "met",
                stalls,
                Availability.TARGET_NANOS / 1e9,
                allowedNanos == 0
                        ? ""
                        : " for each stall, but a fault that allows an outage caused one of " + seconds(allowedNanos));
    }

    static String seconds(long nanos) {
        return String.format(Locale.ROOT, "%.1f s", nanos / 1e9);
    }

    private boolean hasTarget() {
        return !periods.isEmpty()
                && faults.stream().anyMatch(window -> window.fault().survivable());
    }

    private boolean isStartup(Period period) {
        return period.toNanos() <= firstFaultNanos;
    }

    private boolean isCovered(Period period) {
        return !isStartup(period) && !overlapsAllowedOutage(period);
    }

    private boolean overlapsAllowedOutage(Period period) {
        return faults.stream()
                .anyMatch(window ->
                        !window.fault().survivable() && window.overlaps(period.fromNanos(), period.toNanos()));
    }

    /** Empty if no workload has this measure. */
    private OptionalLong longest(Measure measure, Predicate<Period> counts) {
        return periods.keySet().stream()
                .filter(row -> row.measure() == measure)
                .mapToLong(row -> longest(periods(row).filter(counts)))
                .max();
    }

    private static long longest(Stream<Period> periods) {
        return periods.mapToLong(Period::nanos).max().orElse(0);
    }

    private Stream<Period> periods(Row row) {
        return keys.stream().flatMap(key -> periods(row, key));
    }

    private Stream<Period> periods(Row row, String key) {
        return periods.getOrDefault(row, Map.of()).getOrDefault(key, List.of()).stream();
    }
}
