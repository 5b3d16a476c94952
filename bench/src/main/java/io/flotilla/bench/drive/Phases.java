package io.flotilla.bench.drive;

import io.flotilla.model.time.Clock;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** Runs a warm-up and a measurement, pausing after each so that the parent process can sample CPU time. */
final class Phases {
    /** Applies load for a time and returns its metrics. */
    @FunctionalInterface
    interface Load {
        Map<String, Double> run(int seconds) throws InterruptedException, ExecutionException;
    }

    @Option(names = "--warm-up")
    private int warmUpSeconds;

    @Option(names = "--duration")
    private int durationSeconds;

    void run(Load load) throws IOException, InterruptedException, ExecutionException {
        if (warmUpSeconds > 0) {
            load.run(warmUpSeconds);
        }
        report("warm");
        report("measured "
                + load.run(durationSeconds).entrySet().stream()
                        .map(metric -> metric.getKey() + "=" + metric.getValue())
                        .collect(Collectors.joining(" ")));
    }

    /** Whether --duration was given; otherwise the load generator handles a fixed number of records. */
    boolean isTimed() {
        return durationSeconds > 0;
    }

    /** Runs a fixed amount of work and prints its duration. */
    static void time(Clock clock, Runnable work) {
        long start = clock.nanos();
        work.run();
        double seconds = (clock.nanos() - start) / 1e9;
        System.out.println("seconds " + seconds);
    }

    /** Waits until the record with this index is due at a fixed rate per second, and returns that time. */
    static long awaitTurn(Clock clock, long startNanos, long index, int rate) {
        long intended = startNanos + TimeUnit.SECONDS.toNanos(index) / rate;
        while (clock.nanos() < intended) {
            LockSupport.parkNanos(intended - clock.nanos());
        }
        return intended;
    }

    /** Runs a task on a new thread. */
    static <T> Future<T> fork(String thread, Callable<T> task) {
        FutureTask<T> result = new FutureTask<>(task);
        new Thread(result, "bench-" + thread).start();
        return result;
    }

    void skipWarmUp() {
        warmUpSeconds = 0;
    }

    private static void report(String line) throws IOException {
        System.out.println(line);
        if (System.in.read() < 0) {
            throw new IOException("the parent process has exited");
        }
    }

    static Map<String, Double> throughput(long records, long bytes, long nanos) {
        double seconds = nanos / 1e9;
        return Map.of(
                "records",
                (double) records,
                "gb",
                bytes / 1e9,
                "mb_per_s",
                bytes / 1e6 / seconds,
                "records_per_s",
                records / seconds);
    }
}
