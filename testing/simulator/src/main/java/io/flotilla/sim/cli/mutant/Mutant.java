package io.flotilla.sim.cli.mutant;

import io.flotilla.sim.run.Family;
import io.flotilla.sim.run.PlannedFaults;
import io.flotilla.sim.run.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A known bug, as a patch of the product's sources. Its file has three header lines ({@code bug:}, {@code rule:},
 * {@code predicate:}). Each hunk is a line {@code @ PATH} followed by lines as in a unified diff. Immutable.
 *
 * <p>A mutant shows that an invariant can fail; a bug that no invariant sees gets only a regression test. A mutant's
 * test is in the module of the first hunk, or in the simulator's. The workloads are compaction, gateway, groups, jobs,
 * kv, mirror, queues, remote, schemas, settings, stale-coordinator, transactions and trash.
 *
 * @param bug describes the bug
 * @param rule the rule of docs/design/replication.md that it breaks, and any related KIP or bug report
 * @param predicate the invariant that should catch it
 * @param workload the optional header that limits its seeds to those with this workload; empty without it
 * @param fault the optional header that limits its seeds to those that plan this kind of fault; empty without it
 * @param test the optional header that names the test that catches it, as {@code Class#method}; empty without it
 */
record Mutant(
        String name,
        String bug,
        String rule,
        String predicate,
        String workload,
        String fault,
        String test,
        List<Edit> edits) {
    private static final List<String> HEADERS = List.of("bug", "rule", "predicate", "workload", "fault", "test");
    private static final List<String> WORKLOADS = List.of(
            "compaction",
            "filters",
            "gateway",
            "groups",
            "jobs",
            "kv",
            "mirror",
            "queues",
            "remote",
            "schemas",
            "settings",
            "stale-coordinator",
            "transactions",
            "trash");

    /** Enough seeds to contain every kind of fault that a workload can have. */
    private static final int SAMPLE_SEEDS = 200;

    Mutant {
        if (!workload.isEmpty() && !WORKLOADS.contains(workload)) {
            throw new IllegalArgumentException(
                    "mutant " + name + " has the unknown workload '" + workload + "'; expected one of " + WORKLOADS);
        }
        if (!fault.isEmpty() && faultsOf(workload).noneMatch(fault::equals)) {
            throw new IllegalArgumentException("mutant " + name + " has the fault '" + fault
                    + "', which none of its seeds injects; expected one of "
                    + faultsOf(workload).distinct().sorted().toList());
        }
        if (!test.isEmpty() && !test.matches("\\w+#\\w+")) {
            throw new IllegalArgumentException(
                    "mutant " + name + " has the test '" + test + "'; expected Class#method");
        }
        if (edits.isEmpty()) {
            throw new IllegalArgumentException("mutant " + name + " changes nothing");
        }
        edits = List.copyOf(edits);
    }

    static Mutant parse(String name, List<String> lines) {
        Map<String, String> head = new TreeMap<>();
        List<Edit> edits = new ArrayList<>();
        int next = 0;
        for (; next < lines.size() && !lines.get(next).startsWith("@ "); next++) {
            String line = lines.get(next);
            int colon = line.indexOf(": ");
            if (colon > 0) {
                head.put(line.substring(0, colon), line.substring(colon + 2));
            } else if (!line.isBlank()) {
                throw new IllegalArgumentException("line " + (next + 1) + " of mutant " + name + " is not KEY: VALUE");
            }
        }
        while (next < lines.size()) {
            int end = next + 1;
            while (end < lines.size() && !lines.get(end).startsWith("@ ")) {
                end++;
            }
            edits.add(edit(lines.get(next).substring(2), lines.subList(next + 1, end)));
            next = end;
        }
        for (String key : head.keySet()) {
            if (!HEADERS.contains(key)) {
                throw new IllegalArgumentException(
                        "mutant " + name + " has the unknown header '" + key + "'; expected one of " + HEADERS);
            }
        }
        return new Mutant(
                name,
                value(head, name, "bug"),
                value(head, name, "rule"),
                value(head, name, "predicate"),
                head.getOrDefault("workload", ""),
                head.getOrDefault("fault", ""),
                head.getOrDefault("test", ""),
                edits);
    }

    private static String value(Map<String, String> head, String name, String key) {
        String value = head.get(key);
        if (value == null) {
            throw new IllegalArgumentException("mutant " + name + " has no line '" + key + ": ...'");
        }
        return value;
    }

    private static Edit edit(String file, List<String> lines) {
        List<String> search = new ArrayList<>();
        List<String> replacement = new ArrayList<>();
        for (String line : lines) {
            if (line.isEmpty()) {
                continue;
            }
            char mark = line.charAt(0);
            if (mark == '-' || mark == ' ') {
                search.add(line.substring(1));
            }
            if (mark == '+' || mark == ' ') {
                replacement.add(line.substring(1));
            }
            if (mark != '-' && mark != '+' && mark != ' ') {
                throw new IllegalArgumentException("an edit of " + file + " has a line without a diff prefix: " + line);
            }
        }
        return new Edit(file, search, replacement);
    }

    String testClass() {
        return test.substring(0, test.indexOf('#'));
    }

    String testMethod() {
        return test.substring(test.indexOf('#') + 1);
    }

    /** The seeds with this mutant's workload and fault, without end. */
    LongStream seedsFrom(long first) {
        return seedsOf(workload, first)
                .filter(seed -> fault.isEmpty() || PlannedFaults.of(seed).contains(fault));
    }

    private static Stream<String> faultsOf(String workload) {
        return seedsOf(workload, 1).limit(SAMPLE_SEEDS).boxed().flatMap(seed -> PlannedFaults.of(seed).stream());
    }

    private static LongStream seedsOf(String workload, long first) {
        LongStream all = LongStream.iterate(first, seed -> seed + 1).map(Family.PLAIN::seed);
        return switch (workload) {
            case "compaction" -> all.filter(seed -> Workload.of(seed).compacted());
            case "filters" -> all.map(Family.FILTERS::seed);
            case "gateway" -> all.filter(seed -> Workload.of(seed).stubs());
            case "groups" -> all.filter(seed -> Workload.of(seed).grouped());
            case "jobs" -> all.map(Family.JOBS::seed);
            case "kv" -> all.map(Family.KV::seed);
            case "mirror" -> all.map(Family.MIRROR::seed);
            case "queues" -> all.map(Family.QUEUES::seed);
            case "remote" -> all.map(Family.REMOTE::seed);
            case "schemas" -> all.map(Family.SCHEMAS::seed);
            case "settings" -> all.map(Family.SETTINGS::seed);
            case "stale-coordinator" -> all.filter(seed -> Workload.of(seed).stale());
            case "transactions" -> all.filter(seed -> Workload.of(seed).transactional());
            case "trash" -> all.map(Family.TRASH::seed);
            default -> all;
        };
    }

    /** The patched sources by path; {@code present} reads an original file. */
    Map<String, String> sources(UnaryOperator<String> present) {
        Map<String, String> sources = new TreeMap<>();
        for (Edit edit : edits) {
            String before = sources.containsKey(edit.file()) ? sources.get(edit.file()) : present.apply(edit.file());
            sources.put(edit.file(), edit.applyTo(before));
        }
        return sources;
    }
}
