package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.Workload;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks a scenario's limits on leader changes and client errors, and that an expected loss happened. */
final class Expectations {
    /** The anomalies that result when a log loses its tail and reuses the offsets. */
    static final Set<AnomalyKind> LOSS = Set.of(
            AnomalyKind.LOST_WRITE,
            AnomalyKind.UNSEEN,
            AnomalyKind.INCONSISTENT_OFFSETS,
            AnomalyKind.NONMONOTONIC_SEND,
            AnomalyKind.REALTIME_ORDER,
            AnomalyKind.END_OFFSET,
            AnomalyKind.GROUP_REWIND);

    private Expectations() {}

    /** Call after {@link Losses}, whose findings show whether an expected loss happened. */
    static void check(IndexedHistory history, Statistics statistics, Findings findings) {
        history.expectation().ifPresent(expected -> {
            checkChanges(
                    "a partition's leader",
                    statistics.partitionLeaderChanges(),
                    expected.maxPartitionLeaderChanges(),
                    history,
                    findings);
            checkChanges(
                    "the active controller",
                    statistics.controllerChanges(),
                    expected.maxControllerChanges(),
                    history,
                    findings);
        });
        if (history.has(Mop.Rule.NO_ELECTIONS)) {
            checkNoElections(history, findings);
        }
        if (history.has(Mop.Rule.NO_CLIENT_ERRORS)) {
            for (Op op : history.ops(Act.ERROR)) {
                if (history.workload(op).filter(Workload.HASTY::equals).isPresent()) {
                    continue; // configured to time out
                }
                findings.add(
                        AnomalyKind.CLIENT_ERROR,
                        "process " + op.process()
                                + history.workload(op)
                                        .map(workload -> " (" + workload + ")")
                                        .orElse("") + " in op " + op.idx() + ": "
                                + ((Mop.Failure) op.mops().get(0)).message(),
                        List.of(op.idx()));
            }
        }
        if (history.has(Mop.Rule.LOSS_EXPECTED)
                && Collections.disjoint(
                        findings.counts().keySet(), Set.of(AnomalyKind.LOST_WRITE, AnomalyKind.UNSEEN))) {
            findings.add(AnomalyKind.VACUOUS, "the scenario expects a loss, but no record was lost");
        }
    }

    private static void checkNoElections(IndexedHistory history, Findings findings) {
        Map<String, Mop.Leader> leaders = new HashMap<>();
        for (Op op : history.ops(Act.LEADER)) {
            for (Mop mop : op.mops()) {
                Mop.Leader now = (Mop.Leader) mop;
                Mop.Leader before = leaders.put(now.key(), now);
                if (before != null && !before.equals(now)) {
                    findings.add(
                            AnomalyKind.FLAPPING, before + " became " + now + " without a fault", List.of(op.idx()));
                }
            }
        }
    }

    private static void checkChanges(String role, int changes, int max, IndexedHistory history, Findings findings) {
        if (changes > max) {
            findings.add(
                    AnomalyKind.FLAPPING,
                    "changes of " + role + ": " + changes + "; at most " + max + " allowed",
                    history.ops(Act.LEADER).stream().map(Op::idx).toList());
        }
    }
}
