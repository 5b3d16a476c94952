package io.flotilla.bench.scale;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The time limit of the current step of a run. Used by one thread. */
final class Deadline {
    private static final long PAUSE_NANOS_MIN = 10_000_000;
    private static final int ELAPSED_PER_PAUSE = 30;

    private final Clock clock = new SystemClock();
    private final Duration timeout;
    private long startNanos = clock.nanos();

    /** The step has used up its time. */
    static final class ExceededException extends IOException {
        ExceededException(String message) {
            super(message);
        }
    }

    Deadline(Duration timeout) {
        this.timeout = timeout;
    }

    void restart() {
        startNanos = clock.nanos();
    }

    double elapsedMs() {
        return (clock.nanos() - startNanos) / 1e6;
    }

    /** At least 1, because a socket timeout of 0 is infinite. */
    int remainingMs() {
        return (int) Math.max(1, timeout.toMillis() - elapsedMs());
    }

    /** Waits before a retry, for about 3% of the elapsed time, so that polling costs a long step little CPU. */
    void backOff(String state) throws IOException {
        if (elapsedMs() >= timeout.toMillis()) {
            throw exceeded(state);
        }
        Cluster.pause(Duration.ofNanos(Math.max(PAUSE_NANOS_MIN, (clock.nanos() - startNanos) / ELAPSED_PER_PAUSE)));
    }

    <T> T await(Future<T> future, String what) throws IOException {
        try {
            return future.get(remainingMs(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new IOException(what + " failed: " + e.getCause(), e);
        } catch (TimeoutException e) {
            throw exceeded("waiting for " + what);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    ExceededException exceeded(String state) {
        return new ExceededException("timed out after " + timeout.toSeconds() + " s: " + state);
    }
}
