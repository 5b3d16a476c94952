package io.flotilla.bench.scale;

import io.flotilla.bench.failover.SteadyLoad;

/**
 * What one operation cost. A figure that was not measured is NaN.
 *
 * @param cpuSeconds of all nodes
 * @param heapBytes one node's live heap afterwards
 * @param heapBytesPerUnit that heap's growth per partition, segment, connection or watcher
 * @param failure why the operation did not complete; empty if it did
 */
record Cost(
        double ms,
        double cpuSeconds,
        double heapBytes,
        double heapBytesPerUnit,
        SteadyLoad.AckLatency bystander,
        String failure) {
    static final SteadyLoad.AckLatency NO_BYSTANDER = new SteadyLoad.AckLatency(Double.NaN, Double.NaN);

    static Cost failed(String failure) {
        return new Cost(Double.NaN, Double.NaN, Double.NaN, Double.NaN, NO_BYSTANDER, failure);
    }

    Cost withHeap(double bytes, double bytesPerUnit) {
        return new Cost(ms, cpuSeconds, bytes, bytesPerUnit, bystander, failure);
    }
}
