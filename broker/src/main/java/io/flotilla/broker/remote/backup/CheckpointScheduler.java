package io.flotilla.broker.remote.backup;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.retry.Backoff;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts rounds and sweeps while this broker leads {@code __flotilla_remote-0}. Its state is on the remote loop. */
public final class CheckpointScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointScheduler.class);
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** The pause after a round, as a multiple of the time for which it parked transactions. */
    private static final int PAUSE_FACTOR = 4;
    /** A failover fails a few rounds, so only every eighth failure in a row is a warning. */
    private static final int FAILURES_PER_WARNING = 8;

    private final CheckpointPorts ports;
    private final ControlLoop loop;
    private final long intervalNanos;
    private final Backoff backoff = new Backoff(new Backoff.Limits(100, 15_000));
    private final AtomicLong taken = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private @Nullable CheckpointHistory history;
    /** Not reset, because a generation can end within a leader epoch. */
    private long sequence;

    private String lastFailure = "";
    private volatile boolean stopped;

    public CheckpointScheduler(CheckpointPorts ports) {
        this.ports = ports;
        this.loop = ports.remote().loop();
        this.intervalNanos =
                TimeUnit.MILLISECONDS.toNanos(ports.remote().settings().backupIntervalMs());
    }

    public void start() {
        schedule(0, this::runRound);
        schedule(0, this::sweep);
    }

    public void stop() {
        stopped = true;
    }

    public long taken() {
        return taken.get();
    }

    public long failed() {
        return failed.get();
    }

    private void runRound() {
        int epoch = CheckpointHistory.leaderEpoch(ports).orElse(-1);
        if (history == null || !history.isCurrent()) {
            history = ports.generation()
                    .get()
                    .filter(keys -> epoch >= 0)
                    .map(keys -> new CheckpointHistory(ports, keys, epoch))
                    .orElse(null);
            backoff.reset();
        }
        if (history == null || (intervalNanos == 0 && backoff.failures() == 0 && !history.needsExpiry())) {
            schedule(POLL_NANOS, this::runRound);
            return;
        }
        long startNanos = ports.clock().nanos();
        sequence++;
        var round = new CheckpointRound(ports, history, ((long) epoch << 32) + sequence);
        CompletableFuture<?> result = intervalNanos == 0 ? round.expire() : round.take();
        var unused = result.whenCompleteAsync(
                (done, failure) -> {
                    long delayNanos = failure == null ? onSuccess(startNanos) : onFailure(failure);
                    schedule(Math.max(delayNanos, PAUSE_FACTOR * round.parkedNanos()), this::runRound);
                },
                loop);
    }

    private long onSuccess(long startNanos) {
        if (intervalNanos > 0 && (taken.getAndIncrement() == 0 || backoff.failures() > 0)) {
            LOG.info("Took a checkpoint after {} failed rounds", backoff.failures());
        }
        backoff.reset();
        lastFailure = "";
        return intervalNanos - (ports.clock().nanos() - startNanos);
    }

    private long onFailure(Throwable failure) {
        failed.incrementAndGet();
        long delayNanos = backoff.nextNanos();
        String reason = CheckpointRound.reason(failure);
        if (backoff.failures() % FAILURES_PER_WARNING == 0) {
            LOG.warn("The last {} checkpoint rounds have failed: {}", backoff.failures(), reason);
        } else if (!reason.equals(lastFailure)) {
            LOG.info("Abandoned a checkpoint round: {}", reason);
        }
        lastFailure = reason;
        return intervalNanos == 0 ? delayNanos : Math.min(delayNanos, Math.max(intervalNanos, POLL_NANOS));
    }

    private void sweep() {
        Optional<CheckpointSweep> sweep = Optional.ofNullable(history)
                .filter(CheckpointHistory::isCurrent)
                .flatMap(CheckpointHistory::sweep);
        if (sweep.isEmpty()) {
            schedule(POLL_NANOS, this::sweep);
            return;
        }
        var unused = sweep.get().run().whenComplete((done, failure) -> {
            if (failure != null && !stopped) {
                LOG.warn("Failed to delete expired checkpoints: {}", CheckpointRound.reason(failure));
            }
            schedule(TimeUnit.MILLISECONDS.toNanos(ports.remote().settings().sweepIntervalMs()), this::sweep);
        });
    }

    private void schedule(long delayNanos, Runnable task) {
        loop.after(delayNanos, () -> {
            if (!stopped) {
                task.run();
            }
        });
    }
}
