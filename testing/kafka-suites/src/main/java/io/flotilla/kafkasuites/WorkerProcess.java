package io.flotilla.kafkasuites;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.kafkasuites.cluster.Sockets;
import io.flotilla.kafkasuites.patch.Jars;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Gives cases to a {@link Worker}, and replaces it if it hangs or exits. Confined to one thread. */
final class WorkerProcess implements AutoCloseable {
    private static final long CASE_SECONDS_MAX = 180;

    /** Limits what the cases leave behind: threads, sockets and files. */
    private static final int CASES_PER_PROCESS = 200;

    private final Options options;
    private final int number;
    private final Path scratch;
    private @Nullable Process process;
    private int cases;

    WorkerProcess(Options options, int number) {
        this.options = options;
        this.number = number;
        this.scratch = options.scratch().resolve("worker-" + number);
    }

    Outcome run(Case test) throws IOException {
        if (++cases % CASES_PER_PROCESS == 0) {
            close();
        }
        Process running = process == null ? start() : process;
        process = running;
        CompletableFuture<Boolean> finished = new CompletableFuture<>();
        var unused = finished.completeOnTimeout(false, CASE_SECONDS_MAX, TimeUnit.SECONDS)
                .thenAccept(inTime -> {
                    if (!inTime) {
                        running.toHandle().destroyForcibly();
                    }
                });
        long started = System.nanoTime();
        running.getOutputStream().write((test + "\n").getBytes(UTF_8));
        running.getOutputStream().flush();
        BufferedReader output = running.inputReader(UTF_8);
        String line = output.readLine();
        String cause = finished.complete(true) ? "the worker has exited" : "no end within " + CASE_SECONDS_MAX + " s";
        if (line == null) {
            close();
            return new Outcome(
                    Outcome.Kind.FAILED,
                    test.name(),
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - started),
                    cause);
        }
        return Outcome.parse(line);
    }

    private Process start() throws IOException {
        Files.createDirectories(scratch);
        Path target = options.module().resolve("target");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms512m",
                "-Xmx2g",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:ReservedCodeCacheSize=240m",
                "-XX:+DisplayVMOutputToStderr",
                "-Xlog:disable",
                "-javaagent:"
                        + Jars.in(target.resolve("lib"), "mockito-core-.*").get(0),
                "-Dagainst.kafka=" + options.againstKafka(),
                "-Dflotilla.lib=" + options.lib(),
                "-Dfirst.port=" + (11_000 + number * Sockets.PORTS),
                "-Djava.io.tmpdir=" + scratch,
                "-Dio.netty.jfr.enabled=false",
                "-Dlogback.configurationFile=" + options.module().resolve("logback.xml"),
                "-Dlog4j2.configurationFile=kafka-log4j2.properties"));
        command.addAll(List.of(
                "-cp",
                target.resolve("patched") + ":" + System.getProperty("java.class.path"),
                Worker.class.getName()));
        Path log = options.results().resolveSibling(options.results().getFileName() + ".worker-" + number + ".log");
        return new ProcessBuilder(command)
                .directory(scratch.toFile()) // Some cases use relative log directories.
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    @Override
    public void close() throws IOException {
        if (process != null) {
            process.destroyForcibly().onExit().join();
            process = null;
        }
        Utils.delete(scratch.toFile());
    }
}
