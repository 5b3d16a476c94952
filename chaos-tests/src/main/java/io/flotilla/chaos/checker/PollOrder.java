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
    private final Facts facts;
    private final Findings findings;
    /** By process and partition, the index among known records of the one that must come next. */
    private final Map<Integer, Map<String, Integer>> nexts = new TreeMap<>();

    private final Map<Integer, Map<String, Long>> lastPolls = new TreeMap<>();

    private PollOrder(Facts facts, Findings findings) {
        this.facts = facts;
        this.findings = findings;
    }

    static void check(Facts facts, Findings findings) {
        PollOrder order = new PollOrder(facts, findings);
        for (Op op : facts.ops()) {
            if (op.type() != OpType.OK
                    || facts.workload(op).filter(Workload::isGroup).isPresent()) {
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
            next.put(start.key(), facts.of(start.key()).place(start.offset()));
        });
        nexts.put(op.process(), next);
    }

    private void poll(Op op) {
        Map<String, Integer> next = nexts.computeIfAbsent(op.process(), none -> new TreeMap<>());
        for (Mop mop : op.mops()) {
            Mop.Read read = (Mop.Read) mop;
            int place = facts.of(read.key()).place(read.offset());
            Long previous = lastPolls
                    .computeIfAbsent(op.process(), none -> new TreeMap<>())
                    .put(read.key(), op.idx());
            Integer expected = next.put(read.key(), place + 1);
            if (expected != null && place != expected) {
                findings.add(
                        place > expected ? AnomalyKind.POLL_SKIP : AnomalyKind.NONMONOTONIC_POLL,
                        read.key() + " process " + op.process() + " in op " + op.idx() + " read value " + read.value()
                                + " at " + read.offset() + ", " + Math.abs(place - expected) + " known records "
                                + (place > expected ? "too far" : "back"),
                        List.of(previous == null ? -1 : previous, op.idx()));
            }
        }
    }
}
