package io.flotilla.broker.storage.file;

import io.flotilla.model.disk.DiskException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The failure state of a log directory. The first storage failure takes it offline until the process restarts, because
 * the effect of a failed write or fsync is unknown. Thread-safe.
 */
public final class DirectoryHealth {
    private final String name;
    private final Consumer<DiskException> onFailure;
    private final AtomicReference<@Nullable DiskException> failure = new AtomicReference<>();
    private final AtomicLong corruptLogs = new AtomicLong();
    private volatile ScrubReport scrub = ScrubReport.NONE;

    /** {@code onFailure} is called once, on the failing thread, and must not block. */
    public DirectoryHealth(String name, Consumer<DiskException> onFailure) {
        this.name = name;
        this.onFailure = onFailure;
    }

    public boolean isOffline() {
        return failure.get() != null;
    }

    /** The failure that took the directory offline, null while it is online. */
    public @Nullable DiskException failure() {
        return failure.get();
    }

    /** Takes the directory offline; only the first call has an effect. */
    public void fail(DiskException cause) {
        if (failure.compareAndSet(null, cause)) {
            onFailure.accept(cause);
        }
    }

    /** The number of logs found corrupt at run time. */
    public long corruptLogs() {
        return corruptLogs.get();
    }

    public void recordCorruptLog() {
        corruptLogs.incrementAndGet();
    }

    public ScrubReport scrub() {
        return scrub;
    }

    /** Scrubber thread only. */
    public void recordScrubProgress(ScrubReport.Pass present) {
        scrub = scrub.withProgress(present);
    }

    /** Scrubber thread only. */
    public void recordScrubCompleted(ScrubReport.Pass whole, long nowMs) {
        scrub = scrub.withCompleted(whole, nowMs);
    }

    /** Runs a step that must not stop halfway: any disk failure, including FULL, takes the directory offline. */
    public long runOrFail(LongSupplier step) {
        try {
            return step.getAsLong();
        } catch (DiskException e) {
            fail(e);
            throw e;
        }
    }

    /** Runs a step that changes nothing if it throws FULL. Rethrows; other failures take the directory offline. */
    public void runOrFailUnlessFull(Runnable step) {
        try {
            step.run();
        } catch (DiskException e) {
            if (!e.isFull()) {
                fail(e);
            }
            throw e;
        }
    }

    /** Runs an optional step; false if the disk is full. Other failures are thrown. */
    public static boolean runIfSpace(Runnable step) {
        try {
            step.run();
            return true;
        } catch (DiskException e) {
            if (!e.isFull()) {
                throw e;
            }
            return false;
        }
    }

    /** Runs an optional step and returns false on a disk failure. Any failure but FULL takes the directory offline. */
    public boolean tryRun(Runnable step) {
        try {
            return runIfSpace(step);
        } catch (DiskException e) {
            fail(e);
            return false;
        }
    }

    /** Throws {@link DiskException} when the directory is offline. */
    public void checkOnline() {
        var cause = failure.get();
        if (cause != null) {
            throw new DiskException(
                    cause.kind(), "log directory " + name + " is offline: " + cause.getMessage(), cause);
        }
    }
}
