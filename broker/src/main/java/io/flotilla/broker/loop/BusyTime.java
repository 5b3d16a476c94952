package io.flotilla.broker.loop;

import io.flotilla.model.time.Clock;
import java.util.concurrent.atomic.AtomicLong;

/** The time that a loop has worked, including a task that has not returned yet. One thread writes; any may read. */
public final class BusyTime {
    private final Clock clock;

    /**
     * The total, shifted left by one bit. While that bit is set, the loop works and the total is relative to the clock.
     */
    private final AtomicLong state = new AtomicLong();

    public BusyTime(Clock clock) {
        this.clock = clock;
    }

    /** Must alternate with {@link #stop}. */
    public void start() {
        state.setRelease(state.get() - (clock.nanos() << 1) + 1);
    }

    public void stop() {
        state.setRelease(nanos() << 1);
    }

    /** Adds work that was timed elsewhere. */
    public void add(long nanos) {
        state.setRelease(state.get() + (nanos << 1));
    }

    public long nanos() {
        long current = state.get();
        return ((current & 1) == 0 ? current : current + (clock.nanos() << 1)) >> 1;
    }
}
