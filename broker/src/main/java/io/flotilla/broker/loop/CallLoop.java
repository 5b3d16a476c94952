package io.flotilla.broker.loop;

import io.flotilla.model.error.FlotillaError;
import java.util.function.Consumer;

/** One call's view of a shared loop, which {@link CallFailures#guard guards} each task and timer. Thread-safe. */
public record CallLoop(ControlLoop shared, String call, Consumer<FlotillaError> onFailure) implements ControlLoop {
    @Override
    public void execute(Runnable task) {
        shared.execute(CallFailures.guard(call, task, onFailure));
    }

    @Override
    public Timer after(long delayNanos, Runnable task) {
        return shared.after(delayNanos, CallFailures.guard(call, task, onFailure));
    }
}
