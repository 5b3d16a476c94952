package io.flotilla.kafkasuites;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.kafkasuites.Outcome.Kind;
import io.flotilla.kafkasuites.cluster.Cluster;
import io.flotilla.kafkasuites.cluster.Findings;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** A process that runs each case of its standard input, and prints its outcome. All other output goes to stderr. */
public final class Worker {
    // Kafka's own filter would skip the cases that it marks as flaky.
    private final Launcher launcher = LauncherFactory.create(LauncherConfig.builder()
            .enablePostDiscoveryFilterAutoRegistration(false)
            .build());

    private Worker() {}

    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        PrintStream output = System.out;
        System.setIn(InputStream.nullInputStream());
        System.setOut(System.err);
        var worker = new Worker();
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            output.println(worker.run(Case.parse(line)));
        }
        Runtime.getRuntime().halt(0); // Tests leave threads behind.
    }

    private Outcome run(Case test) throws Exception {
        System.err.println("=== " + LocalTime.now() + " " + test);
        long started = System.nanoTime();
        Findings.clear();
        // Half of the cases that take either group protocol get the newer one.
        TestExecutionSummary summary = execute(test, test.method().length() % 2 == 0);
        if (summary.getTestsStartedCount() + summary.getTotalFailureCount() == 0) {
            summary = execute(test, false);
        }
        Thread.interrupted();
        Cluster.closeAll();
        Optional<Throwable> failure =
                summary.getFailures().stream().findFirst().map(TestExecutionSummary.Failure::getException);
        failure.ifPresent(Throwable::printStackTrace);
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - started);
        List<Throwable> causes = Stream.iterate(failure.orElse(null), cause -> cause != null, Throwable::getCause)
                .limit(4)
                .toList();
        causes.stream()
                .filter(cause -> cause instanceof LinkageError && !(cause instanceof ExceptionInInitializerError))
                .forEach(cause -> Findings.NOT_APPLICABLE.add("does not link: " + cause));
        if (summary.getTestsSucceededCount() == 0 && failure.isEmpty()) {
            Findings.NOT_APPLICABLE.add("skips itself");
        }
        Kind kind = kind(summary.getTestsSucceededCount() > 0 && failure.isEmpty());
        return new Outcome(kind, test.name(), millis, detail(kind, causes));
    }

    private TestExecutionSummary execute(Case test, boolean withoutClassic) throws ClassNotFoundException {
        Class<?> type = Class.forName(test.className(), false, Worker.class.getClassLoader());
        List<Method> methods = ReflectionSupport.findMethods(
                type,
                method ->
                        method.getName().equals(test.method()) && AnnotationSupport.isAnnotated(method, Testable.class),
                HierarchyTraversalMode.BOTTOM_UP);
        var listener = new SummaryGeneratingListener();
        OneInvocation.reset(withoutClassic);
        launcher.execute(
                LauncherDiscoveryRequestBuilder.request()
                        .selectors(DiscoverySelectors.selectMethod(type, methods.get(0)))
                        .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
                        .build(),
                listener);
        return listener.getSummary();
    }

    private static Kind kind(boolean succeeded) {
        if (!Findings.DIFFERENCE.texts().isEmpty()) {
            return Kind.FAILED;
        } else if (!succeeded) {
            return Findings.NOT_APPLICABLE.texts().isEmpty() ? Kind.FAILED : Kind.NOT_APPLICABLE;
        }
        return Findings.WORDING.texts().isEmpty() ? Kind.PASSED : Kind.WORDING;
    }

    private static String detail(Kind kind, List<Throwable> causes) {
        List<String> parts = new ArrayList<>(Findings.NOT_APPLICABLE.texts());
        if (kind == Kind.WORDING) {
            parts.addAll(Findings.WORDING.texts());
        } else if (kind == Kind.FAILED) {
            parts.addAll(Findings.DIFFERENCE.texts());
            causes.forEach(cause -> parts.add("%.500s%s".formatted(cause, linesInTests(cause))));
            System.err.println("keys that Flotilla does not have: " + Findings.DROPPED_KEY.texts());
        }
        return String.join(" | ", parts);
    }

    private static String linesInTests(Throwable failure) {
        return Arrays.stream(failure.getStackTrace())
                .filter(frame -> frame.getClassName().matches(".*Test(Base)?"))
                .limit(3)
                .map(frame -> " @" + frame.getFileName() + ":" + frame.getLineNumber())
                .collect(Collectors.joining());
    }
}
