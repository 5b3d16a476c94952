package io.flotilla.server.metrics;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Collects the values of one scrape, on one thread. Names get the prefix {@code flotilla_}. Each metric is added once,
 * or once per set of labels.
 */
public final class Readings {
    private static final String PREFIX = "flotilla_";
    private static final String TOTAL = "_total";

    private final Map<String, GaugeSnapshot.Builder> gauges = new LinkedHashMap<>();
    private final Map<String, CounterSnapshot.Builder> counters = new LinkedHashMap<>();
    private final List<MetricSnapshot> others = new ArrayList<>();

    public void gauge(String name, String help, long value) {
        gauge(name, help, Map.of(), value);
    }

    /** Keep label values few: each combination is a time series. */
    public void gauge(String name, String help, Map<String, String> labels, double value) {
        gauges.computeIfAbsent(
                        name, any -> GaugeSnapshot.builder().name(PREFIX + name).help(help))
                .dataPoint(GaugeDataPointSnapshot.builder()
                        .labels(labelsOf(labels))
                        .value(value)
                        .build());
    }

    private static Labels labelsOf(Map<String, String> labels) {
        Labels.Builder builder = Labels.builder();
        labels.forEach(builder::label);
        return builder.build();
    }

    /** The name must end with {@code _total}. */
    public void counter(String name, String help, long value) {
        counter(name, help, Map.of(), value);
    }

    /** Keep label values few: each combination is a time series. */
    public void counter(String name, String help, Map<String, String> labels, long value) {
        if (!name.endsWith(TOTAL)) {
            throw new IllegalArgumentException("the counter " + name + " must end with " + TOTAL);
        }
        String stem = stem(name);
        counters.computeIfAbsent(
                        stem, any -> CounterSnapshot.builder().name(stem).help(help))
                .dataPoint(CounterDataPointSnapshot.builder()
                        .labels(labelsOf(labels))
                        .value((double) value)
                        .build());
    }

    /** A histogram in seconds; the name should end with {@code _seconds}. */
    public void durations(String name, String help, Durations durations) {
        others.add(HistogramSnapshot.builder()
                .name(PREFIX + name)
                .help(help)
                .dataPoint(durations.snapshot())
                .build());
    }

    /** Adds a library's metrics under their own names, without the prefix. */
    void foreign(MetricSnapshots snapshots) {
        snapshots.forEach(others::add);
    }

    /** The sum of a gauge or counter over its labels. It must have been added. */
    public double sum(String name) {
        if (name.endsWith(TOTAL)) {
            CounterSnapshot counter =
                    Objects.requireNonNull(counters.get(stem(name)), name).build();
            return counter.getDataPoints().stream()
                    .mapToDouble(CounterDataPointSnapshot::getValue)
                    .sum();
        }
        GaugeSnapshot gauge = Objects.requireNonNull(gauges.get(name), name).build();
        return gauge.getDataPoints().stream()
                .mapToDouble(GaugeDataPointSnapshot::getValue)
                .sum();
    }

    /** The values of a gauge by its label, or under "" if it has none. Empty if it was not added. */
    public Map<String, Double> gauges(String name) {
        Map<String, Double> values = new LinkedHashMap<>();
        GaugeSnapshot.Builder gauge = gauges.get(name);
        if (gauge != null) {
            for (GaugeDataPointSnapshot point : gauge.build().getDataPoints()) {
                values.put(point.getLabels().isEmpty() ? "" : point.getLabels().getValue(0), point.getValue());
            }
        }
        return values;
    }

    private static String stem(String counter) {
        return PREFIX + counter.substring(0, counter.length() - TOTAL.length());
    }

    List<MetricSnapshot> all() {
        List<MetricSnapshot> all = new ArrayList<>(others);
        gauges.values().forEach(gauge -> all.add(gauge.build()));
        counters.values().forEach(counter -> all.add(counter.build()));
        return all;
    }
}
