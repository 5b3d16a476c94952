package io.flotilla.bench.workload;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Appends results to a JSON Lines file as they arrive, so that an interrupted run keeps its completed rounds. */
final class Results {
    @Option(names = "--output", paramLabel = "FILE", description = "append one JSON object per round to this file")
    private @Nullable Path file;

    /** Fails before the first round if the file is not writable. */
    void open() throws IOException {
        write("");
    }

    void append(Map<String, Object> result) throws IOException {
        Map<String, Object> line = new TreeMap<>(result);
        line.put("java", Runtime.version().toString());
        line.put("cores", Runtime.getRuntime().availableProcessors());
        line.put("load", ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        write(new ObjectMapper().writeValueAsString(line) + "\n");
    }

    private void write(String text) throws IOException {
        if (file != null) {
            Files.writeString(file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
    }

    static String format(Map<String, Double> metrics) {
        return metrics.entrySet().stream()
                .map(metric -> String.format(Locale.ROOT, "%s=%.2f", metric.getKey(), metric.getValue()))
                .collect(Collectors.joining(" "));
    }
}
