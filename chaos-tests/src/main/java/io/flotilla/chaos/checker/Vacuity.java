package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import java.util.List;

/** Rejects a run that proves nothing: too few faults, too little load during them, or no final read or digests. */
final class Vacuity {
    private static final int OK_SENDS_MIN = 100;

    private final IndexedHistory history;
    private final Statistics statistics;
    private final Findings findings;

    private Vacuity(IndexedHistory history, Statistics statistics, Findings findings) {
        this.history = history;
        this.statistics = statistics;
        this.findings = findings;
    }

    static void check(IndexedHistory history, Statistics statistics, Findings findings) {
        Vacuity vacuity = new Vacuity(history, statistics, findings);
        vacuity.checkLoad();
        history.expectation()
                .ifPresentOrElse(vacuity::checkFaults, () -> vacuity.add("the history declares no expectations"));
        history.finalRead().ifPresentOrElse(vacuity::checkFinalRead, () -> vacuity.add("no final read after healing"));
        if (history.ops(Act.DIGEST).stream().noneMatch(op -> op.type() == OpType.OK)) {
            vacuity.add("no replica comparison after healing");
        }
    }

    private void checkLoad() {
        if (statistics.okSendsDuringFaults() < OK_SENDS_MIN) {
            add(statistics.okSendsDuringFaults() + " sends succeeded during faults; at least " + OK_SENDS_MIN
                    + " required");
        }
        if (statistics.unknownDuringFaults() == 0 && !history.has(Mop.Rule.UNKNOWN_OUTCOMES_OPTIONAL)) {
            add("no record had an unknown outcome during a fault: the faults hit no in-flight request");
        }
    }

    private void checkFaults(Mop.Expectation required) {
        checkCount("faults were injected", FaultWindow.of(history.ops()).size(), required.faults());
        checkCount("nodes were killed", statistics.kills(), required.kills());
        checkCount(
                "changes of a partition's leader",
                statistics.partitionLeaderChanges(),
                required.partitionLeaderChanges());
        checkCount("changes of the active controller", statistics.controllerChanges(), required.controllerChanges());
    }

    private void checkCount(String what, int count, int required) {
        if (count < required) {
            add(what + ": " + count + "; at least " + required + " required");
        }
    }

    private void checkFinalRead(FinalRead finalRead) {
        List<Act> faults = List.of(Act.FAULT, Act.FAULT_END, Act.KILL, Act.START, Act.HEAL);
        history.ops().stream()
                .filter(op -> faults.contains(op.f()) && op.idx() > finalRead.beganAt())
                .map(Op::idx)
                .findFirst()
                .ifPresent(idx -> add("the final reader (process " + finalRead.process() + ") began in op "
                        + finalRead.beganAt() + ", before the fault of op " + idx));
        history.partitions().stream()
                .map(PartitionHistory::key)
                .filter(key -> !finalRead.ends().containsKey(key))
                .forEach(key -> add("the final reader did not report reading " + key));
    }

    private void add(String text) {
        findings.add(AnomalyKind.VACUOUS, text);
    }
}
