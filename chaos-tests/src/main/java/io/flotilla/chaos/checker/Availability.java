package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Mop.SendOutcome;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the periods in which a workload made no progress on a partition. Progress is an acknowledged write, a delivered
 * record or, for a group, a commit of a new offset.
 *
 * <p>A fault's outage is its longest stall, not the time to the first success: requests in flight still complete, and
 * some faults take effect late. Producers and consumers are also tracked one by one, so that a working client does not
 * hide a stuck one.
 */
public final class Availability {
    /** Writers and readers should resume within this time. {@link Stalls} reports a miss. */
    public static final long TARGET_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Added to the target for a group, which may have to wait for a failed member's session to expire. */
    private static final long SESSION_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** One workload on one partition. */
    public record Lane(Workload workload, String key) {}

    /** A period without progress, bounded by two operations of the history. */
    public record Stall(Op from, Op to) {
        public long nanos() {
            return to.tNanos() - from.tNanos();
        }
    }

    private final Map<Lane, List<Stall>> stalls = new TreeMap<>(Comparator.comparing(Lane::workload)
            .thenComparing(lane -> lane.key().length())
            .thenComparing(Lane::key));
    private final Map<Lane, Op> lastProgress = new HashMap<>();
    private final Map<Workload, List<Stall>> pauses = new EnumMap<>(Workload.class);
    private final List<FaultWindow> faults;

    Availability(IndexedHistory history) {
        faults = FaultWindow.of(history.ops());
        Set<Workload> declared = history.workloads();
        Map<Workload, List<Op>> byWorkload = new EnumMap<>(Workload.class);
        for (Op op : history.ops()) {
            (declared.isEmpty() ? impliedWorkload(op) : history.workload(op))
                    .filter(workload -> workload.isContinuous() && op.f() != Act.HANDLED_ERROR)
                    .ifPresent(workload -> byWorkload
                            .computeIfAbsent(workload, none -> new ArrayList<>())
                            .add(op));
        }
        byWorkload.forEach((workload, ops) -> {
            Op historyEnd = history.ops().get(history.ops().size() - 1);
            Op loadEnd = history.finalRead()
                    .flatMap(finalRead -> history.ops().stream()
                            .filter(op -> op.idx() == finalRead.beganAt())
                            .findFirst())
                    .orElse(historyEnd);
            List<String> keys =
                    history.partitions().stream().map(PartitionHistory::key).toList();
            track(workload, keys, ops, loadEnd).forEach((key, op) -> lastProgress.put(new Lane(workload, key), op));
            pauses.put(workload, pauses(ops, loadEnd));
            if (!declared.isEmpty() && !workload.rebalances()) {
                ops.stream()
                        .collect(Collectors.groupingBy(Op::process))
                        .values()
                        .forEach(own -> trackProcess(workload, own, loadEnd));
            }
        });
    }

    /** Infers the workload from the kind of operation, for histories that declare no workloads. */
    private static Optional<Workload> impliedWorkload(Op op) {
        return switch (op.f()) {
            case SEND -> Optional.of(Workload.PRODUCER);
            case POLL -> Optional.of(Workload.CONSUMER);
            default -> Optional.empty();
        };
    }

    private void trackProcess(Workload workload, List<Op> ops, Op loadEnd) {
        List<String> keys = ops.stream()
                .flatMap(op -> op.mops().stream())
                .filter(Mop.AtOffset.class::isInstance)
                .map(mop -> ((Mop.AtOffset) mop).key())
                .distinct()
                .toList();
        Op last = ops.get(ops.size() - 1);
        track(workload, keys, ops, last.type() == OpType.INVOKE ? loadEnd : last);
    }

    /** Records the stalls up to {@code end}. Returns, per partition, the last operation that made progress. */
    private Map<String, Op> track(Workload workload, List<String> keys, List<Op> ops, Op end) {
        Map<String, Op> last = new HashMap<>();
        Map<String, Long> offsets = new HashMap<>();
        for (Op op : ops) {
            for (Mop mop : op.mops()) {
                if (mop instanceof Mop.AtOffset at
                        && isProgress(workload, op, at)
                        && !Objects.equals(offsets.put(at.key(), at.offset()), at.offset())) {
                    add(new Lane(workload, at.key()), new Stall(last.getOrDefault(at.key(), ops.get(0)), op));
                    last.put(at.key(), op);
                }
            }
        }
        keys.forEach(key -> add(new Lane(workload, key), new Stall(last.getOrDefault(key, ops.get(0)), end)));
        return last;
    }

