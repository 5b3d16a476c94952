package io.flotilla.system.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** A command run from the repository root with the tools of scripts/dev/check-examples.sh. Closing it kills it. */
public final class ClientProcess implements AutoCloseable {
    public static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final String command;
    private final Path stdout;
    private final Path stderr;
    private final Process process;

    /** Starts the command. Its output is appended to {@code stdout}, which several processes may share. */
    public ClientProcess(String command, Path stdout) throws IOException {
        this.command = command;
        this.stdout = stdout;
        this.stderr = Files.createTempFile(stdout.getParent(), "client", ".err");
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", "exec " + command)
                .directory(Repository.ROOT.toFile())
                .redirectOutput(ProcessBuilder.Redirect.appendTo(stdout.toFile()))
                .redirectError(stderr.toFile());
        Map<String, String> environment = builder.environment();
        String tools = Repository.ROOT.resolve("target/grpcurl/bin") + ":" + System.getProperty("java.home") + "/bin:";
        environment.put("PATH", tools + environment.get("PATH"));
        environment.put("PYTHONPATH", "sdk/python");
        environment.put("NODE_PATH", "examples/node/node_modules");
        environment.put("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1");
        this.process = builder.start();
    }

    public long pid() {
        return process.pid();
    }

    /** Writes a line to stdin. */
    public void send(Object line) throws IOException {
        process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    /** Sends SIGTERM and does not wait. */
    public void terminate() {
        process.destroy();
    }

    public void assertRunning() {
        assertThat(process.isAlive()).as(this::toString).isTrue();
    }

    public int awaitExit() {
        Await.untilNoneMissing(TIMEOUT, () -> process.isAlive() ? "still running: " + this : "");
        return process.exitValue();
    }

    /** Closes stdin, expects exit code 0 and returns the output. */
    public List<String> finish() throws IOException {
        process.getOutputStream().close();
        assertThat(awaitExit()).as(this::toString).isZero();
        return output();
    }

    public List<String> output() {
        return read(stdout).lines().toList();
    }

    public String errors() {
        return read(stderr);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String toString() {
        return command + "\n" + errors();
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
    }
}
