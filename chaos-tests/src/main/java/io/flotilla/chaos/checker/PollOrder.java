package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Checks that a consumer with assigned partitions receives each record once and in order from its start offset. */
final class PollOrder {
    private final IndexedHistory history;
    private final Findings findings;
    /** By process and partition, the {@link PartitionHistory#indexOf index} of the record that must be read next. */
    private final Map<Integer, Map<String, Integer>> nextIndexes = new TreeMap<>();

    private final Map<Integer, Map<String, Long>> lastPolls = new TreeMap<>();

    private PollOrder(IndexedHistory history, Findings findings) {
        this.history = history;
        this.findings = findings;
    }

    static void check(IndexedHistory history, Findings findings) {
        PollOrder order = new PollOrder(history, findings);
        for (Op op : history.ops()) {
            if (op.type() != OpType.OK
                    || history.workload(op).filter(Workload::rebalances).isPresent()) {
                continue;
            }
            switch (op.f()) {
                case ASSIGN -> order.assign(op);
                case POLL -> order.poll(op);
                default -> {
                    // Other operations do not move a consumer.
                }
            }
        }
    }

    private void assign(Op op) {
        Map<String, Integer> next = new TreeMap<>();
        op.mops().forEach(mop -> {
            Mop.Position start = (Mop.Position) mop;
            next.put(start.key(), history.of(start.key()).indexOf(start.offset()));
        });
        nextIndexes.put(op.process(), next);
    }

    private void poll(Op op) {
        Map<String, Integer> next = nextIndexes.computeIfAbsent(op.process(), none -> new TreeMap<>());
        for (Mop mop : op.mops()) {
            Mop.Read read = (Mop.Read) mop;
            int index = history.of(read.key()).indexOf(read.offset());
            Long previous = lastPolls
                    .computeIfAbsent(op.process(), none -> new TreeMap<>())
                    .put(read.key(), op.idx());
            Integer expected = next.put(read.key(), index + 1);
            if (expected != null && index != expected) {
                findings.add(
                        index > expected ? AnomalyKind.POLL_SKIP : AnomalyKind.NONMONOTONIC_POLL,
                        read.key() + " process " + op.process() + " in op " + op.idx() + " read value " + read.value()
                                + " at " + read.offset() + ", " + Math.abs(index - expected) + " known records "
                                + (index > expected ? "too far" : "back"),
                        List.of(previous == null ? -1 : previous, op.idx()));
            }
        }
    }
}
