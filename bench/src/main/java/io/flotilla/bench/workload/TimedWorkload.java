package io.flotilla.bench.workload;

/** A workload whose result is a duration in seconds. */
interface TimedWorkload extends Workload {
    @Override
    default String unit() {
        return "s";
    }
}
