package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadAdmin;
import io.flotilla.bench.load.LoadClient;
import io.flotilla.bench.load.LoadConsumer;
import io.flotilla.bench.load.LoadTransactions;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Commits transactions back to back for a fixed time, then reads them with read_committed. */
@Command(name = "transact", description = "Print transactions per second, then verified if a reader finds them all.")
final class TransactCommand implements Callable<Integer> {
    private final List<LoadTransactions> producers = new ArrayList<>();
    private final Clock clock = new SystemClock();

    @Mixin
    private DriveOptions options = new DriveOptions();

    @Mixin
    private Phases phases = new Phases();

    @Option(names = "--connections", defaultValue = "1", description = "producers, each with its own thread")
    private int connections;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        LoadClient client = options.system.client();
        var ledger = new TransactionLedger(connections, options.partitions);
        try (LoadAdmin admin = options.admin()) {
            Creation.awaitServed(admin, options.topic, options.partitions);
        }
        try {
            for (int i = 0; i < connections; i++) {
                producers.add(client.transactions(options.bootstrap, options.topic, options.topic + "-" + i));
            }
            abortAndCommit(ledger);
            phases.run(seconds -> commitFor(ledger, seconds));
            abortAndCommit(ledger);
        } finally {
            producers.forEach(LoadTransactions::close);
        }
        try (LoadConsumer consumer = client.consumer(
                options.bootstrap,
                options.topic,
                options.partitions,
                Map.of("isolation.level", "read_committed"),
                ledger::onRead)) {
            while (!ledger.isFullyRead()) {
                consumer.awaitRecords();
            }
        }
        System.out.println("verified");
        return 0;
    }

    /** Gives the reader aborted records to skip, and a committed one behind them. Not measured. */
    private void abortAndCommit(TransactionLedger ledger) {
        for (int i = 0; i < connections; i++) {
            producers.get(i).transact(ledger.next(i, false), false);
            producers.get(i).transact(ledger.next(i, true), true);
        }
    }

    private Map<String, Double> commitFor(TransactionLedger ledger, int seconds)
            throws InterruptedException, ExecutionException {
        Latencies latencies = new Latencies();
        long before = ledger.committed();
        long start = clock.nanos();
        long deadline = start + TimeUnit.SECONDS.toNanos(seconds);
        List<FutureTask<Void>> writers = new ArrayList<>();
        for (int i = 0; i < connections; i++) {
            int producer = i;
            writers.add(new FutureTask<>(() -> commitUntil(ledger, producer, deadline, latencies), null));
            new Thread(writers.get(i), "bench-producer-" + i).start();
        }
        for (FutureTask<Void> writer : writers) {
            writer.get();
        }
        long nanos = clock.nanos() - start;
        long count = ledger.committed() - before;
        long records = count * options.partitions;
        Map<String, Double> metrics =
                new HashMap<>(Phases.throughput(records, records * TransactionLedger.VALUE_BYTES, nanos));
        metrics.put("txns", (double) count);
        metrics.put("txns_per_s", count * 1e9 / nanos);
        metrics.putAll(latencies.percentiles("txn"));
        return metrics;
    }

    private void commitUntil(TransactionLedger ledger, int producer, long deadline, Latencies latencies) {
        for (long began = clock.nanos(); began < deadline; began = clock.nanos()) {
            producers.get(producer).transact(ledger.next(producer, true), true);
            latencies.record(clock.nanos() - began);
        }
    }
}
