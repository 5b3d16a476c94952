package io.flotilla.bench.failover;

import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.bench.drive.AckGaps;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;

/** Runs every probe on its own thread, one call at a time, until closed. Used and closed by one thread. */
final class Probes implements Outage.Clients, AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(25);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final int WARM_UP_CALLS = 5;

    private final Clock clock = new SystemClock();
    private final Map<Probe, AckGaps> gaps = new EnumMap<>(Probe.class);
    private final ExecutorService threads = Executors.newCachedThreadPool();

    Probes(String bootstrap, String survivor) {
        for (Probe probe : Probe.values()) {
            AckGaps own = new AckGaps(clock);
            gaps.put(probe, own);
            threads.execute(() -> run(probe, bootstrap, survivor, own));
        }
    }

    /** Replaces a client whose call has failed. */
    private void run(Probe probe, String bootstrap, String survivor, AckGaps own) {
        while (!threads.isShutdown()) {
            try (Probe.Session session = probe.connect(bootstrap, survivor)) {
                while (!threads.isShutdown()) {
                    session.call().run();
                    own.ended(null);
                    LockSupport.parkNanos(PAUSE.toNanos());
                }
            } catch (RuntimeException e) {
                own.ended(e);
                System.err.println("  " + probe + " failed: " + e);
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }
    }

    Map<Probe, AckGaps> gaps() {
        return gaps;
    }

    void warmUp() throws IOException {
        for (var probe : gaps.entrySet()) {
            Outage.await(probe.getKey() + " writes", () -> probe.getValue().acks() >= WARM_UP_CALLS);
        }
    }

    @Override
    public void watch() {
        gaps.values().forEach(AckGaps::watch);
    }

    @Override
    public double openMs() {
        return gaps.values().stream().mapToLong(AckGaps::openNanos).max().orElseThrow() / 1e6;
    }

    @Override
    public void close() {
        MoreExecutors.shutdownAndAwaitTermination(threads, TIMEOUT);
    }
}
