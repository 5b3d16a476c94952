package io.flotilla.bench.drive;

import io.flotilla.bench.load.ClientConfig;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Runs one of Kafka's perf tools repeatedly in this JVM, so that the client is as warm as the broker. */
@Command(name = "perf-test", description = "Print the throughput that Kafka's producer or consumer perf test reports.")
final class PerfTestCommand implements Callable<Integer> {
    private static final int RECORD_BYTES = 1024;

    /** Matches the producer tool's summary line, which unlike its progress lines has percentiles. */
    private static final Pattern PRODUCED =
            Pattern.compile("(?m)^(\\d+) records sent, ([\\d.]+) records/sec .*99\\.9th");

    /** The columns data.consumed.in.nMsg and fetch.nMsg.sec; the latter excludes the time to join the group. */
    private static final Pattern CONSUMED =
            Pattern.compile("(?m)^(?:[^,\\n]+, ){4}(\\d+), (?:[^,\\n]+, ){4}([\\d.]+)$");

    private final Clock clock = new SystemClock();

    @Mixin
    private DriveOptions options = new DriveOptions();

    @Mixin
    private Phases phases = new Phases();

    @Option(names = "--records", required = true, description = "records per run of the tool")
    private long records;

    @Option(names = "--consume", description = "run the consumer's tool instead of the producer's")
    private boolean consume;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        phases.run(this::repeat);
        return 0;
    }

    private Map<String, Double> repeat(int seconds) {
        long count = 0;
        double nanos = 0;
        long deadline = clock.nanos() + TimeUnit.SECONDS.toNanos(seconds);
        while (clock.nanos() < deadline) {
            String output = consume
                    ? run("ConsumerPerformance", "--group", "perf-" + clock.nanos())
                    : run("ProducerPerformance", "--record-size", Integer.toString(RECORD_BYTES), "--throughput", "-1");
            Matcher summary = (consume ? CONSUMED : PRODUCED).matcher(output);
            if (!summary.find() || Long.parseLong(summary.group(1)) < records) {
                throw new IllegalStateException("the perf test did not report " + records + " records:\n" + output);
            }
            long done = Long.parseLong(summary.group(1));
            count += done;
            nanos += done / Double.parseDouble(summary.group(2)) * 1e9;
        }
        return Phases.throughput(count, count * RECORD_BYTES, (long) nanos);
    }

    /** Returns the tool's standard output. Reflection keeps Kafka's server jars out of the build. */
    private String run(String tool, String... more) {
        List<String> arguments = new ArrayList<>(List.of(
                "--bootstrap-server",
                options.bootstrap,
                "--topic",
                options.topic,
                "--num-records",
                Long.toString(records)));
        arguments.addAll(List.of(more));
        ClientConfig.file().ifPresent(file -> arguments.addAll(List.of("--command-config", file)));
        var output = new ByteArrayOutputStream();
        PrintStream parent = System.out;
        System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
        try {
            Class.forName("org.apache.kafka.tools." + tool)
                    .getMethod("main", String[].class)
                    .invoke(null, (Object) arguments.toArray(String[]::new));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Kafka's " + tool + " failed", e);
        } finally {
            System.setOut(parent);
        }
        return output.toString(StandardCharsets.UTF_8);
    }
}
