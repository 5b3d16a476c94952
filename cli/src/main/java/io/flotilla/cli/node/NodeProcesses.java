package io.flotilla.cli.node;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.input.PropertiesFile;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Starts nodes in the background. Like Kafka's scripts, it finds them by their process arguments rather than by a pid
 * file, which could go stale.
 */
final class NodeProcesses {
    private static final String MAIN = "io.flotilla.cli.Main";
    private static final long START_SECONDS = 30;
    private static final long STOP_SECONDS = 120;
    private static final long POLL_MS = 50;
    private static final int LOG_BYTES_MAX = 1 << 20;

    private NodeProcesses() {}

    /** Starts the node in a new JVM with this JVM's options, waits until it listens, and returns a status message. */
    static String start(Path file, Map<String, String> overrides, NodeConfig config)
            throws IOException, InterruptedException, CommandFailure {
        Path log = Files.createDirectories(Path.of(System.getenv().getOrDefault("LOG_DIR", "logs")))
                .resolve("server-" + config.nodeId() + ".log");
        Path output = log.resolveSibling("server-" + config.nodeId() + ".out");
        long outputStart = Files.exists(output) ? Files.size(output) : 0;
        long logStart = Files.exists(log) ? Files.size(log) : 0;
        var builder = new ProcessBuilder(command(file, overrides))
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
        builder.environment().put("FLOTILLA_LOG_FILE", log.toAbsolutePath().toString());
        // Not passed as an argument, because the JDK cannot read a process's arguments if they exceed 4 KiB.
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        Process process = builder.start();
        String where = " as process " + process.pid() + "; its log is " + log;
        List<ClientListener> clients = config.listeners().clients();
        String ready = (config.broker() ? clients.get(clients.size() - 1).name() : BrokerRegistration.INTERNAL_LISTENER)
                + " listener on ";
        Clock clock = new SystemClock();
        long deadlineNanos = clock.nanos() + TimeUnit.SECONDS.toNanos(START_SECONDS);
        while (!process.waitFor(POLL_MS, TimeUnit.MILLISECONDS)) {
            if ((read(log, logStart) + read(output, outputStart)).contains(ready)) {
                return "node " + config.nodeId() + " is running" + where;
            }
            if (clock.nanos() - deadlineNanos > 0) {
                return "node " + config.nodeId() + " is still starting" + where;
            }
        }
        throw new CommandFailure("the node exited with " + process.exitValue() + "; from " + log + ":\n"
                + (read(log, logStart) + read(output, outputStart)).strip());
    }

    /** Uses setsid, so that the terminal's signals do not reach the node; macOS has only nohup. */
    private static List<String> command(Path file, Map<String, String> overrides) {
        List<String> command = new ArrayList<>();
        command.add(Files.isExecutable(Path.of("/usr/bin/setsid")) ? "/usr/bin/setsid" : "nohup");
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        // scripts/flotilla withholds these from the current JVM, which must not take the node's JMX or debug port.
        Stream.of(System.getenv().getOrDefault("FLOTILLA_OPTS", "").split("\\s+"))
                .filter(option -> !option.isEmpty())
                .forEach(command::add);
        command.addAll(List.of(MAIN, "server", file.toAbsolutePath().toString()));
        overrides.forEach((key, value) -> command.addAll(List.of("--override", key + "=" + value)));
        return command;
    }

    private static String read(Path log, long from) throws IOException {
        try (InputStream input = Files.newInputStream(log)) {
            input.skipNBytes(Files.size(log) < from ? 0 : from); // a shorter file was rotated
            return new String(input.readNBytes(LOG_BYTES_MAX), StandardCharsets.UTF_8);
        } catch (NoSuchFileException | EOFException notWrittenYet) {
            return "";
        }
    }

