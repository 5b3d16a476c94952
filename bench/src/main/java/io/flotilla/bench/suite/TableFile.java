package io.flotilla.bench.suite;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.bench.runner.Origin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The results file of a table, in row order. A row that is measured again replaces its earlier rounds. A result of
 * another {@link Origin} starts a new table, and the earlier one is appended to FILE.old.
 */
public final class TableFile {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path file;
    private final Map<String, List<String>> linesByRow = new LinkedHashMap<>();
    private final Set<String> replaced = new HashSet<>();

    /** Fails if the file is not writable or is not in JSON Lines format. */
    public TableFile(Path file) throws IOException {
        this.file = file;
        TableRow.ALL.forEach(row -> lines(row.name()));
        if (Files.exists(file)) {
            for (String line : Files.readAllLines(file)) {
                try {
                    lines(JSON.readTree(line).path("workload").asText()).add(line);
                } catch (JsonProcessingException e) {
                    throw new IOException(file + " is not a results file; choose another --output", e);
                }
            }
        }
        write();
    }

    public void add(String row, String line) throws IOException {
        archiveOtherOrigins(Origin.of(JSON.readTree(line)));
        if (replaced.add(row)) {
            lines(row).clear();
        }
        lines(row).add(line);
        write();
    }

    private void archiveOtherOrigins(Origin origin) throws IOException {
        List<String> others = new ArrayList<>();
        for (String line : allLines()) {
            if (!Origin.of(JSON.readTree(line)).equals(origin)) {
                others.add(line);
            }
        }
        if (!others.isEmpty()) {
            Path archive = Path.of(file + ".old");
            Files.write(archive, others, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            linesByRow.values().forEach(lines -> lines.removeAll(others));
            System.out.println("moved the results that are not from " + origin + " to " + archive);
        }
    }

    private List<String> lines(String row) {
        return linesByRow.computeIfAbsent(row, key -> new ArrayList<>());
    }

    private void write() throws IOException {
        Files.write(file, allLines());
    }

    private List<String> allLines() {
        return linesByRow.values().stream().flatMap(List::stream).toList();
    }
}
