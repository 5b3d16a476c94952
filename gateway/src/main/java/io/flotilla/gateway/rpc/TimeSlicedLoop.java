package io.flotilla.gateway.rpc;

import io.flotilla.broker.loop.ScheduledControlLoop;
import io.flotilla.model.time.Clock;
import io.netty.util.concurrent.EventExecutor;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Runs the streams of one Netty event loop in slices of time, between which that loop serves its sockets. A producer on
 * the same loop therefore waits for one slice, however many streams have a backlog. Thread-safe.
 */
final class TimeSlicedLoop implements Executor {
    private static final long SLICE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

    private static final ThreadLocal<@Nullable TimeSlicedLoop> CURRENT = new ThreadLocal<>();

    private final EventExecutor eventLoop;
    private final Clock clock;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Includes the running task. A slice is scheduled or running while this is positive. */
    private final AtomicInteger unfinished = new AtomicInteger();

    TimeSlicedLoop(EventExecutor eventLoop, Clock clock) {
        this.eventLoop = eventLoop;
        this.clock = clock;
    }

    /** The instance of the event loop that calls this. */
    static TimeSlicedLoop of(EventExecutor eventLoop, Clock clock) {
        TimeSlicedLoop loop = CURRENT.get();
        if (loop == null) {
            loop = new TimeSlicedLoop(eventLoop, clock);
            CURRENT.set(loop);
        }
        return loop;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (unfinished.getAndIncrement() == 0) {
            scheduleSlice();
        }
    }

    /**
     * Netty polls its sockets before a scheduled task, but may run ordinary ones for a second without doing so. Tasks
     * still run once the event loop stops, since they close the streams.
     */
    private void scheduleSlice() {
        try {
            eventLoop
                    .schedule(() -> runSlice(SLICE_NANOS), 0, TimeUnit.NANOSECONDS)
                    .addListener(slice -> {
                        if (slice.isCancelled()) {
                            runSlice(Long.MAX_VALUE);
                        }
                    });
        } catch (RejectedExecutionException stopped) {
            runSlice(Long.MAX_VALUE);
        }
    }

    private void runSlice(long nanos) {
        long startNanos = clock.nanos();
        do {
            ScheduledControlLoop.guarded(tasks.remove()).run();
            if (unfinished.decrementAndGet() == 0) {
                return;
            }
        } while (clock.nanos() - startNanos < nanos);
        scheduleSlice();
    }
}
