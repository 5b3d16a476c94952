package io.flotilla.bench.report;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Origin;
import io.flotilla.bench.runner.Results;
import io.flotilla.bench.runner.Series;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * All rounds of one workload that ran with the same options.
 *
 * @param rounds one line of the results file each
 * @param repeat the same workload in a second run of the same commit
 */
record Measurement(String workload, List<String> options, List<JsonNode> rounds, Optional<Measurement> repeat) {
    /** The JSON field with the workload's main result. */
    static final String VALUE = "value";

    static final String MACHINE_BUSY = "machine_busy_percent";
    private static final int MACHINE_BUSY_PERCENT_MAX = 90;

    /**
     * Reads a results file written by {@code --output}, and groups its rounds by workload and options, in file order.
     * Skips blank lines. A second run of NAME.jsonl is read from NAME-repeat.jsonl, if that exists.
     */
    static List<Measurement> read(Path file) throws IOException {
        return read(file, false);
    }

    /** @param oneOrigin whether to reject rounds from several commits or hosts */
    static List<Measurement> read(Path file, boolean oneOrigin) throws IOException {
        Path second = Path.of(file.toString().replaceFirst("(\\.jsonl)?$", "-repeat$1"));
        List<Measurement> repeats = Files.exists(second) ? readRun(second, true) : List.of();
        return readRun(file, oneOrigin).stream()
                .map(first -> new Measurement(
                        first.workload,
                        first.options,
                        first.rounds,
                        repeats.stream().filter(first::isRepeatedBy).findFirst()))
                .toList();
    }

    private boolean isRepeatedBy(Measurement other) {
        return workload.equals(other.workload)
                && options.equals(other.options)
                && rounds.size() == other.rounds.size()
                && Origin.of(rounds.get(0))
                        .commit()
                        .equals(Origin.of(other.rounds.get(0)).commit());
    }

    private static List<Measurement> readRun(Path file, boolean oneOrigin) throws IOException {
        ObjectMapper json = new ObjectMapper();
        Map<List<Object>, Measurement> all = new LinkedHashMap<>();
        Set<Origin> origins = new LinkedHashSet<>();
        List<String> lines = Files.readAllLines(file);
        for (int i = 0; i < lines.size(); i++) {
            String invalid = file + ", line " + (i + 1) + ": not a result; pass a file written by --output";
            JsonNode round;
            try {
                round = json.readTree(lines.get(i));
            } catch (JsonProcessingException e) {
                throw new IOException(invalid, e);
            }
            String workload = round.path("workload").asText();
            if (round.isMissingNode()) {
                continue;
            }
            if (!workload.matches("[a-z0-9-]+") || !round.path(VALUE).isNumber()) {
                throw new IOException(invalid);
            }
            if (oneOrigin && origins.add(Origin.of(round)) && origins.size() > 1) {
                throw new IOException(file + ", line " + (i + 1) + ": the results mix " + origins
                        + "; use one file per commit and host");
            }
            List<String> options = new ArrayList<>();
            round.path("options").forEach(option -> options.add(option.asText()));
            all.computeIfAbsent(
                            List.of(workload, options),
                            key -> new Measurement(workload, options, new ArrayList<>(), Optional.empty()))
                    .rounds()
                    .add(round);
        }
        return List.copyOf(all.values());
    }

    String unit() {
        return rounds.get(0).path("unit").asText();
    }

    /** The metric's value in each round, ascending; empty if the variant did not run or has no such metric. */
    List<Double> values(Variant variant, String metric) {
        return values(variant.toString(), metric);
    }

    List<Double> values(String variant, String metric) {
        return rounds.stream()
                .filter(round -> round.path("variant").asText().equals(variant) && round.has(metric))
                .map(round -> round.get(metric).asDouble())
                .sorted()
                .toList();
    }

    /** NaN if the variant did not run or has no such metric. */
    double median(Variant variant, String metric) {
        return Series.median(values(variant, metric));
    }

    /** Whether the benchmark turned off the JVMs' optimizing compiler, on both systems. */
    boolean isWithoutC2() {
        return rounds.stream().anyMatch(round -> round.path(Results.C2_DISABLED).asBoolean());
    }

    /**
     * Whether the pages leave this workload out. The keyed workloads measure or limit latency, which is mostly the wait
     * for a core once either system keeps the machine almost fully busy. A round without that figure is judged by its
     * load average, which overstates the load when many threads wake up together.
     */
    boolean isWithdrawn() {
        if (has(MACHINE_BUSY)) {
            return Stream.of(Variant.SYNCED, Variant.KAFKA)
                    .anyMatch(variant -> median(variant, MACHINE_BUSY) > MACHINE_BUSY_PERCENT_MAX);
        }
        return workload.startsWith("kafka-keyed")
                && Series.median(loadAverages()) > rounds.get(0).path("cores").asInt();
    }

    List<Double> loadAverages() {
        return rounds.stream().map(round -> round.path("load").asDouble()).toList();
    }

    static BigDecimal rounded(double value) {
        return BigDecimal.valueOf(value).round(new MathContext(3));
    }

    /** The value of a numeric option such as {@code --partitions}, if it was given. */
    OptionalInt option(String name) {
        return options.stream()
                .filter(option -> option.startsWith(name + "="))
                .mapToInt(option -> Integer.parseInt(option.substring(name.length() + 1)))
                .findFirst();
    }

    boolean overridesScale() {
        return option("--partitions").isPresent() || option("--connections").isPresent();
    }

    boolean has(String metric) {
        return rounds.stream().anyMatch(round -> round.has(metric));
    }

    /** Whether {@code bench.sh queues} measured it. */
    boolean isQueue() {
        return isQueue(workload);
    }

    static boolean isQueue(String workload) {
        return workload.contains("queue-");
    }

    boolean isLatency() {
        return has("ack_p50_ms") || has("e2e_p50_ms");
    }

    /** The name prefix of the latency metrics: "e2e" if end-to-end latency was measured, otherwise "ack". */
    String latencyMetric() {
        return has("e2e_p50_ms") ? "e2e" : "ack";
    }
}
