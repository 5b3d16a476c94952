package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Checks one operation on a {@link LivedInCluster}: create it, run the operation, pass on what its commands printed,
 * and expect no {@link #differences}. The test closes it. Not thread-safe.
 */
public final class InventoryCheck implements AutoCloseable {
    private static final int PROGRESS_STEPS = 3;

    /** A client steps at every tick while its progress is awaited, and otherwise once in this many. */
    private static final int TICKS_PER_STEP = 4;

    private record Running(Application application, AtomicInteger steps, Future<?> task) {}

    private final Bootstrap cluster;
    private final Inventory before;
    private final Journal journal = new Journal(InstantSource.system());
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(4);
    private final List<Running> clients = new ArrayList<>();

    private InventoryCheck(Bootstrap cluster, Inventory before) {
        this.cluster = cluster;
        this.before = before;
    }

    /** Takes the inventory, and returns once the clients work. They keep their files in the folder. */
    public static InventoryCheck begin(Bootstrap cluster, Path folder) throws Exception {
        return begin(cluster, folder, Inventory.take(cluster));
    }

    /** Compares with an earlier inventory, for an operation during which the clients cannot work. */
    static InventoryCheck begin(Bootstrap cluster, Path folder, Inventory before) throws Exception {
        InventoryCheck check = new InventoryCheck(cluster, before);
        try {
            check.start(new JavaApplication(cluster, check.journal));
            check.start(new KcatApplication(cluster, check.journal, folder));
            if (cluster.has(Bootstrap.Features.FLOTILLA)) {
                check.start(new StubApplication(cluster, check.journal));
            }
            if (before.facts().containsKey("topic " + SchemaHistory.VALIDATED)) {
                check.start(new SchemaApplication(cluster, check.journal));
            }
            check.awaitProgress();
            return check;
        } catch (Exception | AssertionError e) {
            check.close();
            throw e;
        }
    }

    private void start(Application application) {
        AtomicInteger steps = new AtomicInteger();
        AtomicInteger ticks = new AtomicInteger();
        Runnable tick = () -> {
            if (steps.get() >= PROGRESS_STEPS && ticks.incrementAndGet() % TICKS_PER_STEP != 0) {
                return;
            }
            try {
                steps.addAndGet(application.step(UUID.randomUUID().toString()) ? 1 : 0);
            } catch (Exception e) {
                throw new AssertionError(application.getClass().getSimpleName() + " failed", e);
            }
        };
        int tickMs = application.pauseMs() / TICKS_PER_STEP;
        clients.add(new Running(
                application, steps, threads.scheduleWithFixedDelay(tick, 0, tickMs, TimeUnit.MILLISECONDS)));
    }

    /** Waits until every client has done more work, and throws the error of one that has failed. */
    public void awaitProgress() {
        clients.forEach(client -> client.steps().set(0));
        for (Running client : clients) {
            Await.until(
                    client.application().getClass().getSimpleName() + " makes progress",
                    Bootstrap.TIMEOUT,
                    () -> client.task().isDone() || client.steps().get() >= PROGRESS_STEPS);
        }
        throwIfFailed();
    }

    /** kcat reports an acknowledgement only when it gets later records, so this waits until it has got ten more. */
    public void awaitKcatReports() {
        for (Running client : clients) {
            if (client.application() instanceof KcatApplication kcat) {
                int wanted = kcat.steps() + 10;
                Await.until(
                        "kcat gets more records",
                        Bootstrap.TIMEOUT,
                        () -> client.task().isDone() || kcat.steps() >= wanted);
            }
        }
        throwIfFailed();
    }

    private void throwIfFailed() {
        clients.stream()
                .map(Running::task)
                .filter(task -> task.isDone() && !task.isCancelled())
                .forEach(Futures::getUnchecked);
    }

    /** A command printed that the fact now matches this regular expression. */
    public void printed(String fact, String valuePattern) {
        journal.printed(fact, valuePattern);
    }

    /** A command printed that the writes since this time are lost. Call it once, before the cluster serves again. */
    public void printedLossSince(Instant backup) {
        journal.lostSince(backup);
    }

    /** A command printed that the facts whose names match this regular expression are not carried over. */
    public void printedNotCopied(String factPattern) {
        journal.notCopied(factPattern);
    }

    /** A command printed that a send that was unacknowledged at this time may be stored twice. */
    public void printedRepeatedSends(Instant cutOff) {
        journal.repeatedAt(cutOff);
    }

    /** The notes of the new version name this config key. */
    public void defaultMayChange(String key) {
        journal.defaultMayChange(key);
    }

    /** Lets retention and the cleaner pass, stops the clients, and returns what is unexplained. Call it once. */
    public List<String> differences() throws Exception {
        Canaries.awaitRetentionAndCleaner(cluster);
        awaitProgress();
        threads.shutdown();
        assertThat(threads.awaitTermination(Bootstrap.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .as("the clients stop")
                .isTrue();
        throwIfFailed();
        for (Running client : clients) {
            client.application().finish();
        }
        if (before.facts().containsKey(FilterHistory.SKIPPED)) {
            FilterHistory.probe(cluster, before, journal);
        }
        if (before.facts().containsKey(BindingHistory.SKIPPED)) {
            BindingHistory.probe(cluster, before, journal);
        }
        return journal.unexplained(before, Inventory.take(cluster));
    }

    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        MoreExecutors.shutdownAndAwaitTermination(threads, 10, TimeUnit.SECONDS);
        try (Closer closer = Closer.create()) {
            clients.forEach(client -> closer.register(client.application()));
        }
    }
}
