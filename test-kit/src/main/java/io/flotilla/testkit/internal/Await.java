package io.flotilla.testkit.internal;

import io.flotilla.model.error.FlotillaException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Awaitility for conditions that poll a cluster. A timeout is an {@link AssertionError}. */
public final class Await {
    private Await() {}

    /** Waits for a condition, and fails with its name on timeout. */
    public static void until(String condition, Duration within, BooleanSupplier holds) {
        untilNoneMissing(within, () -> holds.getAsBoolean() ? "" : condition);
    }

    /** Polls until the supplier returns an empty string, retrying failed requests; fails with the last result. */
    public static void untilNoneMissing(Duration within, Supplier<String> lacking) {
        AtomicReference<String> last = new AtomicReference<>("never polled");
        try {
            Awaitility.await()
                    .pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(20))
                    .atMost(within)
                    .until(() -> {
                        last.set(lackingNow(lacking));
                        return "".equals(last.get());
                    });
        } catch (ConditionTimeoutException e) {
            // A poll that blocks on a request may succeed after the deadline.
            if (!"".equals(last.get())) {
                throw new AssertionError("not within " + within + ": " + last.get(), e);
            }
        }
    }

    private static String lackingNow(Supplier<String> lacking) {
        try {
            return lacking.get();
        } catch (FlotillaException e) {
            return e.error().toString();
        } catch (UncheckedIOException e) { // the node is not listening yet
            return e.toString();
        }
    }
}
