package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs all checks on a history. Stateless. */
public final class HistoryChecker {
    private HistoryChecker() {}

    /**
     * Checks a whole run.
     *
     * @param legal the anomalies that the run's settings allow, such as lost writes with acks=1
     * @throws IllegalArgumentException if the history is malformed
     */
    public static Verdict check(List<Op> ops, Collection<AnomalyKind> legal) {
        IndexedHistory history = new IndexedHistory(ops);
        Statistics statistics = new Statistics(ops);
        Findings findings = new Findings();
        LogContents.check(history, findings);
        Losses.check(history, findings);
        PollOrder.check(history, findings);
        SendOrder.check(history, findings);
        PartitionEnds.check(history, findings);
        ReplicaContents.check(history, findings);
        Groups.check(history, findings);
        Optional<String> transactions = Transactions.check(history, findings);
        List<String> queues = QueueRules.check(history, findings);
        Optional<String> kv = KvRules.check(ops, findings);
        Availability availability = new Availability(history);
        availability.check(history, findings);
        Expectations.check(history, statistics, findings);
        Vacuity.check(history, statistics, findings);
        Map<AnomalyKind, Integer> counts = new EnumMap<>(AnomalyKind.class);
        Map<AnomalyKind, Integer> expected = new EnumMap<>(AnomalyKind.class);
        Map<AnomalyKind, Integer> allowed = new EnumMap<>(AnomalyKind.class);
        findings.counts().forEach((kind, count) -> {
            if (legal.contains(kind)) {
                allowed.put(kind, count);
            } else if (history.has(Mop.Rule.LOSS_EXPECTED) && Expectations.LOSS.contains(kind)) {
                expected.put(kind, count);
            } else {
                counts.put(kind, count);
            }
        });
        List<Anomaly> examples = findings.examples().stream()
                .filter(anomaly -> !legal.contains(anomaly.kind()))
                .toList();
        return new Verdict(
                counts,
                expected,
                allowed,
                Coverage.searched(history, findings),
                examples,
                Setup.of(history),
                statistics,
                availability,
                new Stalls(history, availability),
                new ClientErrors(history),
                transactions,
                queues,
                kv);
    }
}