    /** This user's nodes that run from the file, with at least these overrides. */
    static List<ProcessHandle> find(Path file, Map<String, String> overrides) throws IOException {
        Path real = file.toRealPath();
        return nodes().filter(node -> isSameFile(node.file(), real)
                        && node.overrides().entrySet().containsAll(overrides.entrySet()))
                .map(Running::process)
                .toList();
    }

    /** This user's nodes whose file and overrides match. Nodes in containers are left out. */
    static List<ProcessHandle> findAll(Predicate<Map<String, String>> config) {
        return nodes().filter(
                        node -> isSameFile(asSeenBy(node.process(), "/"), Path.of("/")) && config.test(node.config()))
                .map(Running::process)
                .toList();
    }

    private record Running(ProcessHandle process, Path file, Map<String, String> overrides) {
        /** Only the overrides, if the file is gone. */
        Map<String, String> config() {
            try {
                Map<String, String> values =
                        new TreeMap<>(PropertiesFile.read(file).values());
                values.putAll(overrides);
                return values;
            } catch (InputFileException e) {
                return overrides;
            }
        }
    }

    private static Stream<Running> nodes() {
        Optional<String> user = ProcessHandle.current().info().user();
        return ProcessHandle.allProcesses()
                .filter(process -> process.info().user().equals(user))
                .flatMap(process -> asNode(process).stream());
    }

    /** Empty for other processes, including the commands that start, stop or find a node. */
    private static Optional<Running> asNode(ProcessHandle process) {
        List<String> all = List.of(process.info().arguments().orElse(new String[0]));
        int main = Collections.indexOfSubList(all, List.of(MAIN, "server"));
        if (main < 0) {
            return Optional.empty();
        }
        Map<String, String> overrides = new TreeMap<>();
        List<String> rest = new ArrayList<>();
        for (int i = main + 2; i < all.size(); i++) {
            String word = all.get(i);
            if (word.startsWith("--override=") || all.get(i - 1).equals("--override")) {
                String[] pair = word.replaceFirst("^--override=", "").split("=", 2);
                overrides.put(pair[0], pair[pair.length - 1]);
            } else if (!word.equals("--override")) {
                rest.add(word);
            }
        }
        if (rest.isEmpty()) {
            return LocalNode.fileOf(process)
                    .map(file -> new Running(process, asSeenBy(process, file.toString()), overrides));
        }
        Path file = asSeenBy(process, rest.get(0));
        boolean tool = rest.size() > 1 || (rest.get(0).matches("-.*|stop|status") && !Files.exists(file));
        boolean container = all.subList(main + 1, all.size()).equals(KafkaContainerNode.ARGUMENTS);
        return tool && !container ? Optional.empty() : Optional.of(new Running(process, file, overrides));
    }

    /** A process in a container has its own root, where the same path is another file. */
    private static Path asSeenBy(ProcessHandle process, String path) {
        Path proc = Path.of("/proc", Long.toString(process.pid()));
        return Files.exists(proc)
                ? Path.of(proc.toString(), path.startsWith("/") ? "root" : "cwd", path)
                : Path.of(path);
    }

    private static boolean isSameFile(Path candidate, Path file) {
        try {
            return Files.isSameFile(candidate, file);
        } catch (IOException notAFile) {
            return false;
        }
    }

    /** Sends SIGTERM and waits for the controlled shutdown. */
    static void stop(List<ProcessHandle> nodes) throws InterruptedException, CommandFailure {
        nodes.forEach(ProcessHandle::destroy);
        Clock clock = new SystemClock();
        long deadlineNanos = clock.nanos() + TimeUnit.SECONDS.toNanos(STOP_SECONDS);
        for (ProcessHandle node : nodes) {
            // An exited process that no parent has reaped is still alive, but has no arguments.
            while (node.info().arguments().isPresent()) {
                if (clock.nanos() - deadlineNanos > 0) {
                    throw new CommandFailure("process " + node.pid() + " has not stopped within " + STOP_SECONDS
                            + " s; see its log, or kill it");
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MS);
            }
        }
    }
}