    /** The periods between the successful sends of each client, which changes its process after an unknown outcome. */
    private static List<Stall> pauses(List<Op> ops, Op end) {
        List<Stall> found = new ArrayList<>();
        Map<Integer, Op> since = new HashMap<>();
        Deque<Op> replaced = new ArrayDeque<>();
        for (Op op : ops) {
            Op last = since.computeIfAbsent(op.process(), added -> replaced.isEmpty() ? op : replaced.remove());
            if (op.f() == Act.SEND && op.type() == OpType.OK) {
                found.add(new Stall(last, op));
                since.put(op.process(), op);
            } else if (op.f() == Act.SEND && op.type() == OpType.INFO) {
                replaced.add(last);
                since.remove(op.process());
            }
        }
        since.values().forEach(last -> found.add(new Stall(last, end)));
        return found;
    }

    private static boolean isProgress(Workload workload, Op op, Mop mop) {
        return mop instanceof Mop.Send send
                ? send.outcome() == SendOutcome.ACKED
                : op.type() == OpType.OK
                        && !workload.isTransform()
                        && op.f() == (workload.isGroup() ? Act.COMMIT : workload.isQueue() ? Act.RECEIVE : Act.POLL);
    }

    private void add(Lane lane, Stall stall) {
        List<Stall> known = stalls.computeIfAbsent(lane, none -> new ArrayList<>());
        if (stall.nanos() > 0) {
            known.add(stall);
        }
    }

    public List<FaultWindow> faults() {
        return faults;
    }

    /** Ordered by workload, then partition. */
    public List<Lane> lanes() {
        return List.copyOf(stalls.keySet());
    }

    /** Stalls of different clients can overlap. */
    public Stream<Stall> stalls(Lane lane) {
        return stalls.getOrDefault(lane, List.of()).stream();
    }

    /** The longest stall that overlaps the fault, counted from the fault's start at the earliest. */
    public long outageNanos(FaultWindow window, Lane lane) {
        return longestNanos(window, stalls(lane));
    }

    /**
     * As {@link #outageNanos}, until each client of the workload has written to any partition. The outage of transfers
     * also includes the time until their random choice has reached every partition.
     */
    long pauseNanos(FaultWindow window, Workload workload) {
        return longestNanos(window, pauses.getOrDefault(workload, List.of()).stream());
    }

    private static long longestNanos(FaultWindow window, Stream<Stall> stalls) {
        return stalls.filter(stall ->
                        window.overlaps(stall.from().tNanos(), stall.to().tNanos()))
                .mapToLong(stall -> stall.to().tNanos()
                        - Math.max(stall.from().tNanos(), window.start().tNanos()))
                .max()
                .orElse(0);
    }

    /** The longest stall that was still going on when a survivable fault ended, after the failover target passed. */
    public Optional<Stall> neverResumed(FaultWindow window, Lane lane) {
        long end = window.end().tNanos();
        long since = end - TARGET_NANOS - (lane.workload().rebalances() ? SESSION_TIMEOUT_NANOS : 0);
        if (window.injected().tNanos() > since
                || faults.stream().anyMatch(any -> !any.fault().survivable() && any.overlaps(since, end))) {
            return Optional.empty();
        }
        return stalls(lane)
                .filter(stall -> stall.from().tNanos() <= since && stall.to().tNanos() >= end)
                .max(Comparator.comparingLong(Stall::nanos));
    }

    void check(IndexedHistory history, Findings findings) {
        for (Op op : history.ops(Act.OUTAGE)) {
            findings.add(AnomalyKind.UNAVAILABLE, ((Mop.Failure) op.mops().getFirst()).message(), List.of(op.idx()));
        }
        for (FaultWindow window : faults) {
            for (Lane lane : lanes()) {
                neverResumed(window, lane)
                        .ifPresent(stall -> findings.add(
                                AnomalyKind.UNAVAILABLE,
                                String.format(
                                        Locale.ROOT,
                                        "%s (%s) made no progress from %.1f s until the %s ended at %.1f s",
                                        lane.key(),
                                        lane.workload(),
                                        stall.from().tNanos() / 1e9,
                                        window.label(),
                                        window.end().tNanos() / 1e9),
                                List.of(
                                        stall.from().idx(),
                                        window.injected().idx(),
                                        window.end().idx(),
                                        stall.to().idx())));
            }
        }
        // Needs declared workloads: only then is the driver known to wait for progress before the final read.
        if (history.finalRead().isPresent() && history.declaresWorkloads()) {
            long healed = faults.stream()
                    .mapToLong(window -> window.end().idx())
                    .max()
                    .orElse(-1);
            for (Lane lane : lanes()) {
                Op last = lastProgress.get(lane);
                if (last == null || last.idx() < healed) {
                    findings.add(
                            AnomalyKind.UNAVAILABLE,
                            lane.key() + " (" + lane.workload() + ") made no progress after the last fault",
                            List.of(last == null ? -1 : last.idx(), healed));
                }
            }
        }
    }
}
