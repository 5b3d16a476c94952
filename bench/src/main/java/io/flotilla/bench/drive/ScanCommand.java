package io.flotilla.bench.drive;

import io.flotilla.bench.load.HttpPages;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.bench.rpc.StubConsumer;
import io.flotilla.bench.rpc.StubReader;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Rereads a topic with a stub on Flotilla's class path, and with Kafka's consumer on Kafka's. Unlike
 * {@link ConsumeCommand} it times the first poll of a pass, because one response may hold a large part of these topics.
 */
@Command(name = "scan", description = "Print the throughput of whole passes over a topic.")
final class ScanCommand implements Callable<Integer> {
    /** Affects only the fetch at the end of the log, which must expire before the next pass starts. */
    private static final int FETCH_WAIT_MS = 50;

    private final Clock clock = new SystemClock();

    @Mixin
    private DriveOptions options = new DriveOptions();

    @Mixin
    private Phases phases = new Phases();

    @Option(names = "--records", required = true, description = "the exact number of records in the topic")
    private long records;

    @Option(names = "--in-group", description = "the stub calls Consume instead of Read")
    private boolean inGroup;

    @Option(names = "--http", description = "reads pages from this HTTP endpoint instead")
    private @Nullable String http;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        Map<String, String> settings = Map.of("fetch.max.wait.ms", Integer.toString(FETCH_WAIT_MS));
        try (LoadConsumer consumer = options.system == LoadClients.KAFKA
                ? options.system
                        .client()
                        .consumer(options.bootstrap, options.topic, options.partitions, settings, value -> {})
                : ownReader()) {
            phases.run(seconds -> scan(consumer, seconds));
            if (!consumer.isAtEnd()) {
                throw new IllegalStateException(options.topic + " has more than " + records + " records");
            }
        }
        System.out.println("verified");
        return 0;
    }

    private LoadConsumer ownReader() {
        if (http != null) {
            return new HttpPages(http, options.topic);
        }
        return inGroup
                ? new StubConsumer(options.firstBroker(), options.topic)
                : new StubReader(options.firstBroker(), options.topic);
    }

    private Map<String, Double> scan(LoadConsumer consumer, int seconds) throws InterruptedException {
        long passes = 0;
        long bytes = 0;
        long nanos = 0;
        for (; nanos < TimeUnit.SECONDS.toNanos(seconds); passes++) {
            Thread.sleep(FETCH_WAIT_MS);
            consumer.toBeginning();
            long start = clock.nanos();
            long count = 0;
            while (count < records) {
                LoadConsumer.Polled polled = consumer.awaitRecords();
                count += polled.records();
                bytes += polled.valueBytes();
            }
            nanos += clock.nanos() - start;
            if (count != records) {
                throw new IllegalStateException(
                        "read " + count + " records of " + options.topic + ", which has " + records);
            }
        }
        return Phases.throughput(passes * records, bytes, nanos);
    }
}
