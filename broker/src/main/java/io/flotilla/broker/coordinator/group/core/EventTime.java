package io.flotilla.broker.coordinator.group.core;

/**
 * The time at which an input is processed.
 *
 * @param nanos monotonic time, for sessions and other durations
 * @param wallMs milliseconds since the Unix epoch, may jump; for commit times
 * @param expiryMs replaces {@code wallMs} in deciding what has expired; earlier while the clock is not trusted
 */
public record EventTime(long nanos, long wallMs, long expiryMs) {
    /** With a trusted clock. */
    public EventTime(long nanos, long wallMs) {
        this(nanos, wallMs, wallMs);
    }
}
