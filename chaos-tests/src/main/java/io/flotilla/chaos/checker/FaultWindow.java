package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The time during which a fault was in effect.
 *
 * @param start the operation that began the injection
 * @param injected the operation that completed the injection
 * @param end the operation that began the removal, or the last one of the history if the fault was never removed
 */
public record FaultWindow(Mop.Fault fault, Op start, Op injected, Op end) {
    /** The injected faults, in order. A kill outside any fault counts as a fault until the node restarts. */
    static List<FaultWindow> of(List<Op> ops) {
        List<FaultWindow> windows = new ArrayList<>();
        Map<Mop, Op> invoked = new HashMap<>();
        Map<Mop, FaultWindow> active = new LinkedHashMap<>();
        for (Op op : ops) {
            boolean starts = op.f() == Act.FAULT
                    || (op.f() == Act.KILL && invoked.keySet().stream().noneMatch(Mop.Fault.class::isInstance));
            boolean ends = op.f() == Act.FAULT_END || op.f() == Act.START;
            for (Mop mop : op.mops()) {
                if (starts && op.type() == OpType.INVOKE) {
                    invoked.put(mop, op);
                } else if (starts && op.type() == OpType.OK) {
                    Mop.Fault fault = mop instanceof Mop.Node node
                            ? new Mop.Fault("kill", List.of(node.node()), "", false)
                            : (Mop.Fault) mop;
                    active.put(mop, new FaultWindow(fault, invoked.getOrDefault(mop, op), op, ops.get(ops.size() - 1)));
                } else if (starts || ends) {
                    invoked.remove(mop);
                    FaultWindow window = active.remove(mop);
                    if (window != null) {
                        windows.add(new FaultWindow(window.fault, window.start, window.injected, op));
                    }
                }
            }
        }
        windows.addAll(active.values());
        windows.sort(Comparator.comparingLong(window -> window.start.idx()));
        return windows;
    }

    public long nanos() {
        return end.tNanos() - start.tNanos();
    }

    boolean overlaps(long fromNanos, long toNanos) {
        return fromNanos < end.tNanos() && toNanos > start.tNanos();
    }

    /** For example "pause of node 2". */
    public String label() {
        return fault.nodes().isEmpty() ? fault.name() : fault.name() + " of " + nodes();
    }

    /** For example "nodes 1, 3". */
    public String nodes() {
        return fault.nodes().stream()
                .map(String::valueOf)
                .collect(Collectors.joining(", ", fault.nodes().size() == 1 ? "node " : "nodes ", ""));
    }
}
