package io.flotilla.sim.node;

import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.sim.world.OsProcess;

/** Simulates a partition loop's thread: schedules an iteration shortly after the loop has work. */
final class LoopDriver {
    private static final long NEVER = Long.MAX_VALUE;

    private final OsProcess process;
    private final PartitionLoop loop;
    private final Runnable onTurn;
    private boolean planned;
    private boolean blocked;
    private long wakeNanos = NEVER;

    /** @param onTurn runs after each iteration that did work */
    LoopDriver(OsProcess process, PartitionLoop loop, Runnable onTurn) {
        this.process = process;
        this.loop = loop;
        this.onTurn = onTurn;
    }

    PartitionLoop loop() {
        return loop;
    }

    /** Stops the thread, as a blocking write does, or resumes it. */
    void block(boolean block) {
        blocked = block;
        schedule();
    }

    /** Schedules an iteration if the loop has queued tasks, and a wakeup for its next timer. */
    void schedule() {
        if (blocked) {
            return;
        }
        if (!planned && loop.queued() > 0) {
            planned = true;
            process.at(process.delays().threadNanos(), this::turn);
        }
        long tick = loop.nextTickNanos();
        if (tick < wakeNanos) {
            wakeNanos = tick;
            process.at(tick - process.world().nowNanos(), this::wake);
        }
    }

    private void wake() {
        wakeNanos = NEVER;
        run();
    }

    private void turn() {
        planned = false;
        run();
    }

    private void run() {
        if (!blocked && loop.runOne() > 0) {
            onTurn.run();
        }
    }
}
