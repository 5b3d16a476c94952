package io.flotilla.kafkasuites;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Runs the selected cases that lack their listed result, and reports all. Exits with 1 if a result is not the listed
 * one.
 */
public final class Suites {
    private final Options options = Options.ofSystemProperties();
    private final Map<String, Outcome> outcomes = new ConcurrentHashMap<>();
    private final CaseList excluded;
    private final CaseList expectedFailures;

    private Suites() throws IOException {
        excluded = CaseList.read(options.module().resolve("excluded.txt"));
        expectedFailures = options.againstKafka()
                ? new CaseList(List.of())
                : CaseList.read(options.module().resolve("expected-failures.txt"));
        if (Files.exists(options.results())) {
            Files.readAllLines(options.results()).stream()
                    .filter(line -> !line.startsWith("#"))
                    .map(Outcome::parse)
                    .forEach(outcome -> outcomes.put(outcome.name(), outcome));
            outcomes.values()
                    .removeIf(outcome ->
                            new Report(expectedFailures).surprise(outcome).isPresent());
        }
    }

    public static void main(String[] arguments) throws Exception {
        List<String> problems = new Suites().run();
        problems.forEach(System.out::println);
        System.exit(problems.isEmpty() ? 0 : 1);
    }

    private List<String> run() throws Exception {
        List<Case> all = Files.readAllLines(options.module().resolve("target/cases.txt")).stream()
                .map(Case::parse)
                .toList();
        List<Case> selected = all.stream()
                .filter(test -> options.only().matcher(test.name()).find())
                .toList();
        if (selected.isEmpty()) {
            return List.of("no case matches '" + options.only() + "'; target/cases.txt lists them");
        }
        execute(selected.stream()
                .filter(test -> excluded.find(test.name()).isEmpty() && !outcomes.containsKey(test.name()))
                .toList());

        var report = new Report(expectedFailures);
        for (Case test : selected) {
            excluded.find(test.name())
                    .ifPresentOrElse(
                            exclusion -> report.addExcluded(test, exclusion),
                            () -> report.add(test, Objects.requireNonNull(outcomes.get(test.name()))));
        }
        report.lines().forEach(System.out::println);
        List<String> problems = new ArrayList<>(report.surprises());
        for (CaseList list : List.of(excluded, expectedFailures)) {
            list.unused(all).forEach(entry -> problems.add("the listed '" + entry.names() + "' matches no case"));
        }
        return problems;
    }

    private void execute(List<Case> cases) throws Exception {
        Queue<Case> queue = new ConcurrentLinkedQueue<>(cases);
        List<Callable<Boolean>> workers = new ArrayList<>();
        for (int count = 0; count < options.workers(); count++) {
            var process = new WorkerProcess(options, count);
            workers.add(() -> {
                try (process) {
                    for (Case test = queue.poll(); test != null; test = queue.poll()) {
                        record(process.run(test), queue.size());
                    }
                }
                return true;
            });
        }
        ExecutorService threads = Executors.newFixedThreadPool(options.workers());
        for (Future<Boolean> worker : threads.invokeAll(workers)) {
            worker.get();
        }
        threads.shutdown();
    }

    private synchronized void record(Outcome outcome, int left) throws IOException {
        outcomes.put(outcome.name(), outcome);
        Files.writeString(options.results(), outcome + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        System.out.printf("%4d left  %-14s %s%n", left, outcome.kind(), outcome.name());
    }
}
