package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadClient;
import io.flotilla.bench.load.LoadProducer;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Produces a fixed number of records, or for a fixed time: unthrottled to measure throughput, or at a fixed rate to
 * measure latency.
 */
@Command(name = "produce", description = "Print producer throughput and latency, or the time to send --records.")
final class ProduceCommand implements Callable<Integer> {
    private static final int BUFFER_BYTES = 64 << 20;
    private static final int RECORDS_PER_CLOCK_READ = 256;

    private final List<LoadProducer> producers = new ArrayList<>();
    private final Failures failures = new Failures();
    private final Clock clock = new SystemClock();

    @Mixin
    private WriteOptions options = new WriteOptions();

    @Mixin
    private Phases phases = new Phases();

    @Option(names = "--batch-bytes", defaultValue = "131072", description = "0 for the client's default batching")
    private int batchBytes;

    @Option(names = "--linger-ms", defaultValue = "5")
    private int lingerMs;

    @Option(names = "--connections", defaultValue = "1")
    private int connections;

    @Option(names = "--rate", description = "records per second; unthrottled by default")
    private int rate;

    @Option(names = "--max-bytes", description = "ends an unthrottled phase early after this many bytes of values")
    private long maxBytes = Long.MAX_VALUE;

    private long appended;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        LoadClient client = options.system.client();
        Payload payload = options.payload();
        Map<String, String> settings = new HashMap<>();
        settings.put("linger.ms", Integer.toString(lingerMs));
        if (batchBytes > 0) {
            settings.put("batch.size", Integer.toString(batchBytes));
        }
        settings.put("buffer.memory", Integer.toString(Math.max(BUFFER_BYTES / connections, 2 * batchBytes)));
        settings.put("compression.type", options.compression);
        // Kafka's producer stalls until delivery.timeout.ms if a partition appears between its first two batches.
        appended = options.appendedRecords();
        try {
            for (int i = 0; i < connections; i++) {
                producers.add(client.producer(options.bootstrap, options.topic, settings));
            }
            if (!phases.isTimed()) {
                Phases.time(clock, () -> sendCount(payload, options.records));
            } else if (rate > 0) {
                phases.run(seconds -> sendAtRate(payload, seconds));
            } else {
                phases.run(seconds -> sendUnthrottled(payload, seconds));
                options.verifyAppended(appended);
                System.out.println("verified");
            }
        } finally {
            producers.forEach(LoadProducer::close);
        }
        return 0;
    }

    private void sendCount(Payload payload, long count) {
        LoadProducer.Done done = failures::ended;
        for (long i = 0; i < count; i++) {
            send(i, payload.value(i), done);
        }
        producers.forEach(LoadProducer::flush);
        failures.throwFirst();
    }

    private Map<String, Double> sendUnthrottled(Payload payload, int seconds) {
        LoadProducer.Done done = failures::ended;
        long start = clock.nanos();
        long sent = 0;
        while (sent % RECORDS_PER_CLOCK_READ != 0
                || (clock.nanos() - start < TimeUnit.SECONDS.toNanos(seconds)
                        && sent * options.recordBytes < maxBytes)) {
            send(sent, payload.value(sent), done);
            sent++;
        }
        appended += sent;
        return flush(sent, start);
    }

    /** Measures from the intended send time, so that a stall counts against every record that it delays. */
    private Map<String, Double> sendAtRate(Payload payload, int seconds) {
        Latencies acks = new Latencies();
        long records = (long) rate * seconds;
        long start = clock.nanos();
        for (long i = 0; i < records; i++) {
            byte[] value = payload.value(i);
            long intended = Phases.awaitTurn(clock, start, i, rate);
            send(i, value, failure -> {
                acks.record(clock.nanos() - intended);
                failures.ended(failure);
            });
        }
        Map<String, Double> metrics = new HashMap<>(flush(records, start));
        metrics.putAll(acks.percentiles("ack"));
        return metrics;
    }

    /** Gives each producer a fixed subset of the partitions, so that not all keep a batch open for every partition. */
    private void send(long index, byte[] value, LoadProducer.Done done) {
        int slot = (int) (index % Math.max(connections, options.partitions));
        producers.get(slot % connections).send(slot % options.partitions, value, done);
    }

    private Map<String, Double> flush(long records, long start) {
        producers.forEach(LoadProducer::flush);
        failures.throwFirst();
        return Phases.throughput(records, records * options.recordBytes, clock.nanos() - start);
    }
}
