package io.flotilla.broker.membership.metadata;

import io.flotilla.model.retry.Backoff;

/**
 * The endpoints and timeouts of a metadata follower.
 *
 * @param voters the nodes to follow, which the follower keeps up to date
 * @param backoff between attempts
 * @param silenceNanosMax the idle timeout of a stream; several of the feed's progress intervals
 */
public record FollowerSettings(KnownVoters voters, Backoff.Limits backoff, long silenceNanosMax) {
    private static final long SILENCE_NANOS = 2_000_000_000L;

    public FollowerSettings {
        if (silenceNanosMax <= 0) {
            throw new IllegalArgumentException("silenceNanosMax " + silenceNanosMax + " must be positive");
        }
    }

    /** 20 to 200 ms of backoff, and an idle timeout of two seconds. */
    public static FollowerSettings of(KnownVoters voters) {
        return new FollowerSettings(voters, Backoff.FAST, SILENCE_NANOS);
    }
}
