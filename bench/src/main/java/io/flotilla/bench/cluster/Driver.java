package io.flotilla.bench.cluster;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A load generator process, which prints its results line by line. Used by one thread. */
public final class Driver implements AutoCloseable {
    private final String name;
    private final Process process;
    private final Path log;
    private final BufferedReader lines;

    /** Whether the process is a shared {@code drive shell} JVM, which outlives this load generator. */
    private final boolean borrowed;

    private Driver(String name, Process process, Path log, boolean borrowed) {
        this.borrowed = borrowed;
        this.name = name;
        this.process = process;
        this.log = log;
        this.lines = process.inputReader(StandardCharsets.UTF_8);
    }

    static Driver start(Home home, List<String> jvmOptions, List<String> arguments, Path log) throws IOException {
        List<String> command = new ArrayList<>(home.jvm(jvmOptions.toArray(String[]::new)));
        command.addAll(List.of("io.flotilla.bench.Main", "drive"));
        command.addAll(arguments);
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        return new Driver(arguments.get(0), process, log, false);
    }

    /** Runs a load generator in this {@code drive shell} process, after the previous one has ended. */
    Driver run(List<String> arguments) throws IOException {
        writeLine(String.join(" ", arguments));
        return new Driver(arguments.get(0), process, log, true);
    }

    /**
     * Waits for a line that starts with the word, and returns the rest of it.
     *
     * @throws IOException if the driver exits first
     */
    public String await(String word) throws IOException {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.equals(word) || line.startsWith(word + " ")) {
                return line.substring(word.length()).trim();
            }
        }
        throw new IOException("the load generator '" + name + "' exited without printing '" + word + "'; see " + log);
    }

    /** Sends a one-word request and returns the response, which the driver prints after that word. */
    public String request(String word) throws IOException {
        writeLine(word);
        return await(word);
    }

    public long pid() {
        return process.pid();
    }

    /** Leaves the process only the CPU time that the others do not use. Needs Linux's chrt. */
    public void lowerPriority() throws IOException, InterruptedException {
        var chrt = new ProcessBuilder("chrt", "--all-tasks", "--idle", "--pid", "0", Long.toString(pid()));
        if (chrt.inheritIO().start().waitFor() != 0) {
            throw new IOException("chrt could not lower the priority of " + name);
        }
    }

    /** Sends an empty line, which starts or stops the driver's next phase. */
    public void signal() throws IOException {
        writeLine("");
    }

    /** Writes a line to the driver's standard input. */
    public void writeLine(String line) throws IOException {
        process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    @Override
    public void close() {
        if (borrowed) {
            try {
                signal(); // ends a timed load generator; the shell ignores an empty line
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return;
        }
        process.destroyForcibly();
        process.onExit().join();
    }
}
