package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** A benchmark that yields one figure per round, given a configured cluster that is not yet started. */
interface Workload {
    /**
     * A measured round.
     *
     * @param value in the workload's unit
     * @param cpuSeconds used by the nodes during the measured part
     * @param metrics further measurements by name
     */
    record Figure(double value, double cpuSeconds, Map<String, Double> metrics) {
        Figure(double value, double cpuSeconds) {
            this(value, cpuSeconds, Map.of());
        }

        double metric(String name) {
            return Objects.requireNonNull(metrics.get(name), name);
        }

        Figure with(String metric, double measured) {
            Map<String, Double> more = new TreeMap<>(metrics);
            more.put(metric, measured);
            return new Figure(value, cpuSeconds, more);
        }
    }

    String name();

    String description();

    int nodes();

    String unit();

    /** True for throughputs, false for durations. */
    default boolean higherIsBetter() {
        return unit().endsWith("/s");
    }

    /** The variants measured unless the user selects others. */
    default List<Variant> variants() {
        return List.of(Variant.REPLICATED, Variant.KAFKA);
    }

    /** Whether it needs a generated stub, which the load generators connect only in plaintext. */
    default boolean usesStub() {
        return false;
    }

    /** Fails if the directory lacks the free space that a round is known to need. */
    default void requireDisk(Path work) throws IOException {}

    Figure measure(Cluster cluster, Round round) throws IOException;
}
