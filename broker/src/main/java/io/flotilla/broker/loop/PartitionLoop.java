package io.flotilla.broker.loop;

import io.flotilla.model.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The event loop that runs all work of its partitions. Each iteration drains the queue, so that requests that arrive
 * together are appended together; then each dirty partition requests one fsync and responds. After {@link #start} it
 * runs on one thread at a time, the loop thread, and releases that thread when it is idle; the simulator calls
 * {@link #runOne} instead. An exception that escapes a task is a bug and ends the loop; the threads' owner decides what
 * else stops. Closed by its creator.
 */
public final class PartitionLoop implements Loop, AutoCloseable {
    /**
     * Slow ticks stretch the tick interval, at most tenfold, so that they take only a tenth of the loop's time.
     * Otherwise the ticks of thousands of new partitions would starve the tasks that those partitions wait for.
     */
    private static final int TICKS_ONE_IN = 10;

    /** An iteration runs one low-priority task, and another for each this many other tasks, so that none starves. */
    private static final int LATER_ONE_IN = 64;

    /** How long the loop sleeps if no member has a deadline within that time. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LoopSettings settings;
    private final Clock clock;
    private final BusyTime busy;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    /** Queue length, including internal events. */
    private final AtomicInteger queued = new AtomicInteger();

    /** The low-priority tasks, at most one per member. They do not count toward the queue's limit. */
    private final Queue<Runnable> later = new LinkedBlockingQueue<>();

    /** Members to call at the end of this iteration. Loop thread only. */
    private final Set<LoopMember> dirty = new LinkedHashSet<>();
    /** Members that need ticks. Loop thread only. */
    private final Set<LoopMember> ticking = new LinkedHashSet<>();

    private final TaskWindow firstAppends = new TaskWindow(this);

    private long nextTickNanos;

    /** Whether a tick is scheduled on the timer. Loop thread only. */
    private boolean timerSet;
    /** The same for the end of a sleep. Separate, so that a task need not cancel it. Loop thread only. */
    private boolean idleTimerSet;
    /** Whether the last tick found every member idle, and no task has run since. Loop thread only. */
    private boolean membersIdle;

    /** The thread that sets this runs the loop. It stays set before the start and after the end. */
    private final AtomicBoolean running = new AtomicBoolean(true);

    private final CountDownLatch terminated = new CountDownLatch(1);
    private volatile @Nullable Threads threads;
    private volatile boolean closed;

    private record Threads(Workers workers, ScheduledExecutorService timer, boolean timerShared) {}

    public PartitionLoop(LoopSettings settings, Clock clock) {
        this.settings = settings;
        this.clock = clock;
        this.busy = new BusyTime(clock);
        this.nextTickNanos = clock.nanos() + settings.tickNanos();
    }

    @Override
    public boolean offer(Runnable task) {
        if (closed || queued.get() >= settings.queueTasksMax()) {
            return false;
        }
        execute(task);
        return true;
    }

    @Override
    public void execute(Runnable task) {
        enqueue(task);
        if (tryAcquire()) {
            runOnWorker(this::runUntilIdle);
        }
    }

    @Override
    public void executeNonBlocking(Runnable task) {
        if (!tryAcquire()) {
            execute(task);
            return;
        }
        try {
            if (tasks.isEmpty() && !closed) {
                membersIdle = false;
                task.run();
            } else {
                enqueue(task);
            }
        } catch (RuntimeException | Error bug) {
            terminated.countDown();
            runOnWorker(() -> {
                throw bug; // the caller's thread might only log it
            });
            return;
        }
        if (!tryRelease()) {
            runOnWorker(this::runUntilIdle);
        }
    }

    @Override
    public void executeLater(Runnable task) {
        later.add(task);
    }

    @Override
    public TaskWindow firstAppends() {
        return firstAppends;
    }

    private void enqueue(Runnable task) {
        queued.incrementAndGet();
        tasks.add(task);
    }

    /** Returns whether the loop was idle, in which case the caller has become the loop thread. */
    private boolean tryAcquire() {
        return !running.get() && running.compareAndSet(false, true);
    }

    /** Returns false if the caller is still the loop thread, because work is left or the loop is closed. */
    private boolean tryRelease() {
        if (!tasks.isEmpty() || !later.isEmpty() || !dirty.isEmpty() || closed) {
            return false;
        }
        setTimer();
        running.set(false);
        return (tasks.isEmpty() && !closed) || !tryAcquire();
    }

    private void runOnWorker(Runnable work) {
        Objects.requireNonNull(threads).workers().execute(work);
    }

    /**
     * Runs the loop until it is closed. Call once.
     *
     * @param timer must not be shared, because it runs the loop's iterations, which may block on the disk
     */
    public void start(Workers workers, ScheduledExecutorService timer) {
        threads = new Threads(workers, timer, false);
        workers.execute(this::runUntilIdle);
    }

    /** Like {@link #start}, but the timer only wakes a worker, so that loops can share it. */
    public void startWithSharedTimer(Workers workers, ScheduledExecutorService timer) {
        threads = new Threads(workers, timer, true);
        workers.execute(this::runUntilIdle);
    }

    private void runUntilIdle() {
        boolean idle = false;
        try {
            while (!closed && !idle) {
                busy.start();
                runOne();
                busy.stop();
                idle = tryRelease();
            }
        } finally {
            if (!idle) {
                terminated.countDown();
            }
        }
    }

    private void setTimer() {
        if (timerSet || ticking.isEmpty()) {
            return;
        }
        if (!membersIdle) {
            timerSet = true;
            schedule(nextTickNanos - clock.nanos(), () -> timerSet = false);
        } else if (!idleTimerSet) {
            idleTimerSet = true;
            schedule(IDLE_NANOS, () -> idleTimerSet = false);
        }
    }

    private void schedule(long delayNanos, Runnable task) {
        var unused =
                Objects.requireNonNull(threads).timer().schedule(() -> onTimer(task), delayNanos, TimeUnit.NANOSECONDS);
    }

    private void onTimer(Runnable task) {
        if (Objects.requireNonNull(threads).timerShared()) {
            execute(task);
            return;
        }
        enqueue(task);
        if (tryAcquire()) {
            runUntilIdle();
        }
    }

    /**
     * Runs one iteration: queued tasks up to the configured limit, the dirty members' callbacks, and ticks if due.
     * Returns the number of tasks and ticks that ran.
     */
    public int runOne() {
        membersIdle = false;
        int ran = 0;
        for (Runnable task = next(); task != null; task = ran < settings.iterationTasksMax() ? next() : null) {
            ran++;
            Workers.handOff();
            task.run();
        }
        for (int left = 1 + ran / LATER_ONE_IN; left > 0 && !later.isEmpty(); left--) {
            ran++;
            Workers.handOff();
            later.remove().run();
        }
        endIteration();
        return ran + tickIfDue();
    }

    /** When the next tick is due; Long.MAX_VALUE if no member needs one. */
    public long nextTickNanos() {
        return ticking.isEmpty() ? Long.MAX_VALUE : nextTickNanos;
    }

    /** The time that the loop has spent on its workers. Thread-safe. */
    public BusyTime busyTime() {
        return busy;
    }

    /** The queue length. Thread-safe. */
    public int queued() {
        return queued.get() + later.size();
    }

    /** Stops the loop after the current iteration and rejects further requests. Thread-safe. */
    @Override
    public void close() {
        closed = true;
        if (tryAcquire()) {
            terminated.countDown();
        }
    }

    /** Waits for the last iteration of a started loop; returns false on a timeout. Thread-safe. */
    public boolean awaitTermination(long timeoutNanos) throws InterruptedException {
        return terminated.await(timeoutNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void markDirty(LoopMember member) {
        dirty.add(member);
    }

    @Override
    public void keepTicking(LoopMember member) {
        if (ticking.isEmpty()) {
            nextTickNanos = clock.nanos() + settings.tickNanos();
        }
        ticking.add(member);
    }

    private @Nullable Runnable next() {
        Runnable task = tasks.poll();
        if (task != null) {
            queued.decrementAndGet();
        }
        return task;
    }

    /** The second pass calls the members that the first marked dirty, such as the sender of follower requests. */
    private void endIteration() {
        callDirtyMembers();
        callDirtyMembers();
    }

    private void callDirtyMembers() {
        if (dirty.isEmpty()) {
            return;
        }
        List<LoopMember> members = new ArrayList<>(dirty);
        dirty.clear();
        long nowNanos = clock.nanos();
        for (LoopMember member : members) {
            member.afterIteration(nowNanos);
        }
    }

    private int tickIfDue() {
        long nowNanos = clock.nanos();
        if (ticking.isEmpty() || nowNanos - nextTickNanos < 0) {
            return 0;
        }
        Workers.handOff();
        List<LoopMember> members = new ArrayList<>(ticking);
        for (LoopMember member : members) {
            if (!member.onTick(nowNanos)) {
                ticking.remove(member);
            }
        }
        endIteration();
        membersIdle = ticking.stream().allMatch(member -> member.isIdleUntil(nowNanos + IDLE_NANOS));
        long tookNanos = Math.min(clock.nanos() - nowNanos, settings.tickNanos());
        nextTickNanos = nowNanos + Math.max(settings.tickNanos(), tookNanos * TICKS_ONE_IN);
        return members.size();
    }
}
