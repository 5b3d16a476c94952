package io.flotilla.chaos.soak;

import io.flotilla.model.time.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Runs each kind of short-lived client again and again, on a thread per kind. Closing it waits for the last ones. */
final class Churn implements AutoCloseable {
    /** Most clients end within this time. */
    private static final int SETTLE_MS = 500;

    private final Map<String, Integer> completed = new ConcurrentSkipListMap<>();
    private final List<CompletableFuture<Void>> threads = new ArrayList<>();
    private final SoakChecker checker;
    private final Clock clock;
    private volatile boolean closing;
    private volatile CompletableFuture<Boolean> resumed = CompletableFuture.completedFuture(true);

    /** The whole life of one client. */
    interface Session {
        /** Runs the client. No other has its name; the number counts the clients of its kind from 0. */
        void run(String name, int number) throws IOException;
    }

    /** A kind of client, and the mean pause between two of them. */
    record ClientType(String name, int pauseMs, Session session) {}

    /** Starts one kind after another, because the first client of each makes all JVMs load classes. */
    Churn(List<ClientType> types, long seed, SoakChecker checker, Clock clock) {
        this.checker = checker;
        this.clock = clock;
        SplittableRandom seeds = new SplittableRandom(seed);
        for (ClientType type : types) {
            SplittableRandom random = seeds.split();
            completed.put(type.name(), 0);
            runClient(type, 0);
            threads.add(CompletableFuture.runAsync(
                    () -> repeat(type, random), task -> new Thread(task, type.name()).start()));
        }
    }

    private void repeat(ClientType type, SplittableRandom random) {
        for (int number = 1; !closing; number++) {
            resumed.join();
            runClient(type, number);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(2 * type.pauseMs())));
        }
    }

    private void runClient(ClientType type, int number) {
        String name = type.name() + "-" + number;
        long beganNanos = clock.nanos();
        try {
            type.session().run(name, number);
            completed.merge(type.name(), 1, Integer::sum);
        } catch (IOException | RuntimeException e) {
            checker.onClientError(name, beganNanos, e);
        }
    }

    /**
     * Starts no client until {@link #resume}. Does not wait for all running ones: a consumer may need a new producer.
     */
    void pause() throws InterruptedException {
        resumed = new CompletableFuture<>();
        TimeUnit.MILLISECONDS.sleep(SETTLE_MS);
    }

    void resume() {
        resumed.complete(true);
    }

    /** Returns how many clients of each kind have succeeded. */
    Map<String, Integer> completed() {
        return new TreeMap<>(completed);
    }

    /** Returns the kinds of which fewer than {@code count} clients have succeeded between two results. */
    static List<String> behind(Map<String, Integer> earlier, Map<String, Integer> later, int count) {
        return later.entrySet().stream()
                .filter(now -> now.getValue() - earlier.getOrDefault(now.getKey(), 0) < count)
                .map(Map.Entry::getKey)
                .toList();
    }

    @Override
    public void close() {
        closing = true;
        threads.forEach(CompletableFuture::join);
    }
}
