package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.OpType;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts over a history, computed in one pass.
 *
 * <p>A fault lasts from its injection until every replica is in sync again.
 */
public final class Statistics {
    private long acked;
    private long notApplied;
    private long unknown;
    private long reads;
    private long unknownDuringFaults;
    private long okSendsDuringFaults;
    private int kills;
    private int partitionLeaderChanges;
    private int controllerChanges;
    private boolean inFault;
    private long startedNanos = -1;
    private long longestRecoveryNanos;
    private final Map<String, Integer> leaders = new TreeMap<>();

    Statistics(List<Op> ops) {
        ops.forEach(this::count);
    }

    private void count(Op op) {
        switch (op.f()) {
            case SEND -> countSend(op);
            case POLL -> reads += op.mops().size();
            case KILL -> countKill(op);
            case FAULT -> inFault = op.type() != OpType.FAIL;
            case START -> startedNanos = op.tNanos();
            case HEAL -> countHeal(op);
            case LEADER -> op.mops().forEach(mop -> countLeader((Mop.Leader) mop));
            default -> {
                // Not counted.
            }
        }
    }

    private void countSend(Op op) {
        if (op.type() == OpType.INVOKE) {
            return;
        }
        if (op.type() == OpType.OK && inFault) {
            okSendsDuringFaults++;
        }
        for (Mop mop : op.mops()) {
            Mop.Send send = (Mop.Send) mop;
            switch (send.outcome()) {
                case ACKED -> acked++;
                case NOT_APPLIED -> notApplied++;
                case UNKNOWN -> {
                    unknown++;
                    unknownDuringFaults += inFault ? 1 : 0;
                }
            }
        }
    }

    private void countKill(Op op) {
        if (op.type() == OpType.INVOKE) {
            inFault = true;
        } else if (op.type() == OpType.OK) {
            kills++;
        }
    }

    private void countHeal(Op op) {
        if (op.type() == OpType.OK) {
            inFault = false;
            if (startedNanos >= 0) {
                longestRecoveryNanos = Math.max(longestRecoveryNanos, op.tNanos() - startedNanos);
            }
        }
    }

    private void countLeader(Mop.Leader observed) {
        if (observed.node() < 0) {
            return;
        }
        @Nullable Integer before = leaders.put(observed.key(), observed.node());
        if (before != null && before != observed.node()) {
            if (observed.key().equals(Mop.Leader.CONTROLLER)) {
                controllerChanges++;
            } else {
                partitionLeaderChanges++;
            }
        }
    }

    public long acked() {
        return acked;
    }

    /** Records that were definitely not written. */
    public long notApplied() {
        return notApplied;
    }

    /** Records with an unknown outcome. */
    public long unknown() {
        return unknown;
    }

    /** Records delivered, summed over all consumers. */
    public long reads() {
        return reads;
    }

    /** Records whose send ended with an unknown outcome during a fault. */
    public long unknownDuringFaults() {
        return unknownDuringFaults;
    }

    /** Send operations that succeeded during a fault. */
    public long okSendsDuringFaults() {
        return okSendsDuringFaults;
    }

    public int kills() {
        return kills;
    }

    public int partitionLeaderChanges() {
        return partitionLeaderChanges;
    }

    public int controllerChanges() {
        return controllerChanges;
    }

    /** The longest time from a node's start until every replica was in sync. */
    public long longestRecoveryNanos() {
        return longestRecoveryNanos;
    }
}
