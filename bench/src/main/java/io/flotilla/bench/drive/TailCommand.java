package io.flotilla.bench.drive;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.flotilla.bench.load.FlotillaLoad;
import io.flotilla.bench.load.KafkaLoad;
import io.flotilla.bench.load.LoadClient;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.bench.load.LoadProducer;
import io.flotilla.bench.rpc.StubConsumer;
import io.flotilla.bench.rpc.StubReader;
import io.flotilla.bench.rpc.StubWorker;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Sends JSON events at a fixed rate to consumers that each have a thread and a connection: stubs on Flotilla's class
 * path, and Kafka's consumers on Kafka's. An event's id starts with its intended send time and its number.
 */
@Command(name = "tail", description = "Print the deliveries and their end-to-end latency, then verify.")
final class TailCommand implements Callable<Integer> {
    private static final int TIME_AT = "{\"event_id\":\"".length();
    private static final int NUMBER_AT = TIME_AT + 2 * Long.BYTES;
    private static final int STAMP_END = NUMBER_AT + 2 * Integer.BYTES;
    private static final String USER_FIELD = "\"user_id\":";

    /** As wide as the ids that it replaces. */
    private static final int FIRST_USER = 1_000_000;

    private static final int CATCH_UP_MINUTES_MAX = 2;

    private enum Membership {
        ALONE,
        /** Each consumer is a group. */
        GROUP,
        /** Each consumer is a share group that selects one user. The events go to the users in turn. */
        FILTERED
    }

    private record Reader(LoadConsumer consumer, GroupLedger ledger) {}

    private final Clock clock = new SystemClock();
    private final Failures failures = new Failures();

    @Mixin
    private WriteOptions options = new WriteOptions();

    @Mixin
    private Phases phases = new Phases();

    @Option(names = "--rate", required = true, description = "records per second")
    private int rate;

    @Option(names = "--consumers", required = true)
    private int consumers;

    @Option(names = "--membership", required = true, description = "any of ${COMPLETION-CANDIDATES}")
    private Membership membership = Membership.ALONE;

