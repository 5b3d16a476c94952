package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Workload;
import java.io.PrintWriter;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of checking a history.
 *
 * @param counts by kind, the number of anomalies that fail the run
 * @param expected by kind, the number of anomalies that result from a loss that the scenario expects
 * @param examples the first few anomalies of each kind
 * @param transactions how many had each outcome; empty without a transactional workload
 * @param queues for each queue workload, how many jobs had each outcome
 * @param kv how many calls of the key-value store were checked; empty without any
 */
public record Verdict(
        Map<AnomalyKind, Integer> counts,
        Map<AnomalyKind, Integer> expected,
        List<Anomaly> examples,
        Statistics statistics,
        Availability availability,
        List<Op> clientErrors,
        Optional<String> transactions,
        List<String> queues,
        Optional<String> kv) {
    private static final double SECOND = 1e9;

    public boolean holds() {
        return counts.isEmpty();
    }

    /** Prints the statistics, the anomalies and finally the verdict. */
    public void print(PrintWriter out) {
        Statistics.Gap gap = statistics.longestGap();
        out.printf(
                "acks        %,d records acknowledged, %,d unknown, %,d refused; %,d reads%n",
                statistics.acked(), statistics.unknown(), statistics.notApplied(), statistics.reads());
        transactions.ifPresent(outcomes -> out.printf("txns        %s%n", outcomes));
        queues.forEach(outcomes -> out.printf("jobs        %s%n", outcomes));
        kv.ifPresent(calls -> out.printf("kv          %s%n", calls));
        out.printf(
                "gap         longest between two acks of one partition: %.2f s (%s, at %.1f s)%n",
                gap.nanos() / SECOND, gap.key(), gap.beganNanos() / SECOND);
        out.printf("recovery    at most %.1f s from a node's start to all in sync%n", recoverySeconds());
        out.printf(
                "faults      %d kills; %,d sends succeeded during faults, %,d records with unknown outcome%n",
                statistics.kills(), statistics.okSendsDuringFaults(), statistics.unknownDuringFaults());
        out.printf(
                "leaders     %d changes of a partition's leader, %d of the active controller%n",
                statistics.partitionLeaderChanges(), statistics.controllerChanges());
        availability.faults().forEach(window -> printOutages(window, out));
        out.printf("target      %s%n", target());
        out.printf("errors      %,d reported by clients%n", clientErrors.size());
        expected.forEach((kind, count) -> out.printf("expected    %s: %,d times: %s%n", kind, count, kind.meaning()));
        counts.forEach((kind, count) -> out.printf("anomaly     %s: %,d times: %s%n", kind, count, kind.meaning()));
        examples.forEach(anomaly -> out.printf("  %s%n", anomaly));
        out.printf("verdict     %s%n", summary());
        out.flush();
    }

    /** The verdict in one line. */
    public String summary() {
        if (!holds()) {
            return "FAILS: " + counts;
        }
        int lost = expected.getOrDefault(AnomalyKind.LOST_WRITE, 0) + expected.getOrDefault(AnomalyKind.UNSEEN, 0);
        return lost == 0
                ? "HOLDS: nothing lost, duplicated or reordered, and not vacuous"
                : String.format(Locale.ROOT, "HOLDS: %,d records lost, as the scenario expects", lost);
    }

    /** Compares the longest write outage under a survivable fault with {@link Availability#TARGET_NANOS}. */
    public String target() {
        OptionalLong longest = availability.faults().stream()
                .filter(window -> window.fault().survivable())
                .flatMapToLong(window -> availability.lanes().stream()
                        .filter(lane -> lane.workload() == Workload.PRODUCER
                                || lane.workload() == Workload.PUBLISH
                                || lane.workload() == Workload.KAFKA_PRODUCER
                                || lane.workload() == Workload.TRANSFER
                                || lane.workload() == Workload.KAFKA_TRANSFER)
                        .mapToLong(lane -> availability.outageNanos(window, lane)))
                .max();
        if (longest.isEmpty()) {
            return "not applicable: no fault had to be survived";
        }
        return String.format(
                Locale.ROOT,
                "%s: writes stalled for up to %.1f s; the target is %.0f s",
                longest.getAsLong() <= Availability.TARGET_NANOS ? "met" : "MISSED",
                longest.getAsLong() / SECOND,
                Availability.TARGET_NANOS / SECOND);
    }

    private void printOutages(FaultWindow window, PrintWriter out) {
        Map<Workload, Long> longest = new EnumMap<>(Workload.class);
        availability
                .lanes()
                .forEach(lane -> longest.merge(lane.workload(), availability.outageNanos(window, lane), Math::max));
        StringJoiner outages = new StringJoiner(", ");
        longest.forEach(
                (workload, nanos) -> outages.add(String.format(Locale.ROOT, "%s %.1f s", workload, nanos / SECOND)));
        out.printf(
                "outage      %s at %.1f s for %.1f s: %s%n",
                window.label(), window.start().tNanos() / SECOND, window.nanos() / SECOND, outages);
        if (transactions.isPresent()) {
            String pauses = Stream.of(
                            Workload.PRODUCER, Workload.TRANSFER, Workload.KAFKA_PRODUCER, Workload.KAFKA_TRANSFER)
                    .filter(longest::containsKey)
                    .map(workload -> String.format(
                            Locale.ROOT, "%s %.1f s", workload, availability.pauseNanos(window, workload) / SECOND))
                    .collect(Collectors.joining(", "));
            out.printf("resumed     %s: %s%n", window.label(), pauses);
        }
    }

    private double recoverySeconds() {
        return statistics.longestRecoveryNanos() / SECOND;
    }
}
