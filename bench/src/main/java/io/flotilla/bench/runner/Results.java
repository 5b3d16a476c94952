package io.flotilla.bench.runner;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Appends results to a JSON Lines file as they arrive, so that an interrupted run keeps its completed rounds. */
public final class Results {
    /** The JSON field that says whether the benchmark turned off the C2 compiler for a round of the table. */
    public static final String C2_DISABLED = "c2_disabled";

    @Option(names = "--output", paramLabel = "FILE", description = "append one JSON object per round to this file")
    private @Nullable Path file;

    /** Fails before the first round if the file is not writable. */
    public void open() throws IOException {
        write("");
    }

    public void append(Map<String, Object> result) throws IOException {
        write(toJson(result) + "\n");
    }

    public static Map<String, Object> round(
            String workload, String unit, String variant, int round, Figure figure, List<String> options) {
        Map<String, Object> result = new TreeMap<>(figure.metrics());
        result.put("workload", workload);
        result.put("variant", variant);
        result.put("round", round);
        result.put("value", figure.value());
        result.put("unit", unit);
        result.put("broker_cpu_s", figure.cpuSeconds());
        result.put("options", options);
        return result;
    }

    /** Adds the origin, the versions of Java and Kafka, the core count and the load average. */
    public static String toJson(Map<String, Object> result) throws IOException {
        Map<String, Object> line = new TreeMap<>(result);
        Origin origin = Origin.current();
        line.put("commit", origin.commit());
        line.put("host", origin.host());
        line.put("java", Runtime.version().toString());
        line.put("kafka", System.getProperty("flotilla.bench.kafka", ""));
        line.put("cores", Runtime.getRuntime().availableProcessors());
        line.put("load", ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        return new ObjectMapper().writeValueAsString(line);
    }

    private void write(String text) throws IOException {
        if (file != null) {
            Files.writeString(file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
    }

    public static String format(Map<String, Double> metrics) {
        return metrics.entrySet().stream()
                .map(metric -> String.format(Locale.ROOT, "%s=%.3f", metric.getKey(), metric.getValue()))
                .collect(Collectors.joining(" "));
    }
}
