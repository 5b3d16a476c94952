package io.flotilla.model.time;

/** The source of time, which the simulator replaces. Thread-safe. */
public interface Clock {
    /** Nanoseconds since an arbitrary moment; never goes back; for durations. */
    long nanos();

    /** Milliseconds since the Unix epoch; may jump; for timestamps that people read. */
    long wallMs();

    /**
     * The time that decides whether stored data has expired, in milliseconds since the Unix epoch. It lags behind
     * {@link #wallMs} after a suspicious clock jump, so that the jump deletes no data.
     */
    default long expiryMs() {
        return wallMs();
    }

    /** As {@link #expiryMs}, but 0 while a restored cluster keeps its offsets, jobs and checkpoints from expiring. */
    default long heldExpiryMs() {
        return expiryMs();
    }

    /** False while {@link #wallMs} is a guess that may be far ahead. */
    default boolean isWallTimeVerified() {
        return true;
    }
}
