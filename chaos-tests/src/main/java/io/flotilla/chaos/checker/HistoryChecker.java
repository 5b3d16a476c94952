package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Runs all checks on a history, in O(n log n) time. Stateless. */
public final class HistoryChecker {
    private HistoryChecker() {}

    /**
     * Checks a whole run.
     *
     * @param legal the anomalies that the run's settings allow, such as lost writes with acks=1
     * @throws IllegalArgumentException if the history is malformed
     */
    public static Verdict check(List<Op> ops, Collection<AnomalyKind> legal) {
        Facts facts = new Facts(ops);
        Statistics statistics = new Statistics(ops);
        Findings findings = new Findings();
        LogContents.check(facts, findings);
        Losses.check(facts, findings);
        PollOrder.check(facts, findings);
        SendOrder.check(facts, findings);
        PartitionEnds.check(facts, findings);
        ReplicaContents.check(facts, findings);
        Groups.check(facts, findings);
        Availability availability = new Availability(facts);
        availability.check(facts, findings);
        Expectations.check(facts, statistics, findings);
        Vacuity.check(facts, statistics, findings);
        Map<AnomalyKind, Integer> counts = new EnumMap<>(AnomalyKind.class);
        Map<AnomalyKind, Integer> expected = new EnumMap<>(AnomalyKind.class);
        findings.counts().forEach((kind, count) -> {
            if (!legal.contains(kind)) {
                (facts.has(Mop.Rule.LOSS_EXPECTED) && Expectations.LOSS.contains(kind) ? expected : counts)
                        .put(kind, count);
            }
        });
        List<Anomaly> examples = findings.examples().stream()
                .filter(anomaly -> !legal.contains(anomaly.kind()))
                .toList();
        return new Verdict(counts, expected, examples, statistics, availability, facts.clientErrors());
    }
}
