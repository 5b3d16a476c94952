package io.flotilla.testkit.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A node in a child JVM, with its server.properties and server.log in one folder. Not thread-safe. */
public abstract class ForkedNode implements TestNode {
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(30);
    private static final int TAIL_LINES = 40;

    private final Path folder;
    private final Map<String, String> properties;
    private volatile @Nullable Process process;

    protected ForkedNode(Path folder, Map<String, String> properties) {
        this.folder = folder;
        this.properties = new TreeMap<>(properties);
    }

    /** The command line that runs a node with this server.properties. */
    protected abstract List<String> command(Path config) throws IOException;

    /** This JVM's executable and the options that every node needs. */
    protected static List<String> javaCommand() {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-Xms64m", "-Xmx512m", "-XX:+ExitOnOutOfMemoryError"));
        command.addAll(List.of("--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED"));
        return command;
    }

    public String property(String name) {
        String value = properties.get(name);
        if (value == null) {
            throw new IllegalStateException("no " + name + " in " + properties);
        }
        return value;
    }

    public Map<String, String> properties() {
        return new TreeMap<>(properties);
    }

    /** Changes a key of server.properties for the next start. */
    public void setProperty(String name, String value) {
        properties.put(name, value);
    }

    @Override
    public void start() {
        if (isRunning()) {
            throw new IllegalStateException(folder + " is already running");
        }
        try {
            Files.createDirectories(folder);
            Path config = folder.resolve("server.properties");
            Files.writeString(
                    config,
                    properties.entrySet().stream()
                            .map(entry -> entry.getKey() + "="
                                    + entry.getValue().replace("\\", "\\\\").replace("\n", "\\n") + "\n")
                            .collect(Collectors.joining()));
            ProcessBuilder builder = new ProcessBuilder(command(config))
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()));
            builder.environment()
                    .keySet()
                    .removeIf(name -> name.startsWith("FLOTILLA_") && !name.endsWith("LOG_LEVEL"));
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public boolean isRunning() {
        return process != null && process.isAlive();
    }

    public ProcessHandle handle() {
        return running().toHandle();
    }

    /** Sends SIGKILL without waiting. */
    public void sendKill() {
        running().destroyForcibly();
    }

    /** Sends SIGKILL and waits for the exit. */
    public void kill() {
        sendKill();
        awaitExit(EXIT_TIMEOUT);
    }

    /** Sends SIGTERM and returns the exit code. */
    public int stop() {
        handle().destroy(); // Process.destroy would also close stdin, which halts a ClassPathNode
        return awaitExit(EXIT_TIMEOUT);
    }

    @Override
    public void shutDown() {
        stop();
    }

    /** Waits for the process to exit and returns its exit code. */
    public int awaitExit(Duration within) {
        Process ending = running();
        try {
            if (!ending.waitFor(within.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new AssertionError(folder + " still runs after " + within + ":\n" + tail());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
        return ending.exitValue();
    }

    private Process running() {
        if (process == null) {
            throw new IllegalStateException(folder + " was never started");
        }
        return process;
    }

    private Path log() {
        return folder.resolve("server.log");
    }

    /** Everything that the node has printed, across restarts. */
    public String output() {
        try {
            return Files.exists(log()) ? new String(Files.readAllBytes(log()), StandardCharsets.UTF_8) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String tail() {
        List<String> lines = output().lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
    }

    @Override
    public void close() {
        if (isRunning()) {
            kill();
        }
    }
}
