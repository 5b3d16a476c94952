package io.flotilla.bench.workload;

import io.flotilla.bench.runner.Workload;

/** A workload whose result is a duration in seconds. */
interface TimedWorkload extends Workload {
    @Override
    default String unit() {
        return "s";
    }
}
