package io.flotilla.broker.replication.partition;

import io.flotilla.broker.storage.directory.OpenLog;
import io.flotilla.broker.storage.directory.PausedLog;
import io.flotilla.model.disk.DiskException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A pause of all access to a partition's log while it switches directories; the partition's tasks are deferred. The
 * requester must end it promptly, from any thread. Unless {@linkplain #commit committed}, it expires after
 * {@link #TIMEOUT_NANOS}, so that a hung disk cannot block the partition.
 */
public final class LogPause {
    /** How long a pause that is never committed or ended can delay clients. */
    static final long TIMEOUT_NANOS = 1_000_000_000L;

    private enum State {
        OPEN,
        DECIDED,
        OVER
    }

    /** The outcome; at most one component is non-null. */
    record End(@Nullable OpenLog moved, @Nullable DiskException lost) {}

    private final PausedLog log;
    private final Consumer<End> onEnd;
    private final AtomicReference<State> state = new AtomicReference<>(State.OPEN);

    /** @param onEnd called once, on the thread that ends the pause */
    LogPause(PausedLog log, Consumer<End> onEnd) {
        this.log = log;
        this.onEnd = onEnd;
    }

    public PausedLog log() {
        return log;
    }

    /** Disables the timeout. Returns false if the pause has already ended. */
    public boolean commit() {
        return state.compareAndSet(State.OPEN, State.DECIDED);
    }

    /** Whether the pause was ended or has expired. */
    public boolean hasEnded() {
        return state.get() == State.OVER;
    }

    /** Resumes with the original, unchanged log. */
    public void resume() {
        resume(new End(null, null));
    }

    /** Resumes with the moved log, which has the same content. */
    public void resumeWith(OpenLog moved) {
        resume(new End(moved, null));
    }

    /** Takes the partition offline because it no longer has a log. */
    public void fail(DiskException cause) {
        resume(new End(null, cause));
    }

    private void resume(End how) {
        if (state.getAndSet(State.OVER) != State.OVER) {
            onEnd.accept(how);
        }
    }

    /** Times the pause out. Returns false if it was committed, in which case the partition must wait. */
    boolean expire() {
        return state.compareAndSet(State.OPEN, State.OVER);
    }
}
