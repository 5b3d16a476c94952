package io.flotilla.bench.scale;

import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.report.ResultTable;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The costs of all runs, as Markdown tables. Used by one thread. */
final class ScaleTable {
    static final int FACTOR = 10;

    private static final double TIME_RATIO_MAX = 12;
    private static final double BYSTANDER_RATIO_MAX = 2;
    private static final double KAFKA_RATIO_MIN = 5;
    private static final Cost NOT_RUN = Cost.failed("not run");

    private final Map<Operation, Map<Run, Cost>> costs = new EnumMap<>(Operation.class);

    /** One system at one size. */
    record Run(Variant variant, int size) {
        @Override
        public String toString() {
            return variant.server() + "-" + size;
        }
    }

    /** Returns the cost's row. */
    String add(Operation operation, Run run, Cost cost) {
        costs.computeIfAbsent(operation, key -> new LinkedHashMap<>()).put(run, cost);
        return row(operation, run, cost);
    }

    List<String> costs() {
        List<String> lines =
                header("Run", "Time, ms", "CPU, s", "Heap, MB", "Bytes each", "Bystander p50, ms", "Max, ms");
        costs.forEach((operation, runs) -> runs.forEach((run, cost) -> lines.add(row(operation, run, cost))));
        return lines;
    }

    /** Compares the other runs with Flotilla's at {@code size}. A ratio that misses its target is bold. */
    List<String> ratios(int size) {
        List<String> lines = header("Time at 10× size", "CPU", "Bystander p50", "Kafka's time", "Marginal bytes");
        costs.forEach((operation, runs) -> {
            Cost small = runs.getOrDefault(new Run(Variant.SYNCED, size), NOT_RUN);
            Cost large = runs.getOrDefault(new Run(Variant.SYNCED, FACTOR * size), NOT_RUN);
            double time = large.ms() / small.ms();
            double bystander = large.bystander().medianMs() / small.bystander().medianMs();
            double kafka =
                    runs.getOrDefault(new Run(Variant.KAFKA, size), NOT_RUN).ms() / small.ms();
            boolean hasKafkaTarget = operation == Operation.CREATE || operation == Operation.RESTART;
            lines.add(line(
                    "`" + operation + "`",
                    ratio(time, time > TIME_RATIO_MAX),
                    ratio(Double.isNaN(time) ? Double.NaN : large.cpuSeconds() / small.cpuSeconds(), false),
                    ratio(bystander, bystander > BYSTANDER_RATIO_MAX),
                    ratio(kafka, hasKafkaTarget && kafka < KAFKA_RATIO_MIN),
                    ResultTable.round((FACTOR * large.heapBytesPerUnit() - small.heapBytesPerUnit()) / (FACTOR - 1))));
        });
        return lines;
    }

    private static String row(Operation operation, Run run, Cost cost) {
        return line(
                "`" + operation + "`",
                run.toString(),
                cost.failure().isEmpty() ? ResultTable.round(cost.ms()) : cost.failure(),
                ResultTable.round(cost.cpuSeconds()),
                ResultTable.round(cost.heapBytes() / 1e6),
                ResultTable.round(cost.heapBytesPerUnit()),
                ResultTable.round(cost.bystander().medianMs()),
                ResultTable.round(cost.bystander().maxMs()));
    }

    private static String ratio(double value, boolean missed) {
        return Double.isFinite(value) ? String.format(Locale.ROOT, missed ? "**%.2f×**" : "%.2f×", value) : "–";
    }

    private static List<String> header(String... columns) {
        return new ArrayList<>(List.of("| Operation " + line(columns), "|---".repeat(1 + columns.length) + "|"));
    }

    private static String line(String... cells) {
        return "| " + String.join(" | ", cells) + " |";
    }
}
