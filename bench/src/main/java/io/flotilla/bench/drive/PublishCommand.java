package io.flotilla.bench.drive;

import io.flotilla.bench.load.KafkaPublisher;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.load.LoadPublisher;
import io.flotilla.bench.rpc.StreamPublisher;
import io.flotilla.bench.rpc.UnaryPublisher;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Writes to an empty topic with a stub on Flotilla's class path, and with Kafka's producer on Kafka's. */
@Command(name = "publish", description = "Print the throughput of publishing, or publish --records; then verify.")
final class PublishCommand implements Callable<Integer> {
    private static final int CALLS_PER_CLOCK_READ = 16;

    /** What either client may have unacknowledged: the default buffer.memory of Kafka's producer. */
    private static final int IN_FLIGHT_BYTES = 32 << 20;

    /** With one record a message. A longer queue slows gRPC down, even against a service that does nothing. */
    private static final int SINGLE_IN_FLIGHT_BYTES = 4 << 20;

    private final Clock clock = new SystemClock();
    private final Failures failures = new Failures();

    @Mixin
    private WriteOptions options = new WriteOptions();

    @Mixin
    private Phases phases = new Phases();

    @Option(names = "--callers", description = "threads that wait for each call; by default, one that does not wait")
    private int callers;

    @Option(names = "--call-records", defaultValue = "1")
    private int callRecords;

    @Option(names = "--batch-bytes", defaultValue = "16384", description = "of Kafka's producer")
    private int batchBytes;

    @Option(names = "--noop", description = "the server stores nothing")
    private boolean noop;

    private long acknowledged;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        Payload payload = options.payload();
        try (LoadPublisher publisher = publisher()) {
            if (phases.isTimed()) {
                phases.run(seconds -> publish(publisher, payload, seconds));
            } else {
                publish(publisher, payload, Integer.MAX_VALUE);
            }
        }
        if (!noop) {
            options.verifyAppended(acknowledged);
        }
        System.out.println("verified");
        return 0;
    }

    private LoadPublisher publisher() {
        int inFlightBytes = callRecords == 1 ? SINGLE_IN_FLIGHT_BYTES : IN_FLIGHT_BYTES;
        if (options.system == LoadClients.KAFKA) {
            return new KafkaPublisher(
                    options.bootstrap, options.topic, callers > 0, batchBytes, inFlightBytes, failures::ended);
        }
        return callers > 0
                ? new UnaryPublisher(options.firstBroker(), options.topic)
                : new StreamPublisher(
                        options.firstBroker(), options.topic, inFlightBytes / (callRecords * options.recordBytes));
    }

    private Map<String, Double> publish(LoadPublisher publisher, Payload payload, int seconds)
            throws InterruptedException, ExecutionException {
        long start = clock.nanos();
        long deadline = start + TimeUnit.SECONDS.toNanos(seconds);
        AtomicLong next = new AtomicLong();
        List<Future<Long>> threads = new ArrayList<>();
        for (int i = 0; i < Math.max(1, callers); i++) {
            threads.add(Phases.fork("caller-" + i, () -> callUntil(deadline, publisher, payload, next)));
        }
        long sent = 0;
        for (Future<Long> thread : threads) {
            sent += thread.get();
        }
        publisher.flush();
        failures.throwFirst();
        acknowledged += sent;
        Map<String, Double> metrics =
                new HashMap<>(Phases.throughput(sent, sent * options.recordBytes, clock.nanos() - start));
        metrics.put("topic_records", (double) acknowledged);
        return metrics;
    }

    /** Returns the number of records that this caller sent. */
    private long callUntil(long deadlineNanos, LoadPublisher publisher, Payload payload, AtomicLong next)
            throws InterruptedException, ExecutionException {
        List<byte[]> values = new ArrayList<>();
        long calls = 0;
        for (; calls % CALLS_PER_CLOCK_READ != 0 || clock.nanos() - deadlineNanos < 0; calls++) {
            long first = next.getAndAdd(callRecords);
            if (!phases.isTimed() && first >= options.records) {
                break;
            }
            values.clear();
            for (int i = 0; i < callRecords; i++) {
                values.add(payload.value(first + i));
            }
            publisher.publish(values);
        }
        return calls * callRecords;
    }
}
