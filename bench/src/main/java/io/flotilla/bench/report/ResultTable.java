package io.flotilla.bench.report;

import io.flotilla.bench.cluster.Variant;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Formats measurements as a Markdown table: medians, ranges, and Flotilla's medians divided by Kafka's. */
final class ResultTable {
    private static final MathContext DIGITS = new MathContext(3);

    private ResultTable() {}

    static List<String> format(List<Measurement> measurements) {
        List<String> lines = new ArrayList<>(List.of(
                "| Workload | Metric | `synced` | `replicated` | `kafka` | `kafka-fsync` |",
                "|---|---|---|---|---|---|"));
        for (Measurement measured : measurements) {
            String name = measured.options().stream()
                    .filter(option -> option.matches("--(partitions|connections|rate)=.*"))
                    .map(option -> " " + option)
                    .collect(Collectors.joining("", "`" + measured.workload(), "`"));
            boolean latency = measured.isLatency();
            lines.add(row(name, latency ? "p50, ms" : measured.unit(), measured, Measurement.VALUE));
            if (latency) {
                lines.add(row("", "p99, ms", measured, measured.latencyMetric() + "_p99_ms"));
            } else if (measured.unit().equals("MB/s") && !measured.overridesScale()) {
                lines.add(row("", "CPU s/GB", measured, "broker_cpu_s_per_gb"));
            }
        }
        return lines;
    }

    private static String row(String name, String label, Measurement measured, String metric) {
        StringBuilder row = new StringBuilder("| " + name + " | " + label + " |");
        for (Variant variant : Variant.values()) {
            row.append(' ').append(cell(measured, variant, metric)).append(" |");
        }
        return row.toString();
    }

    private static String cell(Measurement measured, Variant variant, String metric) {
        List<Double> values = measured.values(variant, metric);
        if (values.isEmpty()) {
            return "";
        }
        double median = measured.median(variant, metric);
        String cell = "%s (%s–%s)".formatted(round(median), round(values.get(0)), round(values.get(values.size() - 1)));
        double ratio = median / measured.median(Variant.KAFKA, metric);
        boolean flotilla = variant == Variant.SYNCED || variant == Variant.REPLICATED;
        return flotilla && Double.isFinite(ratio) ? cell + String.format(Locale.ROOT, " **%.2f×**", ratio) : cell;
    }

    private static String round(double value) {
        return BigDecimal.valueOf(value).round(DIGITS).stripTrailingZeros().toPlainString();
    }
}
