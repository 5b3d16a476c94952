package io.flotilla.kafkasuites;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Counts the cases by area, and collects the results that the lists do not expect. */
final class Report {
    private final CaseList expectedFailures;
    private final Map<Area, List<Counted>> counted = new EnumMap<>(Area.class);
    private final List<String> surprises = new ArrayList<>();
    private int wording;

    private record Counted(Verdict verdict, boolean ran) {}

    /** The first whose pattern occurs in a class's name is its area. */
    private enum Area {
        TOOLS("Command-line tools", "\\.tools\\."),
        SECURITY("ACLs and logins", "Authoriz|Sasl|Ssl|Scram|Acl|Token|Security"),
        QUOTAS("Quotas", "Quota"),
        SHARE_GROUPS("Share groups", "Share"),
        TRANSACTIONS("Transactions", "Transaction|Txn|ProducerId|FenceProducers"),
        GROUPS("Consumers and groups", "Consumer|Group|Heartbeat|Offset(Commit|Fetch|Delete)"),
        DATA("Produce and fetch", "Produce|Fetch|Offset|AppendTime|Compression"),
        ADMIN("Topics, configs and the cluster", "");

        private final String title;
        private final Pattern pattern;

        Area(String title, String pattern) {
            this.title = title;
            this.pattern = Pattern.compile(pattern);
        }
    }

    Report(CaseList expectedFailures) {
        this.expectedFailures = expectedFailures;
    }

    void addExcluded(Case test, CaseList.Entry exclusion) {
        count(test, new Counted(exclusion.verdict(), false));
    }

    void add(Case test, Outcome outcome) {
        Verdict verdict = verdict(outcome);
        surprise(outcome).ifPresent(surprises::add);
        wording += verdict == Verdict.PASSED && outcome.kind() != Outcome.Kind.PASSED ? 1 : 0;
        count(test, new Counted(verdict, true));
    }

    /** Describes an outcome that is not the listed one. */
    Optional<String> surprise(Outcome outcome) {
        if (verdict(outcome) == Verdict.FAILED) {
            return Optional.of("FAILED " + outcome.name() + ": " + outcome.detail());
        }
        return expectedFailures
                .find(outcome.name())
                .filter(entry -> outcome.passed())
                .map(entry -> "PASSED " + outcome.name() + ", which expected-failures.txt lists: " + entry.reason());
    }

    private Verdict verdict(Outcome outcome) {
        Optional<Verdict> expected = expectedFailures.find(outcome.name()).map(CaseList.Entry::verdict);
        return switch (outcome.kind()) {
            case PASSED, WORDING -> Verdict.PASSED;
            case NOT_APPLICABLE -> expected.orElse(Verdict.NOT_APPLICABLE);
            case FAILED -> expected.orElse(Verdict.FAILED);
        };
    }

    private void count(Case test, Counted result) {
        for (Area area : Area.values()) {
            if (area.pattern.matcher(test.className()).find()) {
                counted.computeIfAbsent(area, key -> new ArrayList<>()).add(result);
                return;
            }
        }
    }

    List<String> surprises() {
        return surprises;
    }

    /** The table of the manual, and a summary. */
    List<String> lines() {
        List<String> lines = new ArrayList<>(List.of(
                "| Area | Cases | Run | Passed | Differs on purpose | Missing | Left out | Not applicable | Failed |",
                "|---|---|---|---|---|---|---|---|---|"));
        counted.forEach((area, results) -> lines.add(row(area.title, results)));
        List<Counted> all = counted.values().stream().flatMap(List::stream).toList();
        lines.add(row("**Total**", all));
        long passed = count(all, Verdict.PASSED);
        long applicable = all.size() - count(all, Verdict.NOT_APPLICABLE) - count(all, Verdict.LEFT_OUT);
        lines.add(String.format(
                Locale.ROOT,
                "%n%d of %d applicable cases pass (%.1f %%), %d of them with other error texts.",
                passed,
                applicable,
                100.0 * passed / Math.max(1, applicable),
                wording));
        return lines;
    }

    private static String row(String title, List<Counted> results) {
        var row = new StringBuilder("| " + title + " | " + results.size() + " | ");
        row.append(results.stream().filter(Counted::ran).count()).append(" |");
        for (Verdict verdict : Verdict.values()) {
            row.append(' ').append(count(results, verdict)).append(" |");
        }
        return row.toString();
    }

    private static long count(List<Counted> results, Verdict verdict) {
        return results.stream().filter(result -> result.verdict() == verdict).count();
    }
}
