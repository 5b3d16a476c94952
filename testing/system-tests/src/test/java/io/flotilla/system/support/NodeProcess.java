package io.flotilla.system.support;

import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ForkedNode;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A node run from the packaged distribution, with the signals and probes that the process tests need. */
public final class NodeProcess extends ForkedNode {
    private static final Duration SIGNAL_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration OUTPUT_TIMEOUT = Duration.ofSeconds(30);

    /** Additional JVM options for all nodes, for example those of scripts/flotilla in a measurement. */
    private static final String JVM_OPTIONS = System.getProperty("flotilla.process.jvm", "");

    private Path lib = distribution();
    private List<String> launcher = List.of();
    private final List<String> jvmOptions = new ArrayList<>();

    public NodeProcess(Path folder, Map<String, String> properties) {
        super(folder, properties);
    }

    /** The first of the node's log.dirs. */
    public Path data() {
        return logDirs().get(0);
    }

    public List<Path> logDirs() {
        return Stream.of(property("log.dirs").split(",")).map(Path::of).toList();
    }

    /** Sets the soft and hard {@code ulimit -n} for the next start. */
    public NodeProcess withDescriptorLimit(int limit) {
        launcher = List.of("sh", "-c", "ulimit -n " + limit + " && exec \"$@\"", "sh");
        return this;
    }

    /** Uses the jars in this folder for the next start. */
    public void useDistribution(Path folder) {
        lib = folder;
    }

    /** Adds JVM options for the next start. */
    public NodeProcess withJvmOptions(List<String> options) {
        jvmOptions.addAll(options);
        return this;
    }

    @Override
    protected List<String> command(Path config) {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(javaCommand());
        command.add("-XX:+UseG1GC");
        command.addAll(quickStart());
        command.addAll(jvmOptions);
        if (!JVM_OPTIONS.isBlank()) {
            command.addAll(List.of(JVM_OPTIONS.trim().split("\\s+")));
        }
        command.add("-Dlogback.configurationFile=logback-server.xml");
        command.addAll(List.of("-cp", lib + "/*", "io.flotilla.cli.Main", "server", config.toString()));
        return command;
    }

    /**
     * JVM options that save most of a short-lived process's CPU time: the distribution's class archive, as in
     * scripts/flotilla, and no C2 compiler.
     */
    public static List<String> quickStart() {
        List<String> options = new ArrayList<>(List.of(
                "-XX:TieredStopAtLevel=1", "-Dio.netty.jfr.enabled=false", "-Dio.netty.leakDetection.level=simple"));
        Path archive = distribution().resolveSibling("classes.jsa");
        if (Files.isReadable(archive)) {
            options.addAll(List.of(
                    "-XX:SharedArchiveFile=" + archive, "-Xlog:cds=off", "-Xlog:aot=off", "-Xlog:class+path=off"));
        }
        return options;
    }

    /** The folder with the distribution's jars. The environment variable FLOTILLA_LIB overrides it. */
    public static Path distribution() {
        String given = System.getenv("FLOTILLA_LIB");
        Path lib = given == null ? Repository.ROOT.resolve("cli/target/flotilla/lib") : Path.of(given);
        if (!Files.isDirectory(lib)) {
            throw new IllegalStateException(lib.toAbsolutePath() + " does not exist; package the module cli first");
        }
        return lib.toAbsolutePath().normalize();
    }

    /** The resident set size of the running process. */
    public long residentMib() {
        Path status = Path.of("/proc", Long.toString(handle().pid()), "status");
        try {
            return Files.readAllLines(status).stream()
                    .filter(line -> line.startsWith("VmRSS:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")) / 1024)
                    .findFirst()
                    .orElseThrow();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Forces a full GC and returns the used heap. */
    public long heapMibAfterCollection() {
        runJcmd("GC.run");
        String heap = runJcmd("GC.heap_info");
        Matcher used = Pattern.compile("used (\\d+)K").matcher(heap);
        if (!used.find()) {
            throw new IllegalStateException("no heap size in the output of jcmd: " + heap);
        }
        return Long.parseLong(used.group(1)) / 1024;
    }

    /** Runs a jcmd command on the process and returns its output. */
    private String runJcmd(String command) {
        try {
            Process jcmd = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "jcmd")
                                    .toString(),
                            Long.toString(handle().pid()),
                            command)
                    .redirectErrorStream(true)
                    .start();
            return new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until the output contains each text: a running node writes its log asynchronously. */
    public void awaitOutput(String... texts) {
        for (String text : texts) {
            Await.until("the node logs '" + text + "'", OUTPUT_TIMEOUT, () -> output().contains(text));
        }
    }

    /**
     * Sends SIGSTOP, and waits for it: on Linux, the other threads run on until one has taken the signal. The process
     * keeps its ports and connections open.
     */
    public void freeze() {
        signal("STOP");
        Await.until("every thread has stopped", SIGNAL_TIMEOUT, this::isFrozen);
    }

    private boolean isFrozen() {
        File[] threads = new File("/proc/" + pid() + "/task").listFiles();
        for (File thread : threads == null ? new File[0] : threads) {
            try {
                if (!Files.readString(thread.toPath().resolve("status")).contains("State:\tT")) {
                    return false;
                }
            } catch (IOException exited) {
                return false;
            }
        }
        return true;
    }

    /** Sends SIGCONT. */
    public void thaw() {
        signal("CONT");
    }

    private void signal(String name) {
        try {
            Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(handle().pid())).start();
            if (!kill.waitFor(SIGNAL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS) || kill.exitValue() != 0) {
                throw new AssertionError("could not send SIG" + name + " to " + handle());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    public long pid() {
        return handle().pid();
    }
}
