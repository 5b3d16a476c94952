package io.flotilla.chaos.checker;

import com.google.common.base.Ascii;
import io.flotilla.chaos.history.Workload;
import java.io.PrintWriter;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of checking a history.
 *
 * @param counts by kind, the number of anomalies that fail the run
 * @param expected by kind, the number of anomalies that result from a loss that the scenario expects
 * @param allowed by kind, the number of anomalies that the caller declared legal
 * @param searched the kinds that the history can show
 * @param examples the first few anomalies of each kind
 * @param transactions how many had each outcome; empty without a transactional workload
 * @param queues for each queue workload, how many jobs had each outcome
 * @param kv how many calls of the key-value store were checked; empty without any
 */
public record Verdict(
        Map<AnomalyKind, Integer> counts,
        Map<AnomalyKind, Integer> expected,
        Map<AnomalyKind, Integer> allowed,
        Set<AnomalyKind> searched,
        List<Anomaly> examples,
        Setup setup,
        Statistics statistics,
        Availability availability,
        Stalls stalls,
        ClientErrors errors,
        Optional<String> transactions,
        List<String> queues,
        Optional<String> kv) {
    private static final double SECOND = 1e9;
    private static final int ERROR_KINDS_MAX = 10;
    private static final int MESSAGE_CHARS_MAX = 200;

    public boolean holds() {
        return counts.isEmpty();
    }

    /** Prints the statistics, the anomalies and finally the verdict. */
    public void print(PrintWriter out) {
        out.printf("build       %s%n", setup.build());
        out.printf("settings    %s%n", setup.settings());
        out.printf("host        %s%n", setup.host());
        out.printf(
                "acks        %,d records acknowledged, %,d unknown, %,d refused; %,d reads%n",
                statistics.acked(), statistics.unknown(), statistics.notApplied(), statistics.reads());
        transactions.ifPresent(outcomes -> out.printf("txns        %s%n", outcomes));
        queues.forEach(outcomes -> out.printf("jobs        %s%n", outcomes));
        kv.ifPresent(calls -> out.printf("kv          %s%n", calls));
        out.printf("recovery    at most %.1f s from a node's start to all in sync%n", recoverySeconds());
        out.printf(
                "faults      %d kills; %,d sends succeeded during faults, %,d records with unknown outcome%n",
                statistics.kills(), statistics.okSendsDuringFaults(), statistics.unknownDuringFaults());
        out.printf(
                "leaders     %d changes of a partition's leader, %d of the active controller%n",
                statistics.partitionLeaderChanges(), statistics.controllerChanges());
        availability.faults().forEach(window -> printOutages(window, out));
        printStalls(out);
        out.printf("target      %s%n", stalls.target());
        printErrors(out);
        out.printf("searched    %s%n", names(searched));
        out.printf("unsearched  %s%n", names(unsearched()));
        allowed.forEach((kind, count) -> out.printf("allowed     %s: %,d times: %s%n", kind, count, kind.meaning()));
        expected.forEach((kind, count) -> out.printf("expected    %s: %,d times: %s%n", kind, count, kind.meaning()));
        counts.forEach((kind, count) -> out.printf("anomaly     %s: %,d times: %s%n", kind, count, kind.meaning()));
        examples.forEach(anomaly -> out.printf("  %s%n", anomaly));
        out.printf("verdict     %s%n", summary());
        out.flush();
    }

    /** The verdict in one line, with what went wrong without failing the run. */
    public String summary() {
        return safety()
                + (errors.count() == 0 ? "" : String.format(Locale.ROOT, "; %,d client errors", errors.count()))
                + (stalls.missesTarget() ? "; failover target MISSED" : "");
    }

    private String safety() {
        if (!holds()) {
            return "FAILS: " + counts;
        }
        String except = allowed.isEmpty() ? "" : " only because these are allowed: " + allowed;
        int lost = expected.getOrDefault(AnomalyKind.LOST_WRITE, 0) + expected.getOrDefault(AnomalyKind.UNSEEN, 0);
        if (lost > 0) {
            return String.format(Locale.ROOT, "HOLDS%s: %,d records lost, as the scenario expects", except, lost);
        }
        return allowed.isEmpty() ? "HOLDS: nothing lost, duplicated or reordered, and not vacuous" : "HOLDS" + except;
    }

    /** The kinds that need a workload, a rule or an operation that the history lacks. */
    public Set<AnomalyKind> unsearched() {
        Set<AnomalyKind> others = EnumSet.allOf(AnomalyKind.class);
        others.removeAll(searched);
        return others;
    }

    private static String names(Set<AnomalyKind> kinds) {
        return kinds.stream().map(AnomalyKind::toString).collect(Collectors.joining(", "));
    }

    private void printStalls(PrintWriter out) {
        if (stalls.rows().isEmpty()) {
            return;
        }
        out.println("stalls      a writer's time without an acknowledgement; an acknowledged record's wait for its"
                + " reader; a reader's gap");
        out.printf("stalls      %-28s", "longest, in seconds");
        stalls.keys().forEach(key -> out.printf(" %8s", key));
        out.printf(" %8s%n", "startup");
        for (Stalls.Row row : stalls.rows()) {
            out.printf("stalls      %-28s", row);
            stalls.keys().forEach(key -> out.printf(Locale.ROOT, " %8.1f", stalls.longestNanos(row, key) / SECOND));
            out.printf(Locale.ROOT, " %8.1f%n", stalls.startupNanos(row) / SECOND);
        }
    }

    private void printErrors(PrintWriter out) {
        out.printf("errors      %s%n", errors.summary());
        errors.kinds().stream()
                .limit(ERROR_KINDS_MAX)
                .forEach(kind -> out.printf(
                        "  %,d of %s%s: %s%n",
                        kind.count(),
                        kind.workload(),
                        kind.handled() ? ", handled" : "",
                        Ascii.truncate(kind.firstMessage().replace('\n', ' '), MESSAGE_CHARS_MAX, "...")));
        if (errors.kinds().size() > ERROR_KINDS_MAX) {
            out.printf(
                    "  and %,d more kinds, which the HTML report lists%n",
                    errors.kinds().size() - ERROR_KINDS_MAX);
        }
    }

    private void printOutages(FaultWindow window, PrintWriter out) {
        Map<Workload, Long> longest = new EnumMap<>(Workload.class);
        availability
                .lanes()
                .forEach(lane -> longest.merge(lane.workload(), availability.outageNanos(window, lane), Math::max));
        StringJoiner outages = new StringJoiner(", ");
        longest.forEach(
                (workload, nanos) -> outages.add(String.format(Locale.ROOT, "%s %.1f s", workload, nanos / SECOND)));
        for (Stalls.Row row : stalls.rows()) {
            if (row.measure() == Stalls.Measure.WAIT) {
                long nanos = stalls.keys().stream()
                        .mapToLong(key -> stalls.longestNanos(row, key, window))
                        .max()
                        .orElse(0);
                outages.add(row + " " + Stalls.seconds(nanos));
            }
        }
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
