package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** One SEND of a transactional workload, with the events that its process recorded until it completed. */
final class Transaction {
    private final Workload workload;
    private final Op invocation;
    private final List<Mop.Read> inputs;
    private final Map<Act, Op> events = new EnumMap<>(Act.class);

    private Transaction(Workload workload, Op invocation, List<Mop.Read> inputs) {
        this.workload = workload;
        this.invocation = invocation;
        this.inputs = inputs;
    }

    /** The history's transactions, in the order of invocation. */
    static List<Transaction> all(IndexedHistory history) {
        List<Transaction> all = new ArrayList<>();
        Map<Integer, Transaction> open = new HashMap<>();
        Map<Integer, List<Mop.Read>> lastPolls = new HashMap<>();
        for (Op op : history.ops()) {
            Workload workload =
                    history.workload(op).filter(Workload::isTransactional).orElse(null);
            Transaction current = open.get(op.process());
            if (workload != null && op.f() == Act.SEND && op.type() == OpType.INVOKE) {
                current = new Transaction(workload, op, lastPolls.getOrDefault(op.process(), List.of()));
                open.put(op.process(), current);
                all.add(current);
            } else if (current != null) {
                current.events.put(op.f(), op);
                if (op.f() == Act.SEND) {
                    open.remove(op.process());
                }
            } else if (workload != null && op.f() == Act.POLL) {
                lastPolls.put(
                        op.process(),
                        op.mops().stream().map(Mop.Read.class::cast).toList());
            }
        }
        return all;
    }

    Workload workload() {
        return workload;
    }

    /** The records of the process's preceding poll, whose offsets a transform commits in this transaction. */
    List<Mop.Read> inputs() {
        return inputs;
    }

    List<Mop.Send> records() {
        return invocation.mops().stream().map(Mop.Send.class::cast).toList();
    }

    /** The records that the final read returned. */
    List<Mop.Send> visibleRecords(IndexedHistory history) {
        return records().stream()
                .filter(send -> history.of(send.key()).wasFinallyRead(send.value()))
                .toList();
    }

    /** INFO also if it never completed. */
    OpType outcome() {
        Op completion = events.get(Act.SEND);
        return completion == null ? OpType.INFO : completion.type();
    }

    Optional<Op> event(Act act) {
        return Optional.ofNullable(events.get(act));
    }

    List<Long> ops() {
        return Stream.concat(Stream.of(invocation), events.values().stream())
                .map(Op::idx)
                .toList();
    }

    @Override
    public String toString() {
        return "the transaction of op " + invocation.idx() + " (process " + invocation.process() + ", " + workload
                + ")";
    }
}
