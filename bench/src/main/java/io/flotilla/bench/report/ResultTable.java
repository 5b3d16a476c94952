package io.flotilla.bench.report;

import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Series;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats measurements as a Markdown table: medians, ranges, and how Flotilla compares with each peer. */
public final class ResultTable {
    /** The variants of Flotilla. */
    private static final List<String> OWN = List.of(Variant.SYNCED.toString(), Variant.REPLICATED.toString());

    private static final List<String> PEERS = List.of(
            Variant.KAFKA.toString(),
            Variant.KAFKA_FSYNC.toString(),
            Variant.NOOP.toString(),
            Variant.BASELINE.toString(),
            "rabbitmq");

    private static final String BATCH_SIZE = "batch_size";
    private static final String COLLECTIONS = "broker_collections";

    /** These describe a round, and are not compared. */
    private static final List<String> CONDITIONS = List.of(BATCH_SIZE, COLLECTIONS, Measurement.MACHINE_BUSY);

    private static final String NOT_MEASURED = "–";

    private ResultTable() {}

    /** Has a column for each variant that was measured. */
    static List<String> format(List<Measurement> measurements) {
        List<String> columns = Stream.concat(OWN.stream(), PEERS.stream())
                .filter(variant -> measurements.stream()
                        .anyMatch(measured ->
                                !measured.values(variant, Measurement.VALUE).isEmpty()))
                .toList();
        List<String> lines = new ArrayList<>(List.of(
                row(
                        areQueues(measurements) ? "Queue workload" : "Workload",
                        "Metric",
                        columns.stream().map(ResultTable::heading)),
                "|---".repeat(2 + columns.size()) + "|"));
        for (Measurement measured : measurements) {
            for (Map.Entry<String, String> metric : labelsByMetric(measured).entrySet()) {
                lines.add(row(
                        metric.getKey().equals(Measurement.VALUE) ? name(measured) : "",
                        metric.getValue(),
                        columns.stream().map(variant -> cell(measured, variant, metric.getKey()))));
            }
        }
        return lines;
    }

    /** Every comparison that the table shows. */
    static Stream<Comparison> comparisons(Measurement measured) {
        return labelsByMetric(measured).keySet().stream()
                .filter(metric -> !CONDITIONS.contains(metric))
                .flatMap(metric -> PEERS.stream().flatMap(peer -> comparisons(measured, peer, metric)));
    }

    private static Stream<Comparison> comparisons(Measurement measured, String peer, String metric) {
        return OWN.stream()
                .map(own -> new Comparison(measured, own, peer, metric))
                .filter(Comparison::exists);
    }

    private static String heading(String variant) {
        String title = switch (variant) {
            case "synced" -> "Flotilla";
            case "replicated" -> "Flotilla without fsync";
            case "kafka" -> "Kafka";
            case "kafka-fsync" -> "Kafka with fsync";
            case "baseline" -> "Other build";
            case "noop" -> "gRPC alone";
            default -> "RabbitMQ";
        };
        return title + " (`" + variant + "`)";
    }

    private static String name(Measurement measured) {
        String id = measured.options().stream()
                .filter(option -> option.matches("--(partitions|connections|rate)=.*"))
                .map(option -> " " + option)
                .collect(Collectors.joining("", "`" + measured.workload(), "`"));
        return RowTitles.of(measured.workload())
                        .map(title -> title + " (" + id + ")")
                        .orElse(id)
                + (measured.isWithoutC2() ? ", no C2" : "");
    }

    static boolean areQueues(List<Measurement> measurements) {
        return !measurements.isEmpty() && measurements.stream().allMatch(Measurement::isQueue);
    }

    private static Map<String, String> labelsByMetric(Measurement measured) {
        Map<String, String> labels = new LinkedHashMap<>();
        labels.put(Measurement.VALUE, measured.isLatency() ? "p50, ms" : measured.unit());
        if (measured.has("until_on_disk_s")) {
            labels.put("mb_per_s", "MB/s without the final flush");
        }
        if (measured.isLatency()) {
            labels.put(measured.latencyMetric() + "_p99_ms", "p99, ms");
        }
        labels.put("e2e_p999_ms", "p99.9, ms");
        labels.put("lag_ms", "Lag at the end, ms");
        labels.put(COLLECTIONS, "Young collections");
        labels.put(Measurement.MACHINE_BUSY, "Machine busy, %");
        // Workloads that measure ack latency send too few bytes for a meaningful cost per byte.
        if (measured.has("broker_cpu_us_per_record")) {
            labels.put("broker_cpu_us_per_record", "CPU µs/record");
            labels.put("disk_bytes_per_record", "Disk bytes/record");
        } else if (!measured.overridesScale() && (!measured.isLatency() || measured.has("e2e_p50_ms"))) {
            labels.put("broker_cpu_s_per_gb", "CPU s/GB");
            labels.put("machine_cpu_s_per_gb", "Machine CPU s/GB");
        }
        labels.put("disk_written_bytes_per_byte", "Written bytes/byte");
        labels.put(BATCH_SIZE, "`batch.size`");
        labels.keySet().removeIf(metric -> !measured.has(metric));
        return labels;
    }

    private static String row(String name, String label, Stream<String> cells) {
        return cells.collect(Collectors.joining(" | ", "| " + name + " | " + label + " | ", " |"));
    }

    private static String cell(Measurement measured, String variant, String metric) {
        List<Double> values = measured.values(variant, metric);
        if (values.isEmpty()) {
            return NOT_MEASURED;
        }
        double median = Series.median(values);
        if (CONDITIONS.contains(metric)) {
            return Long.toString(Math.round(median));
        }
        String cell = "%s (%s–%s)".formatted(round(median), round(values.get(0)), round(values.get(values.size() - 1)));
        if (OWN.contains(variant)) {
            return cell;
        }
        return cell
                + comparisons(measured, variant, metric)
                        .map(compared -> (compared.variant().equals(OWN.get(0)) ? ": " : "; `replicated`: ")
                                + compared.format(false))
                        .collect(Collectors.joining());
    }

    /** The metric of the nodes' CPU cost that the table shows for this workload, if any. */
    static Optional<String> cpuMetric(Measurement measured) {
        return labelsByMetric(measured).keySet().stream()
                .filter(metric -> metric.startsWith("broker_cpu_"))
                .findFirst();
    }

    public static String round(double value) {
        return Double.isNaN(value)
                ? NOT_MEASURED
                : Measurement.rounded(value).stripTrailingZeros().toPlainString();
    }
}
