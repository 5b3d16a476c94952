package io.flotilla.broker.request.rpc;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;

/** Awaitility with the settings of the RPC tests. */
public final class Await {
    private Await() {}

    /** Returns when the condition holds; fails when it does not within half a minute. */
    public static void until(String what, BooleanSupplier condition) {
        Awaitility.await(what)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofSeconds(30))
                .until(condition::getAsBoolean);
    }
}
