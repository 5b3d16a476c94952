package io.flotilla.broker.loop;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns an exception into the error of the call that threw it. Only for code that changes no log, coordinator or
 * metadata: an exception there must halt the node. Thread-safe.
 */
public final class CallFailures {
    private static final Logger LOG = LoggerFactory.getLogger(CallFailures.class);

    private CallFailures() {}

    /**
     * Logs any exception but a FlotillaException, as a bug.
     *
     * @param call such as "a Receive request"
     */
    public static FlotillaError toError(String call, RuntimeException failure) {
        if (failure instanceof FlotillaException known) {
            return known.error();
        }
        LOG.error("Failing {} after an unexpected error; please report the stack trace below", call, failure);
        return FlotillaError.unknown(
                ErrorCode.UNKNOWN_SERVER_ERROR, call + " failed unexpectedly; see the broker's log");
    }

    /** Returns a task that passes the step's exception to {@code onFailure}, which must release what the call holds. */
    public static Runnable guard(String call, Runnable step, Consumer<FlotillaError> onFailure) {
        return () -> {
            try {
                step.run();
            } catch (RuntimeException e) {
                onFailure.accept(toError(call, e));
            }
        };
    }
}
