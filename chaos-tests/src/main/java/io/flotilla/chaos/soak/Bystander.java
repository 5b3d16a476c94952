package io.flotilla.chaos.soak;

import io.flotilla.client.Consumer;
import io.flotilla.client.Kv;
import io.flotilla.client.KvLease;
import io.flotilla.client.Producer;
import io.flotilla.model.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A quiet application that is never restarted, and was told only the first nodes' addresses. In each round it writes a
 * record, reads it as a group member, commits, and updates a key under its lease. Closing it stops its thread.
 */
final class Bystander implements AutoCloseable {
    private static final int PAUSE_MS = 500;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final Ledger ledger;
    private final SoakChecker checker;
    private final Clock clock;
    private final Producer producer;
    private final Consumer consumer;
    private final Kv kv;
    private final KvLease lease;
    private final List<Long> roundsMs = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> done;
    private volatile boolean closing;

    Bystander(String servers, Ledger ledger, SoakChecker checker, Clock clock) {
        this.ledger = ledger;
        this.checker = checker;
        this.clock = clock;
        producer = new Producer(Map.of("bootstrap.servers", servers));
        consumer = new Consumer(
                Map.of("bootstrap.servers", servers, "group.id", "bystander", "auto.offset.reset", "earliest"));
        kv = new Kv(Map.of("bootstrap.servers", servers));
        lease = kv.lease(Duration.ofSeconds(30));
        consumer.subscribe(List.of(ledger.topic()));
        round("first");
        done = CompletableFuture.runAsync(this::run, task -> new Thread(task, "bystander").start());
    }

    private void run() {
        while (!closing) {
            long beganNanos = clock.nanos();
            try {
                round("round-" + roundsMs.size());
                checker.onBystanderRound(beganNanos, clock.nanos());
            } catch (RuntimeException e) {
                checker.onBystanderError(e);
            }
            roundsMs.add(TimeUnit.NANOSECONDS.toMillis(clock.nanos() - beganNanos));
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PAUSE_MS));
        }
    }

    private void round(String value) {
        ledger.write(producer, value);
        List<String> read = consumer.poll(TIMEOUT).stream()
                .map(record -> Ledger.text(record.value()))
                .toList();
        if (!read.equals(List.of(value))) {
            throw new IllegalStateException("wrote " + value + ", but read " + read);
        }
        consumer.commitSync();
        kv.put("/bystander", value, lease);
    }

    String summary() {
        List<Long> sorted = roundsMs.stream().sorted().toList();
        return "%,d rounds; median %d ms, longest %d ms"
                .formatted(sorted.size(), sorted.get(sorted.size() / 2), sorted.get(sorted.size() - 1));
    }

    @Override
    public void close() {
        closing = true;
        try (producer;
                consumer;
                kv;
                lease) {
            done.join();
        }
    }
}
