package io.flotilla.sim.check;

import io.flotilla.model.id.IncarnationId;

/**
 * A leader election, as recorded in the committed metadata.
 *
 * @param leader broker id
 * @param incarnation the leader's registered incarnation
 * @param risky whether the controller reported that committed records may be missing
 */
public record Election(int leader, int leaderEpoch, IncarnationId incarnation, Kind kind, boolean risky) {
    /** The set from which the leader was chosen, in the partition's previous state. */
    public enum Kind {
        /** The first leader of a new partition. */
        FIRST,
        ISR,
        ELR,
        /** The last known leader of a {@code replicated} topic. */
        LAST_KNOWN,
        /** Any other replica. */
        UNCLEAN
    }
}
