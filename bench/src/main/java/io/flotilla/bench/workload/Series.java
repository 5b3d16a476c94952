package io.flotilla.bench.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The results of all rounds of one variant. Used by one thread. */
public final class Series {
    private final List<Double> values = new ArrayList<>();
    private final List<Double> cpuSeconds = new ArrayList<>();
    private final Map<String, List<Double>> metrics = new TreeMap<>();

    void add(Workload.Figure figure) {
        figure.metrics()
                .forEach((name, value) ->
                        metrics.computeIfAbsent(name, key -> new ArrayList<>()).add(value));
        values.add(figure.value());
        cpuSeconds.add(figure.cpuSeconds());
    }

    double median() {
        return median(values);
    }

    double medianCpuSeconds() {
        return median(cpuSeconds);
    }

    Map<String, Double> medianMetrics() {
        Map<String, Double> medians = new TreeMap<>();
        metrics.forEach((name, rounds) -> medians.put(name, median(rounds)));
        return medians;
    }

    double max() {
        return values.stream().mapToDouble(value -> value).max().orElse(Double.NaN);
    }

    /** Formats the range as "min-max". */
    String range() {
        return String.format(
                Locale.ROOT,
                "%.1f-%.1f",
                values.stream().mapToDouble(value -> value).min().orElse(Double.NaN),
                max());
    }

    /** Returns NaN for an empty list. */
    public static double median(List<Double> of) {
        if (of.isEmpty()) {
            return Double.NaN;
        }
        List<Double> sorted = of.stream().sorted().toList();
        int half = sorted.size() / 2;
        return sorted.size() % 2 == 1 ? sorted.get(half) : (sorted.get(half - 1) + sorted.get(half)) / 2;
    }
}
