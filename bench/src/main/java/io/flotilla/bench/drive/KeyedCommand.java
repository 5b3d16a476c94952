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
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Sends keyed records at a fixed rate to consumer groups, with Kafka's client. Each value starts with its intended send
 * time and its number.
 */
@Command(name = "keyed", description = "Print end-to-end latency, then verify.")
final class KeyedCommand implements Callable<Integer> {
    private static final int PRODUCERS = 10;
    private static final int GROUPS = 2;

    private final Clock clock = new SystemClock();
    private final Failures failures = new Failures();
    private final List<Group> groups = new ArrayList<>();

    @Mixin
    private WriteOptions options = new WriteOptions();

    @Mixin
    private Phases phases = new Phases();

    @Option(names = "--rate", required = true, description = "records per second of all producers together")
    private int rate;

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
            phases.run(seconds -> send(producers, payload, seconds));
        } finally {
            groups.forEach(group -> group.consumer().close());
        }
        options.verifyAppended(sent);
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
    private Map<String, Double> send(KeyedProducers producers, Payload payload, int seconds)
            throws InterruptedException, ExecutionException {
        int records = Math.multiplyExact(rate, seconds);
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
            long intended = Phases.awaitTurn(clock, start, i, rate);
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
}
