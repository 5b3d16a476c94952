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
    /** What the new leader was before the election: an ISR member, an ELR member, and so on. */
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
