package io.flotilla.chaos.scenario;

import io.flotilla.chaos.history.HistoryFile;
import io.flotilla.chaos.history.Op;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The folder for a run's history, logs and report. Not thread-safe. */
final class RunFolder {
    private static final String HISTORY = "history.jsonl";

    private final Path folder;
    private final PrintWriter out;

    private RunFolder(Path folder, PrintWriter out) {
        this.folder = folder;
        this.out = out;
    }

    static RunFolder create(Path folder, PrintWriter out) throws IOException {
        return new RunFolder(Files.createDirectories(folder), out);
    }

    /** Writes one file. */
    interface FileAction {
        void write(Path file) throws IOException;
    }

    /** The history that the driver container writes. */
    Path load() {
        return folder.resolve("load.jsonl");
    }

    /** The history that the fault injector writes. */
    Path faults() {
        return folder.resolve("faults.jsonl");
    }

    /** Writes a file. Only prints a failure, so that other files are still saved and the run's error is not masked. */
    void keep(Path file, FileAction action) {
        try {
            action.write(file);
        } catch (IOException | RuntimeException e) {
            out.printf("lost        %s: %s%n", file.getFileName(), e);
        }
    }

    void keepLog(String name, String log) {
        keep(folder.resolve(name + ".log"), file -> Files.writeString(file, log));
    }

    /** Replaces the load and fault histories, which may be missing or incomplete, with one merged history. */
    List<Op> merge() throws IOException {
        List<List<Op>> parts = new ArrayList<>();
        List<Path> merged = new ArrayList<>();
        for (Path part : List.of(load(), faults())) {
            if (Files.exists(part)) {
                parts.add(HistoryFile.read(part));
                merged.add(part);
            }
        }
        List<Op> ops = HistoryFile.merge(parts);
        HistoryFile.write(folder.resolve(HISTORY), ops);
        for (Path part : merged) {
            Files.delete(part);
        }
        return ops;
    }

    Path report() {
        return folder.resolve("report.html");
    }

    void keepOnlyReport() throws IOException {
        try (var files = Files.list(folder)) {
            for (Path file : files.filter(path -> !path.equals(report())).toList()) {
                Files.delete(file);
            }
        }
    }

    @Override
    public String toString() {
        return folder.toString();
    }
}
