package io.flotilla.sim.world;

import io.flotilla.model.time.Clock;
import io.flotilla.sim.disk.PowerLostError;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * A simulated process. Its tasks run only while it is alive, and are deferred while it is paused. Confined to the
 * simulation's thread; ended by its creator.
 */
public final class OsProcess {
    /** The wall clock at the start of a run, in milliseconds since the Unix epoch. */
    public static final long WALL_MS = 1_700_000_000_000L;

    private final World world;
    private final int node;
    private final Delays delays;
    private final Clock clock;
    private Runnable afterwards = () -> {};
    private Predicate<RuntimeException> faultHandler = failure -> false;
    private boolean alive = true;
    private long frozenUntilNanos;
    /** The tasks that became due while it was paused, in order. */
    private final ArrayDeque<Runnable> missed = new ArrayDeque<>();

    /**
     * @param node its host
     * @param skewMs the current skew of the host's wall clock
     */
    public OsProcess(World world, int node, Delays delays, LongSupplier skewMs) {
        this.world = world;
        this.node = node;
        this.delays = delays;
        this.clock = new Clock() {
            @Override
            public long nanos() {
                return world.nowNanos();
            }

            @Override
            public long wallMs() {
                return WALL_MS + world.nowNanos() / World.MS + skewMs.getAsLong();
            }
        };
    }

    public World world() {
        return world;
    }

    public int node() {
        return node;
    }

    public Delays delays() {
        return delays;
    }

    public Clock clock() {
        return clock;
    }

    public boolean isAlive() {
        return alive;
    }

    public boolean isFrozen() {
        return alive && world.nowNanos() < frozenUntilNanos;
    }

    /** The end of its latest pause. */
    public long frozenUntilNanos() {
        return frozenUntilNanos;
    }

    /** Sets an action to run after each of its tasks. */
    public void afterwards(Runnable action) {
        afterwards = action;
    }

    /** Sets the handler of uncaught exceptions. If it returns false, the exception fails the seed. */
    public void faultHandler(Predicate<RuntimeException> handler) {
        faultHandler = handler;
    }

    /** Ends the process; its scheduled tasks never run. */
    public void end() {
        alive = false;
    }

    /** Pauses the process; tasks that become due meanwhile run afterwards, in order. */
    public void freeze(long nanos) {
        frozenUntilNanos = Math.max(frozenUntilNanos, world.nowNanos() + nanos);
    }

    /** Resumes the process now. */
    public void thaw() {
        if (isFrozen()) {
            frozenUntilNanos = world.nowNanos();
            world.at(0, this::resume);
        }
    }

    public void at(long delayNanos, Runnable task) {
        world.at(delayNanos, () -> runOrDefer(task));
    }

    /** Runs a task periodically, starting after one interval. */
    public void every(long pauseNanos, Runnable task) {
        at(pauseNanos, () -> {
            task.run();
            every(pauseNanos, task);
        });
    }

    /** Runs a task now, or when the process resumes if it is paused. */
    public void runOrDefer(Runnable task) {
        if (!alive) {
            return;
        }
        if (isFrozen() || !missed.isEmpty()) {
            if (missed.isEmpty()) {
                world.at(frozenUntilNanos - world.nowNanos(), this::resume);
            }
            missed.add(task);
            return;
        }
        run(task);
    }

    private void resume() {
        if (isFrozen()) {
            world.at(frozenUntilNanos - world.nowNanos(), this::resume);
            return;
        }
        while (alive && !missed.isEmpty()) {
            run(missed.remove());
        }
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            if (alive && !faultHandler.test(e)) {
                throw e;
            }
        } catch (PowerLostError e) {
            if (alive) {
                throw e;
            }
        }
        if (alive) {
            afterwards.run();
        }
    }
}
