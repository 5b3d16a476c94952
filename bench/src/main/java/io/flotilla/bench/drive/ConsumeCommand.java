package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Reads a topic repeatedly for a fixed time, or once. */
@Command(name = "consume", description = "Print consumer throughput.")
final class ConsumeCommand implements Callable<Integer> {
    private final Clock clock = new SystemClock();

    @Mixin
    private DriveOptions options = new DriveOptions();

    @Mixin
    private Phases phases = new Phases();

    @Option(names = "--records", required = true, description = "number of records in the topic")
    private long records;

    @Option(names = "--once", description = "read the topic once, without a warm-up")
    private boolean once;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        if (once) {
            phases.skipWarmUp();
        }
        try (LoadConsumer consumer = options.system
                .client()
                .consumer(options.bootstrap, options.topic, options.partitions, Map.of(), value -> {})) {
            phases.run(seconds -> read(consumer, seconds));
        }
        return 0;
    }

    private Map<String, Double> read(LoadConsumer consumer, int seconds) {
        long count = 0;
        long bytes = 0;
        long nanos = 0;
        long deadline = clock.nanos() + TimeUnit.SECONDS.toNanos(seconds);
        do {
            consumer.toBeginning();
            // Not timed: after a seek, the first fetch may queue behind a long poll at the end of the log.
            long remaining = records - consumer.awaitRecords().records();
            long start = clock.nanos();
            while (remaining > 0) {
                LoadConsumer.Polled polled = consumer.awaitRecords();
                remaining -= polled.records();
                count += polled.records();
                bytes += polled.valueBytes();
            }
            nanos += clock.nanos() - start;
        } while (!once && clock.nanos() < deadline);
        return Phases.throughput(count, bytes, nanos);
    }
}
