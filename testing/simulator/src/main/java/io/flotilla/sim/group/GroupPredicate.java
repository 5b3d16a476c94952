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
    default void committed(GroupHistory history, GroupRecord record) {}

    /**
     * A member starts to read a partition.
     *
     * @param others the members that still consider themselves its owner
     * @param steady whether the history is up to date; it may lag for a few seconds after a coordinator change
     */
    default void begins(
            GroupHistory history, String member, PartitionId partition, Set<String> others, boolean steady) {}

    /**
     * A member's offset commit was acknowledged.
     *
     * @param steady whether the history is up to date; it may lag for a few seconds after a coordinator change
     */
    default void acknowledged(
            GroupHistory history, PartitionId partition, GroupHistory.Commit commit, boolean steady) {}

    /**
     * An offset fetch returned.
     *
     * @param fetched the offset, with the time of the request
     * @param steady whether the history is up to date; it may lag for a few seconds after a coordinator change
     */
    default void fetched(GroupHistory history, PartitionId partition, GroupHistory.Commit fetched, boolean steady) {}

    /** A member read the record at the offset. */
    default void read(GroupHistory history, PartitionId partition, long offset, long logStart) {}

    /** A Consume call received a record that its broker sent at the given time. The history may lag. */
    default void sent(GroupHistory history, ConsumeStream stream, PartitionId partition, long sentNanos) {}

    /** A Consume call received a record. Called only while the history is up to date. */
    default void delivered(GroupHistory history, ConsumeStream stream, PartitionId partition, long offset) {}

    /** The gateway confirmed a commit to a Consume call. Called only while the history is up to date. */
    default void confirmed(GroupHistory history, ConsumeStream stream, PartitionId partition) {}

    /** Runs after the faults are healed and the load has stopped. */
    default void healed(GroupHistory history) {}

    /** Throws unless {@code holds}; {@code what} is a format string for the values. */
    default void check(boolean holds, String what, @Nullable Object... values) {
        if (!holds) {
            throw new Violation(name(), what.formatted(values));
        }
    }
}
