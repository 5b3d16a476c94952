package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Mop.SendOutcome;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** A history indexed by partition, built in one pass. */
final class IndexedHistory {
    /** The end offset that a client received, and the minimum that is consistent with earlier operations. */
    record ReportedEnd(long idx, String key, long end, long minEnd) {}

    private final List<Op> ops;
    private final Map<String, PartitionHistory> partitions = new TreeMap<>();
    private final Map<Integer, Workload> workloads = new TreeMap<>();
    private final List<ReportedEnd> reportedEnds = new ArrayList<>();
    /** For each process with an end offset request in flight, the minimum valid result per partition. */
    private final Map<Integer, Map<String, Long>> minEndsByProcess = new TreeMap<>();

    private final Optional<FinalRead> finalRead;
    private final Optional<Mop.Expectation> expectation;

    /** @throws IllegalArgumentException if the history is malformed */
    IndexedHistory(List<Op> ops) {
        this.ops = List.copyOf(ops);
        this.finalRead = FinalRead.of(this.ops);
        this.expectation = ops(Act.EXPECT).stream()
                .flatMap(op -> op.mops().stream())
                .map(Mop.Expectation.class::cast)
                .findFirst();
        this.ops.forEach(this::index);
    }

    private void index(Op op) {
        switch (op.f()) {
            case SEND -> indexSend(op);
            case CLIENT -> op.mops().forEach(mop -> workloads.put(op.process(), ((Mop.Client) mop).workload()));
            case POLL, RECEIVE, DEAD_LETTERS -> indexPoll(op);
            case END_OFFSETS -> indexEndOffsets(op);
            default -> {
                // Other checks read the remaining operations.
            }
        }
    }

    private void indexSend(Op op) {
        for (Mop mop : op.mops()) {
            if (!(mop instanceof Mop.Send send)) {
                throw new IllegalArgumentException(
                        "op " + op.idx() + " is a send but contains another kind of operation: " + mop);
            }
            PartitionHistory partition = partition(send.key());
            if (op.type() == OpType.INVOKE) {
                partition.invoked(op.process(), send.value(), op.idx());
            } else {
                SendOutcome outcome = op.type() == OpType.FAIL ? SendOutcome.NOT_APPLIED : send.outcome();
                partition.ended(send.value(), outcome, send.offset(), op.idx());
            }
        }
    }

    private void indexPoll(Op op) {
        if (op.type() == OpType.OK) {
            boolean last = finalRead
                    .filter(finalRead -> finalRead.process() == op.process())
                    .isPresent();
            op.mops().stream().filter(Mop.Read.class::isInstance).forEach(mop -> {
                Mop.Read read = (Mop.Read) mop;
                PartitionHistory partition = partition(read.key());
                partition.read(read.offset(), read.value(), op.idx());
                if (last) {
                    partition.readFinally(read.offset(), read.value());
                }
            });
        }
    }

    private void indexEndOffsets(Op op) {
        if (op.type() == OpType.INVOKE) {
            Map<String, Long> minEnds = new TreeMap<>();
            partitions.forEach((key, partition) -> minEnds.put(key, partition.minEnd()));
            minEndsByProcess.put(op.process(), minEnds);
            return;
        }
        Map<String, Long> minEnds = minEndsByProcess.remove(op.process());
        if (op.type() == OpType.OK && minEnds != null) {
            op.mops().forEach(mop -> {
                Mop.Position end = (Mop.Position) mop;
                reportedEnds.add(
                        new ReportedEnd(op.idx(), end.key(), end.offset(), minEnds.getOrDefault(end.key(), 0L)));
            });
        }
    }

    private PartitionHistory partition(String key) {
        return partitions.computeIfAbsent(key, PartitionHistory::new);
    }

    List<Op> ops() {
        return ops;
    }

    Collection<PartitionHistory> partitions() {
        return Collections.unmodifiableCollection(partitions.values());
    }

    PartitionHistory of(String key) {
        PartitionHistory found = partitions.get(key);
        return found == null ? new PartitionHistory(key) : found;
    }

    List<ReportedEnd> reportedEnds() {
        return Collections.unmodifiableList(reportedEnds);
    }

    Optional<FinalRead> finalRead() {
        return finalRead;
    }

    /** The scenario's requirements; empty if the history declares none. */
    Optional<Mop.Expectation> expectation() {
        return expectation;
    }

    /** The workload of the operation's process; empty if the process declared none. */
    Optional<Workload> workload(Op op) {
        return Optional.ofNullable(workloads.get(op.process()));
    }

    /** All declared workloads. */
    Set<Workload> workloads() {
        return new TreeSet<>(workloads.values());
    }

    boolean declaresWorkloads() {
        return !workloads.isEmpty();
    }

    boolean has(Mop.Rule rule) {
        return expectation.filter(expected -> expected.rules().contains(rule)).isPresent();
    }

    /** The offsets of an operation that consists of positions, by partition. */
    static Map<String, Long> positions(Op op) {
        Map<String, Long> offsets = new TreeMap<>();
        op.mops().forEach(mop -> {
            Mop.Position position = (Mop.Position) mop;
            offsets.put(position.key(), position.offset());
        });
        return offsets;
    }

    /** The operations of one kind, in time order. */
    List<Op> ops(Act f) {
        return ops.stream().filter(op -> op.f() == f).toList();
    }
}
