package io.flotilla.sim.invariant;

import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.Violation;
import org.jspecify.annotations.Nullable;

/**
 * Checks one invariant of a simulated cluster, and throws a {@link Violation} if it does not hold. An instance may keep
 * state, and lasts for one seed. Not thread-safe.
 */
public interface Predicate {
    /** The invariant's name in reports and mutants, such as {@code OneLeaderPerEpoch}. */
    default String name() {
        return getClass().getSimpleName();
    }

    /** Runs after every event, on the state that the event changed. Must be fast. */
    default void afterEvent(ClusterView cluster, EventChanges changed) {}

    /** Runs after every 100 events and at the end of each phase; may scan whole logs. */
    default void wholeLogs(ClusterView cluster) {}

    /** Runs after the faults are healed and the cluster has had time to converge. */
    default void healed(ClusterView cluster) {}

    /** Throws unless {@code holds}; {@code what} is a format string for the values. */
    default void check(boolean holds, String what, @Nullable Object... values) {
        if (!holds) {
            throw new Violation(name(), what.formatted(values));
        }
    }
}
