package io.flotilla.client.internal.group;

import io.flotilla.model.error.FlotillaError;
import java.util.NavigableSet;
import org.jspecify.annotations.Nullable;

/**
 * The membership state that the loop publishes to the application thread. Immutable.
 *
 * @param revision incremented for each snapshot
 * @param incarnation incremented each time the member loses all its partitions; commits and ownership reports of an
 *     older incarnation are invalid
 * @param target the target assignment; null until the coordinator has sent one
 * @param failure the error that ended the membership until the next subscribe; null if there is none
 * @param idle the member left because max.poll.interval.ms expired; the next poll rejoins
 * @param pending the target is empty only because the rebalance is not complete
 * @param suspended the session has run out while the coordinator was loading. The member keeps its partitions, but must
 *     deliver none of their records: the previous coordinator may have removed it
 */
public record GroupSnapshot(
        long revision,
        int incarnation,
        @Nullable NavigableSet<GroupPartition> target,
        @Nullable FlotillaError failure,
        boolean idle,
        boolean pending,
        boolean suspended) {
    /** The state before the first subscription. */
    public static final GroupSnapshot NONE = new GroupSnapshot(0, 0, null, null, false, false, false);
}
