package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.Violation;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks one invariant of consumer groups, as long as their offsets partition has lost no data, and throws a
 * {@link Violation} if it does not hold. An instance lasts for one seed. Not thread-safe.
 */
interface GroupPredicate {
    default String name() {
        return getClass().getSimpleName();
    }

    /** A record was committed; it is not applied to the history yet. */
    default void committed(GroupPage page, GroupLine line) {}

    /**
     * A member starts to read a partition.
     *
     * @param others the members that still consider themselves its owner
     * @param steady whether the history includes everything that a coordinator may have exposed
     */
    default void begins(GroupPage page, String member, PartitionId partition, Set<String> others, boolean steady) {}

    /**
     * A member's offset commit was acknowledged.
     *
     * @param steady whether the history includes everything that a coordinator may have exposed
     */
    default void acknowledged(GroupPage page, PartitionId partition, GroupPage.Stand commit, boolean steady) {}

    /**
     * An offset fetch returned.
     *
     * @param told the offset, with the time of the request
     * @param steady whether the history includes everything that a coordinator may have exposed
     */
    default void told(GroupPage page, PartitionId partition, GroupPage.Stand told, boolean steady) {}

    /** A member read the record at the offset. */
    default void read(GroupPage page, PartitionId partition, long offset, long logStart) {}

    /** A Consume call received a record, and the history is current. */
    default void delivered(GroupPage page, ConsumeStream stream, PartitionId partition, long offset) {}

    /** A Consume call's confirmed offset advanced, and the history is current. */
    default void confirmed(GroupPage page, ConsumeStream stream, PartitionId partition) {}

    /** Runs after the faults are healed and the load has stopped. */
    default void healed(GroupPage page) {}

    /** Throws unless {@code holds}; {@code what} is a format string for the values. */
    default void check(boolean holds, String what, @Nullable Object... values) {
        if (!holds) {
            throw new Violation(name(), what.formatted(values));
        }
    }
}
