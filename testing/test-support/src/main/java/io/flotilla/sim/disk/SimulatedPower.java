package io.flotilla.sim.disk;

import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskException.Kind;

/** The state that all files of a simulated disk share: power cycles, free space and injected faults. */
final class SimulatedPower {
    private static final int UNLIMITED = -1;

    private int cycles;
    private long changes;
    private boolean syncsFail;
    private boolean nextSyncFails;
    /** An fsync has failed and dropped its data since the last power loss. */
    private boolean droppedWrites;

    private boolean writesFail;
    private long freeBytes = Long.MAX_VALUE;
    private long syncCount;
    private boolean lost;
    /** Operations until the power fails; negative if no failure is scheduled. */
    private int operationsLeft = UNLIMITED;

    private Runnable onLoss = () -> {};

    int cycles() {
        return cycles;
    }

    void cycle() {
        cycles++;
        changes++;
    }

    /** Increases with every operation that may have changed the disk. */
    long changes() {
        return changes;
    }

    /** Counts a change that bypasses {@link #operation}, such as a bit flip. */
    void changed() {
        changes++;
    }

    void failSyncs(boolean fail) {
        syncsFail = fail;
        nextSyncFails = false;
    }

    void failNextSync() {
        nextSyncFails = true;
    }

    boolean hasDroppedWrites() {
        return droppedWrites;
    }

    void clearDroppedWrites() {
        droppedWrites = false;
    }

    void failWrites(boolean fail) {
        writesFail = fail;
    }

    /** Fails the power after this many more operations; {@code hook} then decides which state survives. */
    void failAfter(int operations, Runnable hook) {
        operationsLeft = operations;
        onLoss = hook;
    }

    /** Restores the power and cancels any scheduled failure. */
    void restore() {
        lost = false;
        operationsLeft = UNLIMITED;
    }

    /** Called before each change or fsync, so that an operation at which the power fails has no effect. */
    void operation(String what) {
        changes++;
        if (!lost && operationsLeft == 0) {
            lost = true;
            onLoss.run();
        }
        if (lost) {
            throw new PowerLostError(what);
        }
        operationsLeft -= operationsLeft > 0 ? 1 : 0;
    }

    /** Throws while write failures are injected. */
    void checkWritable(String what) {
        if (writesFail) {
            throw new DiskException(Kind.IO, "input/output error on " + what);
        }
    }

    void limitFreeBytes(long bytes) {
        freeBytes = bytes;
    }

    long freeBytes() {
        return freeBytes;
    }

    long syncCount() {
        return syncCount;
    }

    /**
     * Counts an fsync of {@code what}, or fails it.
     *
     * @param forget run if {@link #failNextSync} fails it; drops the data that it should have persisted
     */
    void sync(String what, Runnable forget) {
        if (nextSyncFails) {
            nextSyncFails = false;
            droppedWrites = true;
            forget.run();
            throw new DiskException(Kind.SYNC_FAILED, "sync of " + what + " failed once");
        }
        if (syncsFail) {
            throw new DiskException(Kind.SYNC_FAILED, "sync of " + what + " failed");
        }
        syncCount++;
    }

    /** Returns bytes to the free space. */
    void give(int bytes) {
        freeBytes += freeBytes == Long.MAX_VALUE ? 0 : bytes;
    }

    /** Allocates up to {@code bytes} of free space, and returns how many it got. */
    int take(int bytes) {
        int granted = (int) Math.min(bytes, freeBytes);
        freeBytes -= freeBytes == Long.MAX_VALUE ? 0 : granted;
        return granted;
    }
}
