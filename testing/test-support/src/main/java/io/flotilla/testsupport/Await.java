package io.flotilla.testsupport;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Awaitility that polls at once, often and on the caller's thread. A timeout is an {@link AssertionError}. */
public final class Await {
    /** For a condition whose delay is not under test. */
    public static final Duration LONG = Duration.ofSeconds(30);

    private Await() {}

    /** Waits up to ten seconds. */
    public static void until(String what, BooleanSupplier condition) {
        until(what, Duration.ofSeconds(10), condition);
    }

    public static void until(String what, Duration atMost, BooleanSupplier condition) {
        try {
            Awaitility.await(what)
                    .pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(5))
                    .atMost(atMost)
                    .until(condition::getAsBoolean);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("Not within " + atMost.toMillis() + " ms: " + what, e);
        }
    }
}
