package io.flotilla.bench.drive;

import io.flotilla.bench.load.KafkaLoad;
import io.flotilla.bench.load.KeyedProducers;
import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Sends keyed records at a fixed rate to consumer groups, with Kafka's client. Each value starts with its intended send
 * time and its number. If the topic already has --records, a further consumer reads them meanwhile.
 */
@Command(name = "keyed", description = "Print end-to-end latency, or the highest rate within a limit; then verify.")
final class KeyedCommand implements Callable<Integer> {
    private static final int PRODUCERS = 10;
    private static final int GROUPS = 2;

    /** By default, the reader would take most of a round to get one 33 MB response through a 64 KiB socket buffer. */
    private static final Map<String, String> CATCH_UP_SETTINGS =
            Map.of("fetch.max.bytes", "2097152", "receive.buffer.bytes", "-1");

    private final Clock clock = new SystemClock();
    private final Failures failures = new Failures();
    private final List<Group> groups = new ArrayList<>();

    @Mixin
    private WriteOptions options = new WriteOptions();

    @Mixin
    private Phases phases = new Phases();

    @Option(names = "--rate", required = true, description = "records per second of all producers together")
    private int rate;

    @Option(names = "--catch-up-rate", required = true, description = "records per second read from the backlog")
    private int catchUpRate;

    @Option(names = "--p99-limit-ms", description = "search from --rate, with trials of --duration")
    private int p99LimitMs;

    private Latencies deliveries = new Latencies();
    private int sent;

    private record Group(LoadConsumer consumer, GroupLedger ledger) {}

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        Payload payload = options.payload();
        List<Future<Group>> joining = IntStream.range(0, GROUPS)
                .mapToObj(i -> Phases.fork("join", () -> join(options.topic + "-group-" + i)))
                .toList();
        try (var producers = new KeyedProducers(options.bootstrap, options.topic, PRODUCERS)) {
            for (Future<Group> group : joining) {
                groups.add(group.get());
            }
            Phases.Load steady = seconds -> send(producers, payload, rate, seconds);
            if (p99LimitMs > 0) {
                phases.run(steady, seconds -> search(producers, payload, seconds));
            } else if (options.records > 0) {
                phases.run(steady, seconds -> besideCatchUp(steady, seconds));
            } else {
                phases.run(steady);
            }
        } finally {
            groups.forEach(group -> group.consumer().close());
        }
        options.verifyAppended(options.records + sent);
        System.out.println("verified");
        return 0;
    }

    private Group join(String name) {
        GroupLedger ledger = new GroupLedger(name);
        LoadConsumer consumer =
                KafkaLoad.joinAtEnd(options.bootstrap, options.topic, options.partitions, name, value -> {
                    ByteBuffer stamp = ByteBuffer.wrap(value);
                    deliveries.record(clock.nanos() - stamp.getLong());
                    ledger.receive(stamp.getInt());
                });
        return new Group(consumer, ledger);
    }

    /** Returns once every group has every record. */
    private Map<String, Double> send(KeyedProducers producers, Payload payload, int perSecond, int seconds)
            throws InterruptedException, ExecutionException {
        int records = Math.multiplyExact(perSecond, seconds);
        int end = Math.addExact(sent, records);
        Latencies acks = new Latencies();
        deliveries = new Latencies();
        List<Future<?>> readers = new ArrayList<>();
        for (Group group : groups) {
            readers.add(Phases.fork(
                    "consumer",
                    Executors.callable(() -> group.ledger().awaitAll(end, group.consumer()::awaitRecords))));
        }
        long start = clock.nanos();
        for (int i = 0; i < records; i++) {
            byte[] value = payload.value(sent).clone();
            long intended = Phases.awaitTurn(clock, start, i, perSecond);
            ByteBuffer.wrap(value).putLong(intended).putInt(sent++);
            producers.send(value, failure -> {
                acks.record(clock.nanos() - intended);
                failures.ended(failure);
            });
        }
        producers.flush();
        failures.throwFirst();
        for (Future<?> reader : readers) {
            reader.get();
        }
        Map<String, Double> metrics =
                new HashMap<>(Phases.throughput(records, (long) records * options.recordBytes, clock.nanos() - start));
        metrics.putAll(acks.percentiles("ack"));
        metrics.putAll(deliveries.percentiles("e2e"));
        return metrics;
    }

    private Map<String, Double> search(KeyedProducers producers, Payload payload, int seconds)
            throws InterruptedException, ExecutionException {
        int sentBefore = sent;
        int highest = RateSearch.highest(rate, tried -> {
            send(producers, payload, tried, seconds);
            System.err.println("p99 at " + tried + " records/s: " + deliveries.millis(99) + " ms");
            return deliveries.millis(99) < p99LimitMs;
        });
        return Map.of("max_rate", (double) highest, "gb", (sent - sentBefore) / 1e9 * options.recordBytes);
    }

    private Map<String, Double> besideCatchUp(Phases.Load load, int seconds)
            throws InterruptedException, ExecutionException {
        Future<Double> reader = Phases.fork("catch-up", () -> catchUp(seconds));
        Map<String, Double> metrics = new HashMap<>(load.run(seconds));
        metrics.put("catch_up_mb_per_s", reader.get());
        return metrics;
    }

    /** Returns the MB/s that the reader achieved. */
    private double catchUp(int seconds) {
        long start = clock.nanos();
        try (LoadConsumer consumer = options.system
                .client()
                .consumer(options.bootstrap, options.topic, options.partitions, CATCH_UP_SETTINGS, value -> {})) {
            long read = 0;
            long passStart = 0;
            while (clock.nanos() - start < TimeUnit.SECONDS.toNanos(seconds)) {
                if (read - passStart >= options.records) {
                    consumer.toBeginning();
                    passStart = read;
                }
                read += consumer.awaitRecords().records();
                Phases.awaitTurn(clock, start, read, catchUpRate);
            }
            return 1e3 * read * options.recordBytes / (clock.nanos() - start);
        }
    }
}
