package io.flotilla.bench.runner;

import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A measured round.
 *
 * @param value in the workload's unit
 * @param cpuSeconds used by the nodes during the measured part
 * @param metrics further measurements by name
 */
public record Figure(double value, double cpuSeconds, Map<String, Double> metrics) {
    public Figure(double value, double cpuSeconds) {
        this(value, cpuSeconds, Map.of());
    }

    public double metric(String name) {
        return Objects.requireNonNull(metrics.get(name), name);
    }

    public Figure with(String metric, double measured) {
        Map<String, Double> more = new TreeMap<>(metrics);
        more.put(metric, measured);
        return new Figure(value, cpuSeconds, more);
    }
}
