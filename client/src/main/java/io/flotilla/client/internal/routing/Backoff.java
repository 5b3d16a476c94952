package io.flotilla.client.internal.routing;

/** Holds a type that the released signatures of {@code ClientConfig} name, and that therefore cannot move. */
public final class Backoff {
    private Backoff() {}

    /** The initial and maximum delay. */
    public record Limits(long firstMs, long longestMs) {
        public Limits {
            var unused = new io.flotilla.model.retry.Backoff.Limits(firstMs, longestMs); // validates them
        }
    }
}
