package io.flotilla.system.support;

import io.flotilla.cli.Main;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of a flotilla command. The output includes stderr. {@link #run} and {@link #runWithInput} use this JVM.
 * The other methods start a child JVM, for tests of signals, JVM options and the standard streams.
 */
public record Command(int code, String output) {
    public static Command run(String... args) {
        return runWithInput("", args);
    }

    /** Runs the command with this text on stdin, in UTF-8. */
    public static Command runWithInput(String input, String... args) {
        return runWithInput(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), args);
    }

    /** Commands run one at a time, as they share System.in. */
    public static synchronized Command runWithInput(InputStream input, String... args) {
        InputStream stdin = System.in;
        PrintStream stdout = System.out;
        var output = new ByteArrayOutputStream();
        var writer = new PrintWriter(output, true, StandardCharsets.UTF_8);
        System.setIn(input);
        System.setOut(divertThisThread(output, stdout));
        try {
            int code = Main.commandLine(args).setOut(writer).setErr(writer).execute(args);
            writer.flush();
            return new Command(code, output.toString(StandardCharsets.UTF_8));
        } finally {
            System.setIn(stdin);
            System.setOut(stdout);
        }
    }

    /** Some commands print raw bytes to System.out, where the test's other threads log meanwhile. */
    private static PrintStream divertThisThread(OutputStream diverted, OutputStream others) {
        Thread caller = Thread.currentThread();
        OutputStream byThread = new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                (Thread.currentThread().equals(caller) ? diverted : others).write(bytes, offset, length);
            }
        };
        return new PrintStream(byThread, false, StandardCharsets.UTF_8);
    }

    /** Starts the command in a child JVM. The caller must end the process. */
    public static Process start(String... args) {
        return start(NodeProcess.distribution() + "/*", "io.flotilla.cli.Main", args);
    }

    /** Starts a {@code flotilla chaos} command. The caller must end the process. */
    public static Process startChaos(String... args) {
        String harness = Repository.ROOT.resolve("chaos-tests/target/flotilla/lib") + "/*";
        return start(NodeProcess.distribution() + "/*:" + harness, "io.flotilla.chaos.Main", args);
    }

    /** Runs the command with additional JVM options. */
    public static Command runWithJvmOptions(List<String> options, String... args) throws IOException {
        return end(startWithJvmOptions(options, args));
    }

    /** The caller must end the process. */
    public static Process startWithJvmOptions(List<String> options, String... args) throws IOException {
        ProcessBuilder builder = builder(NodeProcess.distribution() + "/*", "io.flotilla.cli.Main", args);
        builder.command().addAll(1, options);
        return builder.redirectErrorStream(true).start();
    }

    /** Runs the command with stdout redirected to /dev/full. The result's output is stderr. */
    public static Command runOnFullDisk(String... args) {
        try {
            Process process = builder(NodeProcess.distribution() + "/*", "io.flotilla.cli.Main", args)
                    .redirectOutput(new File("/dev/full"))
                    .start();
            String errors = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
            return new Command(end(process).code(), errors);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Process start(String classpath, String main, String... args) {
        try {
            return builder(classpath, main, args).redirectErrorStream(true).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ProcessBuilder builder(String classpath, String main, String... args) {
        List<String> command = new ArrayList<>();
        command.add(ProcessHandle.current().info().command().orElse("java"));
        command.addAll(NodeProcess.quickStart());
        command.addAll(List.of("--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED"));
        command.addAll(List.of("-Xmx256m", "-XX:+UseSerialGC", "-cp", classpath, main));
        command.addAll(List.of(args));
        return new ProcessBuilder(command);
    }

    /** Waits for the process to exit. The result holds the output that was not read before. */
    public static Command end(Process process) {
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return new Command(process.waitFor(), output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
