package io.flotilla.bench.silent;

import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.drive.AckGaps;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;

/** Runs every probe on its own thread, one call at a time, until closed. Used and closed by one thread. */
final class Probes implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(25);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** More than can be in flight, so that a response from before a fault does not count as a recovery. */
    private static final int CALLS_FOR_PROGRESS = 5;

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

    /** Waits until every probe has completed further calls. */
    void awaitProgress() throws IOException {
        Map<Probe, Long> before = new EnumMap<>(Probe.class);
        gaps.forEach((probe, own) -> before.put(probe, own.acks()));
        for (var probe : gaps.entrySet()) {
            while (probe.getValue().acks() < Objects.requireNonNull(before.get(probe.getKey())) + CALLS_FOR_PROGRESS) {
                if (probe.getValue().openNanos() > TIMEOUT.toNanos()) {
                    throw new IOException(probe.getKey() + " has completed no call for " + TIMEOUT.toSeconds() + " s");
                }
                Cluster.pause(PAUSE);
            }
        }
    }

    @Override
    public void close() {
        MoreExecutors.shutdownAndAwaitTermination(threads, TIMEOUT);
    }
}
