package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Mop.Fate;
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
final class Facts {
    /** The end offset that a client received, and the minimum that is consistent with earlier operations. */
    record ToldEnd(long idx, String key, long end, long leastEnd) {}

    private final List<Op> ops;
    private final Map<String, PartitionFacts> partitions = new TreeMap<>();
    private final Map<Integer, Workload> workloads = new TreeMap<>();
    private final List<ToldEnd> toldEnds = new ArrayList<>();
    /** For each process with an end offset request in flight, the minimum valid result per partition. */
    private final Map<Integer, Map<String, Long>> askedEnds = new TreeMap<>();

    private final Optional<FinalReading> finalReading;
    private final Optional<Mop.Expectation> expectation;

    /** @throws IllegalArgumentException if the history is malformed */
    Facts(List<Op> ops) {
        this.ops = List.copyOf(ops);
        this.finalReading = FinalReading.of(this.ops);
        this.expectation = ops(Act.EXPECT).stream()
                .flatMap(op -> op.mops().stream())
                .map(Mop.Expectation.class::cast)
                .findFirst();
        this.ops.forEach(this::take);
    }

    private void take(Op op) {
        switch (op.f()) {
            case SEND -> takeSend(op);
            case CLIENT -> op.mops().forEach(mop -> workloads.put(op.process(), ((Mop.Client) mop).workload()));
            case POLL -> takePoll(op);
            case END_OFFSETS -> takeEndOffsets(op);
            default -> {
                // Other checks read the remaining operations.
            }
        }
    }

    private void takeSend(Op op) {
        for (Mop mop : op.mops()) {
            if (!(mop instanceof Mop.Send send)) {
                throw new IllegalArgumentException(
                        "op " + op.idx() + " is a send but contains another kind of operation: " + mop);
            }
            PartitionFacts partition = partition(send.key());
            if (op.type() == OpType.INVOKE) {
                partition.invoked(op.process(), send.value(), op.idx());
            } else {
                Fate fate = op.type() == OpType.FAIL ? Fate.NOT_APPLIED : send.fate();
                partition.ended(send.value(), fate, send.offset(), op.idx());
            }
        }
    }

    private void takePoll(Op op) {
        if (op.type() == OpType.OK) {
            boolean last = finalReading
                    .filter(reading -> reading.process() == op.process())
                    .isPresent();
            op.mops().forEach(mop -> {
                Mop.Read read = (Mop.Read) mop;
                PartitionFacts partition = partition(read.key());
                partition.read(read.offset(), read.value(), op.idx());
                if (last) {
                    partition.readFinally(read.offset(), read.value());
                }
            });
        }
    }

    private void takeEndOffsets(Op op) {
        if (op.type() == OpType.INVOKE) {
            Map<String, Long> least = new TreeMap<>();
            partitions.forEach((key, partition) -> least.put(key, partition.leastEnd()));
            askedEnds.put(op.process(), least);
            return;
        }
        Map<String, Long> least = askedEnds.remove(op.process());
        if (op.type() == OpType.OK && least != null) {
            op.mops().forEach(mop -> {
                Mop.Position end = (Mop.Position) mop;
                toldEnds.add(new ToldEnd(op.idx(), end.key(), end.offset(), least.getOrDefault(end.key(), 0L)));
            });
        }
    }

    private PartitionFacts partition(String key) {
        return partitions.computeIfAbsent(key, PartitionFacts::new);
    }

    List<Op> ops() {
        return ops;
    }

    Collection<PartitionFacts> partitions() {
        return Collections.unmodifiableCollection(partitions.values());
    }

    PartitionFacts of(String key) {
        PartitionFacts found = partitions.get(key);
        return found == null ? new PartitionFacts(key) : found;
    }

    List<ToldEnd> toldEnds() {
        return Collections.unmodifiableList(toldEnds);
    }

    /** The final read after healing; empty if the history has none. */
    Optional<FinalReading> finalReading() {
        return finalReading;
    }

    /** The scenario's requirements; empty if the history declares none. */
    Optional<Mop.Expectation> expectation() {
        return expectation;
    }

    /** Empty if the operation's process declared none. */
    Optional<Workload> workload(Op op) {
        return Optional.ofNullable(workloads.get(op.process()));
    }

    /** All declared workloads. */
    Set<Workload> workloads() {
        return new TreeSet<>(workloads.values());
    }

    /** Excludes the hasty senders, which are meant to time out. */
    List<Op> clientErrors() {
        return ops(Act.ERROR).stream()
                .filter(op -> workloads.get(op.process()) != Workload.HASTY)
                .toList();
    }

    boolean has(Mop.Rule rule) {
        return expectation.filter(expected -> expected.rules().contains(rule)).isPresent();
    }

    /** The operations of one kind, in time order. */
    List<Op> ops(Act f) {
        return ops.stream().filter(op -> op.f() == f).toList();
    }
}
