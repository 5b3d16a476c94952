package io.flotilla.sim.cli.mutant;

import io.flotilla.model.error.Invariant.InvariantBroken;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs a mutant's JUnit test, which must pass without the mutant and fail an assertion with it. Not thread-safe. */
final class ScriptedTrial implements MutantTrial {
    private static final long TIMEOUT_MINUTES = 3;

    private final Mutant mutant;
    private final Map<String, byte[]> changed;
    private final String testClass;
    private final Map<String, byte[]> testClasses;
    private Result result = Result.NOT_RUN;

    /**
     * @param changed the mutant's classes
     * @param testClass the binary name of the test's class
     * @param testClasses that class and its fixtures
     */
    ScriptedTrial(Mutant mutant, Map<String, byte[]> changed, String testClass, Map<String, byte[]> testClasses) {
        this.mutant = mutant;
        this.changed = changed;
        this.testClass = testClass;
        this.testClasses = testClasses;
    }

    @Override
    public void run(long runs, BooleanSupplier timeLeft) {
        if (timeLeft.getAsBoolean()) {
            result = decide();
        }
    }

    private Result decide() {
        List<Throwable> unchanged = failuresWith(Map.of());
        if (!unchanged.isEmpty()) {
            return escaped("does not pass without the mutant: " + unchanged.get(0));
        }
        List<Throwable> failures = failuresWith(changed);
        if (failures.stream().anyMatch(ScriptedTrial::isFailedAssertion)) {
            return new Result(Verdict.CAUGHT, mutant.test());
        }
        return escaped(failures.isEmpty() ? "passes" : "fails, but not by an assertion: " + failures.get(0));
    }

    private Result escaped(String reason) {
        return new Result(Verdict.ESCAPED, mutant.test() + " " + reason);
    }

    /**
     * The product's own invariants are assertions too. Some fixtures wrap any exception in an AssertionError, to add
     * their state to it.
     */
    private static boolean isFailedAssertion(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .allMatch(cause -> cause instanceof AssertionError
                        // By name, because each trial has its own class loader.
                        || cause.getClass().getName().equals(InvariantBroken.class.getName()));
    }

    /** Runs the test on its own copy of the classes, and on its own thread, because a mutant may loop for ever. */
    private List<Throwable> failuresWith(Map<String, byte[]> patch) {
        Map<String, byte[]> classes = new HashMap<>(testClasses);
        classes.putAll(patch);
        MutantLoader loader = new MutantLoader(classes);
        FutureTask<List<Throwable>> test = new FutureTask<>(() -> launch(loader.loadClass(testClass)));
        Thread thread = new Thread(test, mutant.name());
        thread.setContextClassLoader(loader);
        thread.setDaemon(true);
        thread.start();
        try {
            return test.get(TIMEOUT_MINUTES, TimeUnit.MINUTES);
        } catch (ExecutionException | TimeoutException e) {
            return List.of(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of(e);
        } finally {
            test.cancel(true);
        }
    }

    private List<Throwable> launch(Class<?> type) {
        LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
        for (Method method : type.getDeclaredMethods()) {
            if (method.getName().equals(mutant.testMethod())) {
                request.selectors(DiscoverySelectors.selectMethod(type, method));
            }
        }
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request.build(), listener);
        TestExecutionSummary summary = listener.getSummary();
        if (summary.getTestsSucceededCount() == 0 && summary.getFailures().isEmpty()) {
            return List.of(new IllegalStateException("the test is missing or was skipped"));
        }
        return summary.getFailures().stream()
                .map(TestExecutionSummary.Failure::getException)
                .toList();
    }

    @Override
    public Mutant mutant() {
        return mutant;
    }

    @Override
    public Result result() {
        return result;
    }
}