    private Latencies deliveries = new Latencies();
    private int sent;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        Payload payload = options.payload();
        options.verifyAppended(0);
        if (membership == Membership.FILTERED) {
            Map<String, String> filters = new HashMap<>();
            for (int i = 0; i < consumers; i++) {
                filters.put(group(i), "$value.user_id = " + (FIRST_USER + i));
            }
            FlotillaLoad.setFilters(options.bootstrap, filters);
        }
        List<Reader> readers = await(forEachConsumer(index -> () -> connect(index)));
        // Filters are measured at a rate at which a producer would batch.
        Map<String, String> settings = membership == Membership.FILTERED ? LoadClient.BULK : LoadClient.NO_LINGER;
        try (LoadProducer producer = options.system.client().producer(options.bootstrap, options.topic, settings)) {
            phases.run(seconds -> send(producer, payload, readers, seconds));
        }
        // One at a time would take minutes: each of Kafka's consumers waits for its last fetch.
        await(forEachConsumer(index -> Executors.callable(readers.get(index).consumer()::close)));
        options.verifyAppended(sent);
        System.out.println("verified");
        return 0;
    }

    /** Share groups are used again on the next topic, so that their filters do not pile up. */
    private String group(int index) {
        return (membership == Membership.FILTERED ? "filtered" : options.topic) + "-" + index;
    }

    /** Each consumer gets one record in so many. */
    private int stride() {
        return membership == Membership.FILTERED ? consumers : 1;
    }

    private Reader connect(int index) {
        GroupLedger ledger = new GroupLedger(group(index));
        LoadConsumer.Listener listener = value -> {
            String stamp = new String(value, 0, STAMP_END, US_ASCII);
            deliveries.record(clock.nanos() - HexFormat.fromHexDigitsToLong(stamp, TIME_AT, NUMBER_AT));
            int number = HexFormat.fromHexDigits(stamp, NUMBER_AT, STAMP_END);
            if (number % stride() != index % stride()) {
                throw new IllegalStateException("the filter of " + group(index) + " let record " + number + " through");
            }
            ledger.receive(number / stride());
        };
        return new Reader(
                options.system == LoadClients.KAFKA ? kafkaConsumer(index, listener) : stub(index, listener), ledger);
    }

    private LoadConsumer kafkaConsumer(int index, LoadConsumer.Listener listener) {
        return membership == Membership.GROUP
                ? KafkaLoad.joinAtEnd(options.bootstrap, options.topic, options.partitions, group(index), listener)
                : options.system
                        .client()
                        .consumer(options.bootstrap, options.topic, options.partitions, Map.of(), listener);
    }

    private LoadConsumer stub(int index, LoadConsumer.Listener listener) {
        return switch (membership) {
            case ALONE -> new StubReader(options.firstBroker(), options.topic, listener);
            case GROUP -> new StubConsumer(options.firstBroker(), options.topic, listener);
            case FILTERED -> new StubWorker(options.firstBroker(), options.topic, group(index), listener);
        };
    }

    /** Returns once every consumer has each of its records exactly once. */
    private Map<String, Double> send(LoadProducer producer, Payload payload, List<Reader> readers, int seconds)
            throws InterruptedException, ExecutionException {
        deliveries = new Latencies();
        int records = Math.ceilDiv(Math.multiplyExact(rate, seconds), stride()) * stride();
        int end = Math.addExact(sent, records) / stride();
        List<Future<Object>> reading = forEachConsumer(index -> Executors.callable(() ->
                readers.get(index).ledger().awaitAll(end, readers.get(index).consumer()::awaitRecords)));
        long start = clock.nanos();
        long intended = start;
        for (int i = 0; i < records; i++, sent++) {
            intended = Phases.awaitTurn(clock, start, i, rate);
            // Each partition gets the records of every user.
            producer.send(sent / stride() % options.partitions, event(payload, sent, intended), failures::ended);
        }
        producer.flush();
        failures.throwFirst();
        await(reading);
        long now = clock.nanos();
        long delivered = (long) records / stride() * consumers;
        Map<String, Double> metrics =
                new HashMap<>(Phases.throughput(delivered, delivered * options.recordBytes, now - start));
        metrics.putAll(deliveries.percentiles("e2e"));
        if (membership == Membership.FILTERED) {
            metrics.put("lag_ms", (now - intended) / 1e6);
        }
        return metrics;
    }

    private byte[] event(Payload payload, int number, long intendedNanos) {
        StringBuilder event = new StringBuilder(new String(payload.value(number), US_ASCII));
        event.replace(TIME_AT, NUMBER_AT, HexFormat.of().toHexDigits(intendedNanos));
        event.replace(NUMBER_AT, STAMP_END, HexFormat.of().toHexDigits(number));
        String user = Integer.toString(FIRST_USER + number % stride());
        int userAt = event.indexOf(USER_FIELD) + USER_FIELD.length();
        return event.replace(userAt, userAt + user.length(), user).toString().getBytes(US_ASCII);
    }

    private <T> List<Future<T>> forEachConsumer(IntFunction<Callable<T>> task) {
        return IntStream.range(0, consumers)
                .mapToObj(index -> Phases.fork("consumer-" + index, task.apply(index)))
                .toList();
    }

    private static <T> List<T> await(List<Future<T>> tasks) throws InterruptedException, ExecutionException {
        List<T> results = new ArrayList<>();
        for (Future<T> task : tasks) {
            try {
                results.add(task.get(CATCH_UP_MINUTES_MAX, TimeUnit.MINUTES));
            } catch (TimeoutException e) {
                throw new IllegalStateException(
                        "consumer " + results.size() + " still waits after " + CATCH_UP_MINUTES_MAX + " minutes", e);
            }
        }
        return results;
    }
}
