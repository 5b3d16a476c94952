package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadAdmin;
import io.flotilla.bench.load.LoadProducer;
import io.flotilla.bench.load.LoadQueueConsumer;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Fills a topic and drains it with a share group. The consumers stay in the group, and poll only during a drain. */
@Command(name = "queue", description = "Fill and drain a topic, as requested on standard input.")
final class QueueCommand implements Callable<Integer>, QueueRequests.Target {
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long STALL_SECONDS = 120;

    /** Kafka's share consumer locks whole batches, so larger ones would exceed the prefetch by far. */
    private static final Map<String, String> PRODUCER = Map.of("linger.ms", "5", "batch.size", "16384");

    private final Clock clock = new SystemClock();
    private final QueueLedger ledger = new QueueLedger();
    private final List<LoadQueueConsumer> consumers = new ArrayList<>();

    @Mixin
    private DriveOptions options = new DriveOptions();

    @Mixin
    private QueueRequests requests = new QueueRequests();

    private volatile boolean draining;

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (LoadAdmin admin = options.admin()) {
            Creation.awaitServed(admin, options.topic, options.partitions);
        }
        for (int i = 0; i < requests.consumers; i++) {
            consumers.add(
                    options.system.client().queueConsumer(options.bootstrap, options.topic, requests.prefetch, ledger));
        }
        QueueRequests.serve(this);
        return 0;
    }

    @Override
    public void fill(int records) {
        Payload payload = new Payload(requests.recordBytes);
        Failures failures = new Failures();
        try (LoadProducer producer = options.system.client().producer(options.bootstrap, options.topic, PRODUCER)) {
            for (int i = 0; i < records; i++) {
                producer.send(i % options.partitions, ledger.next(payload.value(i)), failures::ended);
            }
            producer.flush();
            failures.throwFirst();
        }
    }

    @Override
    public QueueRequests.Drained drain(int leftMax) throws InterruptedException {
        AtomicInteger active = new AtomicInteger();
        List<Thread> threads = consumers.stream()
                .map(consumer -> new Thread(() -> work(consumer, active), "bench-consumer"))
                .toList();
        int before = ledger.backlog();
        long start = clock.nanos();
        draining = true;
        threads.forEach(Thread::start);
        int left = awaitBacklog(leftMax);
        double seconds = (clock.nanos() - start) / 1e9;
        draining = false;
        for (Thread thread : threads) {
            thread.join();
        }
        ledger.backlog(); // the last polls may have found a duplicate
        return new QueueRequests.Drained(before - left, seconds, active.get());
    }

    private void work(LoadQueueConsumer consumer, AtomicInteger active) {
        try {
            long received = 0;
            while (draining) {
                received += consumer.acceptNext();
            }
            active.addAndGet(Long.signum(received));
        } catch (RuntimeException e) {
            ledger.onFailure(e);
        }
    }

    private int awaitBacklog(int leftMax) {
        int left = ledger.backlog();
        long progressNanos = clock.nanos();
        while (left > leftMax) {
            LockSupport.parkNanos(CHECK_NANOS);
            int previous = left;
            left = ledger.backlog();
            if (left < previous) {
                progressNanos = clock.nanos();
            } else if (clock.nanos() - progressNanos > TimeUnit.SECONDS.toNanos(STALL_SECONDS)) {
                throw new IllegalStateException(left + " records were not accepted within " + STALL_SECONDS + " s");
            }
        }
        return left;
    }
}
