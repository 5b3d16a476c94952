package io.flotilla.bench.runner;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The results of all rounds of one variant. Used by one thread. */
public final class Series {
    private final List<Figure> rounds = new ArrayList<>();

    public void add(Figure figure) {
        rounds.add(figure);
    }

    /** The same rounds, with a metric as their value. */
    public Series of(String metric) {
        Series series = new Series();
        rounds.forEach(round -> series.add(new Figure(round.metric(metric), round.cpuSeconds())));
        return series;
    }

    public double median() {
        return median(rounds.stream().map(Figure::value).toList());
    }

    double medianCpuSeconds() {
        return median(rounds.stream().map(Figure::cpuSeconds).toList());
    }

    public Map<String, Double> medianMetrics() {
        Map<String, Double> medians = new TreeMap<>(rounds.get(0).metrics());
        medians.replaceAll((name, first) -> of(name).median());
        return medians;
    }

    public DoubleSummaryStatistics statistics() {
        return rounds.stream().mapToDouble(Figure::value).summaryStatistics();
    }

    /** The ratio of the medians, above 1 if this one is better: higher for rates, and otherwise lower. */
    public double advantageOver(Series other, String unit) {
        return unit.endsWith("/s") ? median() / other.median() : other.median() / median();
    }

    /** Formats the range as "min-max". */
    public String range() {
        return format("%2$.1f-%3$.1f");
    }

    /** Formats the median, the minimum and the maximum. */
    public String format(String format) {
        return String.format(
                Locale.ROOT,
                format,
                median(),
                statistics().getMin(),
                statistics().getMax());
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
