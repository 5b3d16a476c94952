package io.flotilla.broker.loop;

import io.flotilla.model.error.Invariant;

/**
 * The limits of a partition loop.
 *
 * @param queueTasksMax queue length at which requests are rejected with OVERLOADED
 * @param iterationTasksMax tasks run per iteration, before fsyncs start and responses are sent
 * @param tickNanos the tick interval
 */
public record LoopSettings(int queueTasksMax, int iterationTasksMax, long tickNanos) {
    public LoopSettings {
        Invariant.check(
                queueTasksMax > 0 && iterationTasksMax > 0 && tickNanos > 0,
                "queueTasksMax %d, iterationTasksMax %d and tickNanos %d must be positive",
                queueTasksMax,
                iterationTasksMax,
                tickNanos);
    }

    public static LoopSettings defaults() {
        return new LoopSettings(16_384, 1_024, 50_000_000L);
    }
}
