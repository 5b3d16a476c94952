package io.flotilla.broker.metadata;

import io.flotilla.model.id.Endpoint;
import java.util.List;

/**
 * The endpoints and timeouts of a metadata follower.
 *
 * @param nodes the quorum nodes; the one in the same process comes first
 * @param backoff between attempts
 * @param silenceNanosMax the idle timeout of a stream; several of the feed's progress intervals
 */
public record FollowerSettings(List<Endpoint> nodes, Backoff backoff, long silenceNanosMax) {
    private static final long SILENCE_NANOS = 2_000_000_000L;

    public FollowerSettings {
        nodes = List.copyOf(nodes);
        if (nodes.isEmpty()) {
            throw new IllegalArgumentException("at least one quorum node is required to fetch metadata");
        }
        if (silenceNanosMax <= 0) {
            throw new IllegalArgumentException("silenceNanosMax " + silenceNanosMax + " must be positive");
        }
    }

    /** 20 to 200 ms of backoff, and an idle timeout of two seconds. */
    public static FollowerSettings of(List<Endpoint> nodes) {
        return new FollowerSettings(nodes, Backoff.fast(), SILENCE_NANOS);
    }
}
