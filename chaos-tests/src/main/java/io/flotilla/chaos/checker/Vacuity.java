package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import java.util.List;

/** Rejects a run that proves nothing: too few faults, too little load during them, or no final read or digests. */
final class Vacuity {
    private static final int OK_SENDS_MIN = 100;

    private final Facts facts;
    private final Statistics statistics;
    private final Findings findings;

    private Vacuity(Facts facts, Statistics statistics, Findings findings) {
        this.facts = facts;
        this.statistics = statistics;
        this.findings = findings;
    }

    static void check(Facts facts, Statistics statistics, Findings findings) {
        Vacuity vacuity = new Vacuity(facts, statistics, findings);
        vacuity.checkLoad();
        facts.expectation()
                .ifPresentOrElse(vacuity::checkFaults, () -> vacuity.add("the history declares no expectations"));
        facts.finalReading()
                .ifPresentOrElse(vacuity::checkFinalReading, () -> vacuity.add("no final read after healing"));
        if (facts.ops(Act.DIGEST).stream().noneMatch(op -> op.type() == OpType.OK)) {
            vacuity.add("no replica comparison after healing");
        }
    }

    private void checkLoad() {
        if (statistics.okSendsDuringFaults() < OK_SENDS_MIN) {
            add(statistics.okSendsDuringFaults() + " sends succeeded during faults; at least " + OK_SENDS_MIN
                    + " required");
        }
        if (statistics.unknownDuringFaults() == 0 && !facts.has(Mop.Rule.UNKNOWN_OUTCOMES_OPTIONAL)) {
            add("no record had an unknown outcome during a fault: the faults hit no in-flight request");
        }
    }

    private void checkFaults(Mop.Expectation least) {
        checkCount("faults were injected", FaultWindow.of(facts.ops()).size(), least.faults());
        checkCount("nodes were killed", statistics.kills(), least.kills());
        checkCount(
                "changes of a partition's leader", statistics.partitionLeaderChanges(), least.partitionLeaderChanges());
        checkCount("changes of the active controller", statistics.controllerChanges(), least.controllerChanges());
    }

    private void checkCount(String what, int count, int least) {
        if (count < least) {
            add(what + ": " + count + "; at least " + least + " required");
        }
    }

    private void checkFinalReading(FinalReading reading) {
        List<Act> faults = List.of(Act.FAULT, Act.FAULT_END, Act.KILL, Act.START, Act.HEAL);
        facts.ops().stream()
                .filter(op -> faults.contains(op.f()) && op.idx() > reading.beganAt())
                .map(Op::idx)
                .findFirst()
                .ifPresent(idx -> add("the final reader (process " + reading.process() + ") began in op "
                        + reading.beganAt() + ", before the fault of op " + idx));
        facts.partitions().stream()
                .map(PartitionFacts::key)
                .filter(key -> !reading.ends().containsKey(key))
                .forEach(key -> add("the final reader did not report reading " + key));
    }

    private void add(String text) {
        findings.add(AnomalyKind.VACUOUS, text);
    }
}
