package io.flotilla.system.hosts;

import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * Hosts host1 to hostN, each with a real sshd, and an operator host that runs the scripts. They are network namespaces
 * that ssh-hosts.sh creates; if it cannot, the tests are skipped, or fail in CI. Register it in a static field.
 */
final class SshHosts implements BeforeAllCallback, AfterAllCallback, TestExecutionExceptionHandler {
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration BOOT_TIMEOUT = Duration.ofSeconds(60);
    private static final String SCRIPT = Repository.ROOT
            .resolve("testing/system-tests/src/test/resources/hosts/ssh-hosts.sh")
            .toString();

    /** The hosts share this machine's cores. Their nodes end before C2 pays off, and most of their work is startup. */
    private static final String JVM_OPTIONS =
            "-XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote";

    private final int count;
    private final boolean classArchive;
    private final String prefix = "flotilla-" + UUID.randomUUID().toString().substring(0, 6);
    private final Path folder = Path.of("target", "process", prefix).toAbsolutePath();
    private final Map<Integer, Process> hosts = new TreeMap<>();
    private int commands;
    private boolean networkCreated;
    private boolean failed;

    private SshHosts(int count, boolean classArchive) {
        this.count = count;
        this.classArchive = classArchive;
    }

    static SshHosts of(int count) {
        return new SshHosts(count, false);
    }

    /**
     * Hosts whose launchers use this build's jars and class archive in place of the deployed jars, which halves the CPU
     * time of a start. Not for upgrades: upgrade-cluster.sh finds a node's package by its class path.
     */
    static SshHosts withClassArchive(int count) {
        return new SshHosts(count, true);
    }

    record Result(int exitCode, String output) {}

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        Files.createDirectories(folder);
        Result possible = run(List.of(SCRIPT, "possible"), "");
        if (System.getenv("CI") == null) {
            Assumptions.assumeTrue(possible.exitCode() == 0, () -> "no hosts to test on: " + possible.output());
        } else if (possible.exitCode() != 0) {
            throw new AssertionError("no hosts to test on: " + possible.output());
        }
        Runtime.getRuntime().addShutdownHook(new Thread(this::down, "end-hosts"));
        networkCreated = true;
        Result up = run(List.of(SCRIPT, "up", folder.toString(), prefix, Integer.toString(count)), "");
        if (up.exitCode() != 0) {
            throw new AssertionError("cannot create the hosts' network: " + up.output());
        }
        IntStream.rangeClosed(1, count).forEach(this::boot);
    }

    /** The value for the --hosts option. */
    String names() {
        return IntStream.rangeClosed(1, count).mapToObj(n -> "host" + n).collect(Collectors.joining(","));
    }

    /** Boots a host and waits until its sshd accepts logins. Nothing else runs on it. */
    void boot(int number) {
        String lib = classArchive ? NodeProcess.distribution().toString() : "";
        try {
            hosts.put(
                    number,
                    new ProcessBuilder(SCRIPT, "host", folder.toString(), prefix, Integer.toString(number), lib)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                    folder.resolve("host" + number + ".log").toFile()))
                            .start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Await.until(
                "host" + number + " accepts ssh logins",
                BOOT_TIMEOUT,
                () -> on(number, "true").exitCode() == 0);
    }

    /** Kills every process on the host with SIGKILL, including its sshd. */
    void cutPower(int number) {
        Process host = hosts.remove(number);
        if (host == null) {
            throw new IllegalStateException("host" + number + " is not up");
        }
        host.destroyForcibly().onExit().join();
    }

    /** The user's home directory on a host. */
    Path home(int number) {
        return folder.resolve("host" + number).resolve("home");
    }

    /** Runs a command on a host, over ssh. */
    Result on(int number, String command) {
        List<String> ssh = new ArrayList<>(List.of("ssh", "-o", "BatchMode=yes", "-o", knownHosts()));
        ssh.addAll(List.of("-i", key(), "host" + number, command));
        return operator(ssh, "");
    }

    /** Runs a script on the operator host, adding the ssh options. A relative name is resolved in scripts/. */
    Result script(String name, String... arguments) {
        List<String> command = new ArrayList<>(
                List.of(Repository.ROOT.resolve("scripts").resolve(name).toString()));
        command.addAll(List.of("--identity", key(), "--ssh-option", knownHosts()));
        command.addAll(List.of(arguments));
        return operator(command, "");
    }

    /** Runs the flotilla command on the operator host, with this text on stdin. */
    Result flotilla(String input, String... arguments) {
        List<String> command = new ArrayList<>(
                List.of(Repository.ROOT.resolve("scripts/flotilla").toString()));
        command.addAll(List.of(arguments));
        return operator(command, input);
    }

    /** Starts a program on the operator host, with stdout and stderr in files. The caller must end it. */
    Process start(Path output, Path errors, String... command) throws IOException {
        List<String> inside = new ArrayList<>(List.of(SCRIPT, "operator", folder.toString(), prefix));
        inside.addAll(List.of(command));
        return new ProcessBuilder(inside)
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile())
                .start();
    }

    private String key() {
        return folder.resolve("key").toString();
    }

    private String knownHosts() {
        return "UserKnownHostsFile=" + folder.resolve("known_hosts");
    }

    private Result operator(List<String> command, String input) {
        List<String> inside = new ArrayList<>(List.of(SCRIPT, "operator", folder.toString(), prefix));
        inside.addAll(command);
        return run(inside, input);
    }

    private Result run(List<String> command, String input) {
        Path output = folder.resolve("command-" + ++commands + ".log");
        try {
            ProcessBuilder builder =
                    new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
            builder.environment().put("FLOTILLA_HEAP", "384m");
            builder.environment().put("FLOTILLA_OPTS", JVM_OPTIONS);
            Process process = builder.start();
            try (var stdin = process.outputWriter()) {
                stdin.write(input);
            }
            if (!process.waitFor(COMMAND_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                process.destroyForcibly();
                throw new AssertionError(
                        command + " did not end within " + COMMAND_TIMEOUT + ":\n" + Files.readString(output));
            }
            return new Result(process.exitValue(), Files.readString(output));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        failed = true;
        System.out.println("---- the hosts' files and the commands' output are kept in " + folder);
        throw failure;
    }

    private void down() {
        hosts.values().forEach(host -> host.destroyForcibly().onExit().join());
        hosts.clear();
        if (networkCreated) {
            var unused = run(List.of(SCRIPT, "down", prefix, Integer.toString(count)), "");
        }
        networkCreated = false;
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        down();
        if (!failed) {
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
