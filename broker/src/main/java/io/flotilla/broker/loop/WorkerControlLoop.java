package io.flotilla.broker.loop;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A control loop on {@link Workers}, so that passing work to and from a partition loop wakes no thread. Its tasks must
 * be short, because an idle partition loop that gets work from one waits until it returns. Tasks submitted after
 * shutdown are dropped.
 */
public final class WorkerControlLoop implements ControlLoop {
    private static final Logger LOG = LoggerFactory.getLogger(WorkerControlLoop.class);

    private final Executor serial;
    private final ControlLoop timers;

    /** @param timers only submits the tasks that are due, so loops can share it */
    public WorkerControlLoop(Workers workers, ControlLoop timers) {
        this.serial = workers.newSerialExecutor();
        this.timers = timers;
    }

    @Override
    public void execute(Runnable task) {
        try {
            serial.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("dropped a task after the shutdown");
        }
    }

    @Override
    public Timer after(long delayNanos, Runnable task) {
        var cancelled = new AtomicBoolean();
        Runnable unlessCancelled = () -> {
            if (!cancelled.get()) {
                task.run();
            }
        };
        Timer timer = timers.after(delayNanos, () -> execute(unlessCancelled));
        return () -> {
            cancelled.set(true);
            timer.cancel();
        };
    }
}
