package io.flotilla.bench.report;

import io.flotilla.bench.runner.Series;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One metric of a variant of Flotilla against a peer, in one run of a workload or in two. */
record Comparison(Measurement measured, String variant, String peer, String metric) {
    /** How far from 1 the ratio of a tie may be. */
    private static final double TIE_MARGIN = 0.05;

    /** Whether both sides ran and have the metric. */
    boolean exists() {
        return Double.isFinite(ratio(measured));
    }

    /** Inconclusive unless every run has the same verdict on its own. */
    Verdict verdict() {
        Verdict first = firstVerdict();
        return runs().allMatch(run -> verdictOf(run) == first) ? first : Verdict.INCONCLUSIVE;
    }

    Verdict firstVerdict() {
        return verdictOf(measured);
    }

    /** The verdict, in bold if it is a win or a loss, and the ratio of each run. */
    String format(boolean inChinese) {
        Verdict verdict = verdict();
        String label = verdict.label(inChinese);
        return runs().map(this::ratio)
                .filter(Double::isFinite)
                .map(ratio -> String.format(Locale.ROOT, "%.2f×", ratio))
                .collect(Collectors.joining(", ", (verdict.isDecisive() ? "**" + label + "**" : label) + " ", ""));
    }

    private Stream<Measurement> runs() {
        return Stream.concat(Stream.of(measured), measured.repeat().stream());
    }

    private double ratio(Measurement run) {
        return Series.median(run.values(variant, metric)) / Series.median(run.values(peer, metric));
    }

    private Verdict verdictOf(Measurement run) {
        if (Math.abs(ratio(run) - 1) <= TIE_MARGIN) {
            return Verdict.TIE;
        }
        List<Double> own = run.values(variant, metric);
        List<Double> other = run.values(peer, metric);
        boolean higher = isAbove(own, other);
        if (!higher && !isAbove(other, own)) {
            return Verdict.INCONCLUSIVE;
        }
        boolean isRate = metric.equals(Measurement.VALUE) ? run.unit().endsWith("/s") : metric.endsWith("_per_s");
        return higher == isRate ? Verdict.WIN : Verdict.LOSS;
    }

    /** Whether the whole range of ascending values lies above the other, at the precision of the table. */
    private static boolean isAbove(List<Double> values, List<Double> others) {
        return !values.isEmpty()
                && !others.isEmpty()
                && Measurement.rounded(values.get(0)).compareTo(Measurement.rounded(others.get(others.size() - 1))) > 0;
    }
}
