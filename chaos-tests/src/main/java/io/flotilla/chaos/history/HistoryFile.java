package io.flotilla.chaos.history;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Reads and writes a history file, which has one operation per line. */
public final class HistoryFile {
    private HistoryFile() {}

    /**
     * Reads the file, ignoring a partial last line that a killed writer left.
     *
     * @throws IOException naming the file and the line, if a line is malformed
     */
    public static List<Op> read(Path file) throws IOException {
        List<Op> ops = new ArrayList<>();
        try (BufferedReader lines = Files.newBufferedReader(file)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                try {
                    ops.add(OpLines.parse(line));
                } catch (IllegalArgumentException e) {
                    if (lines.read() < 0 && !endsItsLastLine(file)) {
                        return ops;
                    }
                    throw new IOException(file + ", line " + (ops.size() + 1) + ": " + e.getMessage(), e);
                }
            }
        }
        return ops;
    }

    private static boolean endsItsLastLine(Path file) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "r")) {
            bytes.seek(bytes.length() - 1);
            return bytes.read() == '\n';
        }
    }

    public static void write(Path file, List<Op> ops) throws IOException {
        try (BufferedWriter out = Files.newBufferedWriter(file)) {
            for (Op op : ops) {
                out.write(OpLines.line(op));
                out.newLine();
            }
        }
    }

    /** Merges the histories of several writers on one host in time order, and shifts the times to start at 0. */
    public static List<Op> merge(List<List<Op>> parts) {
        List<Op> all = parts.stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparingLong(Op::tNanos))
                .toList();
        List<Op> merged = new ArrayList<>(all.size());
        for (Op op : all) {
            merged.add(new Op(
                    merged.size(),
                    op.process(),
                    op.type(),
                    op.f(),
                    op.mops(),
                    op.tNanos() - all.get(0).tNanos()));
        }
        return merged;
    }
}
